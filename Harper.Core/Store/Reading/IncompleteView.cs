using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>A client's view of a replica that may lack something. Reading a table that it may not serve fails with 503 (ADR 60).</summary>
internal sealed class IncompleteView(IReadView view, ReplicaState replica) : IReadView
{
    private TableDefinition? _lastReadable;

    public DatabaseCatalog Catalog => view.Catalog;

    public double Now => view.Now;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record) =>
        view.TryRead(Readable(table), key, out record);

    public Row? ReadRow(TableDefinition table, RecordKey key) => view.ReadRow(Readable(table), key);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) =>
        view.Scan(Readable(table), after, descending);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) =>
        view.Scan(Readable(table), after, descending, watch);

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => view.ScanRows(Readable(table), after);

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
        view.ScanIndex(Readable(table), attribute, range, descending);

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => view.PassingKeys(Readable(table));

    public IEnumerable<RecordKey> LivePassingKeys(TableDefinition table) => view.LivePassingKeys(Readable(table));

    public TableStore? StoreOf(TableDefinition table) => view.StoreOf(Readable(table));

    public TableStore[] LayersOf(TableDefinition table) => view.LayersOf(Readable(table));

    public long Count(TableDefinition table, bool exact) => view.Count(Readable(table), exact);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => view.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => view.ReadBlobs(stamp);

    public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) =>
        view.ReadProperties(Readable(table), record);

    public BlobPart? ReadBlob(string file, long offset) => view.ReadBlob(file, offset);

    public bool HasBlobs => view.HasBlobs;

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => view.VectorsOf(Readable(table));

    public void Dispose() => view.Dispose();

    private TableDefinition Readable(TableDefinition table) => ReferenceEquals(table, _lastReadable) || replica.Allows(ReplicaUse.Read, table)
        ? _lastReadable = table
        : throw ReplicaErrors.Unavailable(view.Catalog.Database, replica.Positions);
}
