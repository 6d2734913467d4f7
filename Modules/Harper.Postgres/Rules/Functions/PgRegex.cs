using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A compiled regular expression that finds the matches which PostgreSQL finds.</summary>
/// <param name="pattern">In PostgreSQL's syntax.</param>
internal sealed partial class PgRegex(Regex regex, string pattern)
{
    private RegexGreediness Greediness => field ??= RegexGreediness.Of(pattern);

    public static Regex Compile(string pattern)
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

    public bool IsMatch(ReadOnlySpan<char> text) => regex.IsMatch(text);

    public IEnumerable<Match> Matches(string text, int start, SqlRun run)
    {
        if (Greediness.IsMixed && InnerGreedinessOverride().IsMatch(pattern))
            throw PgError.NotServed("changing the greediness of a group with {1,1}", "change the quantifiers inside the group");
        var hasAlternatives = pattern.Contains('|', StringComparison.Ordinal);
        while (start <= text.Length && regex.Match(text, start) is { Success: true } match)
        {
            run.Host.CheckDeadline();

            // Of several alternatives PostgreSQL takes the longest, and .NET the first.
            if (Greediness.IsMixed || (hasAlternatives && WithLength(match.Index, $"{match.Length + 1},").Success))
                match = Greediness.Preferred(match, text.Length, (least, most) => WithLength(match.Index, $"{least},{most}"));
            yield return match;
            start = match.Index + Math.Max(1, match.Length);
            if (start < text.Length && char.IsLowSurrogate(text[start])) start++;
        }

        Match WithLength(int index, string bounds) =>
            run.Compiled("bounded", $@"\G(?:{regex})(?<=\G.{{{bounds}}})", (_, bounded) => Compile(bounded)).Match(text, index);
    }

    [GeneratedRegex(@"\)\{1,1\}.*\(")]
    private static partial Regex InnerGreedinessOverride();
}
