using System.Numerics;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Arithmetic. Numbers are float64, but sums, differences, products and remainders of big integers keep all digits.</summary>
internal static class NumberFunctions
{
    public static IEnumerable<SqlFunction> All =>
    [
        new("+", 2, 2, (values, run) => values[0] is string || values[1] is string ? TextFunctions.Join("", values, run) : Add(values[0], values[1])),
        new("+x", 1, 1, (values, _) => Numeric(values[0]) ?? values[0]),
        new("-", 2, 2, (values, _) => Subtract(values[0], values[1])),
        new("*", 2, 2, (values, _) => Multiply(values[0], values[1])),
        new("/", 2, 2, (values, _) => Of(Number(values[0]) / Number(values[1]))),
        new("% MOD", 2, 2, (values, _) => Number(values[1]) == 0 ? null : Exact(values[0], values[1], (a, b) => a % b, (a, b) => a % b)),
        new("POWER POW", 2, 2, (values, _) => Number(values[0]) is { } number && Number(values[1]) is { } power ? Of(Math.Pow(number, power)) : null),
        new("ABS", 1, 1, (values, _) => Multiply(values[0], Number(values[0]) < 0 ? -1d : 1d)),
        new("ROUND", 1, 2, (values, _) => Round(values[0], values is [_, var digits] ? digits : 0d)),
        new("RANDOM", 0, 1, (values, run) =>
            values is [var below] ? Of(Math.Floor(run.Host.NextRandom() * (Number(below) ?? double.NaN))) : run.Host.NextRandom())
        { Volatility = Volatility.Volatile },
        ToWhole("CEIL CEILING", Math.Ceiling), ToWhole("FLOOR", Math.Floor), OfOne("SQRT", Math.Sqrt), OfOne("EXP", Math.Exp), OfOne("LN LOG", Math.Log), OfOne("LOG10", Math.Log10),
    ];

    public static object? Add(object? one, object? other) => Exact(one, other, (a, b) => a + b, (a, b) => a + b);

    public static object? Multiply(object? one, object? other) => Exact(one, other, (a, b) => a * b, (a, b) => a * b);

    public static object? DivideWhole(object? one, object? other) => Number(other) == 0 ? null : Exact(one, other, (a, b) => Math.Truncate(a / b), (a, b) => a / b);

    /// <summary>Halves are rounded up, as in the original.</summary>
    public static object? Round(object? value, object? digits)
    {
        if (Number(value) is not { } number || Number(digits) is not { } places) return null;
        var scale = Math.Pow(10, Math.Min(300, Math.Abs(Math.Truncate(places))));
        return places < 0 ? Of(Math.Floor(number / scale + 0.5) * scale) : Math.Abs(number * scale) < 1e15 ? Of(Math.Floor(number * scale + 0.5) / scale) : Numeric(value);
    }

    /// <summary>Two times give milliseconds, also as texts. Two days must give days, which nothing that reads the result would know of.</summary>
    private static object? Subtract(object? one, object? other)
    {
        if (one is string or SqlDate && other is string or SqlDate
            && (DateFunctions.AsTime(one), DateFunctions.AsTime(other)) is ((double or SqlDate) and var later, (double or SqlDate) and var earlier))
        {
            if (one is string first && other is string second && DateFunctions.IsDay(first) && DateFunctions.IsDay(second))
                throw new FormatException("these texts are days: CAST both sides AS DATE, or use DATE_DIFF(later, earlier, 'days')");
            (one, other) = (later, earlier);
        }
        else if ((one, other) is (string, double) or (double, string) && DateFunctions.IsTime(one as string ?? other))
            throw new FormatException("this text is a time, and the number may be days or milliseconds: CAST the text AS DATE or AS TIMESTAMP");
        return Exact(one, other, (a, b) => a - b, (a, b) => a - b);
    }

    private static SqlFunction OfOne(string names, Func<double, double> apply) => new(names, 1, 1, (values, _) => Number(values[0]) is { } number ? Of(apply(number)) : null);

    private static SqlFunction ToWhole(string names, Func<double, double> round) =>
        new(names, 1, 1, (values, _) => Numeric(values[0]) is var value && value is double number ? Of(round(number)) : value);

    private static object? Exact(object? one, object? other, Func<double, double, double> rough, Func<BigInteger, BigInteger, BigInteger> exact) => (Numeric(one), Numeric(other)) switch
    {
        (double a, double b) => Of(rough(a, b)),
        (null, _) or (_, null) => null,
        var (a, b) => WholeOf(a) is { } left && WholeOf(b) is { } right ? Whole(exact(left, right)) : Of(rough(Number(a)!.Value, Number(b)!.Value)),
    };

    private static BigInteger? WholeOf(object? value) => value is double number && double.IsInteger(number) ? new BigInteger(number) : value as BigInteger?;
}
