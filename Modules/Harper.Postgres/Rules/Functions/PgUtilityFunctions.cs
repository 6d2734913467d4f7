using System.Numerics;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions that belong to no larger category.</summary>
internal static class PgUtilityFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Strict("setseed", "float8 > void", SetSeed) with { Volatility = Volatility.Volatile, IsLocal = true },
        Strict("factorial", "int8 > numeric", a => Factorial(a.Whole(0))),
        Total("bit_length", "text > int4", a => 8L * PgByteaFunctions.BytesOf(a, 0).Length),
        Total("bit_length", "bytea > int4", a => 4L * a.Text(0).Length),
        .. OfSession.Select(function => function with { Volatility = Volatility.Stable, IsLocal = true }),
    ];

    private static IEnumerable<PgFunction> OfSession =>
    [
        // Schema tools write textin(regclassout(x)) for x::text.
        Strict("textin", "text > text", a => a[0]),
        .. ((string[])["regclass", "regtype", "regproc"]).Select(type => Strict(type + "out", $"{type} > text", a => a.Shown(0))),
    ];

    private static string SetSeed(PgArguments a) => a.Context.Settings.Seeded?.Seed(a.Float(0)) ?? throw PgError.NotServed("setseed in this place");

    private static PgNumeric Factorial(long number) => number switch
    {
        < 0 => throw PgError.Of("22003", "factorial of a negative number is undefined"),
        > PgNumeric.MaxDigits => throw PgNumeric.TooLong(),
        _ => PgNumeric.Of(Enumerable.Range(1, (int)number).Aggregate(BigInteger.One, (product, factor) => product * factor)),
    };
}
