using System.Collections.Frozen;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Adds to a transaction's snapshot the hidden tables into which it has since rewritten or loaded rows. It owns neither view.</summary>
internal sealed class StagedView(IReadView snapshot, IReadView latest, PendingSchema pending) : IReadView
{
    private readonly List<KeyValuePair<TableName, TableDefinition>> _stages =
        [.. latest.Catalog.Hidden.IntersectBy(pending.Staged.Select(table => table.Life.Stage), hidden => hidden.Key.Value)];

    public DatabaseCatalog Catalog => field ??= new(snapshot.Catalog.Database, snapshot.Catalog.Tables)
    {
        Schema = snapshot.Catalog.Schema,
        Hidden = _stages.UnionBy(snapshot.Catalog.Hidden, hidden => hidden.Key).ToFrozenDictionary(),
    };

    public double Now => snapshot.Now;

    public bool HasBlobs => snapshot.HasBlobs || latest.HasBlobs;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record) => ViewOf(table).TryRead(table, key, out record);

    public Row? ReadRow(TableDefinition table, RecordKey key) => ViewOf(table).ReadRow(table, key);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => ViewOf(table).Scan(table, after, descending);

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) =>
        ViewOf(table).Scan(table, after, descending, watch);

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => ViewOf(table).ScanRows(table, after);

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
        ViewOf(table).ScanIndex(table, attribute, range, descending);

    public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => ViewOf(table).PassingKeys(table);

    public TableStore? StoreOf(TableDefinition table) => ViewOf(table).StoreOf(table);

    public TableStore[] LayersOf(TableDefinition table) => ViewOf(table).LayersOf(table);

    public long Count(TableDefinition table, bool exact) => ViewOf(table).Count(table, exact);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => snapshot.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => snapshot.ReadBlobs(stamp);

    public BlobPart? ReadBlob(string file, long offset) => snapshot.ReadBlob(file, offset) ?? latest.ReadBlob(file, offset);

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => ViewOf(table).VectorsOf(table);

    public void Dispose()
    {
    }

    private IReadView ViewOf(TableDefinition table) => _stages.Exists(stage => stage.Value.Id == table.Id) ? latest : snapshot;
}
