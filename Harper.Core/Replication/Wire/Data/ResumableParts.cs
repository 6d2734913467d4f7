using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Parts of a batch that the receiver caches across connections, so that the sender can replace them by their hashes after an interruption. Their boundaries
/// depend on the content, because a resumed stream may put other rows in front of the same large row.
/// </summary>
internal static class ResumableParts
{
    public const int HeadLength = 2, HashBytes = 16;

    private const int MinBytes = 2 << 10, MaxBytes = 16 << 10;

    /// <summary>A boundary follows after 8 KiB on average.</summary>
    private const int BoundaryBits = 13;

    private const byte First = 1, Last = 2, Cached = 4, Reference = 8;

    /// <summary>The table of a gear hash, which rolls over the last 64 bytes.</summary>
    private static readonly ulong[] Gear = [.. Enumerable.Range(0, 256).Select(value => (ulong)Hash([(byte)value]))];

    public static bool IsCached(ReadOnlySpan<byte> message) => Has(message, Cached);

    public static bool IsReference(ReadOnlySpan<byte> message) => Has(message, Reference);

    public static bool IsFirst(ReadOnlySpan<byte> message) => Has(message, First);

    public static bool IsLast(ReadOnlySpan<byte> message) => Has(message, Last);

    public static UInt128 HashOf(ReadOnlySpan<byte> part)
    {
        if (!IsReference(part)) return Hash(part[HeadLength..]);
        if (part.Length != HeadLength + HashBytes) throw FrameError.Malformed("a reference to a part has no hash");
        return BinaryPrimitives.ReadUInt128BigEndian(part[HeadLength..]);
    }

    public static byte[] ToReference(ReadOnlySpan<byte> part, UInt128 hash)
    {
        var reference = new byte[HeadLength + HashBytes];
        (reference[0], reference[1]) = (part[0], (byte)(part[1] | Reference));
        BinaryPrimitives.WriteUInt128BigEndian(reference.AsSpan(HeadLength), hash);
        return reference;
    }

    /// <summary>Cuts the long batches among the messages, whether they are whole or in ordinary parts.</summary>
    public static IEnumerable<byte[]> Cut(IEnumerable<byte[]> messages)
    {
        var rest = ReadOnlyMemory<byte>.Empty;
        var isFirst = true;
        foreach (var message in messages)
        {
            var isWhole = message[0] == (byte)MessageForm.Batch && message.Length > MaxBytes;
            if (!isWhole && message[0] != (byte)MessageForm.Part)
            {
                yield return message;
                continue;
            }

            var ends = isWhole || IsLast(message);
            rest = isWhole ? message : [.. rest.Span, .. message.AsSpan(HeadLength)];
            while (rest.Length > (ends ? 0 : MaxBytes))
            {
                var length = NextBoundary(rest.Span);
                var isLast = length == rest.Length;
                var flags = Cached | (isFirst ? First : 0) | (isLast ? Last : 0);
                yield return [(byte)MessageForm.Part, (byte)flags, .. rest.Span[..length]];
                rest = rest[length..];
                isFirst = isLast;
            }
        }
    }

    private static int NextBoundary(ReadOnlySpan<byte> bytes)
    {
        var (end, hash) = (Math.Min(bytes.Length, MaxBytes), 0UL);
        for (var at = 0; at < end; at++)
        {
            hash = (hash << 1) + Gear[bytes[at]];
            if (at >= MinBytes && hash >> (64 - BoundaryBits) == 0) return at + 1;
        }

        return end;
    }

    private static UInt128 Hash(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(bytes));

    private static bool Has(ReadOnlySpan<byte> message, byte flag) => message is [(byte)MessageForm.Part, var flags, ..] && (flags & flag) != 0;
}
