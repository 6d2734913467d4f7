using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Harper.Core.Buckets;

/// <summary>Compresses and encrypts the objects of one chain. Each has a key of its own, and opens only unchanged and under its own name.</summary>
/// <remarks>An object is: format, cost, length, salt, tag, and the content after Brotli and AES-256-GCM.</remarks>
/// <param name="passphrases">The forms of one passphrase. A new chain gets the first, and any other goes on with the form that has opened it.</param>
internal sealed class ObjectSeal(IReadOnlyList<string> passphrases, string chain)
{
    public const int SaltBytes = 32;

    private const byte Format = 1;
    private const int MaxCost = 22, KeyBytes = 32, SaltAt = 6, TagAt = SaltAt + SaltBytes, TagBytes = 16, ContentAt = TagAt + TagBytes;

    /// <summary>No key is used twice, so the nonce need not change.</summary>
    private static readonly byte[] Nonce = new byte[12];

    private readonly ConcurrentDictionary<(string Passphrase, byte Cost), byte[]> _masters = new();
    private volatile string _passphrase = passphrases[0];

    /// <summary>The rounds of PBKDF2 for new objects, as a power of two. Only specs lower it.</summary>
    public static byte Cost { get; set; } = 18;

    /// <param name="salt">Random bytes.</param>
    public ArraySegment<byte> Close(string name, ReadOnlySpan<byte> content, ReadOnlySpan<byte> salt)
    {
        var bytes = ArrayPool<byte>.Shared.Rent(ContentAt + BrotliEncoder.GetMaxCompressedLength(content.Length));
        if (!BrotliEncoder.TryCompress(content, bytes.AsSpan(ContentAt), out var length, quality: 0, window: 18))
            throw new InvalidDataException($"the object {name} cannot be compressed");
        (bytes[0], bytes[1]) = (Format, Cost);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(2), content.Length);
        salt.CopyTo(bytes.AsSpan(SaltAt, SaltBytes));
        using var cipher = CipherOf(_passphrase, name, bytes);
        cipher.Encrypt(Nonce, bytes.AsSpan(ContentAt, length), bytes.AsSpan(ContentAt, length), bytes.AsSpan(TagAt, TagBytes), bytes.AsSpan(0, SaltAt));
        var closed = bytes[..(ContentAt + length)];
        ArrayPool<byte>.Shared.Return(bytes);
        return closed;
    }

    /// <exception cref="InvalidDataException">The bytes are not what was written under this name and passphrase.</exception>
    public byte[] Open(string name, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < ContentAt || bytes[1] > MaxCost) throw Changed(name);
        if (bytes[0] != Format) throw new InvalidDataException($"the object {name} was changed, or written by a later version of this program");
        var packed = GC.AllocateUninitializedArray<byte>(bytes.Length - ContentAt);
        if (!TryDecrypt(name, bytes, packed)) throw Changed(name);
        var content = GC.AllocateUninitializedArray<byte>(BinaryPrimitives.ReadInt32BigEndian(bytes[2..]));
        return BrotliDecoder.TryDecompress(packed, content, out var length) && length == content.Length ? content : throw Changed(name);
    }

    private static InvalidDataException Changed(string name) => new($"the object {name} was cut or changed");

    private bool TryDecrypt(string name, ReadOnlySpan<byte> bytes, Span<byte> packed)
    {
        foreach (var passphrase in passphrases.Prepend(_passphrase).Distinct(StringComparer.Ordinal))
        {
            try
            {
                using var cipher = CipherOf(passphrase, name, bytes);
                cipher.Decrypt(Nonce, bytes[ContentAt..], bytes.Slice(TagAt, TagBytes), packed, bytes[..SaltAt]);
                _passphrase = passphrase;
                return true;
            }
            catch (AuthenticationTagMismatchException)
            {
                // The next form may open it.
            }
        }

        return false;
    }

    private AesGcm CipherOf(string passphrase, string name, ReadOnlySpan<byte> bytes)
    {
        var master = _masters.GetOrAdd(
            (passphrase, bytes[1]),
            key => Rfc2898DeriveBytes.Pbkdf2(key.Passphrase, Encoding.UTF8.GetBytes(chain), 1 << key.Cost, HashAlgorithmName.SHA512, KeyBytes));
        return new(HKDF.DeriveKey(HashAlgorithmName.SHA256, master, KeyBytes, [.. bytes[SaltAt..TagAt]], Encoding.UTF8.GetBytes(name)), TagBytes);
    }
}
