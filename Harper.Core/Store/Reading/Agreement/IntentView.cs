using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Overlays write intents on their tables (ADR 46). <see cref="ScanRows"/> serves replication, and shows what is stored.</summary>
/// <param name="intentSource">Has the intent tables. It is later than <paramref name="stored"/> if a transaction keeps one snapshot.</param>
/// <param name="intentTables">In the order of their creation.</param>
internal sealed class IntentView(IReadView stored, IReadView intentSource, IReadOnlyList<TableDefinition> intentTables) : IReadView
{
    /// <summary>The latest comes first.</summary>
    private readonly Dictionary<TableName, TableDefinition[]> _byTarget = intentTables.Reverse()
        .GroupBy(table => HiddenTables.TargetOf(table.Name))
        .ToDictionary(tables => tables.Key, tables => tables.ToArray());

    public DatabaseCatalog Catalog => stored.Catalog;

    public double Now => stored.Now;

    public bool HasBlobs => stored.HasBlobs;

    private ReplicationPositions? Positions { get; init; }

    public static IReadView WithCommitted(IReadView view, ReplicationPositions positions)
    {
        if (view.Catalog.Schema.IntentTables.IsEmpty) return view;
        var committed = WriteIntents.In(view.Catalog).Where(table => WriteIntents.StateOf(table).IsCommitted).ToList();
        return committed is [] ? view : new IntentView(view, view, committed) { Positions = positions };
    }

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record)
    {
        foreach (var intents in AllIntentsOn(table))
        {
            if (!intentSource.TryRead(intents, key, out record)) continue;
            if (ResolvedRow(intents, table, key, record.Version) is null) return !WriteIntents.IsDeletion(record.Record);
            break;
        }

        return SourceOf(table).TryRead(table, key, out record);
    }

    public Row? ReadRow(TableDefinition table, RecordKey key)
    {
        foreach (var intents in IntentsOn(table))
        {
            if (intentSource.ReadRow(intents, key) is not { } row) continue;
            if (ResolvedRow(intents, table, key, row.Base.Version) is { } resolved) return resolved;
            return WriteIntents.IsDeletion(row.Value) ? row with { Alive = false, Value = EncodedRecord.Empty } : row;
        }

        return SourceOf(table).ReadRow(table, key);
    }

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => Scan(table, after, descending, null);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch)
    {
        var tables = AllIntentsOn(table);
        var rows = SourceOf(table).Scan(table, after, descending, watch);
        if (tables is []) return rows;
        var intents = tables.Select(one => intentSource.Scan(one, after, descending, watch));
        return new IntentKeyScan([.. intents, rows], descending) { Watch = watch };
    }

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false)
    {
        if (AllIntentsOn(table) is not [_, ..] tables) return SourceOf(table).ScanIndex(table, attribute, range, descending);
        if (Array.Exists(tables, one => one.Find(attribute.Name) is not { Indexed: true }))
            throw new OperationError(412, $"An index of table '{table.Name}' {WriteCondition.StaleRead}");
        var intents = tables.Select(one => intentSource.ScanIndex(one, one.Find(attribute.Name)!, range, descending));
        IRecordCursor[] sources = [.. intents, stored.ScanIndex(table, attribute, range, descending)];
        return new IntentIndexScan(sources, attribute.Name, range, descending, (source, key) => intentSource.ReadRow(tables[source], key) is not null);
    }

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => SourceOf(table).ScanRows(table, after);

    /// <summary>Index entries, counts and cached columns know nothing of intents.</summary>
    public TableStore? StoreOf(TableDefinition table) => IntentsOn(table) is [] ? SourceOf(table).StoreOf(table) : null;

    public TableStore[] LayersOf(TableDefinition table)
    {
        var (intents, below) = (Array.ConvertAll(AllIntentsOn(table), intentSource.StoreOf), SourceOf(table).LayersOf(table));
        return below is [] || Array.IndexOf(intents, null) >= 0 ? [] : [.. intents.OfType<TableStore>(), .. below];
    }

    public long Count(TableDefinition table, bool exact)
    {
        if (IntentsOn(table) is not [_, ..] tables) return stored.Count(table, exact);
        if (!exact) return Math.Max(stored.Count(table, exact), tables.Sum(one => intentSource.StoreOf(one)?.StoredCount() ?? 0));
        using var records = Scan(table);
        var count = 0L;
        while (records.MoveNext()) count++;
        return count;
    }

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => stored.PassingKeys(table);

    public IEnumerable<RecordKey> LivePassingKeys(TableDefinition table) => stored.LivePassingKeys(table);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => stored.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => stored.ReadBlobs(stamp);

    public BlobPart? ReadBlob(string file, long offset) => stored.ReadBlob(file, offset);

    public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) => stored.ReadProperties(table, record);

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => IntentsOn(table) is [] ? stored.VectorsOf(table) : null;

    public void Dispose() => stored.Dispose();

    private TableDefinition[] IntentsOn(TableDefinition table) => table.IgnoresIntents ? [] : _byTarget.GetValueOrDefault(table.Name, []);

    /// <summary>An edge that was added during the transaction lacks the intents of rows that are deleted or leave its filter.</summary>
    private TableDefinition[] AllIntentsOn(TableDefinition table)
    {
        var tables = IntentsOn(table);
        if (tables is [] || Positions?.HasOnlySomeRows(table.Name) != true) return tables;
        var message = $"This edge node has only a part of a large transaction on '{table.Name}' so far: try again, or read on a hub";
        throw new OperationError(503, message) { RetryAfterSeconds = 1 }.Unwritten();
    }

    /// <summary>It has the values of the intent, but subscribers match it with the log by its later stamp.</summary>
    private Row? ResolvedRow(TableDefinition intents, TableDefinition table, RecordKey key, double version) =>
        WriteIntents.StateOf(intents).IsCommitted && stored.ReadRow(table, key) is { } row && row.Base.Version > version ? row : null;

    private IReadView SourceOf(TableDefinition table) =>
        table.Declaration?.Intents is { IsCommitted: false } ? intentSource : stored;
}
