using System.Buffers.Binary;

namespace Harper.Core.Sql.Postgres;

/// <summary>Bob Jenkins's lookup3 with PostgreSQL's initial state, so that <c>hashtext</c> gives the keys that applications have stored.</summary>
internal static class JenkinsHash
{
    private const int BlockSize = 12;
    private const uint Initial = 0x9E3779B9 + 3_923_095;

    public static long Of(ReadOnlySpan<byte> bytes, long seed)
    {
        Span<uint> state = stackalloc uint[3];
        state.Fill(Initial + (uint)bytes.Length);
        if (seed != 0)
        {
            state[0] += (uint)(seed >> 32);
            state[1] += (uint)seed;
            Mix(state);
        }

        for (; bytes.Length >= BlockSize; bytes = bytes[BlockSize..])
        {
            for (var word = 0; word < 3; word++) state[word] += BinaryPrimitives.ReadUInt32LittleEndian(bytes[(4 * word)..]);
            Mix(state);
        }

        // The last block leaves out the lowest byte of its third word.
        for (var index = 0; index < bytes.Length; index++) state[index / 4] += (uint)bytes[index] << (8 * ((index % 4) + (index / 8)));
        Finish(state);
        return ((long)state[1] << 32) | state[2];
    }

    private static void Mix(Span<uint> state)
    {
        ReadOnlySpan<byte> rotations = [4, 6, 8, 16, 19, 4];
        for (var round = 0; round < rotations.Length; round++)
        {
            var (target, next, source) = (round % 3, (round + 1) % 3, (round + 2) % 3);
            state[target] = (state[target] - state[source]) ^ uint.RotateLeft(state[source], rotations[round]);
            state[source] += state[next];
        }
    }

    private static void Finish(Span<uint> state)
    {
        ReadOnlySpan<byte> rotations = [14, 11, 25, 16, 4, 14, 24];
        for (var round = 0; round < rotations.Length; round++)
        {
            var (target, source) = ((round + 2) % 3, (round + 1) % 3);
            state[target] = (state[target] ^ state[source]) - uint.RotateLeft(state[source], rotations[round]);
        }
    }
}
