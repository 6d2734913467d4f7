using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The UUID generators of PostgreSQL 18.</summary>
internal static class PgUuidFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Strict("uuidv4", "> uuid", a => a.Run.Host.Node.NewId().ToString()) with { Volatility = Volatility.Volatile },
        Strict("uuidv7", "interval? > uuid", Version7) with { Volatility = Volatility.Volatile },
    ];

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
