using System.Buffers;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Cuts long batches into parts, so that pings, confirmations and operations can go between them, and puts received parts together again. A connection carries
/// one such message at a time: its parts follow each other, with only other kinds of messages between them. When a new message begins before the last part of
/// the one before, the sender has stopped that stream, and the unfinished message is dropped.
/// </summary>
public sealed class MessageParts(FrameLimits limits)
{
    public const int MaxPartBytes = 1024 * 1024;
    private const byte First = 1;
    private const byte Last = 2;
    private const int HeadLength = 2;

    /// <summary>
    /// A buffer up to this size is kept, because such messages are common where records are large. Memory for a rare longer one is given back.
    /// </summary>
    private const int KeptBytes = 4 << 20;

    private ArrayBufferWriter<byte> _message = new();
    private LongMessage? _long;
    private bool _open;

    /// <summary>Adds the message, or its parts if it is long, as new arrays.</summary>
    public static void Split(ReadOnlySpan<byte> message, ICollection<byte[]> into)
    {
        if (!Threshold.MessagePart.IsExceeded(message.Length, MaxPartBytes))
        {
            into.Add(message.ToArray());
            return;
        }
        Split(message, [], into);
    }

    /// <summary>Cuts a long message whose bytes lie in two places, without joining them first.</summary>
    public static void Split(ReadOnlySpan<byte> message, ReadOnlySpan<byte> more, ICollection<byte[]> into)
    {
        var total = message.Length + more.Length;
        for (int at = 0, length; at < total; at += length)
        {
            length = Threshold.MessagePart.Piece(total - at, MaxPartBytes - HeadLength);
            var part = new byte[HeadLength + length];
            part[0] = (byte)MessageForm.Part;
            part[1] = (byte)((at == 0 ? First : 0) | (at + length == total ? Last : 0));
            var first = Math.Clamp(message.Length - at, 0, length);
            if (first > 0) message.Slice(at, first).CopyTo(part.AsSpan(HeadLength));
            if (first < length) more.Slice(at + first - message.Length, length - first).CopyTo(part.AsSpan(HeadLength + first));
            into.Add(part);
        }
    }

    /// <summary>Cuts a batch or a part into parts that hold at most so many bytes. Any other message stays as it is.</summary>
    internal static IEnumerable<byte[]> Finer(byte[] message, int each)
    {
        if (message.Length <= each + HeadLength || message[0] is not ((byte)MessageForm.Batch or (byte)MessageForm.Part))
        {
            yield return message;
            yield break;
        }

        var (start, flags) = message[0] == (byte)MessageForm.Part ? (HeadLength, message[1]) : (0, First | Last);
        for (var at = start; at < message.Length; at += each)
        {
            var end = Math.Min(at + each, message.Length);
            yield return [(byte)MessageForm.Part, (byte)(flags & ((at == start ? First : 0) | (end == message.Length ? Last : 0))), .. message.AsSpan(at..end)];
        }
    }

    /// <summary>Takes a part. Returns the whole message with its last part, and null before that. The next message overwrites the returned memory.</summary>
    public ReadOnlyMemory<byte>? Add(ReadOnlySpan<byte> part)
    {
        if (part.Length < HeadLength) throw FrameError.Truncated("the head of a part");
        var flags = part[1];
        if ((flags & First) != 0)
        {
            Release();
            _message.ResetWrittenCount();
            var expected = Expected(part[HeadLength..], limits);
            if (expected > KeptBytes) _long = new LongMessage(expected);
            _open = true;
        }
        if (!_open) throw FrameError.Malformed("a part without a beginning");
        var length = (_long?.Length ?? _message.WrittenCount) + (long)part.Length - HeadLength;
        if (length > limits.MaxBytes) throw FrameError.TooLarge("a message in parts", length, limits.MaxBytes);
        if (_long is null) _message.Write(part[HeadLength..]);
        else _long.Add(part[HeadLength..]);
        if ((flags & Last) == 0) return null;
        _open = false;
        return _long?.Memory ?? _message.WrittenMemory;
    }

    public bool IsOpen => _open;

    /// <summary>Returns the length of the whole message when this is its first part, and 0 for any other message.</summary>
    public static int LengthOf(ReadOnlySpan<byte> message, FrameLimits limits) =>
        message.Length > HeadLength && message[0] == (byte)MessageForm.Part && (message[1] & First) != 0 ? Expected(message[HeadLength..], limits) : 0;

    /// <summary>Frees the memory of the last message, which the caller has finished reading.</summary>
    public void Release()
    {
        if (_message.Capacity > KeptBytes) _message = new ArrayBufferWriter<byte>();
        ((IDisposable?)_long)?.Dispose();
        _long = null;
    }

    /// <summary>
    /// Returns the length of the whole message. A long message is a batch of one section, whose length stands at its beginning. So the buffer gets its final
    /// size at once; growing it would take two or three times the memory.
    /// </summary>
    private static int Expected(ReadOnlySpan<byte> first, FrameLimits limits)
    {
        if (first.Length <= BatchReader.HeadLength || first[0] != (byte)MessageForm.Batch) return first.Length;
        var size = Varint.Read(first[BatchReader.HeadLength..], out var length);
        return size == 0 ? first.Length : (int)Math.Min(limits.MaxBytes, Math.Max(first.Length, BatchReader.HeadLength + size + (long)length));
    }
}
