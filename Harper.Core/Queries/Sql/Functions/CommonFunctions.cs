using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Functions of numbers, texts and lists that PostgreSQL, MySQL or SQLite have, and the original has not.</summary>
internal static partial class CommonFunctions
{
    public static IEnumerable<SqlFunction> All =>
    [
        new("DIV", 2, 2, (values, _) => NumberFunctions.DivideWhole(values[0], values[1])),
        new("TRUNC TRUNCATE", 1, 2, (values, _) => Truncate(values[0], values is [_, var digits] ? Number(digits) : 0)),
        new("PI", 0, 0, (_, _) => Math.PI),
        new("ATAN2", 2, 2, (values, _) => (Number(values[0]), Number(values[1])) is ({ } y, { } x) ? Of(Math.Atan2(y, x)) : null),
        OfNumber("SIGN", number => Math.Sign(number)), OfNumber("LOG2", Math.Log2), OfNumber("RADIANS", double.DegreesToRadians),
        OfNumber("DEGREES", double.RadiansToDegrees), OfNumber("SIN", Math.Sin), OfNumber("COS", Math.Cos), OfNumber("TAN", Math.Tan),
        OfNumber("ASIN", Math.Asin), OfNumber("ACOS", Math.Acos), OfNumber("ATAN", Math.Atan),
        new("CHAR_LENGTH CHARACTER_LENGTH", 1, 1, (values, _) => (double)Text(values[0])!.EnumerateRunes().Count()),
        new("STRPOS", 2, 2, (values, _) => TextFunctions.IndexOf(Text(values[0])!, Text(values[1])!) + 1d),
        new("LOCATE", 2, 2, (values, _) => TextFunctions.IndexOf(Text(values[1])!, Text(values[0])!) + 1d),
        new("STARTS_WITH", 2, 2, (values, _) => Of(Text(values[0])!.StartsWith(Text(values[1])!, StringComparison.Ordinal))),
        new("REVERSE", 1, 1, (values, _) => string.Concat(Text(values[0])!.EnumerateRunes().Reverse())),
        new("INITCAP", 1, 1, (values, _) => Initials().Replace(Text(values[0])!.ToLowerInvariant(), initial => initial.Value.ToUpperInvariant())),
        new("REPEAT", 2, 2, (values, run) => Repeated(Text(values[0])!, Text(values[0])!.Length * Math.Floor(Number(values[1]) ?? 0), run)),
        new("LPAD", 2, 3, (values, run) => Padded(values, run, (text, padding) => padding + text)),
        new("RPAD", 2, 3, (values, run) => Padded(values, run, (text, padding) => text + padding)),
        new("SPLIT_PART", 3, 3, (values, run) => Number(values[2]) is { } place && Split(values, run) is var parts
            ? parts.ElementAtOrDefault((int)(place < 0 ? parts.Length + place : place - 1)) ?? "" : null),
        new("SUBSTRING_INDEX", 3, 3, (values, run) => Number(values[2]) is { } count
            ? string.Join(Text(values[1]), count < 0 ? Split(values, run).TakeLast((int)-count) : Split(values, run).Take((int)count)) : null),
        new("JSON_EXTRACT", 2, 2, (values, _) => Extract(values[0], Text(values[1])!)),
        new("CARDINALITY JSON_ARRAY_LENGTH JSONB_ARRAY_LENGTH", 1, 1, (values, _) => SqlCodec.Parsed(values[0]) is object?[] list ? (double)list.Length : null),
        new("(any)", 3, 3, (values, _) =>
            (values[1] is Postgres.PgMatrix matrix ? Postgres.PgMatrix.ElementsOf(matrix) : values[1]) is object?[] list
            && Operators.Comparison((string)values[2]!) is var compare
            ? Of(list.Aggregate((bool?)false, (any, item) => any | compare(values[0], item))) : null, TakesNull: true),
    ];

    private static SqlFunction OfNumber(string name, Func<double, double> apply) =>
        new(name, 1, 1, (values, _) => Number(values[0]) is { } number ? Of(apply(number)) : null);

    /// <summary>Decimal digits are cut, since 0.29 times 100 is less than 29 in binary.</summary>
    private static object? Truncate(object? value, double? digits) => Number(value) is not { } number || digits is not { } places ? null
        : places < 0 ? Of(Math.Truncate(number / Math.Pow(10, -(int)places)) * Math.Pow(10, -(int)places))
        : Math.Abs(number) >= 1e15 || places > 15 ? Numeric(value)
        : Of((double)decimal.Round(decimal.Parse(Text(number)!, NumberStyles.Float, CultureInfo.InvariantCulture), (int)places, MidpointRounding.ToZero));

    private static string Repeated(string text, double length, SqlRun run)
    {
        if (text.Length == 0 || length <= 0) return "";
        run.Make((long)Math.Min(2 * length, 1e12));
        return string.Create((int)length, text, (letters, part) =>
        {
            for (var index = 0; index < letters.Length; index++) letters[index] = part[index % part.Length];
        });
    }

    private static string? Padded(object?[] values, SqlRun run, Func<string, string, string> join) =>
        TextFunctions.Part(Text(values[0])!, 0, Number(values[1])) is { } text
            ? join(text, Repeated(values is [_, _, var padding] ? Text(padding)! : " ", Number(values[1])!.Value - text.Length, run)) : null;

    private static string[] Split(object?[] values, SqlRun run)
    {
        var (text, separator) = (Text(values[0])!, Text(values[1])!);
        if (separator.Length == 0 || TextFunctions.IndexOf(text, separator) < 0) return [text];
        run.Make(32L * text.AsSpan().Count(separator.AsSpan()));
        return text.Split(separator);
    }

    private static object? Extract(object? whole, string path)
    {
        if (whole is SqlObject members && members.TryGetValue(path, out var named)) return named;
        if (Path().Match(path) is not { Success: true } match) throw new FormatException($"'{SqlText.Short(path)}' is no path such as '$.a.b[0]'");
        return match.Groups["step"].Captures.Aggregate(SqlCodec.Parsed(whole), (value, step) => (value, path[step.Index - 1]) switch
        {
            (object?[] list, '[') => list.ElementAtOrDefault(int.Parse(step.ValueSpan, CultureInfo.InvariantCulture)),
            (SqlObject inner, not '[') => inner.GetValueOrDefault(step.Value),
            _ => null,
        });
    }

    [GeneratedRegex(@"(?<![\p{L}\p{N}])\p{L}")]
    private static partial Regex Initials();

    [GeneratedRegex("""\A\$(\.(?<step>[^.\["*]+)|\."(?<step>[^"]*)"|\[(?<step>[0-9]{1,9})\])*\z""")]
    private static partial Regex Path();
}
