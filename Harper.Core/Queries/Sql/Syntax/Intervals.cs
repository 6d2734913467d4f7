using System.Text.RegularExpressions;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Syntax;

/// <summary>An interval is a call of months and milliseconds. Arithmetic with it is rewritten while it is parsed, so it needs no kind of value.</summary>
internal static partial class Intervals
{
    public const string Name = "(interval)";

    /// <summary>The function that adds months and milliseconds to a time.</summary>
    public const string Shift = "(shift)";

    public const string NoFixedLength = "months and years have no fixed length, so they can only be added to a time or taken from it";

    public const string Forms = "expected an interval such as INTERVAL '1 day 2 hours' or INTERVAL 7 DAY";

    /// <summary>Parses what follows the word INTERVAL.</summary>
    public static Call Parse(int at, Expression count, SqlTokens tokens)
    {
        if (tokens.Current.Kind != TokenKind.Word || DateFunctions.SpanOf(tokens.Current.Value) is not var (months, milliseconds)
            || Spelled(count) is not null) return Spelled(count) ?? throw tokens.Source.Invalid(at, Forms);
        tokens.Take();
        if (count is Literal { Value: string text }) count = new Literal(count.At, SqlValue.Numeric(text) ?? throw tokens.Source.Invalid(at, Forms));
        return Scaled(Of(at, months, milliseconds), "*", count);
    }

    /// <summary>Whether the rest of a statement begins with a negative number or a column, and a unit.</summary>
    public static bool IsCounted(ReadOnlySpan<char> rest) => Counted().IsMatch(rest);

    /// <summary>The interval that a text such as '1 year 2 days 03:00' spells; null: the value is no such text.</summary>
    public static Call? Spelled(Expression value) =>
        value is Literal { Value: string text } && Read(text) is var (months, milliseconds) ? Of(value.At, months, milliseconds) : null;

    public static (double Months, double Milliseconds)? Read(string text)
    {
        if (text.Length > 200) return null;
        var (months, milliseconds, end) = (0d, 0d, 0);
        foreach (Match part in Parts().Matches(text))
        {
            var (sign, count) = (part.Groups["sign"].Value == "-" ? -1 : 1, NumberOf(part, "count"));
            var span = part.Groups["unit"].Success ? DateFunctions.SpanOf(part.Groups["unit"].Value) : (0, 3_600_000);
            if (span is not var (itsMonths, itsMilliseconds) || !double.IsInteger(count * itsMonths)) return null;
            months += sign * count * itsMonths;
            milliseconds += sign * (count * itsMilliseconds + NumberOf(part, "minutes") * 60_000 + NumberOf(part, "seconds") * 1000);
            end = part.Index + part.Length;
        }
        return end > 0 && end == text.Length ? (months, milliseconds) : null;

        static double NumberOf(Match part, string name) => SqlValue.Number(part.Groups[name].Value) ?? 0;
    }

    /// <summary>The result of an operator of which one side is an interval; null: neither is.</summary>
    public static Call? Apply(string sign, Expression left, Expression right) => (left, sign, right) switch
    {
        (Call { Name: Name } one, "+" or "-", Call { Name: Name } other) =>
            new Call(left.At, Name, [.. one.Arguments.Zip(other.Arguments, (a, b) => Computed(sign, a, b))]),
        (_, "+" or "-", Call { Name: Name } span) =>
            new Call(left.At, Shift, [left, .. Scaled(span, "*", new Literal(span.At, sign == "+" ? 1d : -1d)).Arguments]),
        (Call { Name: Name } span, "+", _) => new Call(left.At, Shift, [right, .. span.Arguments]),
        (Call { Name: Name } span, "*" or "/", not Call { Name: Name }) => Scaled(span, sign, right),
        (not Call { Name: Name }, "*", Call { Name: Name } span) => Scaled(span, sign, left),
        _ => null,
    };

    private static Call Of(int at, double months, double milliseconds) => new(at, Name, [new Literal(at, months), new Literal(at, milliseconds)]);

    private static Call Scaled(Call span, string sign, Expression factor) =>
        new(span.At, Name, Array.ConvertAll(span.Arguments, part => part is Literal { Value: 0d } ? part : Computed(sign, part, factor)));

    private static Expression Computed(string sign, Expression left, Expression right) => (left, sign, right) switch
    {
        (Literal { Value: double a }, "*", Literal { Value: double b }) => new Literal(left.At, SqlValue.Of(a * b)),
        _ => new Call(left.At, sign, [left, right]),
    };

    [GeneratedRegex(@"\G\s*(?<sign>[-+])?\s*(?<count>[0-9]+(\.[0-9]+)?)(\s*(?<unit>[A-Za-z]+)|:(?<minutes>[0-9]{2})(:(?<seconds>[0-9]{2}(\.[0-9]+)?))?)\s*")]
    private static partial Regex Parts();

    [GeneratedRegex(@"\A(-\s*)?[\w.`]+\s+(year|quarter|month|week|day|hour|minute|second)s?\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Counted();
}
