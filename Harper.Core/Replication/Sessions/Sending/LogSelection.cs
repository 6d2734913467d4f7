using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Sessions;

/// <summary>The part of a stretch of the log that goes to the peer.</summary>
/// <param name="Send">Transactions in position order, filtered. Between ours, an empty transaction stands for what was left out, so that no origin has a
/// gap.</param>
/// <param name="Passed">Position up to which everything is sent or left out.</param>
/// <param name="Skipped">Something was left out after the last transaction in <paramref name="Send"/>.</param>
/// <param name="Gap">Why the log does not have what the peer asked for: the chain of an origin's transactions is broken here (rule 17).</param>
/// <param name="OwnSeen">The peer has changes of this node up to this version, but this node's own chain passes over them: they were lost here (rule
/// 16).</param>
public readonly record struct SelectedStretch(ImmutableArray<LoggedTransaction> Send, double Passed, bool Skipped, string? Gap, double? OwnSeen = null);

/// <summary>
/// Selects from the log what a plan wants, stretch by stretch. The transactions of an origin form a chain, since each names the one before it. This class
/// remembers per origin how far it has read and sent the chain. Not safe for two threads at once.
/// </summary>
/// <param name="self">This node, whose own chain is known without a doubt.</param>
public sealed class LogSelection(SendPlan plan, NodeName self)
{
    /// <summary>Origin → version of its last entry that was read here, whether it was sent or left out.</summary>
    private readonly Dictionary<NodeName, double> _seen = [];

    /// <summary>Origin → version of its last entry that was sent.</summary>
    private readonly Dictionary<NodeName, double> _sent = [];

    /// <summary>Origin → its last entry that was left out since an entry was sent.</summary>
    private readonly Dictionary<NodeName, LoggedTransaction> _leftOut = [];

    public SendPlan Plan { get; private set; } = plan;

    /// <summary>Says which changes stay on this node although their table passes; null: none.</summary>
    public Predicate<Change>? Withheld { get; init; }

    /// <summary>The node of ours that gets the stream, which has only its share of routed tables; null: the stream brings whole tables.</summary>
    internal NodeName? Peer { get; init; }

    /// <summary>Says of which routed tables the stretches were completed, because the peer keeps their rows; null: of none.</summary>
    internal Predicate<TableName>? Keeps { get; init; }

    /// <summary>Null: whole tables pass.</summary>
    internal Edges.RowSifting? Rows { get; init; }

    /// <summary>Tells the edges of this node, of whose changes the peer may have got fewer from another hub (rule 51); null: there are none.</summary>
    internal Predicate<NodeName>? IsEdge { get; init; }

    /// <summary>This node's vector when the stream began.</summary>
    internal ImmutableDictionary<NodeName, double> Through { get; init; } = [];

    /// <summary>Every member has the entries up to this position. One that is sent again could bring back a row whose tombstone is purged.</summary>
    internal double SettledTo { get; init; }

    /// <summary>The peer has reported the Raft commits up to this one, so they are omitted (rule 39).</summary>
    internal Stamp Applied { get; set; }

    /// <summary>The last transaction that the peer would be sent of a stretch, if a report could save all of them.</summary>
    internal Stamp? LastUnreported(LogStretch stretch)
    {
        Stamp? last = null;
        foreach (var entry in stretch.Transactions)
        {
            if (!Plan.Wants(entry.Stamp.Origin) || !IsAfterStart(entry) || IsReported(entry)) continue;
            if (!MayOmit(entry)) return null;
            last = entry.Stamp;
        }

        return last;
    }

    /// <summary>Whether a vector shows unread changes that the peer does not get through Raft.</summary>
    internal bool HasOtherChanges(ImmutableDictionary<NodeName, double> through)
    {
        foreach (var (origin, version) in through)
        {
            var read = Math.Max(_seen.GetValueOrDefault(origin), Plan.Starts.GetValueOrDefault(origin));
            if (version > read && Plan.Wants(origin) && !AgreedOrigin.Is(origin)) return true;
        }

        return false;
    }

    /// <summary>Leaves these origins out too, from the next stretch on. An origin that was left out once never comes back, since its chain has a gap.</summary>
    internal void Narrow(ImmutableHashSet<NodeName> excluded)
    {
        if (ReferenceEquals(excluded, Plan.Excluded) || !Plan.Excluded.IsSubsetOf(excluded)) return;
        Plan = Plan with { Excluded = excluded };
        foreach (var origin in _leftOut.Keys.Where(excluded.Contains).ToList()) _leftOut.Remove(origin);
    }

    /// <param name="floor">The floor of this log as it is now.</param>
    /// <param name="drained">The log holds nothing after the stretch, so the peer now hears of what was left out.</param>
    public SelectedStretch Select(LogStretch stretch, DatabaseCatalog catalog, ImmutableDictionary<NodeName, double> floor, bool drained)
    {
        var send = ImmutableArray.CreateBuilder<LoggedTransaction>(stretch.Transactions.Length);
        var skipped = false;
        double? read = null;
        foreach (var entry in stretch.Transactions)
        {
            if (!entry.RowStamps.IsDefault)
            {
                send.Add(entry);
                continue;
            }

            if (Rows?.EndsStretch(isFirst: read is null) == true) return new SelectedStretch(send.DrainToImmutable(), read!.Value, skipped, null);
            read = entry.Position;
            var origin = entry.Stamp.Origin;
            if (!Plan.Wants(origin) || !IsAfterStart(entry))
            {
                Rows?.Pass(entry, catalog, send);
                skipped = true;
                continue;
            }

            if (Plan.ByVersion && !double.IsNaN(entry.Previous))
            {
                var seen = _seen.TryGetValue(origin, out var version) ? version : Plan.Starts.GetValueOrDefault(origin);
                // Below the floor, the log may hold only changes that passed an earlier, narrower filter. The other tables were copied since, and are not in
                // the log.
                if (floor.TryGetValue(origin, out var begins) && seen < begins) return new SelectedStretch(send.DrainToImmutable(), 0, skipped, Begins(origin, begins, seen));
                if (entry.Previous > seen)
                    return new SelectedStretch(send.DrainToImmutable(), 0, skipped, $"{origin} {entry.Previous:R} is not in the log, the peer has it up to {seen:R}");
                if (origin == self && entry.Previous < seen && seen > floor.GetValueOrDefault(origin) && !_seen.ContainsKey(origin))
                    return new SelectedStretch(send.DrainToImmutable(), 0, skipped, $"it has writes of this node up to {seen:R}, which are not here", seen);
                _seen[origin] = Math.Max(seen, entry.Stamp.Version);
            }

            if (IsReported(entry))
            {
                _leftOut.Remove(origin);
                _sent[origin] = entry.Stamp.Version;
                skipped = true;
                continue;
            }

            var kept = Filter(entry, catalog);
            kept = Routing.RoutedShare.For(Peer, kept, entry, catalog, Keeps);
            if (Rows is not null) kept = Rows.Keep(entry, kept, catalog, send);
            if (Withheld is not null) kept = kept.RemoveAll(each => Withheld(each.Change));
            if (Plan.HeardTo?.GetValueOrDefault(origin) is > 0 and var heardTo) kept = SentMessages.Without(kept, entry, heardTo);
            if (kept.IsEmpty && !entry.Changes.IsEmpty)
            {
                skipped = true;
                if (Plan.ByVersion && !double.IsNaN(entry.Previous)) _leftOut[origin] = entry;
                continue;
            }

            send.Add(Linked(entry, kept));
            skipped = false;
        }

        if (drained && _leftOut.Count > 0)
        {
            foreach (var left in _leftOut.Values.OrderBy(left => left.Position).ToList()) send.Add(Linked(left, []));
            _leftOut.Clear();
        }

        return new SelectedStretch(send.DrainToImmutable(), stretch.ReadThrough, skipped, null);
    }

    /// <summary>
    /// Says what the log has lost, by trimming or at the end of a copy, although the plan wants it and it was not read yet; null when it lost nothing. To be
    /// asked after each read.
    /// </summary>
    public string? LostBelow(ImmutableDictionary<NodeName, double> floor, double after)
    {
        foreach (var (origin, version) in floor)
        {
            if (!Plan.Wants(origin)) continue;
            var start = Plan.Starts.GetValueOrDefault(origin);
            var reached = Plan.ByVersion ? _seen.TryGetValue(origin, out var seen) ? Math.Max(seen, start) : start : after;
            if ((Plan.ByVersion || Plan.AskedAs(origin) == self) && reached < version) return Begins(origin, version, reached);
        }

        return null;
    }

    /// <summary>A new voter waits for an origin's first commit from a stream, and a schema change is followed by announcements.</summary>
    private static bool MayOmit(LoggedTransaction entry) => AgreedOrigin.Is(entry.Stamp.Origin) && entry.Previous > 0
        && (entry.Changes.IsEmpty || entry.Changes[0].Change.Table != HiddenTables.Schema);

    private bool IsReported(LoggedTransaction entry) =>
        entry.Stamp.Version <= Applied.Version && entry.Stamp.Origin == Applied.Origin && MayOmit(entry);

    private static string Begins(NodeName origin, double floor, double reached) => $"the log of {origin} begins at {floor:R} now, it was read up to {reached:R}";

    /// <summary>
    /// The entry as it is sent. It names the last entry that was sent as the one before it, so that what was left out in between does not look like a gap.
    /// </summary>
    private LoggedTransaction Linked(LoggedTransaction entry, ImmutableArray<LoggedChange> kept)
    {
        var origin = entry.Stamp.Origin;
        var previous = entry.Previous;
        if (Plan.ByVersion && !double.IsNaN(previous))
        {
            if (_leftOut.Remove(origin)) previous = _sent.TryGetValue(origin, out var sent) ? sent : Plan.Starts.GetValueOrDefault(origin);
            _sent[origin] = entry.Stamp.Version;
        }

        return previous.Equals(entry.Previous) && kept.Length == entry.Changes.Length ? entry : entry with { Previous = previous, Changes = kept };
    }

    private bool IsAfterStart(LoggedTransaction entry)
    {
        var origin = Plan.AskedAs(entry.Stamp.Origin);
        var start = Plan.Starts.GetValueOrDefault(origin);
        if (entry.Stamp.Version <= start && entry.Position <= Plan.RecoveredAt) return double.IsNaN(entry.Previous) && RelayedMessages.AreLacked(Plan, entry);
        var isCopiedForEdges = entry.Changes is [{ Note.Kind: Edges.RowNoteKind.CopiedForEdges }] && Plan is { ByVersion: true, Rows: null };
        if (isCopiedForEdges && (entry.Stamp.Version <= start || AgreedOrigin.Is(entry.Stamp.Origin))) return false;
        if (entry.Stamp.Version <= start && Plan is { ByVersion: true, Rows: null })
        {
            // A peer that lacked an earlier entry of this edge had excluded it, so its confirmations do not cover the later ones.
            // Neither do they cover the withheld writes that are logged ahead of the first entry that it lacks.
            var leadsLackedEntry = double.IsNaN(entry.Previous) && entry.Position > Math.Max(start, SettledTo) && start < Through.GetValueOrDefault(origin);
            if (IsEdge?.Invoke(origin) == true && (entry.Position > Plan.RowsAfter || _seen.ContainsKey(origin) || leadsLackedEntry)) return true;
        }

        // A transaction that came without order promises nothing by its version. But a peer that has passed it by position too may have settled it since.
        if (Plan.ByVersion)
            return entry.Stamp.Version > start || (double.IsNaN(entry.Previous) && (entry.Position > Plan.Passed || RelayedMessages.AreLacked(Plan, entry)));
        return entry.Position > start && (!Plan.Ends.TryGetValue(origin, out var end) || entry.Position <= end);
    }

    private ImmutableArray<LoggedChange> Filter(LoggedTransaction entry, DatabaseCatalog catalog)
    {
        foreach (ref readonly var change in entry.Changes.AsSpan())
            if (!LocalTables.MayPass(catalog, change.Change.Table, Plan.Filter))
                return entry.Changes.RemoveAll(each => !LocalTables.MayPass(catalog, each.Change.Table, Plan.Filter));
        return entry.Changes;
    }
}
