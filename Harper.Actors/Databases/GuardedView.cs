using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Actors.Databases;

/// <summary>A read view that tells the guard when it is disposed.</summary>
internal sealed class GuardedView(IReadView view, EngineGuard guard) : IReadView
{
    private int _disposed;

    public DatabaseCatalog Catalog => view.Catalog;

    public double Now => view.Now;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record) => view.TryRead(table, key, out record);

    public Row? ReadRow(TableDefinition table, RecordKey key) => view.ReadRow(table, key);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => view.Scan(table, after, descending);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) => view.Scan(table, after, descending, watch);

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => view.ScanRows(table, after);

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
        view.ScanIndex(table, attribute, range, descending);

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => view.PassingKeys(table);

    public IEnumerable<RecordKey> LivePassingKeys(TableDefinition table) => view.LivePassingKeys(table);

    public TableStore? StoreOf(TableDefinition table) => view.StoreOf(table);

    public TableStore[] LayersOf(TableDefinition table) => view.LayersOf(table);

    public long Count(TableDefinition table, bool exact) => view.Count(table, exact);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => view.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => view.ReadBlobs(stamp);

    public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) => view.ReadProperties(table, record);

    public BlobPart? ReadBlob(string file, long offset) => view.ReadBlob(file, offset);

    public bool HasBlobs => view.HasBlobs;

    public (Core.Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => view.VectorsOf(table);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        view.Dispose();
        guard.Leave();
    }
}
