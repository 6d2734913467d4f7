using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Leaves the rows out of one copy that are not the edge's, and says which keys each chunk stands for (rule 50).</summary>
internal sealed class FilteredCopy(RowFilter filter, NodeName self)
{
    private readonly bool _toEdge = filter.Edge != self;
    private (TableName Table, RecordKey? Key)? _last;
    private List<(LoggedChange Stub, Stamp Stamp)> _receipts = [];

    /// <summary>The peer, if it takes a copy of all tables. A hub does so to recover its own lost writes (rule 16).</summary>
    public NodeName? FullCopyFor { get; init; }

    /// <summary>An edge fills this from its log, before the copy reads the rows.</summary>
    public ReleasedRows Released { get; } = new(filter);

    public ICopiedRows Over(ICopiedRows rows, IReadView view) => new Sifted(this, rows, view);

    /// <param name="place">Where the chunk began.</param>
    public CopyChunkRead Bounded(CopyChunkRead chunk, CopyPlace place)
    {
        if (chunk.Table is not { } table || !filter.Limits(table, _toEdge)) return chunk;
        var after = _last is { } last && last.Table == table ? last.Key : place.Table == table ? place.After : null;
        RecordKey? upTo = chunk.Changes.IsEmpty ? null : chunk.Changes[^1].Change.Key;
        if (_receipts is [.., var (stub, _)] && !(upTo?.CompareTo(stub.Change.Key) > 0)) upTo = stub.Change.Key;
        _last = (table, upTo ?? after);
        var ends = chunk.Place?.Table != table;
        (chunk, _receipts) = (chunk with { Range = new RowRange(table, after, ends ? null : upTo, ends), Receipts = _receipts }, []);
        return chunk;
    }

    /// <summary>
    /// The rows that the edge must lose before the copy, because they hold a write that this hub has refused. The stream that said so may never be read.
    /// </summary>
    public IEnumerable<(LoggedChange, Stamp)> Refused(IReadView view, HeldStretch quarantine, Membership.TableFilter copied) =>
        from held in quarantine.Transactions
        let transaction = held.Entry.Transaction
        where _toEdge && transaction.Stamp.Origin == filter.Edge && held.Entry.ReleaseAt is null
        from change in transaction.Changes
        where change.Kind != ChangeKind.Message && filter.Down.ContainsKey(change.Table) && copied.Allows(change.Table)
        let table = view.Catalog.Find(change.Table)
        let row = table is null ? null : view.ReadRow(table, change.Key)
        where row is not null || (table is not null && Routing.SpreadFilter.Applies(table))
        from replacing in Replacement(table, change.Key, row, transaction.Stamp)
        select replacing;

    /// <summary>
    /// The logged writes of an edge that no row of its copy shows, because the row has left the filter, or has left and come back without them.
    /// The copy's vector passes over them.
    /// </summary>
    public IEnumerable<(LoggedChange Logged, Stamp Stamp)> GivenAway(IReadView view, LogStretch stretch, Membership.TableFilter copied) =>
        from entry in stretch.Transactions
        from logged in entry.Changes
        where logged.IsApplied && IsGiven(entry, logged) && copied.Allows(logged.Change.Table)
        let table = view.Catalog.Find(logged.Change.Table)
        where table is not null
        let row = view.ReadRow(table, logged.Change.Key)
        where row is null || !BringsGivenWrites(view, table, logged.Change.Key, row) || RowSifting.Lacks(table, row, logged.Change, entry.Stamp)
        where !Routing.SpreadFilter.Applies(table) || !IsReplacedByPeer(row, entry.Stamp)
        select (logged, entry.Stamp);

    /// <summary>The hub's own writes that an edge still defers. No row of the copy shows them, and the hub may have lost them (rule 16).</summary>
    public IEnumerable<(LoggedChange Logged, Stamp Stamp)> DeferredOf(NodeName? hub, IReadView view, HeldStretch quarantine, Membership.TableFilter copied) =>
        from held in quarantine.Transactions.Concat(quarantine.Deferred ?? [])
        let transaction = held.Entry.Transaction
        where !_toEdge && transaction.Stamp.Origin == hub && held.Entry.ReleaseAt is not null
        from change in transaction.Changes
        where change.Kind != ChangeKind.Message && copied.Allows(change.Table)
        let table = view.Catalog.Find(change.Table)
        where table is not null && Limits(table) && !Routing.SpreadFilter.Applies(table)
        select (new LoggedChange(change, IsStub: false), transaction.Stamp);

    /// <summary>A row that is the edge's follows its removal at once, because the edge may ignore the rest of this copy and never ask for another.</summary>
    private IEnumerable<(LoggedChange, Stamp)> Replacement(TableDefinition table, RecordKey key, Row? row, Stamp refused)
    {
        var (condition, stub) = (filter.Down[table.Name], RowSifting.StubOf(table.Name, key));
        if (row is not null) yield return (stub, condition.DecidedBy(row));
        yield return (stub, refused);

        // Only the copy itself brings the contents of blobs, and the rows of a sharded table.
        if (row is null || !condition.Matches(row) || Values.BlobValue.Files(row.Value) is not null || Routing.SpreadFilter.Applies(table)) yield break;
        foreach (var (change, stamp) in CounterWatermarks.ChangesOf(table.Name, key, row)) yield return (new LoggedChange(change, IsStub: false), stamp);
    }

    /// <summary>The replicas of a sharded row may have purged such a delete. A restored hub cannot tell, and would bring the row back.</summary>
    private bool IsReplacedByPeer(Row? row, Stamp write) => row is { IsGoneHere: false } && row.Base > write && row.Base.Origin != self;

    /// <summary>Whether the copy brings the result of the writes that this edge has given to a row.</summary>
    private bool BringsGivenWrites(IReadView view, TableDefinition table, RecordKey key, Row row)
    {
        if (filter.Up.GetValueOrDefault(table.Name)?.Matches(row) != false) return true;

        // After an earlier write that had moved the row out of the filter, the hub would refuse this delete.
        var isOwnDelete = row is { HasValues: false, IsGoneHere: false } && row.Base.Origin == self;
        if (isOwnDelete) return GivenMarks.Of(view, table, key) >= row.Base.Version;

        // A later write stays on the edge, and may have overwritten some of the given values.
        return GivenTo(view, table, key, row) >= row.LastWriteOf(self);
    }

    /// <summary>Without a sending condition, the log has no notes, and the edge gives all of its own writes.</summary>
    private bool IsGiven(LoggedTransaction entry, LoggedChange logged)
    {
        var change = logged.Change;
        if (filter.Up.ContainsKey(change.Table)) return logged.Note is { } note && note.Kind.HasFlag(RowNoteKind.Given);
        var isOwnWrite = entry.Stamp.Origin == self && !double.IsNaN(entry.Previous);
        return isOwnWrite && change.Kind != ChangeKind.Message && filter.Down.ContainsKey(change.Table);
    }

    /// <summary>A tombstone does not say whose its row was. An edge gives its tombstones, and learns of the hub's by what the copy lacks.</summary>
    private bool Passes(TableDefinition table, Row row) => table.Allows(TableFeature.RowFilter) && (row.HasValues
        ? filter.ConditionOf(table.Name, _toEdge)?.Matches(row) != false
        : !_toEdge && (row.Base.Origin == self || MayBeLostByHubs(table, row)));

    /// <summary>A hub that was rolled back may have sent one of its deletes only to this edge.</summary>
    private static bool MayBeLostByHubs(TableDefinition table, Row tombstone) =>
        !Agreement.AgreedOrigin.Is(tombstone.Base.Origin) && !Routing.SpreadFilter.Applies(table);

    /// <summary>The edge cannot tell a row that it has given from one that stays with it, so the hub names the last write that it has of the edge.</summary>
    private long AddReceipt(TableDefinition table, RecordKey key, Row row)
    {
        if (!_toEdge || !table.Allows(TableFeature.RowFilter)) return 0;
        var last = row.LastWriteOf(filter.Edge);
        if (last == default) return 0;
        _receipts.Add((RowSifting.StubOf(table.Name, CopyWalk.Owned(key)), last));
        return key.Length;
    }

    /// <summary>The last change that the edge gives of a row which is no longer its own; null: the copy brings nothing of the row.</summary>
    /// <remarks>A copy of some tables sends these changes too, because the edge may remove the row as soon as the hub has confirmed that copy.</remarks>
    private Stamp? GivenTo(IReadView view, TableDefinition table, RecordKey key, Row? row)
    {
        if (_toEdge || row is not { HasValues: true }) return null;
        var given = new Stamp(GivenMarks.Of(view, table, key), self);
        if (given.Version == 0) return null;

        // The marked write may be overwritten, but not the earlier writes, which the hub may lack too.
        var hasEarlierWrite = row.Stamps.Any(stamp => stamp.Origin == self && stamp < given);
        return hasEarlierWrite || row.Has(given) ? given : null;
    }

    /// <summary>The hub's last write to a row that an earlier filter has left on this edge. The hub may have lost it, and then cannot remove the row.</summary>
    private Stamp? LeftByEarlierFilter(TableDefinition table, Row row)
    {
        if (_toEdge || FullCopyFor is not { } hub || !row.HasValues || Routing.SpreadFilter.Applies(table)) return null;
        if (filter.Down.GetValueOrDefault(table.Name)?.Matches(row) != false) return null;
        return row.LastWriteOf(hub) is var last && last != default ? last : null;
    }

    /// <summary>
    /// An edge's copy has no declarations, and its vector need not show a rename. A hub that lacks the rename would store the rows in another table, and
    /// one that has it ignores them.
    /// </summary>
    private bool HasUnsafeName(TableDefinition table) => !_toEdge && table.RenamedAt > 0;

    private bool Limits(TableDefinition table) => filter.Limits(table.Name, _toEdge);

    private sealed class Sifted(FilteredCopy copy, ICopiedRows rows, IReadView view) : ICopiedRows
    {
        public long Add(TableDefinition table, RecordKey key, Row row, ImmutableArray<CopiedChange>.Builder changes)
        {
            var countBefore = changes.Count;
            var bytes = AddChanges(table, key, row, changes);
            if (changes.Count > countBefore && copy.Released.MarkerOf(table.Name, key, row) is { } marker) changes.Add(marker);
            return bytes;
        }

        private long AddChanges(TableDefinition table, RecordKey key, Row row, ImmutableArray<CopiedChange>.Builder changes)
        {
            if (copy.HasUnsafeName(table)) return 0;
            if (!copy.Limits(table) || copy.Passes(table, row)) return rows.Add(table, key, row, changes);
            if (!table.Allows(TableFeature.RowFilter)) return 0;
            var (given, ofHub) = (copy.GivenTo(view, table, key, row), copy.LeftByEarlierFilter(table, row));
            if (given is null && ofHub is null) return copy.AddReceipt(table, key, row);
            var all = ImmutableArray.CreateBuilder<CopiedChange>();
            var bytes = rows.Add(table, key, row, all);
            changes.AddRange(all.Where(each => IsUpTo(each.Stamp, given) || IsUpTo(each.Stamp, ofHub)));
            return bytes;
        }

        private static bool IsUpTo(Stamp stamp, Stamp? last) => stamp.Origin == last?.Origin && stamp <= last;
    }
}
