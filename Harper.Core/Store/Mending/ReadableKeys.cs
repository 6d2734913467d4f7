using System.Numerics;
using Harper.Core.Storage;

namespace Harper.Core.Mending;

/// <summary>
/// Finds where a family can be read again after a damaged block. A store only says that a key cannot be reached, so keys are tried: first in longer and longer
/// jumps, then by halving the last jump.
/// </summary>
internal static class ReadableKeys
{
    /// <summary>The most halvings of a jump. Far fewer are enough to tell apart the keys of a block, which has a few KiB.</summary>
    private const int MaxHalvings = 96;

    /// <summary>
    /// Returns the first key after an unreachable one from which the store can be read, as closely as trying finds it. Null: nothing after it can be read.
    /// </summary>
    /// <param name="reaches">Whether the store can be read from this key on.</param>
    public static byte[]? After(ReadOnlySpan<byte> unreadable, Func<byte[], bool> reaches)
    {
        // The empty key comes before all others, so the jumps begin with the first byte.
        var from = unreadable.IsEmpty ? [0] : unreadable.ToArray();
        for (var length = from.Length; length > 0; length--)
        {
            if (from[length - 1] == byte.MaxValue) continue;
            var next = from[..length];
            next[^1]++;
            if (reaches(next)) return Nearest(from, next, reaches);
        }

        return null;
    }

    private static byte[] Nearest(byte[] unreadable, byte[] readable, Func<byte[], bool> reaches)
    {
        var bytes = Math.Max(unreadable.Length, readable.Length) + 1;
        var (low, high) = (Number(unreadable, bytes), Number(readable, bytes));
        for (var i = 0; i < MaxHalvings && high - low > 1; i++)
        {
            var middle = (low + high) / 2;
            if (reaches(Key(middle, bytes))) high = middle;
            else low = middle;
        }

        return Key(high, bytes);
    }

    private static BigInteger Number(byte[] key, int bytes) => new BigInteger(key, isUnsigned: true, isBigEndian: true) << (8 * (bytes - key.Length));

    private static byte[] Key(BigInteger number, int bytes)
    {
        var key = new byte[bytes];
        var written = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        written.CopyTo(key, bytes - written.Length);
        return key;
    }
}
