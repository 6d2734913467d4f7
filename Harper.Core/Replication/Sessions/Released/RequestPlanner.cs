using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session asks for, as programs that were compiled against a release call it. The dialects decide it.</summary>
public static class RequestPlanner
{
    public const double RelayOverlapMs = OriginalRequests.RelayOverlapMs;

    public const double AllRetained = OriginalRequests.AllRetained;

    public const double RetainedByOriginalsMs = OriginalRequests.RetainedMs;

    /// <param name="theirs">What the peer announced; null for originals.</param>
    public static bool NeedsCopy(
        NodeName self, NodeName peer, PeerAnnouncement? theirs, ReplicationPositions positions, TableFilter filter, double? startTime, double now) =>
        theirs is null ? OriginalRequests.NeedsCopy(peer, positions, filter, now) : OurRequests.NeedsCopy(self, peer, theirs, positions, filter, startTime);

    public static double? CopySince(ReceivingContext context, ReplicationPositions positions, bool isOurs) =>
        isOurs ? OurRequests.CopySince(context, positions) : OriginalRequests.CopySince(context, positions);

    public static TableFilter? OnlyAdded(
        NodeName self, NodeName peer, PeerAnnouncement? theirs, ReplicationPositions positions, TableFilter filter, TableFilter? widenedFrom) =>
        theirs is null ? null : OurRequests.OnlyAdded(self, peer, theirs, positions, filter, widenedFrom);

    public static ImmutableHashSet<NodeName> Excluded(NodeName self, NodeName peer, ImmutableHashSet<NodeName> direct) =>
        ReceivingRequests.Excluded(self, peer, direct);

    public static ControlFrame.SubscriptionRequest ForOurs(
        NodeName self, NodeName peer, ReplicationPositions positions, TableFilter filter, ImmutableHashSet<NodeName> direct, CopyCursor? resumed,
        bool copy, double? since, TableFilter? only = null, int number = 1) =>
        OurRequests.Of(self, peer, positions, filter, direct, resumed, copy, since, only, number);

    public static ControlFrame.SubscriptionRequest ForOriginal(
        NodeName self, NodeName peer, ReplicationPositions positions, TableFilter filter, ImmutableHashSet<NodeName> direct,
        IEnumerable<NodeName>? relayed, bool copy, double? startTime, double now) =>
        OriginalRequests.Of(self, peer, positions, filter, direct, relayed, copy, startTime, now);

    public static CopyCursor? ResumableFrom(CopyCursor? cursor, NodeName peer, Guid incarnation, TableFilter filter) =>
        OurRequests.ResumableFrom(cursor, peer, incarnation, filter);

    public static ImmutableDictionary<NodeName, double> Smaller(ImmutableDictionary<NodeName, double> first, ImmutableDictionary<NodeName, double> second) =>
        ReceivingCopy.Smaller(first, second);
}
