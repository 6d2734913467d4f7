using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>The committed rows of one snapshot, for checks outside a transaction.</summary>
internal sealed class SnapshotRows(IReadView view, IExpressionDialect? dialect) : RowSpace
{
    public override DatabaseName Database => view.Catalog.Database;

    public override DatabaseSchema Schema => view.Catalog.Schema;

    public override IExpressions Expressions => field ??= dialect?.Open(Database, Schema, view.Now) ?? NoExpressions.Instance;

    private RecentRows NoRows => field ??= new();

    public override TableDefinition? Table(string name) => view.Catalog.Find(new TableName(name));

    public override EncodedRecord? Read(TableDefinition table, RecordKey key) => view.TryRead(table, key, out var row) ? row.Record : null;

    public override EncodedRecord? Committed(TableDefinition table, RecordKey key) => Read(table, key);

    public override long Next(string sequence) => throw new InvalidOperationException("A check computes no default.");

    /// <summary>A table has no single store while write intents overlay it.</summary>
    public IStoreSnapshot StoreOf(TableDefinition table) => view.StoreOf(table)?.Snapshot ?? throw IndexNotReady.Error(table);

    protected override bool OnIncompleteIndex(TableDefinition table) => true;

    protected override (IReadOnlyList<RowForm> Forms, RecentRows Index) Written(TableDefinition table) => ([], NoRows);

    protected override IEnumerable<KeyedRow> Stored(TableDefinition table)
    {
        using var cursor = view.Scan(table);
        while (cursor.MoveNext()) yield return new KeyedRow(cursor.Current.Key, cursor.Current.Record);
    }

    protected override IEnumerable<RecordKey> Indexed(TableDefinition table, AttributeDefinition attribute, ReadOnlyMemory<byte> value) =>
        Entries(table, PrefixOf(table, attribute, value));

    protected override IEnumerable<RecordKey> Entries(TableDefinition table, byte[] prefix) => KeysBehind(prefix, () => StoreOf(table).Cursor(Family.Index));
}
