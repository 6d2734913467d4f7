using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>How a request is served, as programs that were compiled against a release call it. The dialects decide it.</summary>
public static class SendPlanner
{
    public const double ConfirmedOverlapMs = SendingToOriginal.ConfirmedOverlapMs;

    public static SendAnswer Plan(
        SendingContext context, NodeName peer, PeerKind kind, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy = null,
        TableFilter? added = null) => kind.Dialect.Sending.Plan(context, peer, request, positions, copy, added);

    public static SendAnswer Rest(SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request) =>
        SendingToOriginal4.Rest(context, peer, request);

    public static TableFilter Agreed(SendingContext context, ControlFrame.SubscriptionRequest request) => SendingRequests.Agreed(context, request);

    public static ImmutableDictionary<NodeName, double> FloorForOurs(ReplicationPositions positions, NodeName self) => SendingToOurs.Floor(positions, self);
}
