using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The operators and functions that the extension citext overloads to ignore case. Each calls its counterpart for text.</summary>
internal static class CitextFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        .. Pattern("~~"), .. Pattern("!~~"), .. Pattern("~"), .. Pattern("!~"), .. Pattern("similar"), .. Pattern("!similar"),
        WithFlag("regexp_match", "text? > _text"), WithFlag("regexp_matches", "text? > _text") with { GivesRows = true },
        WithFlag("regexp_split_to_array", "text? > _text"), WithFlag("regexp_split_to_table", "text? > text") with { GivesRows = true },
        WithFlag("regexp_replace", "text text? > text", flags: 3),
        Strict("strpos", "citext citext > int4", a => OfText("strpos", a, Lower(a, 0), Lower(a, 1))),
        Strict("replace", "citext citext citext > text", a => OfText("regexp_replace", a, a.Text(0), Escaped(a.Text(1)), a.Text(2), "gi")),
        Strict("split_part", "citext citext int4 > text", a =>
            ((IEnumerable<object?>)OfText("regexp_split_to_array", a, a.Text(0), Escaped(a.Text(1)), "i")!).ElementAtOrDefault((int)a.Whole(2) - 1)),
        Strict("translate", "citext citext text > text", a =>
            OfText("translate", a, OfText("translate", a, a.Text(0), Lower(a, 1), a[2]), a.Text(1).ToUpperInvariant(), a[2])),
    ];

    /// <summary>A dump qualifies these with the schema of the extension.</summary>
    public static bool Overloads(string name) =>
        name is "min" or "max" or "citext" || Named(name).Any(function => function.Parameters is ["citext", ..]);

    private static string Lower(PgArguments a, int index) => CitextDescriptor.Lower(a.Text(index));

    private static string Escaped(string text) =>
        string.Concat(text.Select(letter => char.IsAscii(letter) && !char.IsAsciiLetterOrDigit(letter) ? $"\\{letter}" : $"{letter}"));

    private static PgFunction[] Pattern(string sign)
    {
        var function = Strict(sign, "citext text text? > bool", a => OfText(sign + "*", a, [.. a.From(0).Select(index => a.Text(index))]));
        function = function with { IsLocal = true };
        return [function, function with { Parameters = ["citext", "citext"] }];
    }

    /// <param name="flags">The index of the optional flags. The flag c among them restores case sensitivity.</param>
    private static PgFunction WithFlag(string name, string rest, int flags = 2)
    {
        var function = Strict(name, "citext citext " + rest, a =>
            OfText(name, a, [.. Enumerable.Range(0, flags).Select(index => a.Text(index)), "i" + a.Text(flags)]));
        return function with { IsLocal = true };
    }

    private static object? OfText(string name, PgArguments call, params object?[] texts) =>
        Named(name).First().Apply(call with { Values = texts, Types = Array.ConvertAll(texts, _ => PgType.Text) });
}
