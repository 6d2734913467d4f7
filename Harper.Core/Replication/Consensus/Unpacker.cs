using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>Reads what a <see cref="Packer"/> wrote. Throws <see cref="InvalidDataException"/> if the bytes end too early.</summary>
internal sealed class Unpacker(ReadOnlyMemory<byte> bytes)
{
    private ReadOnlyMemory<byte> _left = bytes;

    public bool IsAtEnd => _left.IsEmpty;

    public byte Byte() => Take(1).Span[0];

    public bool Flag() => Byte() != 0;

    public int Int() => BinaryPrimitives.ReadInt32BigEndian(Take(4).Span);

    public long Long() => BinaryPrimitives.ReadInt64BigEndian(Take(8).Span);

    public Guid Id() => new(Take(16).Span);

    public string Text() => Encoding.UTF8.GetString(Bytes().Span);

    public ReadOnlyMemory<byte> Bytes() => Take(Int());

    public ReadOnlyMemory<byte> Rest() => Take(_left.Length);

    public ImmutableArray<NodeName> Names() => List(each => new NodeName(each.Text()));

    public ImmutableArray<T> List<T>(Func<Unpacker, T> read)
    {
        var items = ImmutableArray.CreateBuilder<T>();
        for (var count = Int(); count > 0; count--) items.Add(read(this));
        return items.DrainToImmutable();
    }

    private ReadOnlyMemory<byte> Take(int count)
    {
        if ((uint)count > (uint)_left.Length) throw new InvalidDataException("the bytes end too early");
        var taken = _left[..count];
        _left = _left[count..];
        return taken;
    }
}
