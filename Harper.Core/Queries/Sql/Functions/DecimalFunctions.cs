using System.Globalization;
using System.Numerics;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Arithmetic on the digits that numbers show, so that 0.1 and 0.2 make 0.3 and whole numbers keep 28 digits.</summary>
internal static class DecimalFunctions
{
    public static IEnumerable<SqlFunction> All =>
    [
        new("DECIMAL_OF", 3, 3, (values, _) => (DigitsOf(values[0]), DigitsOf(values[2])) is ({ } left, { } right)
            ? ValueOf(Apply(left, Text(values[1])!, right)) : null),
    ];

    /// <summary>Null: the value is no number.</summary>
    private static decimal? DigitsOf(object? value) => Numeric(value) is not { } number ? null
        : decimal.TryParse(Text(number), NumberStyles.Float, CultureInfo.InvariantCulture, out var digits) ? digits : throw TooLarge();

    private static object? ValueOf(decimal? digits) => digits is not { } known ? null
        : decimal.IsInteger(known) ? Whole(new BigInteger(known))
        : Of(double.Parse(known.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture));

    private static decimal? Apply(decimal left, string sign, decimal right)
    {
        try
        {
            return sign switch
            {
                "+" => left + right,
                "-" => left - right,
                "*" => left * right,
                "/" or "%" or "DIV" when right == 0 => null,
                "/" => left / right,
                "%" => left % right,
                "DIV" => (left - (left % right)) / right,
                _ => throw new FormatException("the signs are +, -, *, /, % and DIV"),
            };
        }
        catch (OverflowException)
        {
            throw TooLarge();
        }
    }

    private static Operations.OperationError TooLarge() =>
        Operations.OperationError.Bad("DECIMAL_OF and DECIMAL_SUM hold 28 digits: compute larger numbers with operators and SUM");

    internal sealed class Sum : Aggregate
    {
        private decimal _total;

        public override long Add(object? value)
        {
            if (DigitsOf(value) is { } digits) _total = Apply(_total, "+", digits)!.Value;
            return 0;
        }

        public override object? Result() => ValueOf(_total);
    }
}
