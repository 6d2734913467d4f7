using System.Buffers;
using System.IO.Compression;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Compresses the batches and parts of one connection with Brotli, each by itself. So a stream can be stopped after any message, and an idle connection keeps
/// no dictionary. Not safe for two threads at once.
/// </summary>
internal sealed class PackedMessages
{
    public const byte Form = 0x03;

    /// <summary>A shorter message saves less than the headers around it take.</summary>
    private const int LeastBytes = 512;

    private const int Quality = 2, WindowBits = 18, MostSkipped = 16;

    private byte[] _unpacked = [];
    private int _vain;
    private int _skip;

    public static bool IsPacked(ReadOnlySpan<byte> message) => message is [Form, ..];

    /// <summary>Returns the message itself unless packing saves a tenth. After such messages ever more are not tried, because pictures come in runs.</summary>
    public byte[] Pack(byte[] message)
    {
        if (message.Length is < LeastBytes or > MessageParts.MaxPartBytes) return message;
        if (_skip > 0)
        {
            _skip--;
            return message;
        }

        var room = ArrayPool<byte>.Shared.Rent(message.Length);
        room[0] = Form;
        var head = 1 + Varint.Write(room.AsSpan(1), (uint)message.Length);
        var pays = BrotliEncoder.TryCompress(message, room.AsSpan(head..(message.Length / 10 * 9)), out var written, Quality, WindowBits);
        var packed = pays ? room[..(head + written)] : message;
        ArrayPool<byte>.Shared.Return(room);
        _skip = pays ? 0 : _vain;
        _vain = pays ? 0 : Math.Min(MostSkipped, _vain * 2 + 1);
        return packed;
    }

    /// <summary>The next call overwrites the returned memory.</summary>
    /// <exception cref="FrameError">The message states more than a part may hold, holds another length than it states, or holds no batch or part.</exception>
    public ReadOnlyMemory<byte> Unpack(ReadOnlySpan<byte> message)
    {
        var size = Varint.Read(message[1..], out var length);
        if (size == 0) throw FrameError.Truncated("the length of a packed message");
        if (length > MessageParts.MaxPartBytes) throw FrameError.TooLarge("a packed message", length, MessageParts.MaxPartBytes);
        if (_unpacked.Length < length) _unpacked = new byte[System.Numerics.BitOperations.RoundUpToPowerOf2(length)];
        var plain = _unpacked.AsMemory(0, (int)length);
        if (!BrotliDecoder.TryDecompress(message[(1 + size)..], plain.Span, out var written) || written != length)
            throw FrameError.Malformed("a packed message does not hold what it states");
        return plain.Span is [(byte)MessageForm.Batch or (byte)MessageForm.Part, ..] ? plain : throw FrameError.Malformed("a packed message holds no batch");
    }
}
