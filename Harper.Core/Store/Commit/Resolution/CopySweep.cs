using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Deletes rows during a copy into a database that was restored, repaired or rolled back. Any other copy deletes nothing (rule 22). A row that the
/// source once had and has no more was deleted since, and would otherwise come back on all nodes. The rows here are read beside the copy, in the same order of
/// keys.
/// </summary>
internal sealed class CopySweep(CommitGroup group, CopyCursor copy, ImmutableDictionary<NodeName, double> vector)
{
    private const int MaxRows = 10_000, MaxBytes = 16 << 20;

    private readonly ByteBuilder _key = new(64);
    private long _rows, _bytes;

    private bool IsFull => _rows >= MaxRows || _bytes >= MaxBytes;

    /// <summary>Deletes such rows up to the end of this chunk, before its rows are merged.</summary>
    /// <exception cref="TooMuchAtOnceException">The engine must commit a <see cref="Batch"/> first.</exception>
    public static void Run(CommitGroup group, CommitRequest.CopyChunk request)
    {
        SweepWhole(group, request);
        var (state, before) = (group.State, group.State.LastCopied);
        group.OnUndo(() => state.LastCopied = before);
        var last = request.SentKeys?.FindLast(IsWalked) ?? KeysOf(Backwards(request.Changes)).FirstOrDefault(IsWalked);
        state.LastCopied = last.Table == default ? PlaceBefore(group, request) : (last.Table, new RecordKey(last.Key.Span.ToArray()));
    }

    /// <summary>Deletes such rows behind the last copied one, at the end of the copy.</summary>
    public static void End(CommitGroup group, CommitRequest.CopyComplete request) => SweepWhole(group, request);

    /// <summary>The log does not show which rows a copy has deleted, so the edges of this hub need copies too.</summary>
    /// <param name="before">The positions before the copy ended.</param>
    public static void RequireCopiesToEdges(CommitGroup group, ReplicationPositions before, CopyCursor copy)
    {
        var (self, owed) = (group.State.Self, group.Positions.RowsOwed);
        var edges = before.FiltersOfEdges.Select(filter => filter.Edge).Where(edge => double.IsFinite(owed.GetValueOrDefault(edge))).ToList();
        if (edges is [] || SetBack.SweptBy(before, copy).IsEmpty) return;
        var position = group.Head = Math.BitIncrement(group.Head);
        group.Positions = group.Positions with { RowsOwed = owed.SetItems(edges.Select(edge => KeyValuePair.Create(edge, position))) };
    }

    public static CommitResult Resolve(CommitGroup group, Batch batch) => new CommitResult.Applied(Sweep(group, batch.Of) is { IsFull: true });

    public static IEnumerable<(TableName Table, RecordKey Key)> KeysOf(IEnumerable<CopiedChange> changes) =>
        changes.Where(copied => copied.Change.Kind != ChangeKind.Message).Select(copied => (copied.Change.Table, copied.Change.Key));

    private static void SweepWhole(CommitGroup group, CommitRequest request)
    {
        // The sweep reads the store, which lacks the rows that this group has logged.
        if (Sweep(group, request) is { } sweep && (sweep.IsFull || (request is CommitRequest.CopyChunk { IsStart: true } && group.Logged.Count > 0)))
            throw new TooMuchAtOnceException();
    }

    /// <summary>Null: this copy deletes nothing.</summary>
    private static CopySweep? Sweep(CommitGroup group, CommitRequest request)
    {
        var chunk = request as CommitRequest.CopyChunk;
        var copy = chunk?.Cursor ?? ((CommitRequest.CopyComplete)request).Cursor;
        if (SetBack.SweptBy(group.Positions, copy) is not { IsEmpty: false } vector) return null;
        var sweep = new CopySweep(group, copy, vector);
        using var rows = group.State.Store.Cursor(Family.Rows);
        if (chunk is null) sweep.Finish(rows);
        else if (chunk.EmptyTable is { } empty) sweep.RemoveAfter(rows, (empty, default));
        else sweep.RemoveBetween(rows, chunk);
        return sweep;
    }

    private static IEnumerable<CopiedChange> Backwards(ImmutableArray<CopiedChange> changes)
    {
        for (var i = changes.Length - 1; i >= 0; i--) yield return changes[i];
    }

    private static bool IsWalked((TableName Table, RecordKey Key) row) => row.Table != HiddenTables.Schema;

    private static (TableName Table, RecordKey Key)? PlaceBefore(CommitGroup group, CommitRequest.CopyChunk? request) =>
        request is { IsStart: true } or { Cursor: { Table: null, Rows: 0 }, Changes.IsEmpty: true }
            ? Place(request.Cursor)
            : group.State.LastCopied ?? Place(group.Positions.Copy);

    private static (TableName Table, RecordKey Key)? Place(CopyCursor? copy) => copy is { Table: { } table } ? (table, copy.After) : null;

    private void RemoveBetween(IStoreCursor rows, CommitRequest.CopyChunk request)
    {
        var last = PlaceBefore(group, request);
        if (last is { } finished && SkipsRestOf(finished.Table, request)) RemoveAfter(rows, finished);
        var withoutBase = RowsWithoutBase(request);
        TableState? table = null;
        foreach (var sent in (request.SentKeys ?? KeysOf(request.Changes)).Where(IsWalked))
        {
            if (last == sent) continue;
            if (last is { } other && other.Table != sent.Table) RemoveAfter(rows, other);
            if (table?.Name != sent.Table) table = Seek(rows, last?.Table == sent.Table ? last.Value : (sent.Table, default));
            last = sent;
            if (table is null) continue;
            StoreKeys.Row(_key.Clear(), table.Id, sent.Key.Span);
            RemoveBefore(rows, table, _key.Written);
            if (!rows.Valid || !rows.Key.SequenceEqual(_key.Written)) continue;
            if (withoutBase.TryGetValue(sent, out var oldest)) RemoveChanges(table, sent.Key, before: oldest);
            rows.Next();
        }
    }

    /// <summary>
    /// Whether a chunk without rows moves the cursor on to another table, such as a filtered one. A resumed copy would not return to this table.
    /// </summary>
    private bool SkipsRestOf(TableName table, CommitRequest.CopyChunk request) =>
        request is { IsStart: false, Changes.IsEmpty: true, SentKeys: null or [], Cursor.Table: { } next }
        && next != table && next != HiddenTables.Schema && next != group.Positions.Copy?.Table;

    /// <summary>The rows that consist of patches, each with its oldest. At the source, a purged delete has removed all before that.</summary>
    private static Dictionary<(TableName, RecordKey), double> RowsWithoutBase(CommitRequest.CopyChunk request) => request.SentKeys is not null
        ? []
        : request.Changes.DistinctBy(copied => (copied.Change.Table, copied.Change.Key)).Where(first => first.Change.Kind == ChangeKind.Patch)
            .ToDictionary(first => (first.Change.Table, first.Change.Key), first => first.Stamp.Version);

    /// <summary>Removes the deleted values of a row that was patched after its delete, and keeps those patches (rule 2).</summary>
    private void RemoveChanges(TableState table, RecordKey key, double before = double.PositiveInfinity)
    {
        if (group.Find(table, new RecordKey(key.Span.ToArray())) is not { Current: { } current } row) return;
        if (Agreement.AgreedOrigin.Is(current.Latest.Origin)) return;
        var (known, changes) = (VectorOf(table.Name), RowChanges.Of(table.Name, row.Key, current));
        var completeFrom = copy.Purges?.CompleteFrom(table.Name) ?? 0;
        var kept = changes.RemoveAll(each => each.Stamp.Version >= completeFrom && each.Stamp.Version < before && Covers(known, each.Stamp)
            && !Edges.LateWrites.WasReleasedAfter(group, row, each.Stamp, copy.Vector.GetValueOrDefault(each.Stamp.Origin)));
        if (kept.Length == changes.Length) return;
        group.Replace(row, kept.Aggregate((Row?)null, (rest, each) => RowMerge.Apply(rest, each.Change, each.Stamp, table.Expiry).Row));
        group.State.NoteUnlogged(table.Name);
        _rows++;
        _bytes += current.Value.Values.Length;
    }

    private bool Covers(ImmutableDictionary<NodeName, double> known, Stamp stamp) =>
        stamp.Version <= known.GetValueOrDefault(stamp.Origin) && !group.State.DeferredAtSource.Contains(stamp);

    private void Finish(IStoreCursor rows)
    {
        if (PlaceBefore(group, null) is { } last) RemoveAfter(rows, last);

        // Only the declarations of stages are ever deleted. One that stayed could overlay its table with old write intents.
        foreach (var declared in group.State.Schema.Declared.Values.OfType<TableDeclaration>())
        {
            if (declared.StagedAs is not { } stage || copy.Purges?.HasStage(new TableName(stage)) != false) continue;
            var row = group.Find(group.State.Tables[HiddenTables.Schema], KeyCodec.FromText(declared.RowKey));

            // An edge gets only some rows of a filtered stage, but its declaration in any case.
            var isFiltered = group.Positions.HasOnlySomeRows(HiddenTables.TargetOf(new TableName(stage)));
            if (WasDeleted(row.Current, VectorOf(isFiltered ? HiddenTables.Schema : new TableName(stage)))) group.Replace(row, null);
        }
    }

    private void RemoveAfter(IStoreCursor rows, (TableName Table, RecordKey Key) last)
    {
        if (Seek(rows, last) is { } table) RemoveBefore(rows, table, StoreKeys.After(StoreKeys.Table(table.Id)));
    }

    /// <summary>Moves to the first row behind the key. Null: the copy does not show which rows of this table were deleted.</summary>
    private TableState? Seek(IStoreCursor rows, (TableName Table, RecordKey Key) after)
    {
        if (group.State.Tables.GetValueOrDefault(after.Table) is not { Rules.HasEveryKey: true, IsSchema: false } table) return null;
        // The source may have the rows under another name.
        var movedAt = Math.Max(table.Definition.RenamedAt, table.Definition.Declaration?.Life.SwappedAt ?? 0);
        if (movedAt > 0 && movedAt > Agreement.AgreedOrigin.LatestIn(copy.Vector)) return null;
        var isFiltered = group.Positions.RowFilters.GetValueOrDefault(copy.Source)?.Tables.Contains(HiddenTables.TargetOf(after.Table)) == true;
        if (isFiltered || copy.Purges?.Complete.Allows(after.Table) == false) return null;
        StoreKeys.Row(_key.Clear(), table.Id, after.Key.Span);
        rows.Seek(_key.Written);
        if (rows.Valid && _key.Length > StoreKeys.TablePrefix && rows.Key.SequenceEqual(_key.Written)) rows.Next();
        return table;
    }

    private void RemoveBefore(IStoreCursor rows, TableState table, ReadOnlySpan<byte> end)
    {
        ImmutableDictionary<NodeName, double>? known = null;
        var completeFrom = copy.Purges?.CompleteFrom(table.Name) ?? 0;
        for (; !IsFull && rows.Valid && rows.Key.SequenceCompareTo(end) < 0; rows.Next())
        {
            // The group holds every row that it is asked for, so rows that stay are judged without it.
            var stored = RowCodec.Read(rows.Value.ToArray(), table.Shapes);
            known ??= VectorOf(table.Name);
            if (stored.IsGoneHere || stored.Latest.Version < completeFrom || !stored.Stamps.Any(stamp => Covers(known, stamp))) continue;
            var row = group.Find(table, new RecordKey(rows.Key[StoreKeys.TablePrefix..].ToArray()));
            if (!WasDeleted(row.Current, known))
            {
                RemoveChanges(table, row.Key);
                continue;
            }

            // The delete belongs to a Raft commit that this replica lacks, so reads must wait for that.
            var origin = row.Current!.Latest.Origin;
            if (Agreement.AgreedOrigin.Is(origin)) RemoteResolution.Saw(group, new Stamp(copy.Vector.GetValueOrDefault(origin), origin));

            // The source may only have purged an expired row that other nodes still have. The tombstone makes this node write a patch as a put (rule 10).
            var isExpired = row.Current.HasValues && row.Current.ExpiresAt <= group.Now && !Agreement.AgreedOrigin.Is(origin);
            group.Replace(row, isExpired ? Eviction.NextStep(row.Current, group.Now) : null);
            group.State.NoteUnlogged(table.Name);
            _rows++;
            _bytes += rows.Value.Length;
        }
    }

    private bool WasDeleted(Row? row, ImmutableDictionary<NodeName, double> known) =>
        row is not null && SetBack.IsKnown(row, known, double.PositiveInfinity) && !row.Stamps.Any(group.State.DeferredAtSource.Contains);

    /// <summary>Returns the vector as far as the source has all changes to this table.</summary>
    private ImmutableDictionary<NodeName, double> VectorOf(TableName table)
    {
        if (!copy.Copied.Allows(table)) return [];
        var incomplete = vector.Where(origin => !copy.Brought(origin.Key).Allows(table));
        return vector.SetItems(incomplete.Select(origin => KeyValuePair.Create(origin.Key, Math.Min(origin.Value, copy.Parts.Of(origin.Key, table)))));
    }

    /// <summary>Deletes some of the rows that a request would delete, so that a large table needs bounded memory.</summary>
    internal sealed record Batch(CommitRequest Of) : CommitRequest;
}
