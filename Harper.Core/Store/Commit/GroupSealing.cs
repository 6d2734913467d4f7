using System.Runtime.InteropServices;
using Harper.Core.Mending;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Completes the batch of a group. Writes the rows in key order, then the definitions that are needed to read them, then positions, and index entries last.
/// </summary>
internal sealed class GroupSealing
{
    /// <summary>A longer value is handed to the batch apart from the head of its row, which costs less than copying it once more.</summary>
    private const int LongValueBytes = 16 << 10;

    /// <summary>The most index entries, in bytes, that are sorted at a time. A usual group has fewer; a giant one would take too much memory at once.</summary>
    private const int IndexBytes = 4 << 20;

    private readonly IndexWriting _index = new();
    private readonly ByteBuilder _key = new(64);
    private readonly ByteBuilder _value = new(1024);
    private readonly List<PendingRow> _rows = [];
    private readonly List<TableState> _moved = [];
    private readonly List<(byte[] Key, byte[] Stored)> _uncopied = [];
    private DeclaredEntries? _declared;
    private Constraints.ViolationQueue? _violations;
    private long _logBytes = -1;

    /// <summary>Tables whose number of rows the last group changed.</summary>
    public IReadOnlyList<TableState> Moved => _moved;

    /// <summary>Takes definitions that the next group writes a second time (<see cref="DefinitionCopies"/>).</summary>
    public void Copy(IEnumerable<(byte[] Key, byte[] Stored)> definitions) => _uncopied.AddRange(definitions);

    /// <summary>Returns the positions that hold once the batch is written.</summary>
    public ReplicationPositions Seal(CommitGroup group)
    {
        _moved.Clear();
        foreach (var (key, stored) in _uncopied) DefinitionCopies.Put(group.Batch, key, stored);
        _uncopied.Clear();
        DeclaredIndexing.Follow(group);
        foreach (var table in group.ChangedTables) IndexBuilds.Seal(group, table);
        if (group.Unindexed is { } unindexed) IndexBuilding.Remove(group.Batch, unindexed);
        foreach (var table in group.ChangedTables)
            if (!table.IsDropped) table.FormerValues?.Follow(group.State.Store);
        foreach (var table in group.ChangedTables) table.Surveying.Follow();
        WriteRows(group);
        _violations?.Seal(group);
        foreach (var table in group.ChangedTables)
            if (table.IsDropped) group.State.Blobs.References.DropTable(table.Id);
        group.State.Blobs.References.Seal(group);
        group.SealReceipts();
        group.SealConflicts();
        group.SealQuarantine();
        if (group.State.Blobs.Any) RaiseFormat(group, MetaKeys.BlobFileFormat);
        if (group.HasMessages) RaiseFormat(group, MetaKeys.MessageFormat);
        if (group.State.Format >= MetaKeys.MessageFormat) group.Properties.Seal();
        foreach (var table in group.ChangedTables) WriteTable(group.Batch, table);
        foreach (var table in group.ChangedTables) table.VectorIndexes?.Begin(group.State.Commits + 1);
        if (group.SchemaChanged) RaiseFormatOfTables(group);
        if (!group.Positions.RowFilters.IsEmpty) RaiseFormat(group, MetaKeys.RoutedFormat);
        if (group.Positions.DecodingFloor is not null) RaiseFormat(group, MetaKeys.CounterFormat);
        RoutingResolution.AdvanceRun(group);
        var positions = group.Positions with { Head = group.Head, ReceiptsFrom = group.Positions.ReceiptsFrom ?? group.State.Positions.Through };
        if (positions.Skipped is (var opened, null) && group.Head > opened)
        {
            var next = group.Logged is [var first, ..] ? first.Position : group.Head;
            positions = positions with { Skipped = (opened, next), RestartGaps = positions.RestartGaps.Add(opened, next) };
        }

        PositionsStore.Write(group.Batch, group.State.Positions, positions, group.State.Origins);
        WriteNames(group);
        WriteCounts(group);
        _index.WriteTo(group.Batch);
        return positions;
    }

    public static void WriteFormat(IStoreBatch batch, byte format = MetaKeys.Format)
    {
        var key = new ByteBuilder(16);
        MetaKeys.Write(key, MetaKind.Format);
        MetaKeys.Put(batch, key.Written, new ByteBuilder(16).Byte(format));
    }

    private static void RaiseFormatOfTables(CommitGroup group)
    {
        if (group.State.Schema.HasExtendedFeatures) RaiseFormat(group, MetaKeys.ExtendedSchemaFormat);
        if (group.State.Schema.IsActiveActive) RaiseFormat(group, MetaKeys.CounterFormat);
        foreach (var table in group.ChangedTables)
        {
            RaiseFormat(group, table.Rules.FormatOf(table.Definition));
            foreach (var guard in table.Guards) RaiseFormat(group, guard.Format);
            if (Permissions.TableRule.DeclaredIn(table.Definition.NestedTypes) is not null) RaiseFormat(group, MetaKeys.RuledFormat);
            if (table.Definition.Indexes.Any(index => index.IsOfWords)) RaiseFormat(group, MetaKeys.WordsFormat);
            if (HiddenTables.HoldsIntents(table.Name)) RaiseFormat(group, MetaKeys.IntentFormat);
            if (table.Definition.RenamedAt > 0) RaiseFormat(group, MetaKeys.RenamedTableFormat);
            if (table.IsSchema || table.Renaming is not null) RaiseFormat(group, MetaKeys.DeclaredFormat);
            if (!table.Builds.IsEmpty || table.Definition.Declaration is { HasOnlineChanges: true }) RaiseFormat(group, MetaKeys.OnlineFormat);
            if (table.Definition.Declaration is { HasCounters: true } or { Placement.HasLocalConstraints: true } or { IsFence: true })
                RaiseFormat(group, MetaKeys.CounterFormat);
        }
    }

    private static void RaiseFormatOfIncrements(CommitGroup group, Row row)
    {
        if (!row.Adds.Any(static add => add.Exact is not null || add.Total is not null)) return;
        RaiseFormat(group, MetaKeys.CounterFormat);

        // The next catalog tells the streams to stop for peers of an earlier release.
        group.SchemaChanged = true;
    }

    private static void RaiseFormat(CommitGroup group, byte format)
    {
        if (group.State.Format >= format) return;
        group.State.Format = format;
        WriteFormat(group.Batch, format);
    }

    private void WriteRows(CommitGroup group)
    {
        // Its expressions were compiled for the earlier schema.
        if (group.SchemaChanged) _declared = null;
        if (group.SchemaChanged || group.Removes) group.State.InFlightRows.Clear();
        foreach (var row in group.Touched)
            if (row.Changed && !row.Table.IsDropped)
                _rows.Add(row);
        RunSort.Sort(CollectionsMarshal.AsSpan(_rows), Compare);
        PrepareSurveys(group.State);
        group.State.RecentWrites.Note(group, _rows);
        foreach (var row in _rows) WriteRow(group, row);
        _rows.Clear();
        if (group.StreamedRows is not { } streamed) return;
        foreach (var row in streamed) WriteRow(group, row);
    }

    private void WriteRow(CommitGroup group, PendingRow row)
    {
        StoreKeys.Row(_key.Clear(), row.Table.Id, row.Key.Span);
        if (row.Current is { } current)
        {
            if (row.Table.Definition.Declaration is not null) row.Table.DecidedTo = Math.Max(row.Table.DecidedTo, current.Latest.Version);
            if (current.IsEvicted) RaiseFormat(group, MetaKeys.EvictedFormat);
            if (!current.Adds.IsEmpty && group.State.Format < MetaKeys.CounterFormat) RaiseFormatOfIncrements(group, current);
            RowCodec.WriteHead(current, current.IsPassing ? _value.Clear().Byte(RowCodec.PassingMark) : _value.Clear(), row.Table.StoredShapes);
            var values = current.Value.Values.Span;
            if (Threshold.LongValue.IsExceeded(values.Length, LongValueBytes)) group.Batch.Put(Family.Rows, _key.Written, _value.Written, values);
            else group.Batch.Put(Family.Rows, _key.Written, _value.Bytes(values).Written);
        }
        else group.Batch.Delete(Family.Rows, _key.Written);

        if (group.State.Blobs.Any)
            group.State.Blobs.References.Count(row.Table.Id, row.Stored?.Value ?? EncodedRecord.Empty, row.Current?.Value ?? EncodedRecord.Empty);
        Count(row);
        row.Table.VectorIndexes?.Note(group.State.Commits + 1, row.Key, Kept(row.Stored), Kept(row.Current), row.Table.Rows);
        row.Table.Touches(row.Key);
        group.State.InFlightRows.OnWritten(row);
        row.Table.WrittenTo = group.Head;
        row.Table.ChangedIn = group.State.Commits + 1;
        row.Table.Columns.Note(row.Key, group.State.Commits + 1);
        row.Table.FormerValues?.Note(row.Key, row.Current);
        row.Table.Rules.OnSealed(group, row);
        var visible = _index.Add(row);
        if (row.Table.Definition.HasLocalConstraints) (_violations ??= new()).Add(group, row, visible);
        row.Table.Surveys.Note(row, visible, group.State.Commits + 1);
        foreach (var declared in row.Table.Definition.Indexes)
            (_declared ??= DeclaredIndexing.EntriesOf(group.State)).Add(row.Table, declared, row.Key, row.Stored, row.Current, _index);
        if (Threshold.IndexBytesOfGroup.IsExceeded(_index.Bytes, IndexBytes)) _index.WriteTo(group.Batch);
    }

    private void PrepareSurveys(DatabaseState state)
    {
        for (int from = 0, to = 0; from < _rows.Count; from = to)
        {
            while (to < _rows.Count && _rows[to].Table == _rows[from].Table) to++;
            _rows[from].Table.Surveying.Prepare(state, CollectionsMarshal.AsSpan(_rows)[from..to]);
        }
    }

    private static Row? Kept(Row? row) => row is { IsPassing: true } ? null : row;

    private static int Compare(PendingRow left, PendingRow right) => left.Table.Id != right.Table.Id ? left.Table.Id.CompareTo(right.Table.Id) : left.Key.CompareTo(right.Key);

    private void Count(PendingRow row)
    {
        if (row.Current is not { HasValues: true }) row.Table.DeletedBytes += row.Stored?.Value.Values.Length ?? 0;
        var difference = (row.Current is { IsListed: true } ? 1 : 0) - (row.Stored is { IsListed: true } ? 1 : 0);
        if (difference == 0 && !row.Table.KeyMarks.HaveMoved) return;
        row.Table.Rows += difference;
        if (row.Table.RowsMoved) return;
        row.Table.RowsMoved = true;
        _moved.Add(row.Table);
    }

    private void WriteTable(IStoreBatch batch, TableState table)
    {
        MetaKeys.Write(_key.Clear(), MetaKind.Table, table.Id);
        TableCodec.Write(_value.Clear(), table.Stored);
        PutDefinition(batch);
    }

    private void PutDefinition(IStoreBatch batch)
    {
        MetaKeys.Put(batch, _key.Written, _value);
        _uncopied.Add((_key.Written.ToArray(), _value.Written.ToArray()));
    }

    private void WriteCounts(CommitGroup group)
    {
        foreach (var table in _moved)
        {
            table.RowsMoved = false;
            MetaKeys.Write(_key.Clear(), MetaKind.RowCount, table.Id);
            table.KeyMarks.Write(_value.Clear().Number(Math.Max(0, table.Rows)));
            MetaKeys.Put(group.Batch, _key.Written, _value);
        }

        var surveyed = group.State.Surveys.IsEmpty ? default(Guid?) : group.Positions.Incarnation;
        var mark = DeclaredIndexing.MarkOf(group.State, group.Positions.Incarnation) ?? (surveyed is null ? null : Guid.Empty);
        if (_logBytes == group.State.LogBytes && mark == group.State.IndexMark && surveyed == group.State.Surveys.Mark) return;
        (_logBytes, group.State.IndexMark, group.State.Surveys.Mark) = (group.State.LogBytes, mark, surveyed);
        MetaKeys.Write(_key.Clear(), MetaKind.LogBytes);
        _value.Clear().Number(Math.Max(0, group.State.LogBytes));
        if (mark is { } kept) _value.Guid(kept);
        MetaKeys.Put(group.Batch, _key.Written, surveyed is { } life ? _value.Guid(life) : _value);
    }

    /// <summary>Writes the names and shapes that got an id while the group was encoded, and what surveys have learnt, in the batch of their data.</summary>
    private void WriteNames(CommitGroup group)
    {
        foreach (var id in group.State.Origins.Added)
        {
            MetaKeys.Write(_key.Clear(), MetaKind.Origin, id);
            _value.Clear().Text(group.State.Origins.Name(id).Value);
            PutDefinition(group.Batch);
        }

        group.State.Origins.Added.Clear();

        // A dirty table may have been dropped earlier, or made by a transaction that was undone.
        foreach (var table in group.State.DirtyTables.Take())
            if (group.State.Tables.GetValueOrDefault(table.Name) == table) WriteNames(group, table);
        foreach (var table in group.ChangedTables) WriteNames(group, table);
        if (group.LoggedDropped is not { } logged) return;
        foreach (var table in logged) WriteNames(group, table);
    }

    private void WriteNames(CommitGroup group, TableState table)
    {
        table.FormerValues?.Seal(group);
        group.State.Surveys.Seal(group, table);
        WriteShapes(group.Batch, table);
    }

    /// <summary>Stores the shapes that have got an id since the last call. Rows of such a shape cannot be read without it.</summary>
    public void WriteShapes(IStoreBatch batch, TableState table)
    {
        if (table.StoredShapes.Added.Count == 0) return;
        foreach (var id in table.StoredShapes.Added)
        {
            MetaKeys.Write(_key.Clear(), MetaKind.Shape, table.Id, id);
            var names = table.StoredShapes.Shape(id).Names;
            _value.Clear().Number(names.Length);
            foreach (var name in names) _value.Text(name);
            PutDefinition(batch);
        }

        table.StoredShapes.Added.Clear();
    }
}
