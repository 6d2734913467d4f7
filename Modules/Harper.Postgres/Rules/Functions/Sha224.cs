using System.Buffers.Binary;
using static System.Numerics.BitOperations;

namespace Harper.Core.Sql.Postgres;

/// <summary>SHA-224 (FIPS 180-4), which .NET does not provide.</summary>
internal static class Sha224
{
    private const int BlockBytes = 64, Rounds = 64, HashWords = 7;

    /// <summary>The fractions of the cube roots of the first 64 primes.</summary>
    private static readonly uint[] Constants = [.. Enumerable.Range(2, 310).Where(IsPrime).Select(prime => (uint)Math.ScaleB(Math.Cbrt(prime) % 1, 32))];

    public static byte[] Hash(byte[] message)
    {
        var padded = new byte[(((message.Length + sizeof(long)) / BlockBytes) + 1) * BlockBytes];
        message.CopyTo(padded, 0);
        padded[message.Length] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(padded.AsSpan(^sizeof(long)), 8L * message.Length);
        uint[] state = [0xC1059ED8, 0x367CD507, 0x3070DD17, 0xF70E5939, 0xFFC00B31, 0x68581511, 0x64F98FA7, 0xBEFA4FA4];
        for (var offset = 0; offset < padded.Length; offset += BlockBytes) Compress(state, padded.AsSpan(offset));
        var hash = new byte[4 * HashWords];
        for (var word = 0; word < HashWords; word++) BinaryPrimitives.WriteUInt32BigEndian(hash.AsSpan(4 * word), state[word]);
        return hash;
    }

    public static byte[] Hmac(byte[] key, byte[] message)
    {
        var block = new byte[BlockBytes];
        (key.Length > BlockBytes ? Hash(key) : key).CopyTo(block, 0);
        var inner = Hash([.. block.Select(value => (byte)(value ^ 0x36)), .. message]);
        return Hash([.. block.Select(value => (byte)(value ^ 0x5C)), .. inner]);
    }

    private static bool IsPrime(int number) => Enumerable.Range(2, number - 2).All(divisor => number % divisor != 0);

    private static void Compress(uint[] state, ReadOnlySpan<byte> block)
    {
        Span<uint> words = stackalloc uint[Rounds];
        var (a, b, c, d, e, f, g, h) = (state[0], state[1], state[2], state[3], state[4], state[5], state[6], state[7]);
        for (var round = 0; round < Rounds; round++)
        {
            words[round] = round < 16 ? BinaryPrimitives.ReadUInt32BigEndian(block[(4 * round)..])
                : words[round - 16] + Shifted(words[round - 15], 7, 18, 3) + words[round - 7] + Shifted(words[round - 2], 17, 19, 10);
            var choice = h + Rotated(e, 6, 11, 25) + ((e & f) ^ (~e & g)) + Constants[round] + words[round];
            var majority = Rotated(a, 2, 13, 22) + ((a & b) ^ (a & c) ^ (b & c));
            (a, b, c, d, e, f, g, h) = (choice + majority, a, b, c, d + choice, e, f, g);
        }

        ReadOnlySpan<uint> result = [a, b, c, d, e, f, g, h];
        for (var word = 0; word < result.Length; word++) state[word] += result[word];
    }

    private static uint Shifted(uint word, int first, int second, int shift) => RotateRight(word, first) ^ RotateRight(word, second) ^ (word >> shift);

    private static uint Rotated(uint word, int first, int second, int third) => RotateRight(word, first) ^ RotateRight(word, second) ^ RotateRight(word, third);
}
