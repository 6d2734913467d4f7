using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>Reads one snapshot of the store.</summary>
internal sealed class ReadView(DatabaseState state, DatabaseCatalog catalog, IStoreSnapshot snapshot, EngineStatistics statistics, double now) : IReadView
{
    private const int KeptBytes = 64 << 10;

    /// <summary>The buffers of the last read on this thread. Most views read a single row, which takes less memory than new buffers would.</summary>
    [ThreadStatic]
    private static (ByteBuilder Key, ByteBuilder Value)? _kept;

    private VisibleRecords? _visible;

    public DatabaseCatalog Catalog => catalog;

    public double Now => now;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record)
    {
        record = default;
        return ReadRow(table, key) is { } row && (_visible ??= new(now)).TrySee(table, key, row, out record);
    }

    public Row? ReadRow(TableDefinition table, RecordKey key)
    {
        table = catalog.Current(table);
        var (address, value) = _kept ??= (new ByteBuilder(64), new ByteBuilder(1024));
        StoreKeys.Row(address.Clear(), table.Id, key.Span);
        if (!snapshot.TryGet(Family.Rows, address.Written, value.Clear())) return null;
        if (value.Written.Length > KeptBytes) _kept = null;
        return RowCodec.Read(value.Written.ToArray(), Names(table));
    }

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => Scan(table, after, descending, watch: null);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch)
    {
        table = catalog.Current(table);
        var names = Names(table);
        var rows = new RowScan(snapshot.LiveRows(onTombstone: watch?.Tick), table, names, after, descending);
        return new RecordScan(rows, table, new VisibleRecords(now), watch);
    }

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) =>
        new RowScan(snapshot.SweepingCursor(Family.Rows), catalog.Current(table), Names(catalog.Current(table)), after, descending: false);

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false)
    {
        if (catalog.IsOutdated(table))
        {
            table = catalog.Current(table);
            attribute = table.Find(attribute.Name) is { Indexed: true } present
                ? present
                : throw new Operations.OperationError(503, $"The index on '{attribute.Name}' is being built: send the request again");
        }

        return new IndexScan(this, snapshot.Cursor(Family.Index), table, attribute, range, descending);
    }

    public TableStore? StoreOf(TableDefinition table) => !catalog.IsOutdated(table) && state.ById.TryGetValue(table.Id, out var known)
        ? new TableStore(state.Store, snapshot, known, table, Count(table, exact: false), statistics.Commits, now)
        {
            Computed = state.Settings.Computed,
            Dialect = state.Settings.Dialect,
        }
        : null;

    public long Count(TableDefinition table, bool exact)
    {
        if (!exact) return statistics.Rows.GetValueOrDefault(table.Name);
        var count = 0L;
        table = catalog.Current(table);
        var names = Names(table);
        using var rows = new RowScan(snapshot.LiveRows(sweeps: true), table, names, after: null, descending: false);
        while (rows.MoveNext())
            if (rows.Row.IsSeen(now) && !rows.Row.IsPassing)
                count++;
        return count;
    }

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) =>
        state.ById.TryGetValue(table.Id, out var known) ? known.Keeping.Passing.Keys(() => state.Store.Cursor(Family.Index), table.Id, statistics.Commits) : [];

    public IEnumerable<RecordKey> LivePassingKeys(TableDefinition table)
    {
        if (!state.ById.TryGetValue(table.Id, out var known)) return [];
        return known.Keeping.LivePassing.Keys(() => state.Store.Cursor(Family.Index), table.Id, statistics.Commits, IsDeleted);

        bool IsDeleted(RecordKey key)
        {
            var value = new ByteBuilder(1024);
            return state.Store.TryGet(Family.Rows, [.. StoreKeys.Table(table.Id), .. key.Span], value) && RowCodec.IsTombstone(value.Written);
        }
    }

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes)
    {
        var found = ImmutableArray.CreateBuilder<HeldTransaction>();
        List<HeldTransaction> deferred = [];
        var bytes = 0L;
        using var cursor = snapshot.Cursor(Family.Quarantine);
        cursor.Seek(after.Span);
        if (cursor.Valid && !after.IsEmpty && cursor.Key.SequenceEqual(after.Span)) cursor.Next();
        for (; cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
        {
            var stored = QuarantineCodec.Read(cursor.Value);
            bytes += cursor.Value.Length;
            if (stored.Entry.ReleaseAt is null || stored.Copied || double.IsNaN(stored.Previous)) found.Add(new HeldTransaction(stored.Entry, stored.Copied));
            else deferred.Add(new HeldTransaction(stored.Entry, false));
            if (bytes >= maxBytes) return new HeldStretch(found.DrainToImmutable(), cursor.Key.ToArray()) { Deferred = deferred };
        }

        return new HeldStretch(found.DrainToImmutable(), null) { Deferred = deferred };
    }

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => HeldBlobs.Read(snapshot, stamp, state.Origins);

    public BlobPart? ReadBlob(string file, long offset) => BlobContents.Read(snapshot, file, offset);

    public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) =>
        state.Format < MetaKeys.MessageFormat || state.ById.GetValueOrDefault(catalog.Current(table).Id) is null or { HasProperties: false }
            ? default
            : KeptProperties.Read(snapshot, catalog.Current(table).Id, record.Key, record.Version);

    public bool HasBlobs => state.Blobs.Any;

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) =>
        state.ById.GetValueOrDefault(catalog.Current(table).Id)?.VectorIndexes is { } indexes ? (indexes, statistics.Commits) : null;

    public void Dispose() => snapshot.Dispose();

    private IRowDictionary Names(TableDefinition table) =>
        state.ById.TryGetValue(table.Id, out var known) ? known.ShapesUnder(table)
        : table is { IsPending: true, Id: 0 } ? new ShapeTable(state.Origins)
            : throw new StoreException(StoreFault.Failed, $"table '{table.Name}' is not one of database '{state.Name}'");
}
