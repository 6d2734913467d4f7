using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>LIKE, SIMILAR TO and regular expressions.</summary>
internal static partial class PgPatterns
{
    /// <summary>One code point.</summary>
    private const string AnyLetter = @"(?>[\uD800-\uDBFF]?.)";

    public static IEnumerable<PgFunction> All =>
    [
        .. Test("~~", a => a.Run.Compiled("like" + a.Text(2, "\\"), a.Text(1), Like).IsMatch(a.Text(0)), Intrinsic.Like, Intrinsic.NotLike),
        .. Test("~~*", a => a.Run.Compiled("like" + a.Text(2, "\\"), a.Text(1).ToLowerInvariant(), Like).IsMatch(a.Text(0).ToLowerInvariant()),
            Intrinsic.ILike),
        .. Test("~", a => Of(a, "").IsMatch(a.Text(0))),
        .. Test("~*", a => Of(a, "i").IsMatch(a.Text(0))),
        .. Test("similar", a =>
            a.Count > 2 ? throw PgError.NotServed("SIMILAR TO with ESCAPE") : a.Run.Compiled("similar", a.Text(1), Similar).IsMatch(a.Text(0))),
        Strict("regexp_like", "text text text? > bool", a => Of(a, a.Text(2)).IsMatch(a.Text(0))),
        Strict("substring", "text text > text", a => Matches(a, "").Select(match => GroupsOf(match)[0]).FirstOrDefault()),
        Strict("regexp_match", "text text text? > _text", a => Matches(a, a.Text(2)).Select(GroupsOf).FirstOrDefault()),
        Rows("regexp_matches", "text text text? > _text", a => Matches(a, a.Text(2)).Select(GroupsOf)),
        Strict("regexp_replace", "text text text text? > text", a => TextFunctions.Join("", Replaced(a), a.Run)),
        Strict("regexp_split_to_array", "text text text? > _text", Split),
        Rows("regexp_split_to_table", "text text text? > text", Split),
    ];

    private static IEnumerable<PgFunction> Test(string sign, Func<PgArguments, bool> holds, Intrinsic plain = default, Intrinsic negated = default) =>
    [
        Strict(sign, "text text text? > bool", a => SqlValue.Of(holds(a))) with { Intrinsic = plain },
        Strict("!" + sign, "text text text? > bool", a => SqlValue.Of(!holds(a))) with { Intrinsic = negated },
    ];

    private static Regex Of(PgArguments a, string flags) => flags.AsSpan().ContainsAnyExcept('g', 'i')
        ? throw PgError.NotServed($"the flag {SqlText.Short(flags)} of a regular expression")
        : a.Run.Compiled(flags.Contains('i') ? "~*" : "~", a.Text(1), Posix);

    private static IEnumerable<Match> Matches(PgArguments a, string flags)
    {
        var (regex, text) = (Of(a, flags), a.Text(0));
        var greediness = a.Run.Compiled("greediness", a.Text(1), (_, pattern) => RegexGreediness.Of(pattern));
        for (var start = 0; start <= text.Length && regex.Match(text, start) is { Success: true } match;)
        {
            a.Run.Host.CheckDeadline();
            if (greediness.IsMixed) match = greediness.Preferred(match, text.Length, (least, most) => Within(match.Index, least, most));

            // Of several choices PostgreSQL takes the longest, and .NET the first.
            if (!greediness.IsMixed && a.Text(1).Contains('|')
                && a.Run.Compiled("longer", $@"\G(?:{regex})(?<=\G.{{{match.Length + 1},}})", (_, longer) =>
                Made(longer)).IsMatch(text, match.Index))
                throw PgError.NotServed("a regular expression in which a later choice matches more", "write the longer choice first");
            yield return match;
            if (!flags.Contains('g')) break;
            start = match.Index + Math.Max(1, match.Length);
        }

        Match Within(int index, int least, int most) =>
            a.Run.Compiled("within", $@"\G(?:{regex})(?<=\G.{{{least},{most}}})", (_, bounded) => Made(bounded)).Match(text, index);
    }

    private static string?[] GroupsOf(Match match) =>
        [.. match.Groups.Values.Skip(match.Groups.Count > 1 ? 1 : 0).Select(group => group.Success ? group.Value : null)];

    private static IEnumerable<string> Replaced(PgArguments a)
    {
        var (end, parts) = (0, Reference().Split(a.Text(2)));
        foreach (var match in Matches(a, a.Text(3)))
        {
            yield return a.Text(0)[end..match.Index];
            foreach (var (place, part) in parts.Index())
                yield return place % 2 == 0 || part == "\\" ? part : match.Groups[part == "&" ? 0 : part[0] - '0'].Value;
            end = match.Index + match.Length;
        }

        yield return a.Text(0)[end..];
    }

    private static IEnumerable<string> Split(PgArguments a)
    {
        var (text, end) = (a.Text(0), 0);
        foreach (var match in Matches(a, a.Text(2) + "g"))
        {
            if (match.Length == 0 && (match.Index == end || match.Index == text.Length || char.IsLowSurrogate(text[match.Index]))) continue;
            yield return text[end..match.Index];
            end = match.Index + match.Length;
        }

        yield return text[end..];
    }

    /// <summary>Each part between two % takes the first place that fits, so no pattern takes exponential time.</summary>
    private static Regex Like(string language, string pattern)
    {
        var (escape, regex) = (language["like".Length..], new StringBuilder(@"\A(?>"));
        if (escape.Length > 1) throw PgError.Of("22025", "invalid escape string");
        for (var at = 0; at < pattern.Length; at++)
        {
            var isEscaped = escape.Contains(pattern[at]);
            if (isEscaped && ++at == pattern.Length) throw PgError.Of("22025", "LIKE pattern must not end with escape character");
            regex.Append(
                (isEscaped, pattern[at]) switch { (false, '%') => ")(?>.*?", (false, '_') => AnyLetter, (_, var letter) => Regex.Escape(letter.ToString()) });
        }

        return Made(regex.Append(@"\z)").ToString());
    }

    private static Regex Similar(string language, string pattern) => Posix(
        language, $"^(?:{Piece().Replace(pattern, piece => AsPosix(piece.Value))})$");

    private static string AsPosix(string piece) => piece switch { "%" => ".*", "_" => ".", "." or "^" or "$" => "\\" + piece, _ => piece };

    private static Regex Posix(string language, string pattern) => Made((language == "~*" ? "(?i)" : "") + Piece().Replace(pattern, piece => piece.Value switch
    {
        "." => AnyLetter,
        "$" or @"\Z" => @"\z",
        @"\y" => @"\b",
        @"\Y" => @"\B",
        @"\m" => @"\b(?=\w)",
        @"\M" => @"\b(?<=\w)",
        @"\b" => @"\x08",
        @"\B" => @"\\",
        @"\_" => "_",
        @"\d" => "[0-9]",
        ['[', ..] set => NamedSet().Replace(set, named => SetOf(named.Groups[1].Value)),
        var other => other,
    }));

    private static string SetOf(string name) => name switch
    {
        "alpha" => @"\p{L}",
        "digit" => "0-9",
        "alnum" => @"\p{L}0-9",
        "upper" => @"\p{Lu}",
        "lower" => @"\p{Ll}",
        "space" => @"\s",
        "punct" => @"\p{P}\p{S}",
        "xdigit" => "0-9A-Fa-f",
        _ => throw PgError.NotServed($"the class [:{name}:]"),
    };

    private static Regex Made(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.Singleline | RegexOptions.CultureInvariant, TimeSpan.FromSeconds(2));
        }
        catch (RegexParseException error)
        {
            throw PgError.Of("2201B", $"invalid regular expression: {error.Error}");
        }
    }

    [GeneratedRegex(@"\\.|\[\^?\]?(?>\[:\w+:\]|\\.|[^\]])*\]|[.$^%_]", RegexOptions.Singleline)]
    private static partial Regex Piece();

    [GeneratedRegex(@"\[:(\w+):\]")]
    private static partial Regex NamedSet();

    [GeneratedRegex(@"\\([1-9&\\])")]
    private static partial Regex Reference();
}
