using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Notes when the first of the records expires that were read through its views. Until then, time alone changes no result of them.</summary>
internal sealed class ExpiryWatch
{
    /// <summary>Null: none of them expires.</summary>
    public double? First { get; set; }

    public IReadView Over(IReadView view) => new View(view, this);

    private sealed class View(IReadView view, ExpiryWatch watch) : IReadView
    {
        public DatabaseCatalog Catalog => view.Catalog;

        public double Now => view.Now;

        public bool HasBlobs => view.HasBlobs;

        public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record) => view.TryRead(table, key, out record) && Note(record.ExpiresAt);

        public Row? ReadRow(TableDefinition table, RecordKey key)
        {
            var row = view.ReadRow(table, key);
            Note(row?.ExpiresAt);
            return row;
        }

        public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) =>
            new Cursor(view.Scan(table, after, descending), this);

        IRecordCursor IReadView.Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? search) =>
            new Cursor(view.Scan(table, after, descending, search), this);

        public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
            new Cursor(view.ScanIndex(table, attribute, range, descending), this);

        public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => view.ScanRows(table, after);

        public TableStore? StoreOf(TableDefinition table) => view.StoreOf(table) is { } store && !store.HasExpiringRecords() ? store : null;

        public IEnumerable<RecordKey> PassingKeys(TableDefinition table) => view.PassingKeys(table);

        public long Count(TableDefinition table, bool exact) => view.Count(table, exact);

        public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => view.ReadHeld(after, maxBytes);

        public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => view.ReadBlobs(stamp);

        public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) => view.ReadProperties(table, record);

        public BlobPart? ReadBlob(string file, long offset) => view.ReadBlob(file, offset);

        public void Dispose() => view.Dispose();

        public bool Note(double? expiresAt)
        {
            if (expiresAt > Now && !(watch.First <= expiresAt)) watch.First = expiresAt;
            return true;
        }
    }

    private sealed class Cursor(IRecordCursor records, View view) : IRecordCursor
    {
        public VisibleRecord Current => records.Current;

        public bool MoveNext() => records.MoveNext() && view.Note(records.Current.ExpiresAt);

        public void Dispose() => records.Dispose();
    }
}
