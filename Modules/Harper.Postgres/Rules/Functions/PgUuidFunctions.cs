using System.Security.Cryptography;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The UUID generators of PostgreSQL 18 and of uuid-ossp.</summary>
internal static class PgUuidFunctions
{
    /// <summary>From the start of the Gregorian calendar to 1970, in units of 100 nanoseconds.</summary>
    private const long GregorianTicks = 122_192_928_000_000_000;

    public static IEnumerable<PgFunction> All =>
    [
        Strict("uuidv4", "> uuid", a => a.Run.Host.Node.NewId().ToString()) with { Volatility = Volatility.Volatile },
        Strict("uuidv7", "interval? > uuid", Version7) with { Volatility = Volatility.Volatile },
        Strict("uuid_generate_v1 uuid_generate_v1mc", "> uuid", Version1) with { Volatility = Volatility.Volatile },
        Total("uuid_generate_v3", "uuid text > uuid", a => OfName(a, HashAlgorithmName.MD5, version: 3)),
        Total("uuid_generate_v5", "uuid text > uuid", a => OfName(a, HashAlgorithmName.SHA1, version: 5)),
        Total("uuid_nil", "> uuid", _ => Guid.Empty.ToString()),
        Namespace("dns", '0'), Namespace("url", '1'), Namespace("oid", '2'), Namespace("x500", '4'),
    ];

    private static PgFunction Namespace(string name, char digit) => Total($"uuid_ns_{name}", "> uuid", _ => $"6ba7b81{digit}-9dad-11d1-80b4-00c04fd430c8");

    /// <summary>A random multicast address stands in for the MAC address, as RFC 9562 allows.</summary>
    private static string Version1(PgArguments arguments)
    {
        var settings = arguments.Context.Settings;
        var ticks = GregorianTicks + (long)(((Int128)settings.UuidTime() * TimeSpan.TicksPerMillisecond) >> 12);
        var bytes = new Guid((int)ticks, (short)(ticks >> 32), (short)(ticks >> 48), settings.RandomBytes(8)).ToByteArray(bigEndian: true);
        bytes[10] |= 3;
        return WithVersion(bytes, 1);
    }

    private static string OfName(PgArguments arguments, HashAlgorithmName algorithm, int version)
    {
        byte[] name = [.. Guid.Parse(arguments.Text(0)).ToByteArray(bigEndian: true), .. PgByteaFunctions.BytesOf(arguments, 1)];
        return WithVersion(CryptographicOperations.HashData(algorithm, name), version);
    }

    private static string WithVersion(byte[] bytes, int version)
    {
        bytes[6] = (byte)((bytes[6] & 0x0F) | (version << 4));
        bytes[8] = (byte)((bytes[8] & 0x3F) | 0x80);
        return new Guid(bytes.AsSpan(0, 16), bigEndian: true).ToString();
    }

    /// <summary>RFC 9562: 48 bits of milliseconds, the version, 12 bits of the fraction, then the variant and random bits.</summary>
    private static string Version7(PgArguments arguments)
    {
        var time = arguments.Context.Settings.UuidTime();
        var milliseconds = time >> 12;
        if (arguments.Count == 1) milliseconds = PgTime.Shifted(milliseconds * 1000, arguments.Span(0), arguments.Context.Zone) / 1000;
        if (milliseconds is < 0 or >= 1L << 48) throw PgError.Of("22008", "timestamp out of range for UUID version 7");
        var random = arguments.Run.Host.Node.NewId().ToString()[19..];
        return $"{milliseconds >> 16:x8}-{milliseconds & 0xFFFF:x4}-7{time & 0xFFF:x3}-{random}";
    }
}
