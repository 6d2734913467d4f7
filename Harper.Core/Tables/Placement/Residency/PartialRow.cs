using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>
/// Rows on nodes that do not hold them (rule 29). Such a row keeps its key, its names and all its stamps, and has a mark in the place of each value. So changes merge
/// into it as into any row, and a value can later be taken from any node that has it under the same stamp.
/// </summary>
public static class PartialRow
{
    private const byte MarkType = 0x7E;

    /// <summary>A mark is an extension whose one byte says how long the value is, as a power of two. That bounds what a batch will fetch.</summary>
    private static readonly byte[][] Marks = [.. Enumerable.Range(0, 32).Select(power => new byte[] { Token.Extension8, 1, MarkType, (byte)power })];

    public static bool IsElsewhere(ReadOnlySpan<byte> value) => value is [Token.Extension8, 1, MarkType, _];

    public static bool IsWhole(in EncodedRecord record) => BytesElsewhere(record) == 0;

    /// <summary>The most bytes that the record has when it is whole.</summary>
    public static long Weight(in EncodedRecord record) => record.Values.Length + BytesElsewhere(record);

    /// <summary>Equal for rows whose values come from the same changes; never 0. Additions to counters do not count, since every node keeps them.</summary>
    public static ulong Fingerprint(Row row)
    {
        var sum = Hash(row.Base);
        foreach (var attribute in row.Patched) sum += StableHash.Mix(Hash(attribute.Stamp) ^ StableHash.Of(attribute.Name));
        return sum | 1;

        static ulong Hash(Stamp stamp) => StableHash.Mix(BitConverter.DoubleToUInt64Bits(stamp.Version) ^ StableHash.Of(stamp.Origin.Value));
    }

    /// <summary>The row without the values that only holders need. Returns the same instance when it has none of them.</summary>
    public static Row Release(Row row, TableDefinition table) => IsPinned(row) ? row : Without(row, name => !StaysEverywhere(name, table));

    /// <summary>
    /// Rows that every node holds, whatever the rule says. A row without a base and a counter at its bound are added up differently on each node (rule 4), and
    /// the contents of blobs are not fetched with a value.
    /// </summary>
    public static bool IsPinned(Row row) => !row.Alive || row.Adds.Length >= Counter.MaxAdds || BlobValue.Files(row.Value) is not null;

    internal static Row Without(Row row, Func<string, bool> leaves)
    {
        var overlay = new RowOverlay(row.Value);
        var changed = false;
        for (var reader = new RecordReader(row.Value); reader.MoveNext();)
        {
            if (IsElsewhere(reader.Value) || !leaves(reader.Name)) continue;
            overlay.Set(reader.Name, Marks[int.Log2(reader.Value.Length) + 1]);
            changed = true;
        }

        return changed ? row with { Value = overlay.Build() } : row;
    }

    /// <summary>Every node needs these to find the holders, to keep the time of creation when the record is put again, and to know when it expires.</summary>
    private static bool StaysEverywhere(string name, TableDefinition table) =>
        name == table.PrimaryKey || name == Placement.Attribute || name == table.Residency?.Rule.By
        || table.Find(name)?.Assigned is AssignedTime.Created or AssignedTime.ExpiresAt;

    private static long BytesElsewhere(in EncodedRecord record)
    {
        var bytes = Referral.Is(record) ? Referral.AssumedBytes : 0L;
        for (var reader = new RecordReader(record); reader.MoveNext();)
            if (IsElsewhere(reader.Value)) bytes += 1L << (reader.Value[3] & 31);
        return bytes;
    }
}
