using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>LIKE and ILIKE.</summary>
internal static class PgPatterns
{
    public static IEnumerable<PgFunction> All =>
    [
        .. Test("~~", a => IsLike(a, text => text), Intrinsic.Like, Intrinsic.NotLike),
        .. Test("~~*", a => IsLike(a, text => text.ToLowerInvariant()), Intrinsic.ILike),
    ];

    public static bool IsLike(PgArguments a, Func<string, string> fold) =>
        a.Run.Compiled("like" + a.Text(2, "\\"), fold(a.Text(1)), Like).IsMatch(fold(a.Text(0)));

    public static IEnumerable<PgFunction> Test(string sign, Func<PgArguments, bool> holds, Intrinsic plain = default, Intrinsic negated = default) =>
    [
        Strict(sign, "text text text? > bool", a => SqlValue.Of(holds(a))) with { Intrinsic = plain },
        Strict("!" + sign, "text text text? > bool", a => SqlValue.Of(!holds(a))) with { Intrinsic = negated },
    ];

    /// <summary>Each part between two % takes the first place that fits, so no pattern takes exponential time.</summary>
    private static Regex Like(string language, string pattern)
    {
        var (escape, regex) = (language["like".Length..], new StringBuilder(@"\A(?>"));
        if (escape.Length > 1) throw PgError.Of("22025", "invalid escape string");
        for (var at = 0; at < pattern.Length; at++)
        {
            var isEscaped = escape.Contains(pattern[at]);
            if (isEscaped && ++at == pattern.Length) throw PgError.Of("22025", "LIKE pattern must not end with escape character");
            regex.Append((isEscaped, pattern[at]) switch
            {
                (false, '%') => ")(?>.*?",
                (false, '_') => RegexTranslator.AnyCharacter,
                (_, var letter) => Regex.Escape(letter.ToString()),
            });
        }

        return PgRegex.Compile(regex.Append(@"\z)").ToString());
    }
}
