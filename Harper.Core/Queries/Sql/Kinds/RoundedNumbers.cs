using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>Finds the constants and parameters that have more digits than the floats as which they were read.</summary>
internal static partial class RoundedNumbers
{
    /// <summary>The floats, without their signs, that stand for such numbers of a JSON text; null: there are none.</summary>
    public static HashSet<double>? In(ReadOnlySpan<byte> json)
    {
        HashSet<double>? rounded = null;
        for (var reader = new Utf8JsonReader(json); !json.IsEmpty && reader.Read();)
        {
            if (reader.TokenType == JsonTokenType.Number && reader.ValueSpan.Length > ColumnType.FloatDigits && reader.TryGetDouble(out var number)
                && IsRounded(number, Encoding.UTF8.GetString(reader.ValueSpan)))
                (rounded ??= []).Add(Math.Abs(number));
        }

        return rounded;
    }

    /// <summary>The number as the statement has it, with its sign; null: it is no constant, or its float has all its digits.</summary>
    public static string? DigitsOf(Expression value, SqlText text) => value switch
    {
        Call { Name: "*", Arguments: [Literal { Value: -1d }, Literal negated] } => DigitsOf(negated, text) is { } digits ? $"-{digits}" : null,
        Literal { Value: double number } when Digits().Match(text.Value, value.At) is { Length: > ColumnType.FloatDigits, Value: var digits }
            && SqlValue.Numeric(digits) is double read && read == number && IsRounded(number, digits) => digits,
        _ => null,
    };

    public static bool IsParameter(object? value, SqlText text) => value is double number && text.RoundedParameters?.Contains(Math.Abs(number)) == true;

    private static bool IsRounded(double number, string digits) => DecimalText.Parse(digits)?.Rank != DecimalText.Parse(SqlValue.Text(number))?.Rank;

    [GeneratedRegex(@"\G[0-9.]+([eE][+-]?[0-9]+)?")]
    private static partial Regex Digits();
}
