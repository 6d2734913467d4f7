using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;

namespace Harper.Actors.Borders;

/// <summary>
/// Encrypts and decrypts any part of one passing file, by AES in counter mode. The key never leaves the memory, so nobody can read the file later.
/// </summary>
internal sealed class Keystream
{
    private const int BlockBytes = 16, PieceBytes = 16 << 10;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    /// <param name="offset">Where in the file the bytes lie.</param>
    public void Apply(Span<byte> bytes, long offset)
    {
        using var aes = Aes.Create();
        aes.Key = _key;
        Span<byte> buffer = stackalloc byte[PieceBytes];
        while (!bytes.IsEmpty)
        {
            var skipped = (int)(offset % BlockBytes);
            var length = Math.Min(bytes.Length, PieceBytes - skipped);
            var blocks = buffer[..((skipped + length + BlockBytes - 1) / BlockBytes * BlockBytes)];
            for (var i = 0; i < blocks.Length; i += BlockBytes) BinaryPrimitives.WriteInt128LittleEndian(blocks[i..], (offset + i) / BlockBytes);
#pragma warning disable CA5358 // Counter mode is built of single blocks.
            aes.EncryptEcb(blocks, blocks, PaddingMode.None);
#pragma warning restore CA5358
            Mix(bytes[..length], blocks[skipped..]);
            bytes = bytes[length..];
            offset += length;
        }
    }

    public byte[] Encrypted(ReadOnlySpan<byte> bytes, long offset)
    {
        var copy = bytes.ToArray();
        Apply(copy, offset);
        return copy;
    }

    private static void Mix(Span<byte> bytes, ReadOnlySpan<byte> stream)
    {
        var at = 0;
        for (; at <= bytes.Length - Vector<byte>.Count; at += Vector<byte>.Count)
            (new Vector<byte>(bytes[at..]) ^ new Vector<byte>(stream[at..])).CopyTo(bytes[at..]);
        for (; at < bytes.Length; at++) bytes[at] ^= stream[at];
    }
}
