using Harper.Core.Operations;
using MessagePack;

namespace Harper.Host.Http.ContentTypes;

/// <summary>Reads the tokens of a MessagePack body without copying them. Unlike the library's readers, it tells a truncated body from an invalid one.</summary>
internal ref struct MessagePackTokens(ReadOnlySpan<byte> body)
{
    private readonly int _length = body.Length;
    private ReadOnlySpan<byte> _rest = body;

    private delegate DecodeResult Decoder<T>(ReadOnlySpan<byte> source, out T value, out int size);

    public readonly bool IsAtEnd => _rest.IsEmpty;

    public readonly byte NextCode => _rest.IsEmpty ? throw Truncated() : _rest[0];

    public readonly MessagePackType NextType => MessagePackCode.ToMessagePackType(NextCode);

    public void Nil() => _rest = _rest[1..];

    public bool Boolean() => Read<bool>(MessagePackPrimitives.TryReadBoolean);

    public long Int64() => Read<long>(MessagePackPrimitives.TryReadInt64);

    public ulong UInt64() => Read<ulong>(MessagePackPrimitives.TryReadUInt64);

    public double Double() => Read<double>(MessagePackPrimitives.TryReadDouble);

    public DateTime Timestamp() => Read<DateTime>(MessagePackPrimitives.TryReadTimestamp);

    public int ArrayHeader() => Read<int>(MessagePackPrimitives.TryReadArrayHeader);

    public int MapHeader() => Read<int>(MessagePackPrimitives.TryReadMapHeader);

    public ReadOnlySpan<byte> Text() => Take(Read<int>(MessagePackPrimitives.TryReadStringHeader));

    public ReadOnlySpan<byte> Binary() => Take(Read<int>(MessagePackPrimitives.TryReadBinHeader));

    public readonly sbyte NextExtensionType()
    {
        Check(MessagePackPrimitives.TryReadExtHeader(_rest, out var type, out _, out _));
        return type;
    }

    public ReadOnlySpan<byte> Extension()
    {
        Check(MessagePackPrimitives.TryReadExtHeader(_rest, out _, out var length, out var size));
        _rest = _rest[size..];
        return Take(length);
    }

    public readonly OperationError Invalid(string problem) =>
        OperationError.Bad($"Request body is not valid MessagePack: {problem} (byte {_length - _rest.Length + 1})");

    private static OperationError Truncated() => OperationError.Bad("Unexpected end of MessagePack data");

    private T Read<T>(Decoder<T> decode)
    {
        Check(decode(_rest, out var value, out var size));
        _rest = _rest[size..];
        return value;
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if ((uint)length > _rest.Length) throw Truncated();
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    private readonly void Check(DecodeResult result)
    {
        if (result == DecodeResult.InsufficientBuffer) throw Truncated();
        if (result != DecodeResult.Success) throw Invalid($"the value or length of this {MessagePackCode.ToFormatName(NextCode)} is out of range");
    }
}
