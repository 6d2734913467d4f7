using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides what an original is asked for (rules 14, 16, 18).</summary>
internal static class OriginalRequests
{
    /// <summary>
    /// How far before an origin's own position a 4.7 relay is asked to start, in milliseconds. Positions are those of the relay's log, and clocks agree only
    /// roughly (rule 18).
    /// </summary>
    public const double RelayOverlapMs = 120_000;

    /// <summary>The start time that asks a 4.7 node for all that its log retains. 0 would ask for a copy.</summary>
    public const double AllRetained = 1;

    /// <summary>
    /// How old a position may be, in milliseconds, before this node asks an original for a copy instead. An original keeps its log for three days. It answers
    /// an older position with what is left of the log, and nothing tells that from a complete answer. One hour is left for differing clocks, and for what the
    /// original removes while it answers.
    /// </summary>
    public const double RetainedMs = 71 * 3_600_000.0;

    public static bool NeedsCopy(NodeName peer, ReplicationPositions positions, TableFilter filter, double now) =>
        ReceivingRequests.LacksBase(peer, positions, filter) || !positions.Cursors.TryGetValue(peer, out var cursor) || now - cursor > RetainedMs;

    /// <summary>See <see cref="ReceivingRequests.CopySince"/>.</summary>
    public static double? CopySince(ReceivingContext context, ReplicationPositions positions) =>
        ReceivingRequests.CopySince(context, positions, isFirst: !positions.Cursors.ContainsKey(context.Peer));

    /// <summary>
    /// The request. It states the position in the original's log, or 0 for a copy. Other origins are entries of their own for 4.7, and exclusions for v5. v5
    /// gets one entry only, because it takes the smallest start time of all entries, and copies the whole database unasked when its log does not reach back to
    /// that.
    /// </summary>
    /// <param name="relayed">Nodes that do not send directly; null when the peer is of v5.</param>
    public static ControlFrame.SubscriptionRequest Of(
        NodeName self, NodeName peer, ReplicationPositions positions, TableFilter filter, ImmutableHashSet<NodeName> direct,
        IEnumerable<NodeName>? relayed, bool copy, double? startTime, double now)
    {
        // Without a position, such a request follows a copy on this very socket. A start time of 0 would ask for one more copy.
        var start = copy ? 0 : positions.Cursors.TryGetValue(peer, out var cursor) ? cursor : startTime ?? AllRetained;
        var without = ReceivingRequests.Excluded(self, peer, direct);
        var entries = ImmutableArray.CreateBuilder<SubscriptionEntry>();
        entries.Add(ReceivingRequests.Entry(peer, start, filter) with { IsLeader = copy ? true : null });
        if (copy || relayed is null) return new ControlFrame.SubscriptionRequest(entries.DrainToImmutable(), [.. without.Order()]);
        foreach (var origin in relayed.Where(origin => origin != peer && !without.Contains(origin)).Order())
        {
            var known = positions.Cursors.TryGetValue(origin, out var at) ? at : positions.Through.GetValueOrDefault(origin);
            entries.Add(ReceivingRequests.Entry(origin, Math.Max(AllRetained, known - RelayOverlapMs), filter));
        }

        // This node asks for changes of its own that it lost with its power, up to now (rule 16).
        var own = positions.Through.GetValueOrDefault(self);
        if (own > 0) entries.Add(ReceivingRequests.Entry(self, own, filter) with { EndTime = now });
        return new ControlFrame.SubscriptionRequest(entries.DrainToImmutable(), [.. without.Order()]);
    }
}
