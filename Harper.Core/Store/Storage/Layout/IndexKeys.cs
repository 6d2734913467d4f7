using Harper.Core.Keys;
using Harper.Core.Values;

namespace Harper.Core.Storage.Layout;

/// <summary>
/// Builds the keys of index entries. The value's ordered-binary form is escaped (00 becomes 00 FF) and ended by 00 00, so that entries sort by value and then
/// by primary key, whatever bytes these contain. A value is cut at 254 bytes, and readers compare a cut value with its record.
/// </summary>
internal static class IndexKeys
{
    /// <summary>The longest value in an index key, in bytes.</summary>
    public const int MaxValueBytes = 254;

    /// <summary>Of a longer text only the beginning is encoded. An index key holds no more of it, and a text may be as long as a transaction.</summary>
    private const int LongTextBytes = 4096;

    /// <summary>Up to this number, comparing each element with those before it is faster than a hash set.</summary>
    private const int FewElements = 32;

    /// <summary>
    /// Finds all keys under which a value is indexed: its own, or that of each different element if it is an array. The keys are written to
    /// <paramref name="scratch"/>, and <paramref name="found"/> says where each lies.
    /// </summary>
    /// <param name="comparedBytes">The length of the longest key that the caller compares with. Long texts are encoded beyond it.</param>
    public static void Collect(ReadOnlySpan<byte> value, ByteBuilder scratch, List<(int Start, int Length)> found, int comparedBytes = 0)
    {
        var longText = Math.Max(LongTextBytes, 2 * (comparedBytes + 8));
        found.Clear();
        scratch.Clear();
        var reader = new ValueReader(value);
        switch (reader.Kind)
        {
            case ValueKind.Null or ValueKind.Undefined:
                return;
            case ValueKind.Array:
                var count = reader.ReadArray();
                HashSet<RecordKey>? seen = Threshold.ManyElements.IsExceeded(count, FewElements) ? [] : null;
                for (var i = 0; i < count; i++) AddElement(ref reader, scratch, found, seen, longText);
                return;
            default:
                Add(value, scratch, found, longText);
                return;
        }
    }

    /// <summary>The part of a value's key that the index holds, not yet escaped.</summary>
    public static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> value) => value.Length > MaxValueBytes ? value[..MaxValueBytes] : value;

    public static void Escape(ByteBuilder to, ReadOnlySpan<byte> value)
    {
        int zero;
        while ((zero = value.IndexOf((byte)0)) >= 0)
        {
            to.Bytes(value[..zero]).Byte(0).Byte(0xFF);
            value = value[(zero + 1)..];
        }

        to.Bytes(value);
    }

    /// <summary>Splits an index key: writes its value without escapes, and returns the primary key.</summary>
    public static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> indexKey, ByteBuilder value)
    {
        var rest = indexKey[StoreKeys.IndexPrefix..];
        value.Clear();
        while (true)
        {
            var zero = rest.IndexOf((byte)0);
            if (zero < 0 || zero + 1 >= rest.Length) throw new StoreException(StoreFault.Corrupt, "an index entry has no end of its value");
            value.Bytes(rest[..zero]);
            var ended = rest[zero + 1] == 0;
            rest = rest[(zero + 2)..];
            if (ended) return rest;
            value.Byte(0);
        }
    }

    private static void AddElement(ref ValueReader reader, ByteBuilder scratch, List<(int Start, int Length)> found, HashSet<RecordKey>? seen, int longText)
    {
        if (reader.Kind is ValueKind.Null or ValueKind.Undefined or ValueKind.Array)
        {
            reader.Skip();
            return;
        }

        var start = scratch.Length;
        Add(reader.ReadRaw(), scratch, found, longText);
        if (scratch.Length == start) return;

        var added = found[^1];
        if (seen is not null)
        {
            if (!seen.Add(new RecordKey(scratch.Slice(added.Start, added.Length).ToArray()))) found.RemoveAt(found.Count - 1);
            return;
        }

        for (var i = 0; i < found.Count - 1; i++)
        {
            if (!scratch.Slice(found[i].Start, found[i].Length).SequenceEqual(scratch.Slice(added.Start, added.Length))) continue;
            found.RemoveAt(found.Count - 1);
            return;
        }
    }

    private static void Add(ReadOnlySpan<byte> value, ByteBuilder scratch, List<(int Start, int Length)> found, int longText)
    {
        var start = scratch.Length;
        if (value.Length > longText && new ValueReader(value) is { Kind: ValueKind.Text } text)
        {
            new OrderedKeyWriter(scratch).Text(Beginning(text.ReadText(), longText / 2));
            found.Add((start, scratch.Length - start));
            return;
        }

        if (KeyCodec.FromValue(value, scratch)) found.Add((start, scratch.Length - start));
    }

    /// <summary>The beginning of a long text up to the end of a character. It is far more than an index key holds.</summary>
    private static ReadOnlySpan<byte> Beginning(ReadOnlySpan<byte> text, int end)
    {
        while ((text[end] & 0xC0) == 0x80) end--;
        return text[..end];
    }
}
