using System.Buffers;
using System.Runtime.InteropServices;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Holds the bytes of a long message while its parts are put together and read. They lie outside the garbage-collected heap, because a small heap has no room
/// for one such large piece beside the decoded changes.
/// </summary>
internal sealed unsafe class LongMessage(int expected) : MemoryManager<byte>
{
    private int _capacity = expected;
    private int _length;
    private byte* _bytes = (byte*)NativeMemory.Alloc((nuint)expected);

    // MessageParts holds this object for as long as its message is read, so no span outlives it.
#pragma warning disable CA2015
    ~LongMessage() => Dispose(disposing: false);
#pragma warning restore CA2015

    public int Length => _length;

    public void Add(ReadOnlySpan<byte> part)
    {
        if (part.Length > _capacity - _length)
        {
            _capacity = checked(Math.Max(_length + part.Length, (int)Math.Min(Array.MaxLength, _capacity * 2L)));
            _bytes = (byte*)NativeMemory.Realloc(_bytes, (nuint)_capacity);
        }

        part.CopyTo(new Span<byte>(_bytes + _length, part.Length));
        _length += part.Length;
    }

    public override Span<byte> GetSpan() => new(_bytes, _length);

    public override MemoryHandle Pin(int elementIndex = 0) => new(_bytes + elementIndex);

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
        NativeMemory.Free(_bytes);
        _bytes = null;
        (_length, _capacity) = (0, 0);
    }
}
