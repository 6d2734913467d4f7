using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Keys and indexes order values by their kinds, so their two ends show a mixture of single values anywhere in the table.</summary>
internal static class IndexEnds
{
    private static readonly IndexRange NotNull = new(KeyCodec.FromValue([Token.False]).Bytes);

    /// <summary>What the first and the last record have. A table without values gives none.</summary>
    public static IEnumerable<byte[]> Of(IReadView view, TableDefinition table, AttributeDefinition attribute)
    {
        return new[] { End(descending: false), End(descending: true) }.OfType<byte[]>();

        byte[]? End(bool descending)
        {
            using var records = attribute.IsPrimaryKey ? view.Scan(table, null, descending) : view.ScanIndex(table, attribute, NotNull, descending);
            return records.MoveNext() && RecordReader.TryFind(records.Current.Record, attribute.Name, out var value) ? value.ToArray() : null;
        }
    }
}
