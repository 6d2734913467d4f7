namespace Harper.Core.Sql.Postgres;

/// <summary>A regular expression that finds the matches which PostgreSQL finds (ADR 62). It belongs to one run of a statement.</summary>
internal sealed class PgRegex
{
    private readonly RegexNode _root;
    private readonly RegexPrefix _prefix;
    private readonly int _groups;
    private readonly bool _isAscii;

    /// <param name="isAscii">Only ASCII characters are letters or spaces, as in the collation C.</param>
    public PgRegex(string pattern, string flags, bool isAscii)
    {
        (_root, _groups) = RegexParser.Parse(pattern, default(RegexFlags).With(flags), isAscii);
        (_prefix, _isAscii) = (new RegexPrefix(_root), isAscii);
    }

    public bool IsMatch(string text, SqlRun run) => Find(new RegexMatcher(text, _isAscii, run), 0, acceptsAny: true) is not null;

    public IEnumerable<RegexMatch> Matches(string text, int start, SqlRun run)
    {
        var matcher = new RegexMatcher(text, _isAscii, run);
        while (Find(matcher, start, acceptsAny: false) is var (from, end, captures))
        {
            yield return new RegexMatch(matcher, _root, _groups, new RegexCapture(0, from, end, captures));
            start = end > from ? end : After(text, end);
        }
    }

    private static int After(string text, int position) =>
        position + (position < text.Length && char.IsSurrogatePair(text, position) ? 2 : 1);

    private (int Start, int End, RegexCapture? Captures)? Find(RegexMatcher matcher, int start, bool acceptsAny)
    {
        var (text, backtracker) = (matcher.Text, _root.Backtracks ? new RegexBacktracker(matcher) : null);
        for (; (start = _prefix.Next(text, start)) >= 0; start = After(text, start))
        {
            matcher.Spend(1);
            if (!matcher.MatchesFrom(_root.Forward, start)) continue;
            if (backtracker is null) return (start, acceptsAny ? start : matcher.End(_root, start, text.Length, !_root.PrefersShortest), null);
            if (backtracker.Match(_root, start, acceptsAny) is var (end, captures)) return (start, end, captures);
        }

        return null;
    }
}

/// <summary>One match of a <see cref="PgRegex"/>. Its groups are found on first use.</summary>
internal sealed class RegexMatch(RegexMatcher matcher, RegexNode root, int groups, RegexCapture whole)
{
    public int Start => whole.Start;

    public int End => whole.End;

    public int GroupCount => groups;

    private RegexCapture Captures => field ??= root.Backtracks ? whole : new RegexCaptures(matcher).Of(root, Start, End, whole)!;

    /// <summary>Group 0 is the whole match. Returns null for a group that took no part in it.</summary>
    public RegexCapture? Group(int number) => number == 0 ? whole : Captures.Find(number);

    public string? Text(int number) => Group(number) is { } group ? matcher.Text[group.Start..group.End] : null;
}
