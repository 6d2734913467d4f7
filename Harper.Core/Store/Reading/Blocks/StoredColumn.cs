using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>A column of values in their stored form. Where few differ, each is kept once.</summary>
internal sealed class StoredColumn : BlockColumn
{
    private const int MostCodes = 256, MostCodedBytes = 128;

    /// <summary>Where each value begins, and where the last ends.</summary>
    private readonly int[] _starts;

    private StoredColumn(byte[] values, int[] starts) => (Values, _starts) = (values, starts);

    public byte[] Values { get; }

    public override long Bytes => OwnBytes + Values.Length + (4L * _starts.Length) + (Codes?.Length ?? 0);

    public ReadOnlyMemory<byte> this[int row] => Values.AsMemory(StartOf(row).._starts[(Codes?[row] ?? row) + 1]);

    public static StoredColumn Pack(ReadOnlySpan<byte> values, int rows)
    {
        var starts = new int[rows + 1];
        for (var (row, at) = (0, 0); row < rows; row++) starts[row + 1] = at += values[at] == ColumnBlock.Absent ? 1 : ValueLength.Of(values[at..]);
        return Coded(values, starts) ?? new StoredColumn(values.ToArray(), starts);
    }

    /// <summary>The column of <see cref="ColumnScan.Keys"/>.</summary>
    public static StoredColumn OfKeys(ReadOnlySpan<byte> keys, int rows)
    {
        var starts = new int[rows + 1];
        for (var row = 0; row < rows; row++) starts[row + 1] = starts[row] + 2 + BinaryPrimitives.ReadUInt16BigEndian(keys[starts[row]..]);
        return new StoredColumn(keys.ToArray(), starts);
    }

    public int StartOf(int row) => _starts[Codes is { } codes ? codes[row] : row];

    /// <summary>Of the column of <see cref="ColumnScan.Keys"/>.</summary>
    public ReadOnlySpan<byte> KeyOf(int row) => Values.AsSpan((_starts[row] + 2).._starts[row + 1]);

    public override bool TryWrite(int row, ByteBuilder to)
    {
        var value = this[row].Span;
        if (value[0] != ColumnBlock.Absent) to.Bytes(value);
        return value[0] != ColumnBlock.Absent;
    }

    /// <summary>Null: too many values differ, or one is long.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static StoredColumn? Coded(ReadOnlySpan<byte> values, int[] starts)
    {
        Span<short> table = stackalloc short[4 * MostCodes];
        table.Fill(-1);
        var (codes, different, kept) = (new byte[starts.Length - 1], new ByteBuilder(), new List<int> { 0 });
        for (var row = 0; row < codes.Length; row++)
        {
            var value = values[starts[row]..starts[row + 1]];
            if (value.Length > MostCodedBytes) return null;
            var hash = default(HashCode);
            hash.AddBytes(value);
            var place = hash.ToHashCode() & (table.Length - 1);
            while (table[place] is >= 0 and var code && !value.SequenceEqual(different.Written[kept[code]..kept[code + 1]])) place = (place + 1) % table.Length;
            if (table[place] < 0)
            {
                if (kept.Count > MostCodes) return null;
                table[place] = (short)(kept.Count - 1);
                kept.Add(different.Bytes(value).Length);
            }

            codes[row] = (byte)table[place];
        }

        return new StoredColumn(different.Written.ToArray(), [.. kept]) { Codes = codes, CodeCount = kept.Count - 1 };
    }
}
