using System.Numerics;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Arithmetic. A result that its type cannot hold is an error.</summary>
internal static class PgNumberFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        .. OfWhole("int2", short.MaxValue), .. OfWhole("int4", int.MaxValue), .. OfWhole("int8", 1L << 52),
        .. OfFloats("float8 float8 > float8"), .. OfFloats("float4 float8 > float8"), .. OfFloats("float8 float4 > float8"),
        .. OfFloats("float4 float4 > float4").Select(function => function with { OfNumbers = null }),
        .. Signs("float8"), .. Signs("float4"), .. OfNumerics,
        Strict("^ power pow", "float8 float8 > float8", a => Power(a.Float(0), a.Float(1))),
        Strict("atan2", "float8 float8 > float8", a => Math.Atan2(a.Float(0), a.Float(1))),
        Strict("pi", "> float8", _ => Math.PI),
        Strict("random", "> float8", a => a.Context.Settings.Seeded?.Next() ?? a.Run.Host.NextRandom()) with { Volatility = Volatility.Volatile },
        Strict("width_bucket", "float8 float8 float8 int4 > int4", a => a.Whole(3) <= 0 || a.Float(1) == a.Float(2)
            ? throw PgError.Of("2201G", "width_bucket needs two different bounds and a count above zero")
            : (long)Math.Clamp(Math.Floor(a.Whole(3) * (a.Float(0) - a.Float(1)) / (a.Float(2) - a.Float(1))) + 1, 0, a.Whole(3) + 1)),
        OfOne("sqrt |/", x => x < 0 ? throw PgError.Of("2201F", "cannot take square root of a negative number") : Math.Sqrt(x)),
        OfOne("ln", x => Math.Log(Positive(x))), OfOne("log log10", x => Math.Log10(Positive(x))), OfOne("exp", x => NoZero(Math.Exp(x))),
        OfOne("round", Math.Round), OfOne("trunc", Math.Truncate), OfOne("floor", Math.Floor), OfOne("ceil ceiling", Math.Ceiling),
        OfOne("sign", x => Math.Sign(x)), OfOne("cbrt ||/", Math.Cbrt), OfOne("degrees", x => x / (Math.PI / 180)), OfOne("radians", x => x * (Math.PI / 180)),
        OfOne("sinh", Math.Sinh), OfOne("cosh", Math.Cosh), OfOne("tanh", Math.Tanh), OfOne("asinh", Math.Asinh),
        OfOne("sin", Math.Sin), OfOne("cos", Math.Cos), OfOne("tan", Math.Tan), OfOne("asin", Math.Asin), OfOne("acos", Math.Acos), OfOne("atan", Math.Atan),
        OfOne("cot", x => x == 0 ? throw PgError.Endless() : 1 / Math.Tan(x)),
    ];

    private static IEnumerable<PgFunction> OfNumerics =>
    [
        Strict("+", "numeric numeric? > numeric", a => a.Count == 1 ? a[0] : a.Exact(0).Plus(a.Exact(1))),
        Strict("-", "numeric numeric? > numeric", a => a.Count == 1 ? a.Exact(0).Negated() : a.Exact(0).Plus(a.Exact(1).Negated())),
        Strict("*", "numeric numeric > numeric", a => a.Exact(0).Times(a.Exact(1))),
        Strict("/", "numeric numeric > numeric", a => a.Exact(0).Over(a.Exact(1))),
        Strict("% mod", "numeric numeric > numeric", a => a.Exact(0).Remainder(a.Exact(1))),
        Strict("div", "numeric numeric > numeric", a => a.Exact(0).Over(a.Exact(1), 0, MidpointRounding.ToZero)),
        Strict("abs @", "numeric > numeric", a => a.Exact(0).Digits.Sign < 0 ? a.Exact(0).Negated() : a[0]),
        Strict("sign", "numeric > numeric", a => PgNumeric.Of(a.Exact(0).Digits.Sign)),
        Strict("sqrt", "numeric > numeric", a => a.Exact(0).Root()),
        Strict("round", "numeric int4? > numeric", a => a.Exact(0).Rounded(a.Whole(1))),
        Strict("trunc", "numeric int4? > numeric", a => a.Exact(0).Rounded(a.Whole(1), MidpointRounding.ToZero)),
        Strict("floor", "numeric > numeric", a => a.Exact(0).Rounded(0, MidpointRounding.ToNegativeInfinity)),
        Strict("ceil ceiling", "numeric > numeric", a => a.Exact(0).Rounded(0, MidpointRounding.ToPositiveInfinity)),
        Strict("trim_scale", "numeric > numeric", a => a.Exact(0).Trimmed()),
    ];

    /// <param name="most">Up to here doubles compute exactly, and the type holds the result.</param>
    private static IEnumerable<PgFunction> OfWhole(string type, double most)
    {
        var (one, two) = ($"{type} > {type}", $"{type} {type} > {type}");
        return
        [
            Strict("+", two, a => (Int128)a.Whole(0) + a.Whole(1)) with { OfNumbers = (x, y) => Sure(x + y) },
            Strict("-", two, a => (Int128)a.Whole(0) - a.Whole(1)) with { OfNumbers = (x, y) => Sure(x - y) },
            Strict("*", two, a => (Int128)a.Whole(0) * a.Whole(1)) with { OfNumbers = (x, y) => Sure(x * y) },
            Strict("/", two, a => (Int128)a.Whole(0) / Divisor(a.Whole(1))) with { OfNumbers = (x, y) => Sure(Math.Truncate(Sure(x) / y)) },
            Strict("% mod", two, a => (Int128)a.Whole(0) % Divisor(a.Whole(1))) with { OfNumbers = (x, y) => Sure(x % y) },
            Strict("&", two, a => a.Whole(0) & a.Whole(1)), Strict("|", two, a => a.Whole(0) | a.Whole(1)), Strict("#", two, a => a.Whole(0) ^ a.Whole(1)),
            Strict("-", one, a => -(Int128)a.Whole(0)), Strict("+", one, a => a[0]), Strict("~", one, a => ~a.Whole(0)),
            Strict("abs @", one, a => Int128.Abs(a.Whole(0))),
            Strict("<<", $"{type} int4 > {type}", a => type == "int8" ? a.Whole(0) << (int)a.Whole(1)
                : type == "int2" ? (short)((int)a.Whole(0) << (int)a.Whole(1)) : (int)a.Whole(0) << (int)a.Whole(1)),
            Strict(">>", $"{type} int4 > {type}", a => type == "int8" ? a.Whole(0) >> (int)a.Whole(1) : (int)a.Whole(0) >> (int)a.Whole(1)),
        ];

        double Sure(double result) => Math.Abs(result) <= most ? result + 0d : double.NaN;
    }

    private static IEnumerable<PgFunction> OfFloats(string signature) =>
    [
        Strict("+", signature, a => a.Float(0) + a.Float(1)) with { OfNumbers = (x, y) => Finite(x + y) },
        Strict("-", signature, a => a.Float(0) - a.Float(1)) with { OfNumbers = (x, y) => Finite(x - y) },
        Strict("*", signature, a => Product(a.Float(0), a.Float(1))) with { OfNumbers = Product },
        Strict("/", signature, a => Quotient(a.Float(0), Divisor(a.Float(1)))) with { OfNumbers = Quotient },
    ];

    private static IEnumerable<PgFunction> Signs(string type) =>
        [Strict("-", $"{type} > {type}", a => -a.Float(0)), Strict("+", $"{type} > {type}", a => a[0]),
            Strict("abs @", $"{type} > {type}", a => Math.Abs(a.Float(0)))];

    private static PgFunction OfOne(string names, Func<double, double> apply) => Strict(names, "float8 > float8", a => apply(a.Float(0)));

    private static double Finite(double result) => double.IsFinite(result) ? result : double.NaN;

    /// <summary>A result that is too small for a double is out of range too.</summary>
    private static double NoZero(double result) => result == 0 ? double.NaN : Finite(result);

    private static double Product(double x, double y) => x == 0 || y == 0 ? x * y : NoZero(x * y);

    private static double Quotient(double x, double y) => x == 0 ? x / y : NoZero(x / y);

    private static T Divisor<T>(T number) where T : INumber<T> => T.IsZero(number) ? throw PgError.DivisionByZero() : number;

    private static double Positive(double x) => x > 0 ? x : throw PgError.Of("2201E", $"cannot take logarithm of {(x == 0 ? "zero" : "a negative number")}");

    private static double Power(double x, double y) =>
        (x == 0 && y < 0) || (x < 0 && !double.IsInteger(y)) ? throw PgError.Of("2201F", "this power is no real number") : x == 0 ? Math.Pow(x, y)
            : NoZero(Math.Pow(x, y));
}
