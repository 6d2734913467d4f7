using System.Security.Cryptography;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgByteaFunctions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Hashes and random bytes, including those of pgcrypto.</summary>
internal static class PgHashFunctions
{
    private const int MaxRandomBytes = 1024;

    public static IEnumerable<PgFunction> All =>
    [
        Total("md5", "text > text", a => Digest(a, "md5")), Total("md5", "bytea > text", a => Digest(a, "md5")),
        .. ((string[])["sha224", "sha256", "sha384", "sha512"]).Select(name => Total(name, "bytea > bytea", a => Digest(a, name))),
        Strict("digest", "text text > bytea", a => Digest(a, a.Text(1))), Strict("digest", "bytea text > bytea", a => Digest(a, a.Text(1))),
        Strict("hmac", "text text text > bytea", Hmac), Strict("hmac", "bytea bytea text > bytea", Hmac),
        Strict("gen_random_bytes", "int4 > bytea", RandomBytes) with { Volatility = Volatility.Volatile },
        Total("hashtext", "text > int4", a => (int)JenkinsHash.Of(BytesOf(a, 0), seed: 0)),
        Total("hashtextextended", "text int8 > int8", a => JenkinsHash.Of(BytesOf(a, 0), a.Whole(1))),
    ];

    private static HashAlgorithmName Algorithm(string name) => name.ToUpperInvariant() is ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512") and var known
        ? new HashAlgorithmName(known)
        : throw PgError.NotServed($"the hash algorithm {SqlText.Short(name)}", "use md5, sha1, sha224, sha256, sha384 or sha512");

    private static bool IsSha224(string name) => name.Equals("sha224", StringComparison.OrdinalIgnoreCase);

    private static string Digest(PgArguments a, string algorithm) =>
        Convert.ToHexStringLower(IsSha224(algorithm) ? Sha224.Hash(BytesOf(a, 0)) : CryptographicOperations.HashData(Algorithm(algorithm), BytesOf(a, 0)));

    private static string Hmac(PgArguments a) => Convert.ToHexStringLower(
        IsSha224(a.Text(2)) ? Sha224.Hmac(BytesOf(a, 1), BytesOf(a, 0)) : CryptographicOperations.HmacData(Algorithm(a.Text(2)), BytesOf(a, 1), BytesOf(a, 0)));

    private static string RandomBytes(PgArguments a) => a.Whole(0) is >= 1 and <= MaxRandomBytes
        ? Convert.ToHexStringLower(a.Context.Settings.RandomBytes((int)a.Whole(0))) : throw PgError.Of("39000", $"the length must be 1 to {MaxRandomBytes}");
}
