using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Actors.Routing.Following;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Routing.Following;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Routing;

/// <summary>Ends a session in favour of a new one, which goes on from what the peer has.</summary>
internal sealed class StreamOutdatedException(string reason) : Exception(reason);

/// <summary>
/// Completes the log for one stream to a peer that keeps rows of spread tables: with the changes that only their origins have whole, and for an edge with the
/// rows as their replicas have them. One stream uses it.
/// </summary>
internal sealed class ReplicaLog(SuppliedTables kept, IDatabaseHandle database)
{
    private const int KeysAtOnce = ReplicaRows.KeysAtOnce;
    private const double WithheldAtLeastMs = 2000;

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    private ImmutableDictionary<NodeName, (RoutedTable Table, double Since)> _withheld = [];
    private ImmutableDictionary<TableName, SpreadTable> _tables = [];
    private Task<Completed?>? _completing;
    private readonly DatabaseCatalog _first = database.Engine.Catalog;
    private readonly OwedRows _owed = new(kept.Peer, database);

    /// <summary>How far the transactions before one entry were sent, when they were too many for one stretch.</summary>
    private (double Position, double Through, double LastSent) _cut;

    /// <summary>The peer is an original that takes the changes of all origins from this stream.</summary>
    public bool TakesRelays { get; init; }

    /// <summary>The stream reads on when this has ended; null: nothing is being fetched.</summary>
    public Task? Pending => _completing;

    /// <summary>How long the stream may wait for the log; null: as long as it takes.</summary>
    public TimeSpan? Patience => _withheld.IsEmpty && !_owed.AwaitsMember ? null : Look;

    /// <summary>Whether the last stretch had any such table. Any thread may ask.</summary>
    public bool IsInUse => !_tables.IsEmpty;

    /// <summary>The origins that do not answer. The peer's vector must not pass over what only they have.</summary>
    public ImmutableHashSet<NodeName> Withheld { get; private set; } = [];

    /// <summary>Whether the last stretch has all changes of the table.</summary>
    public bool Completes(TableName table) => _tables.ContainsKey(table);

    /// <summary>Null: ask again with a stretch from the same position, once <see cref="Pending"/> has ended.</summary>
    /// <param name="catalog">Read after the stretch.</param>
    public LogStretch? Complete(LogStretch stretch, double after, DatabaseCatalog catalog, SendPlan plan)
    {
        if (_completing is { IsCompleted: false }) return null;
        var tables = kept.In(catalog);
        if (plan.Rows is not null && WatchOwed(plan, tables.Values)) return null;
        if (tables.IsEmpty && _tables.IsEmpty) return stretch;
        tables = tables.RemoveRange(tables.Keys.Where(name => !LocalTables.MayPass(catalog, name, plan.Filter)));
        if (tables.Count != _tables.Count || !tables.All(_tables.Contains)) (_tables, _completing) = (tables, null);
        WatchWithheld();

        WatchKeys(plan);
        if (_completing is null && (tables.IsEmpty || stretch.Transactions.IsEmpty)) return stretch;
        _completing ??= kept.TryAsync(tables.Values.First(), CompleteAsync(stretch, after, plan), _ => Waiting());
        if (!_completing.IsCompleted) return null;
        (var completed, _completing) = (SuppliedTables.OutcomeOf(_completing), null);
        if (completed is not null) (_cut, Withheld) = (completed.Cut, [.. _withheld.Keys]);
        return completed?.Stretch;
    }

    /// <summary>Whether the origin sends each node only its share, and so can be asked for the rest.</summary>
    private static bool IsReplica(RoutedTable routed, NodeName origin) =>
        routed.Layout.Names(origin) || routed.Reports.ContainsKey(origin) || routed.StateOfUnheard(origin) is not null;

    private static bool IsWanted(SendPlan plan, LoggedTransaction entry) => plan.Wants(entry.Stamp.Origin)
        && (plan.ByVersion ? entry.Stamp.Version : entry.Position) > plan.Starts.GetValueOrDefault(entry.Stamp.Origin);

    /// <summary>The rows of many changes may be far longer than those, so an edge gets short stretches.</summary>
    private static LogStretch Shortened(LogStretch stretch, HashSet<TableName> tables)
    {
        var (entries, count) = (stretch.Transactions, 0);
        for (var changes = 0; count < entries.Length && changes < KeysAtOnce; count++)
            changes += entries[count].Changes.Count(logged => tables.Contains(logged.Change.Table));
        return count == entries.Length ? stretch : new LogStretch(entries[..count], entries[count - 1].Position);
    }

    private bool IsFiltered(SendPlan plan, TableName table) => plan.Rows is { } rows && rows.Edge == kept.Peer && rows.Down.ContainsKey(table);

    private string? Waiting() => _withheld.IsEmpty ? null : $"only {string.Join(", ", _withheld.Keys.Order())} can complete its last writes";

    private void WatchKeys(SendPlan plan)
    {
        if (plan.Rows is not { } rows || rows.Edge != kept.Peer) return;

        // Rows that were sent before their table was spread may still be on their way, so the edge's list would lack them.
        var isNewlySpread = _tables.Keys.Any(name => rows.Down.ContainsKey(name) && _first.Find(name)?.Residency is null);

        // A session that ends before its copy is confirmed would take that copy again.
        var isOutgrown = kept.AreKeysOutgrown && database.Engine.Positions.Confirmed.GetValueOrDefault(kept.Peer) > plan.RowsAfter;
        if (isNewlySpread || isOutgrown) throw new StreamOutdatedException("the edge is to list its keys anew");
    }

    /// <summary>True: the stream ends as soon as it is stored that the edge needs a copy.</summary>
    private bool WatchOwed(SendPlan plan, IEnumerable<SpreadTable> tables)
    {
        var positions = database.Engine.Positions;
        if (positions.OwesRowsAfter(kept.Peer, plan.RowsAfter) && !plan.ByPosition(positions).IsNone) throw CopyIsDue();
        if (_completing is not null || !_owed.AwaitsMember || _owed.AwaitsEdge || !_owed.AreAllBack(tables)) return false;
        if (tables.FirstOrDefault() is { } table) _completing = kept.TryAsync(table, OweCopyAsync(), _ => null);
        else _completing = OweCopyAsync()!;
        return true;
    }

    private async Task<Completed> OweCopyAsync()
    {
        await _owed.StoreAsync(isDue: true).ConfigureAwait(false);
        throw CopyIsDue();
    }

    private static StreamOutdatedException CopyIsDue() => new("a member is back whose last writes the rows of the edge may lack");

    private void WatchWithheld()
    {
        foreach (var (origin, (routed, since)) in _withheld)
        {
            var isOver = !_tables.ContainsValue(routed.Table) || routed.Routing is not { IsRouted: true } || !IsReplica(routed, origin)
                || (routed.IsPresent(origin) && database.Now - since > WithheldAtLeastMs);
            routed.Table.Waits.Note(kept.Peer, isOver ? null : Waiting());
            if (isOver) throw new StreamOutdatedException($"the changes of {origin} can be passed on again");
        }
    }

    private async Task<Completed> CompleteAsync(LogStretch stretch, double after, SendPlan plan)
    {
        var filtered = _tables.Keys.Where(name => IsFiltered(plan, name)).ToHashSet();
        if (filtered.Count > 0) stretch = Shortened(stretch, filtered);
        var first = stretch.Transactions[0];
        var isResumed = _cut.Position == first.Position;
        if (isResumed) stretch = stretch with { Transactions = stretch.Transactions.SetItem(0, first with { Previous = _cut.LastSent }) };

        // Each hub tells an edge of every change, or a row that one has sent late would outlast the word of the other that it has left.
        bool IsNews(LoggedTransaction entry, bool isFiltered) => IsWanted(plan, entry) || (isFiltered && entry.Position >= plan.RowsAfter);
        var fetching =
            from table in _tables.Values
            where table.Routed.Routing is { IsRouted: true }
            from entries in stretch.Transactions.Where(entry => !double.IsNaN(entry.Previous) && IsNews(entry, filtered.Contains(table.Name)))
                .GroupBy(entry => entry.Stamp.Origin)
            where entries.Key != table.Self && !AgreedOrigin.Is(entries.Key)
            select FetchAsync(table.Routed, [.. entries], isResumed && entries.Key == first.Stamp.Origin ? _cut.Through : 0, plan);
        var log = new CompletedLog(plan.ByVersion);
        var heard = new HashSet<NodeName>();
        foreach (var (origin, fetched, isFirstHand) in await Task.WhenAll(fetching).ConfigureAwait(false))
        {
            if (fetched is not null) log.Add(origin, fetched);
            if (isFirstHand) heard.Add(origin);
        }

        stretch = log.Of(stretch, after);
        var cut = log.CutAt > 0 ? (first.Position, log.CutAt, log.LastSent) : default;
        if (filtered.Count == 0) return new Completed(stretch, cut);

        var changed = new EdgeRows(plan.Rows!, filtered.ToDictionary(name => name, kept.KeysOf));
        foreach (var entry in stretch.Transactions.Where(entry => IsNews(entry, isFiltered: true))) changed.Note(entry);

        // After a partition, an origin's log can arrive while the origin still counts as away, and the replicas known here lack its changes (rule 53).
        var writers = heard.Where(changed.AtLeast.ContainsKey).ToHashSet();
        foreach (var name in filtered.Where(name => changed.KeysOf(name).Any())) await kept.ListKeysAsync(_tables[name]).ConfigureAwait(false);
        foreach (var (name, keys) in filtered.SelectMany(name => changed.KeysOf(name).Chunk(KeysAtOnce).Select(keys => (name, keys))))
        {
            var silent = new List<NodeName>();
            var found = keys.Zip(await ReplicaRows.OfAsync(_tables[name], keys, changed.AtLeast, default, silent, writers).ConfigureAwait(false)).ToList();

            // The next attempt either gets the rows of such an origin, or withholds its changes.
            var missed = silent.FindAll(node => writers.Contains(node) && !_tables[name].Routed.HasDelivered(node, changed.AtLeast[node]));
            if (missed.Count > 0) throw new OperationError(502, $"only {string.Join(", ", missed)} may have the rows of its last writes");
            var own = found.Select(each => each.Second).OfType<Row>().Where(plan.Rows!.Down[name].Matches);
            await RoutedBlobs.BringAsync(_tables[name].Routed, own, default).ConfigureAwait(false);
            await _owed.NoteSentAsync(_tables[name].Routed, found.Select(each => each.Second).OfType<Row>()).ConfigureAwait(false);
            foreach (var (key, row) in found) changed.Found(name, key, row);
            if (_owed.UndeliveredBy(_tables[name], silent) is > 0 and var lacked && !_owed.AwaitsMember
                && found.Exists(each => changed.MayHaveEntered(name, each.First, each.Second, lacked)))
                await _owed.StoreAsync(isDue: false).ConfigureAwait(false);
        }

        return new Completed(changed.In(stretch), cut);
    }

    /// <param name="entries">Those of one origin.</param>
    /// <returns>Without a stretch, this log has all. The flag says that the origin itself has answered.</returns>
    private async Task<(NodeName, OriginStretch?, bool)> FetchAsync(RoutedTable routed, List<LoggedTransaction> entries, double sentTo, SendPlan plan)
    {
        var ((until, origin), logs) = (entries[^1].Stamp, new OriginLogs(routed));
        var question = new OriginQuestion(origin, Math.Max(entries[0].Previous, sentTo), until) { NeedsValues = true, NeedsTimes = true };
        var (isReplica, isOwed) = (IsReplica(routed, origin), plan.ByVersion && IsWanted(plan, entries[^1]) && !_withheld.ContainsKey(origin));
        if (routed.Relied.IsEmpty) throw new OperationError(503, "this node does not know the replicas yet");

        // An entry from an earlier layout may be of a replica that has left since. What that wrote to its own share is in no other log.
        var since = routed.Routing?.Since ?? 0;
        if (!isReplica && entries[0].Position > since && (routed.Table.IsPeer(origin) || entries[0].Previous > since)) return (origin, null, false);

        // The origin may have changed a row that has entered the edge's filter here, while the hub that sends its changes saw the row outside the filter.
        var mayConcernEdge = isReplica && IsFiltered(plan, routed.Table.Name) && !routed.HasDelivered(origin, until);
        var asks = isReplica && (isOwed || mayConcernEdge || routed.IsPresent(origin));
        var stretch = asks ? (await logs.HearAsync(origin, question, default).ConfigureAwait(false)).Stretch : null;
        var isFirstHand = stretch is not null;
        var isShort = !isReplica || stretch is { IsShort: true } || (stretch is { HasMore: false } && stretch.Through < until);
        var isBridged = TakesRelays && routed.Table.Tables?.Membership.Records.Find(routed.Self)?.TermsWith(kept.Peer) is { IsBridge: true };
        if (stretch is null)
        {
            // An original gets what the logs of the others lack from the origin itself, when that is back (rule 15).
            if (isReplica && isOwed) ImmutableInterlocked.TryAdd(ref _withheld, origin, (routed, database.Now));
            else if (mayConcernEdge && !_owed.AwaitsMember) await _owed.StoreAsync(isDue: false).ConfigureAwait(false);
            (stretch, var isWhole) = await logs.AskOthersAsync(question, awaitsAll: false, default).ConfigureAwait(false);

            // A bridged one reaches no origin, and has no vector by which it could ask for the rest later.
            if (isBridged && isReplica && !(isWhole && !stretch.IsShort && routed.HasDelivered(origin, until)))
                throw new OperationError(502, $"only {origin} can complete its last writes");
        }

        PositionUpdate? copy = !isShort ? null
            : isOwed ? new PositionUpdate.Incomplete(origin, until)
            : isBridged ? new PositionUpdate.CopyDue(kept.Peer) : null;
        if (copy is not null) await _owed.StoreAsync([copy]).ConfigureAwait(false);
        return (origin, stretch, isFirstHand);
    }

    private sealed record Completed(LogStretch Stretch, (double Position, double Through, double LastSent) Cut);
}
