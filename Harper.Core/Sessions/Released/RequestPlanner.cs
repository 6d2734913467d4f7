using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides what a receiving session asks for (rules 12-14, 16, 18, 21).</summary>
public static class RequestPlanner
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
    public const double RetainedByOriginalsMs = 71 * 3_600_000.0;

    /// <summary>Whether the base copy must come first.</summary>
    /// <param name="theirs">What the peer announced; null for originals.</param>
    public static bool NeedsCopy(
        NodeName self, NodeName peer, PeerAnnouncement? theirs, ReplicationPositions positions, TableFilter filter, double? startTime, double now)
    {
        if (positions.TakesMore(peer, filter)) return true;

        if (positions.Copy is not null || !positions.HasHistory) return true;
        if (theirs is null) return !positions.Cursors.TryGetValue(peer, out var cursor) || now - cursor > RetainedByOriginalsMs;

        // A log can be asked for what is newer than a time only for origins that are known here. A copy has no such limit.
        if (startTime is not null && !positions.PeerIncarnations.ContainsKey(peer)) return true;

        if (PeerMarks.RecoversOwn(positions, self) || SetBack.IsHealedBy(positions, peer, theirs.Incarnation, theirs.Head)) return true;

        // A vector of another incarnation is void: what this node has of the peer may be what the peer lost (rule 17).
        return positions.PeerIncarnations.TryGetValue(peer, out var known) && known != theirs.Incarnation;
    }

    /// <summary>
    /// Only rows that changed after this time are copied; null: all. The time was given for the first copy from this peer, or for the first copy of an empty
    /// database, or the first copy already went by it (R-SYN-05).
    /// </summary>
    public static double? CopySince(ReceivingContext context, ReplicationPositions positions, bool isOurs)
    {
        var isFirst = isOurs ? !positions.PeerIncarnations.ContainsKey(context.Peer) : !positions.Cursors.ContainsKey(context.Peer);
        return (isFirst ? context.StartTime : null) ?? (positions.HasHistory ? null : context.FirstStartTime) ?? positions.Since;
    }

    /// <summary>
    /// The tables that were not taken before, when only they must be copied. The tables that are taken already are followed from their own positions (rule 20).
    /// Null: all tables are copied.
    /// </summary>
    /// <param name="widenedFrom">The tables that were taken until now, when positions may not say so yet. Null: positions say it.</param>
    public static TableFilter? OnlyAdded(
        NodeName self, NodeName peer, PeerAnnouncement? theirs, ReplicationPositions positions, TableFilter filter, TableFilter? widenedFrom)
    {
        if (theirs is null || !positions.HasHistory || positions.Since is not null || positions.Copy is { IsPartial: false }) return null;
        if (PeerMarks.RecoversOwn(positions, self) || !positions.PeerIncarnations.TryGetValue(peer, out var known) || known != theirs.Incarnation) return null;
        // A source that offered more tables goes on doing so until it hears that they were taken.
        if (positions.Copy is not null) widenedFrom ??= filter;
        return widenedFrom is null && !positions.TakesMore(peer, filter) ? null
            : filter.Without(positions.Taken.GetValueOrDefault(peer, TableFilter.All).And(widenedFrom ?? TableFilter.All));
    }

    /// <summary>
    /// The nodes whose changes are not wanted from the peer: those that send directly, and this node. The peer's own changes are always wanted.
    /// </summary>
    public static ImmutableHashSet<NodeName> Excluded(NodeName self, NodeName peer, ImmutableHashSet<NodeName> direct) => direct.Remove(peer).Add(self);

    /// <summary>The request to a peer of ours, with the vector or the place in a copy.</summary>
    /// <param name="resumed">The copy that goes on. Null: a copy begins, or none is wanted.</param>
    /// <param name="number">The number of the request, when it is for a copy.</param>
    public static ControlFrame.SubscriptionRequest ForOurs(
        NodeName self, NodeName peer, ReplicationPositions positions, TableFilter filter, ImmutableHashSet<NodeName> direct, CopyCursor? resumed,
        bool copy, double? since, TableFilter? only = null, int number = 1)
    {
        var vector = resumed?.Vector ?? positions.Through;
        var without = Excluded(self, peer, direct);
        var entries = ImmutableArray.CreateBuilder<SubscriptionEntry>();
        var resume = !copy ? null
            : resumed is null ? new CopyResume(0, null, null, CopyWalk.OrderVersion) { Since = since, Only = only, Number = number }
            : new CopyResume(resumed.StartPosition, resumed.Table, resumed.Table is null ? null : resumed.After, CopyWalk.OrderVersion) { Since = resumed.Since, Number = number };
        entries.Add(Entry(peer, vector.GetValueOrDefault(peer), filter) with { CopyResume = resume, IsWhole = !copy && IsWhole(positions, peer, filter) });
        foreach (var (origin, version) in vector.OrderBy(pair => pair.Key))
            if (origin != peer && (copy || !without.Contains(origin))) entries.Add(Entry(origin, version, filter));
        return new ControlFrame.SubscriptionRequest(entries.DrainToImmutable(), [.. without.Order()]);
    }

    /// <summary>
    /// Whether these tables lack nothing up to the vector. This is known, because this node stores with the vector which tables did not pass in full.
    /// </summary>
    private static bool IsWhole(ReplicationPositions positions, NodeName peer, TableFilter filter) =>
        positions is { Copy: null, HasHistory: true } && !positions.TakesMore(peer, filter) && positions.Covers.Values.All(covered => covered.Includes(filter));

    /// <summary>
    /// The request to an original. It states the position in the original's log, or 0 for a copy. Other origins are entries of their own for 4.7, and
    /// exclusions for v5. v5 gets one entry only, because it takes the smallest start time of all entries, and copies the whole database unasked when its log
    /// does not reach back to that.
    /// </summary>
    /// <param name="relayed">Nodes that do not send directly; null when the peer is of v5.</param>
    public static ControlFrame.SubscriptionRequest ForOriginal(
        NodeName self, NodeName peer, ReplicationPositions positions, TableFilter filter, ImmutableHashSet<NodeName> direct,
        IEnumerable<NodeName>? relayed, bool copy, double? startTime, double now)
    {
        // Without a position, such a request follows a copy on this very socket. A start time of 0 would ask for one more copy.
        var start = copy ? 0 : positions.Cursors.TryGetValue(peer, out var cursor) ? cursor : startTime ?? AllRetained;
        var without = Excluded(self, peer, direct);
        var entries = ImmutableArray.CreateBuilder<SubscriptionEntry>();
        entries.Add(Entry(peer, start, filter) with { IsLeader = copy ? true : null });
        if (copy || relayed is null) return new ControlFrame.SubscriptionRequest(entries.DrainToImmutable(), [.. without.Order()]);
        foreach (var origin in relayed.Where(origin => origin != peer && !without.Contains(origin)).Order())
        {
            var known = positions.Cursors.TryGetValue(origin, out var at) ? at : positions.Through.GetValueOrDefault(origin);
            entries.Add(Entry(origin, Math.Max(AllRetained, known - RelayOverlapMs), filter));
        }

        // This node asks for changes of its own that it lost with its power, up to now (rule 16).
        var own = positions.Through.GetValueOrDefault(self);
        if (own > 0) entries.Add(Entry(self, own, filter) with { EndTime = now });
        return new ControlFrame.SubscriptionRequest(entries.DrainToImmutable(), [.. without.Order()]);
    }

    /// <summary>
    /// The cursor, when this peer can go on with the copy; null when the copy must begin anew. Any of our nodes can go on with it, since all walk in the same
    /// order. What was merged so far is as of the first source's vector and the rest as of the next one's, so the smaller of the two holds for all. A copy does
    /// not go on when its source was made anew, or when more tables are wanted than before.
    /// </summary>
    public static CopyCursor? ResumableFrom(CopyCursor? cursor, NodeName peer, Guid incarnation, TableFilter filter) =>
        cursor is null || cursor.IsPartial || !cursor.Filter.Includes(filter) || cursor.SourceIncarnation == Incarnations.OfOriginal || incarnation == Incarnations.Absent ? null
        : cursor.Source == peer && cursor.SourceIncarnation != incarnation ? null
        : cursor;

    /// <summary>The vector of a copy that two sources served one after the other: the smaller version of each origin.</summary>
    public static ImmutableDictionary<NodeName, double> Smaller(
        ImmutableDictionary<NodeName, double> first, ImmutableDictionary<NodeName, double> second)
    {
        var both = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var (origin, version) in first)
            if (second.TryGetValue(origin, out var other)) both[origin] = Math.Min(version, other);
        return both.ToImmutable();
    }

    private static SubscriptionEntry Entry(NodeName name, double start, TableFilter filter) =>
        new(name, start, filter.ByDefault, [.. filter.Tables.OrderBy(table => table.Value, StringComparer.Ordinal)]);
}
