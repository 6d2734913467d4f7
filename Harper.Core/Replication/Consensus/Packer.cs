using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>Writes what voters store and send: numbers of fixed width, and texts, bytes and lists behind their length.</summary>
internal sealed class Packer(int capacity = 256)
{
    private readonly ArrayBufferWriter<byte> _bytes = new(capacity);

    public ReadOnlyMemory<byte> Packed => _bytes.WrittenMemory;

    public Packer Byte(byte value) => Rest([value]);

    public Packer Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    public Packer Int(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_bytes.GetSpan(4), value);
        _bytes.Advance(4);
        return this;
    }

    public Packer Long(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(_bytes.GetSpan(8), value);
        _bytes.Advance(8);
        return this;
    }

    public Packer Id(Guid value)
    {
        value.TryWriteBytes(_bytes.GetSpan(16));
        _bytes.Advance(16);
        return this;
    }

    public Packer Text(string value) => Bytes(Encoding.UTF8.GetBytes(value));

    public Packer Bytes(ReadOnlySpan<byte> value) => Int(value.Length).Rest(value);

    /// <summary>Writes bytes without their length, so nothing may follow them.</summary>
    public Packer Rest(ReadOnlySpan<byte> value)
    {
        _bytes.Write(value);
        return this;
    }

    public Packer Names(IReadOnlyCollection<NodeName> names) => List(names, (to, name) => to.Text(name.Value));

    public Packer List<T>(IReadOnlyCollection<T> items, Func<Packer, T, Packer> write)
    {
        Int(items.Count);
        foreach (var item in items) write(this, item);
        return this;
    }
}
