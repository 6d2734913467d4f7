using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Encodings, digests, chance and compression, which V8 lacks and .NET has.</summary>
internal sealed class ByteCalls(ScriptSettings settings) : IHostCalls
{
    /// <summary>The host cannot be interrupted as scripts can, so what it is asked for is bounded.</summary>
    private const int MaxRandomBytes = 1 << 20, MaxIterations = 2_000_000, MaxKeyBytes = 512;

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["toUtf8"] = (in a) => Encoding.UTF8.GetBytes(a.GetString(0));
        host["fromUtf8"] = (in a) => Encoding.UTF8.GetString(a.Bytes(0));
        host["asciiHost"] = (in a) => new IdnMapping().GetAscii(a.GetString(0));
        host["uuid"] = (in _) => Guid.NewGuid().ToString();
        host["random"] = (in a) => RandomNumberGenerator.GetBytes(AtMost(a.GetInt32(0), MaxRandomBytes, "random bytes"));
        host["digest"] = (in a) => CryptographicOperations.HashData(Algorithm(a.GetString(0)), a.Bytes(1));
        host["hmac"] = (in a) => CryptographicOperations.HmacData(Algorithm(a.GetString(0)), a.Bytes(1), a.Bytes(2));
        host["pbkdf2"] = (in a) => Rfc2898DeriveBytes.Pbkdf2(
            a.Bytes(0), a.Bytes(1), AtMost(a.GetInt32(2), MaxIterations, "iterations"), Algorithm(a.GetString(4)), AtMost(a.GetInt32(3), MaxKeyBytes, "bytes of a key"));
        host["sameBytes"] = (in a) => CryptographicOperations.FixedTimeEquals(a.Bytes(0), a.Bytes(1));
        host["pack"] = (in a) => Pack(a.GetString(0), a.Bytes(1));
        host["unpack"] = (in a) => Unpack(a.GetString(0), a.Bytes(1));
    }

    private static int AtMost(int value, int most, string what) => value <= most ? value : throw new ArgumentException($"At most {most} {what} are possible");

    private static HashAlgorithmName Algorithm(string name) => new(name.ToUpperInvariant().Replace("SHA-", "SHA", StringComparison.Ordinal));

    private static byte[] Pack(string format, byte[] bytes)
    {
        using var packed = new MemoryStream();
        using (var packing = Open(format, packed, CompressionMode.Compress)) packing.Write(bytes);
        return packed.ToArray();
    }

    private byte[] Unpack(string format, byte[] bytes)
    {
        using var unpacking = Open(format, new MemoryStream(bytes), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        var piece = new byte[16 * 1024];
        while (unpacking.Read(piece) is var read and > 0)
        {
            if (plain.Length + read > settings.MaxBodyBytes) throw new InvalidDataException($"The unpacked content has more than {settings.MaxBodyBytes} bytes");
            plain.Write(piece, 0, read);
        }
        return plain.ToArray();
    }

    private static Stream Open(string format, Stream stream, CompressionMode mode) => format switch
    {
        "gzip" => new GZipStream(stream, mode),
        "deflate" => new ZLibStream(stream, mode),
        "deflateRaw" => new DeflateStream(stream, mode),
        _ => new BrotliStream(stream, mode),
    };
}
