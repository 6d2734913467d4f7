using System.Text.RegularExpressions;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The operators and functions of regular expressions. The string is their first argument, and the pattern their second.</summary>
/// <param name="isAscii">These are the variants for the collation C.</param>
internal sealed partial class PgRegexFunctions(bool isAscii)
{
    public static IEnumerable<PgFunction> All =>
        [.. new PgRegexFunctions(isAscii: false).Functions, .. new PgRegexFunctions(isAscii: true).Functions.Select(AsciiFunctions.AsVariant)];

    /// <summary>A regular expression may take seconds for each row, and only the coordinator can cancel the statement.</summary>
    private IEnumerable<PgFunction> Functions => Overloads.Select(function => function with { IsLocal = true });

    private IEnumerable<PgFunction> Overloads =>
    [
        .. PgPatterns.Test("~", a => Compiled(a, "").IsMatch(a.Text(0), a.Run)),
        .. PgPatterns.Test("~*", a => Compiled(a, "i").IsMatch(a.Text(0), a.Run)),
        .. PgPatterns.Test("similar", a => Similar(a).IsMatch(a.Text(0), a.Run)),
        .. PgPatterns.Test("similar*", a => Similar(a, "i").IsMatch(a.Text(0), a.Run)),
        Strict("substring", "text text text > text", a => FirstGroup(Similar(a).Matches(a.Text(0), 0, a.Run))),
        Strict("substring", "text text > text", a => FirstGroup(Matches(a, ""))),
        Strict("regexp_like", "text text text? > bool", a => Compiled(a, NotGlobal(a.Text(2))).IsMatch(a.Text(0), a.Run)),
        Strict("regexp_match", "text text text? > _text", a => Matches(a, NotGlobal(a.Text(2))).Select(match => GroupsOf(match, a.Run)).FirstOrDefault()),
        Rows("regexp_matches", "text text text? > _text", a => FirstOrAll(a, a.Text(2)).Select(match => GroupsOf(match, a.Run))),
        Strict("regexp_replace", "text text text text? > text", a => TextFunctions.Join("", Replaced(a, FirstOrAll(a, a.Text(3))), a.Run)),
        Strict("regexp_replace", "text text text int4 int4? text? > text", ReplacedFrom),
        Strict("regexp_count", "text text int4? text? > int4", a => Matches(a, NotGlobal(a.Text(3)), Parameter(a, 2, "start", 1)).Count()),
        Strict("regexp_substr", "text text int4? int4? text? int4? > text", a => Substring(a)),
        Strict("regexp_instr", "text text int4? int4? int4? text? int4? > int4", a => Position(a)),
        Strict("regexp_split_to_array", "text text text? > _text", Split),
        Rows("regexp_split_to_table", "text text text? > text", Split),
    ];

    private static string NotGlobal(string flags) =>
        flags.Contains('g', StringComparison.Ordinal) ? throw PgError.BadArgument("this function does not support the \"global\" option") : flags;

    /// <summary>An optional argument that defaults to its minimum.</summary>
    private static int Parameter(PgArguments a, int index, string name, int min, int max = int.MaxValue)
    {
        var value = a.Whole(index, min);
        return value >= min && value <= max ? (int)value : throw PgError.BadArgument($"invalid value for parameter \"{name}\": {value}");
    }

    private static string? FirstGroup(IEnumerable<RegexMatch> matches) =>
        matches.FirstOrDefault() is { } match ? match.Text(match.Groups.FirstOrDefault()) : null;

    /// <summary>Nested groups can each repeat the whole text, so their memory is reserved first.</summary>
    private static string?[] GroupsOf(RegexMatch match, SqlRun run)
    {
        if (match.Groups is []) return [match.Text(0)];
        var numbers = match.Groups;
        var length = numbers.Sum(number => match.Group(number) is { } group ? group.End - group.Start : 0L);
        run.Make(sizeof(char) * Math.Max(0, length - (match.End - match.Start)));
        return [.. numbers.Select(match.Text)];
    }

    private static IEnumerable<string> Replaced(PgArguments a, IEnumerable<RegexMatch> matches)
    {
        var (end, parts) = (0, Reference().Split(a.Text(2)));
        foreach (var match in matches)
        {
            yield return a.Text(0)[end..match.Start];
            foreach (var (place, part) in parts.Index())
                yield return place % 2 == 0 || part == "\\" ? part : match.Text(part == "&" ? 0 : part[0] - '0') ?? "";
            end = match.End;
        }

        yield return a.Text(0)[end..];
    }

    private PgRegex Compiled(PgArguments a, string flags) =>
        a.Run.Compiled((isAscii ? "ascii regex " : "regex ") + flags, a.Text(1), (_, pattern) => new PgRegex(pattern, flags, isAscii));

    private PgRegex Similar(PgArguments a, string flags = "")
    {
        var escape = a.Text(2, "\\");
        var language = flags + (isAscii ? "ascii similar " : "similar ") + escape;
        return a.Run.Compiled(language, a.Text(1), (_, pattern) => new PgRegex(SimilarPattern.ToRegex(pattern, escape), flags, isAscii));
    }

    /// <param name="start">Counts code points from 1.</param>
    private IEnumerable<RegexMatch> Matches(PgArguments a, string flags, int start = 1)
    {
        var skipped = PgTextFunctions.Part(a.Text(0), 0, start - 1);
        return PgTextFunctions.Length(skipped) < start - 1 ? [] : Compiled(a, flags).Matches(a.Text(0), skipped.Length, a.Run);
    }

    private IEnumerable<RegexMatch> FirstOrAll(PgArguments a, string flags) =>
        Matches(a, flags).Take(flags.Contains('g', StringComparison.Ordinal) ? int.MaxValue : 1);

    private string ReplacedFrom(PgArguments a)
    {
        var matches = Matches(a, a.Text(5), Parameter(a, 3, "start", 1));
        var occurrence = a.Count > 4 ? Parameter(a, 4, "n", 0) : 1;
        return TextFunctions.Join("", Replaced(a, occurrence == 0 ? matches : matches.Skip(occurrence - 1).Take(1)), a.Run);
    }

    private string? Substring(PgArguments a) => Occurrence(a, flagsIndex: 4) is { } found ? a.Text(0)[found.Start..found.End] : null;

    private RegexCapture? Occurrence(PgArguments a, int flagsIndex)
    {
        var group = Parameter(a, flagsIndex + 1, "subexpr", 0);
        var match = Matches(a, NotGlobal(a.Text(flagsIndex)), Parameter(a, 2, "start", 1)).ElementAtOrDefault(Parameter(a, 3, "n", 1) - 1);
        return match?.Group(match.Groups is [] && group == 1 ? 0 : group);
    }

    private int Position(PgArguments a)
    {
        var isEnd = Parameter(a, 4, "endoption", 0, 1) == 1;
        if (Occurrence(a, flagsIndex: 5) is not { } found) return 0;
        return PgTextFunctions.Length(a.Text(0)[..(isEnd ? found.End : found.Start)]) + 1;
    }

    private IEnumerable<string> Split(PgArguments a)
    {
        var (text, end) = (a.Text(0), 0);
        foreach (var match in Matches(a, NotGlobal(a.Text(2))))
        {
            if (match.Start == match.End && (match.Start == end || match.Start == text.Length)) continue;
            yield return text[end..match.Start];
            end = match.End;
        }

        yield return text[end..];
    }

    [GeneratedRegex(@"\\([1-9&\\])")]
    private static partial Regex Reference();
}
