using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>A run of entries of an index, or of the rows of a table, as keys of the store.</summary>
/// <param name="To">The first key that does not belong to it.</param>
/// <param name="Values">How many values precede the record's key in an entry; 0: the entries are rows.</param>
internal sealed record Stretch(string Name, byte[] From, byte[] To, int Values)
{
    /// <summary>All entries have the same values, so they lie in the order of their records' keys.</summary>
    public bool IsPoint { get; init; }

    /// <summary>Its index has many entries for each record.</summary>
    public bool IsOfWords { get; init; }

    /// <summary>Its index need not have an entry for each record, so its share of the index is not its share of the table.</summary>
    public bool IsPartial { get; init; }

    public Family Family => Values == 0 ? Family.Rows : Family.Index;

    public ReadOnlySpan<byte> Prefix => From.AsSpan(0, Values == 0 ? StoreKeys.TablePrefix : StoreKeys.IndexPrefix);

    public static Stretch OfRows(int table, IndexRange range)
    {
        var prefix = StoreKeys.Table(table);
        byte[] from = range.From is not { } low ? prefix : range.FromInclusive ? [.. prefix, .. low.Span] : [.. prefix, .. low.Span, 0];
        byte[] to = range.To is not { } high ? StoreKeys.After(prefix) : range.ToInclusive ? [.. prefix, .. high.Span, 0] : [.. prefix, .. high.Span];
        return new Stretch("keys", from, to, 0) { IsPoint = true };
    }

    /// <summary>The entries whose next value lies in a range. A bound that is longer than an index holds takes in all values with its beginning.</summary>
    /// <param name="prefix">The index, and the values before this one.</param>
    public static Stretch OfIndex(string name, ReadOnlySpan<byte> prefix, IndexRange range, int values = 1, bool isLast = true) => new(
        name,
        range.From is { } low ? Bound(prefix, low.Span, isBehind: !range.FromInclusive && low.Length < IndexKeys.MaxValueBytes) : prefix.ToArray(),
        range.To is { } high ? Bound(prefix, high.Span, isBehind: range.ToInclusive || high.Length >= IndexKeys.MaxValueBytes) : After(prefix),
        values)
    {
        IsPoint = isLast && range is { From: { } from, To: { } to } && from.Span.SequenceEqual(to.Span),
    };

    /// <summary>Where the record's key begins in an entry.</summary>
    public int KeyAt(ReadOnlySpan<byte> entry)
    {
        var at = Values == 0 ? StoreKeys.TablePrefix : StoreKeys.IndexPrefix;
        for (var left = Values; left > 0; at += 2)
        {
            var zero = entry[at..].IndexOf((byte)0);
            if (zero < 0 || (at += zero) + 1 >= entry.Length) throw new StoreException(StoreFault.Corrupt, "an index entry has no end of its value");
            if (entry[at + 1] == 0) left--;
        }

        return at;
    }

    /// <summary>No value begins with FF, because UTF-8 has no such byte.</summary>
    private static byte[] After(ReadOnlySpan<byte> prefix) => [.. prefix, 0xFF];

    private static byte[] Bound(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> value, bool isBehind)
    {
        var bound = new ByteBuilder(prefix.Length + 24).Bytes(prefix);
        IndexKeys.Escape(bound, IndexKeys.Cut(value));
        return (isBehind ? bound.Byte(0).Byte(1) : bound).Written.ToArray();
    }
}
