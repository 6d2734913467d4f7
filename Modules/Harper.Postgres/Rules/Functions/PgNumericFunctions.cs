using System.Globalization;
using System.Numerics;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Logarithms, powers and divisors of exact numbers. An inexact result has at least 16 significant digits.</summary>
internal static class PgNumericFunctions
{
    private const int SignificantDigits = 16, GuardDigits = 30;

    public static IEnumerable<PgFunction> All =>
    [
        Strict("ln", "numeric > numeric", a => Ln(a.Exact(0))),
        Strict("log log10", "numeric > numeric", a => Log(PgNumeric.Of(10), a.Exact(0))),
        Strict("log", "numeric numeric > numeric", a => Log(a.Exact(0), a.Exact(1))),
        Strict("exp", "numeric > numeric", a => Exp(a.Exact(0))),
        Strict("^ power pow", "numeric numeric > numeric", a => Power(a.Exact(0), a.Exact(1))),
        Total("scale", "numeric > int4", a => a.Exact(0).Scale),
        Total("min_scale", "numeric > int4", a => a.Exact(0).Trimmed().Scale),
        .. OfIntegers("gcd", BigInteger.GreatestCommonDivisor),
        .. OfIntegers("lcm", (x, y) => x.IsZero ? x : BigInteger.Abs(x / BigInteger.GreatestCommonDivisor(x, y) * y)),
        Strict("to_number", "text text > numeric", a => a.Text(1).Length == 0 ? null : new NumberTemplateParser(a.Text(0), a.Text(1)).Parse()),
    ];

    private static IEnumerable<PgFunction> OfIntegers(string name, Func<BigInteger, BigInteger, BigInteger> apply) =>
    [
        Strict(name, "int4 int4 > int4", a => (Int128)apply(a.Whole(0), a.Whole(1))),
        Strict(name, "int8 int8 > int8", a => (Int128)apply(a.Whole(0), a.Whole(1))),
        Strict(name, "numeric numeric > numeric", a =>
        {
            var scale = Math.Max(a.Exact(0).Scale, a.Exact(1).Scale);
            return new PgNumeric(apply(a.Exact(0).At(scale), a.Exact(1).At(scale)), scale);
        }),
    ];

    private static PgNumeric Ln(PgNumeric number)
    {
        var scale = ScaleFor(MagnitudeOfLn(number), number.Scale);
        var math = new FixedPointMath(scale + GuardDigits);
        return math.Rounded(math.Ln(number), scale);
    }

    private static PgNumeric Log(PgNumeric radix, PgNumeric number)
    {
        var scale = ScaleFor(MagnitudeOfLn(number) - MagnitudeOfLn(radix), Math.Max(radix.Scale, number.Scale));
        var math = new FixedPointMath(scale + GuardDigits + (2 * Math.Abs(MagnitudeOfLn(radix))));
        var divisor = math.Ln(radix);
        return divisor.IsZero ? throw PgError.DivisionByZero() : math.Rounded(math.Ln(number) * math.One / divisor, scale);
    }

    private static PgNumeric Exp(PgNumeric exponent)
    {
        var magnitude = MagnitudeOfExp(exponent.ToDouble());
        return Raised(math => math.One, exponent, magnitude, ScaleFor(magnitude, exponent.Scale));
    }

    private static PgNumeric Power(PgNumeric number, PgNumeric exponent)
    {
        var trimmed = exponent.Trimmed();
        var isInteger = trimmed.Scale == 0;
        if ((number.Digits.IsZero && exponent.Digits.Sign < 0) || (number.Digits.Sign < 0 && !isInteger))
            throw PgError.Of("2201F", "this power is no real number");
        var exactDigits = BigInteger.Abs(trimmed.Digits) * (number.Scale + Math.Abs(Magnitude(number)) + 1);
        if (isInteger && exactDigits <= PgNumeric.MaxDigits) return number.Power(exponent);
        if (number.Digits.IsZero) return PgNumeric.Of(0).Rounded(SignificantDigits);
        if (number.Digits.Sign < 0) return trimmed.Digits.IsEven ? Power(number.Negated(), exponent) : Power(number.Negated(), exponent).Negated();
        var magnitude = MagnitudeOfExp(Ln(number).ToDouble() * exponent.ToDouble());
        var isInt32 = isInteger && trimmed.Digits.GetBitLength() < 32;
        var scale = isInt32 ? ScaleFor(0, number.Scale) : ScaleFor(magnitude, Math.Max(number.Scale, exponent.Scale));
        return Raised(math => math.Ln(number), exponent, magnitude, scale);
    }

    private static PgNumeric Raised(Func<FixedPointMath, BigInteger> lnOfBase, PgNumeric exponent, int magnitude, int scale)
    {
        if (magnitude < -scale - 1) return PgNumeric.Of(0).Rounded(scale);
        var math = new FixedPointMath(scale + GuardDigits + Math.Max(0, magnitude) + Math.Max(0, Magnitude(exponent)));
        return math.Rounded(math.Exp(lnOfBase(math) * exponent.Digits / BigInteger.Pow(10, exponent.Scale)), scale);
    }

    private static int ScaleFor(int magnitude, int inputScale) => Math.Clamp(SignificantDigits - magnitude, inputScale, PgNumeric.MaxDigits);

    /// <summary>The power of ten of the first digit.</summary>
    private static int Magnitude(PgNumeric number) =>
        number.Digits.IsZero ? 0 : BigInteger.Abs(number.Digits).ToString(CultureInfo.InvariantCulture).Length - number.Scale - 1;

    private static int MagnitudeOfExp(double exponent)
    {
        var magnitude = exponent / Math.Log(10);
        return magnitude <= PgNumeric.MaxDigits ? (int)Math.Max(magnitude, -2 * PgNumeric.MaxDigits) : throw PgNumeric.TooLong();
    }

    private static int MagnitudeOfLn(PgNumeric number)
    {
        if (number.Digits.Sign <= 0) throw PgError.Of("2201E", $"cannot take logarithm of {(number.Digits.IsZero ? "zero" : "a negative number")}");
        if (number.ToDouble() is >= 0.9 and <= 1.1) return Magnitude(number.Plus(PgNumeric.Of(-1)));
        return (int)Math.Log10(Math.Abs(BigInteger.Log(number.Digits) - (number.Scale * Math.Log(10))));
    }
}
