using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Arithmetic on floats and numerics of which one is NaN or infinite. The functions themselves see only finite numbers.</summary>
internal static class NonFiniteMath
{
    public static bool Applies(PgFunction function, object?[] values)
    {
        for (var index = 0; index < values.Length && index < function.Parameters.Length; index++)
        {
            if (PgNonFinite.Of(values[index]) is not null && function.Parameters[index].TrimEnd('?') is "float4" or "float8" or "numeric")
                return true;
        }

        return false;
    }

    public static object Apply(PgFunction function, object?[] values, PgType type)
    {
        var name = function.Names.Split(' ')[0];
        if (function.GivesRows || type.Form is not (PgForm.Float or PgForm.Numeric)) throw Unsupported(name);
        var isFloat = type.Form == PgForm.Float;
        var numbers = Array.ConvertAll(values, value => PgNonFinite.Of(value) ?? (value is PgNumeric exact ? exact.Digits.Sign : PgValue.Float(value!)));
        var result = (name, numbers) switch
        {
            ("^", [>= 0 or double.NaN, _] and not [0, < 0]) when isFloat => Math.Pow(numbers[0], numbers[1]),
            ("^", _) => throw Unsupported(name),
            _ when numbers.Any(double.IsNaN) => isFloat && name == "sign" ? 0 : double.NaN,
            ("+", [var x, var y]) => x + y,
            ("-", [var x, var y]) => x - y,
            ("*", [var x, var y]) => x * y,
            ("/" or "div", [var x, var y]) => y == 0 ? throw PgError.DivisionByZero() : x / y,
            ("-", [var x]) => -x,
            ("abs", [var x]) => Math.Abs(x),
            ("sign", [var x]) => Math.Sign(x),
            ("exp", [var x]) => Math.Exp(x),
            ("+" or "round" or "trunc" or "floor" or "ceil" or "trim_scale" or "cbrt" or "degrees" or "radians", [var x, ..]) => x,
            ("sqrt" or "ln" or "log", [> 0 and var x]) => x,
            _ => throw Unsupported(name),
        };

        // Only the sign of a finite numeric has mattered, and a finite result is -1, 0 or 1.
        return isFloat ? PgNonFinite.Box(result) : double.IsFinite(result) ? PgNumeric.Of((int)result) : PgNumeric.OfNonFinite(result);
    }

    private static OperationError Unsupported(string name) => PgError.NotServed($"NaN or Infinity as an argument of {name}");
}
