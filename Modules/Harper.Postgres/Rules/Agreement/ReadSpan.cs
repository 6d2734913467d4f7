using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>A range of the primary key or of an index that a serializable transaction has read.</summary>
/// <param name="From">Inclusive, like <paramref name="To"/>. Null is unbounded.</param>
internal readonly record struct ReadSpan(string Column, RecordKey? From, RecordKey? To)
{
    /// <summary>A transaction that reads more spans of a table depends on all of it.</summary>
    public const int MaxOfTable = 10_000;

    /// <summary>Other commits wait during the comparison, so a span with more rows counts as the whole table.</summary>
    private const int MaxRows = 10_000;

    /// <summary>Set for a multicolumn index. <see cref="Column"/> is then its name, and <see cref="From"/> the prefix of the entries.</summary>
    private int? IndexId { get; init; }

    public static ReadSpan OfKey(TableDefinition table, RecordKey key) => new(table.PrimaryKey, key, key);

    /// <summary>A span that includes all rows that a constraint check could have found, or null if only the whole table does.</summary>
    public static ReadSpan? Of(RowSearch search)
    {
        if (search.Sought is not var (lookup, values)) return null;
        var (table, key) = (search.Table, new ByteBuilder(32));
        foreach (var (index, value) in values.Index())
        {
            if (!RowLookup.IsIndexable(lookup.Types[index]) || StoredValues.IsNull(value) || value.Length > RecordKey.MaxBytes) continue;
            var column = lookup.Parts[index].Column!;
            if (column == table.PrimaryKey) return OfKey(table, RowSpace.KeyOf(table, value));
            if (table.Find(column) is not { Indexed: true }) continue;
            if (!KeyCodec.FromValue(value.Span, key)) return null;
            var bound = new RecordKey(key.WrittenMemory);
            return new ReadSpan(column, bound, bound);
        }

        return null;
    }

    /// <summary>The rows that have these values in the leading columns of a multicolumn index.</summary>
    public static ReadSpan OfPrefix(TableDefinition table, DeclaredIndex index, object[] values)
    {
        var (record, prefix) = (new RecordBuilder(new ShapeCache(1)), new ByteBuilder(64));
        foreach (var (name, value) in index.Attributes.Zip(values)) record.Set(name, SqlCodec.Encode(value));
        var leading = index with { Attributes = index.Attributes[..values.Length] };
        new DeclaredEntries(computed: null).WriteValues(prefix, table, leading, record.Build());
        return new(index.Name, new RecordKey(prefix.Written.ToArray()), null) { IndexId = index.Id };
    }

    /// <summary>The rows that a multicolumn index lists without their values, for example because one is too long.</summary>
    public static ReadSpan OfUnindexed(DeclaredIndex index) =>
        new(index.Name, new RecordKey(DeclaredIndex.Odd.ToArray()), null) { IndexId = index.Id };

    /// <summary>Whether a row of the span may have been inserted, updated or deleted between two snapshots.</summary>
    public bool HasChanged(TableDefinition table, IReadView then, IReadView now)
    {
        if (now.Catalog.Find(table.Name) is not { } current || current.Id != table.Id) return true;
        if (!CanScan(then, table) || !CanScan(now, current)) return true;
        return KeysIn(then, table).Concat(KeysIn(now, current)).Index()
            .Any(row => row.Index > 2 * MaxRows || then.ReadRow(table, row.Item)?.Latest != now.ReadRow(current, row.Item)?.Latest);
    }

    /// <summary>Two zeros end each value of an entry, and the row's key follows the last one.</summary>
    private static RecordKey KeyOfEntry(ReadOnlySpan<byte> entry, int columns)
    {
        var end = DeclaredIndex.Odd;
        for (var left = entry.StartsWith(end) ? 1 : columns; left > 0; left--) entry = entry[(entry.IndexOf(end) + end.Length)..];
        return new RecordKey(entry.ToArray());
    }

    private static ReadOnlyMemory<byte>? BoundOf(RecordKey? key) =>
        key is { } bound ? new ReadOnlyMemory<byte>(bound.Span.ToArray()) : default(ReadOnlyMemory<byte>?);

    private bool CanScan(IReadView view, TableDefinition table) => IndexId is null
        ? Column == table.PrimaryKey || table.Find(Column) is { Indexed: true }
        : IndexOf(table) is not null && view.StoreOf(table) is not null;

    private DeclaredIndex? IndexOf(TableDefinition table)
    {
        var (id, name) = (IndexId, Column);
        return table.Indexes.FirstOrDefault(index => index.Id == id && index.Name == name);
    }

    private IEnumerable<RecordKey> KeysIn(IReadView view, TableDefinition table)
    {
        if (IndexOf(table) is { } index)
        {
            var start = StoreKeys.Attribute(DeclaredIndex.SpaceOf(table.Id), index.Id);
            byte[] prefix = [.. start, .. From!.Value.Span];
            using var cursor = view.StoreOf(table)!.Snapshot.Cursor(Family.Index);
            for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
                yield return KeyOfEntry(cursor.Key[start.Length..], index.Attributes.Length);
            yield break;
        }

        if (Column != table.PrimaryKey)
        {
            using var entries = view.ScanIndex(table, table.Find(Column)!, new IndexRange(BoundOf(From), To: BoundOf(To)));
            while (entries.MoveNext()) yield return entries.Current.Key;
            yield break;
        }

        if (From is { } first) yield return first;
        if (From == To) yield break;
        using var rows = view.Scan(table, after: From);
        while (rows.MoveNext() && (To is not { } last || rows.Current.Key.CompareTo(last) <= 0)) yield return rows.Current.Key;
    }
}
