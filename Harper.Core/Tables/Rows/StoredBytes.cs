using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Harper.Core.Records;

/// <summary>Writes the parts of stored forms: LEB128 numbers, big-endian doubles, and texts and bytes after their length.</summary>
public readonly ref struct StoredWriter(IBufferWriter<byte> output)
{
    public void Byte(byte value)
    {
        output.GetSpan(1)[0] = value;
        output.Advance(1);
    }

    public void Number(int value)
    {
        var span = output.GetSpan(5);
        var rest = (uint)value;
        var length = 0;
        for (; rest >= 0x80; rest >>= 7) span[length++] = (byte)(rest | 0x80);
        span[length++] = (byte)rest;
        output.Advance(length);
    }

    public void Double(double value)
    {
        BinaryPrimitives.WriteDoubleBigEndian(output.GetSpan(8), value);
        output.Advance(8);
    }

    public void Text(string value)
    {
        Number(Encoding.UTF8.GetByteCount(value));
        output.Advance(Encoding.UTF8.GetBytes(value, output.GetSpan(Encoding.UTF8.GetMaxByteCount(value.Length))));
    }

    public void Bytes(ReadOnlySpan<byte> value) => output.Write(value);

    public void Counted(ReadOnlySpan<byte> value)
    {
        Number(value.Length);
        output.Write(value);
    }

    /// <summary>How many numbers follow, and then these.</summary>
    internal void Numbers(ReadOnlySpan<int> values)
    {
        Number(values.Length);
        foreach (var value in values) Number(value);
    }
}

/// <summary>
/// Reads what <see cref="StoredWriter"/> wrote. For malformed bytes it throws <see cref="InvalidDataException"/>, and never reads past their end.
/// </summary>
public struct StoredReader(ReadOnlyMemory<byte> stored)
{
    private int _offset;

    public readonly bool AtEnd => _offset == stored.Length;

    public byte Byte()
    {
        if (_offset >= stored.Length) throw Short();
        return stored.Span[_offset++];
    }

    public int Number()
    {
        var value = 0u;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var part = Byte();
            value |= (uint)(part & 0x7f) << shift;
            if (part < 0x80) return value <= int.MaxValue ? (int)value : throw Short();
        }

        throw Short();
    }

    /// <summary>Reads how many items follow. Each takes at least one byte, so a number above that of the remaining bytes is refused.</summary>
    public int Count()
    {
        var count = Number();
        return count <= stored.Length - _offset ? count : throw Short();
    }

    public double Double()
    {
        if (stored.Length - _offset < 8) throw Short();
        var value = BinaryPrimitives.ReadDoubleBigEndian(stored.Span[_offset..]);
        _offset += 8;
        return value;
    }

    public string Text() => Encoding.UTF8.GetString(Counted().Span);

    public ReadOnlyMemory<byte> Counted()
    {
        var length = Count();
        var bytes = stored.Slice(_offset, length);
        _offset += length;
        return bytes;
    }

    public ReadOnlyMemory<byte> Rest()
    {
        var rest = stored[_offset..];
        _offset = stored.Length;
        return rest;
    }

    internal int[] Numbers()
    {
        var values = new int[Count()];
        for (var place = 0; place < values.Length; place++) values[place] = Number();
        return values;
    }

    private static InvalidDataException Short() => new("Stored bytes end before what they announce.");
}
