using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Reads a snapshot under the schema that a transaction has made. Its pending rows are not in it.</summary>
internal sealed class PendingView(IReadView stored, PendingSchema pending) : IReadView
{
    public DatabaseCatalog Catalog => field ??= pending.Over(stored.Catalog);

    public double Now => stored.Now;

    public bool HasBlobs => stored.HasBlobs;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record) => stored.TryRead(table, key, out record);

    public Row? ReadRow(TableDefinition table, RecordKey key) => stored.ReadRow(table, key);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => stored.Scan(table, after, descending);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) => stored.Scan(table, after, descending, watch);

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => stored.ScanRows(table, after);

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
        stored.ScanIndex(table, attribute, range, descending);

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => stored.PassingKeys(table);

    /// <summary>Surveys and columns in memory are shared by all readers, and must not learn from a definition that may be rolled back.</summary>
    public TableStore? StoreOf(TableDefinition table) => table.IsPending ? null : stored.StoreOf(table);

    public TableStore[] LayersOf(TableDefinition table) => table.IsPending ? [] : stored.LayersOf(table);

    public long Count(TableDefinition table, bool exact) => stored.Count(
        table.Declaration?.Life is { IsRenamePending: true } life ? table with { Name = new(life.Table) } : table, exact);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => stored.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => stored.ReadBlobs(stamp);

    public BlobPart? ReadBlob(string file, long offset) => stored.ReadBlob(file, offset);

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => table.IsPending ? null : stored.VectorsOf(table);

    public void Dispose() => stored.Dispose();
}
