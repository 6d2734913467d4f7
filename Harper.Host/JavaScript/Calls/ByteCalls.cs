using System.Security.Cryptography;
using System.Text;
using Harper.Host.Components.Packages;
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
        host["uuid"] = (in _) => Guid.NewGuid().ToString();
        host["random"] = (in a) => RandomNumberGenerator.GetBytes(AtMost(a.GetInt32(0), MaxRandomBytes, "random bytes"));
        host["digest"] = (in a) => CryptographicOperations.HashData(Algorithm(a.GetString(0)), a.Bytes(1));
        host["hmac"] = (in a) => CryptographicOperations.HmacData(Algorithm(a.GetString(0)), a.Bytes(1), a.Bytes(2));
        host["pbkdf2"] = (in a) => Rfc2898DeriveBytes.Pbkdf2(
            a.Bytes(0), a.Bytes(1), AtMost(a.GetInt32(2), MaxIterations, "iterations"), Algorithm(a.GetString(4)), AtMost(a.GetInt32(3), MaxKeyBytes, "bytes of a key"));
        host["sameBytes"] = (in a) => CryptographicOperations.FixedTimeEquals(a.Bytes(0), a.Bytes(1));
        host["pack"] = (in a) => PackedBytes.Pack(Enum.Parse<Packing>(a.GetString(0)), a.Bytes(1), a.GetInt32(2), a.GetBoolean(3));
        host["unpack"] = (in a) => Unpack(Enum.Parse<Packing>(a.GetString(0)), a.Bytes(1), a.GetInt64(2), a.IsTruthy(3));
    }

    private static int AtMost(int value, int most, string what) => value <= most ? value : throw new ArgumentException($"At most {most} {what} are possible");

    private static HashAlgorithmName Algorithm(string name) => new(name.ToUpperInvariant().Replace("SHA-", "SHA", StringComparison.Ordinal));

    /// <summary>Null: the content is longer than its caller allows.</summary>
    private byte[]? Unpack(Packing packing, byte[] bytes, long maxBytes, bool mayBeCut) =>
        PackedBytes.Unpack(packing, bytes, Math.Min(maxBytes, settings.MaxBodyBytes), mayBeCut)
        ?? (maxBytes <= settings.MaxBodyBytes ? null : throw new InvalidDataException($"The unpacked content has more than {settings.MaxBodyBytes} bytes"));
}
