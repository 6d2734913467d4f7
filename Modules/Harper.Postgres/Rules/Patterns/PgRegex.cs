namespace Harper.Core.Sql.Postgres;

/// <summary>A regular expression that finds the matches which PostgreSQL finds (ADR 62). It belongs to one run of a statement.</summary>
internal sealed class PgRegex
{
    private readonly RegexNode _root;
    private readonly RegexPrefix _prefix;
    private readonly int[] _groups;
    private readonly bool _isAscii, _hasReferences, _isInterpreted, _takesFirstMatch;

    /// <param name="isAscii">Only ASCII characters are letters or spaces, as in the collation C.</param>
    public PgRegex(string pattern, string flags, bool isAscii)
    {
        (_root, _groups, _hasReferences, _isInterpreted) = RegexParser.Parse(pattern, default(RegexFlags).With(flags), isAscii);
        (_prefix, _isAscii) = (new RegexPrefix(_root), isAscii);
        _takesFirstMatch = _isInterpreted && !_root.IsMixed && !pattern.Contains('|', StringComparison.Ordinal);
    }

    public bool IsMatch(string text, SqlRun run) => Find(new RegexMatcher(text, _isAscii, run), 0, acceptsAny: true) is not null;

    public IEnumerable<RegexMatch> Matches(string text, int start, SqlRun run)
    {
        var matcher = new RegexMatcher(text, _isAscii, run);
        while (Find(matcher, start, acceptsAny: false) is var (from, end, captures))
        {
            yield return new RegexMatch(matcher, _isInterpreted || _root.Backtracks ? null : _root, _groups, new RegexCapture(0, from, end, captures));
            start = end > from ? end : After(text, end);
        }
    }

    private static int After(string text, int position) =>
        position + (position < text.Length && char.IsSurrogatePair(text, position) ? 2 : 1);

    private (int Start, int End, RegexCapture? Captures)? Find(RegexMatcher matcher, int start, bool acceptsAny)
    {
        if (_isInterpreted) return Interpret(matcher, start, acceptsAny || _takesFirstMatch);
        var (text, backtracker) = (matcher.Text, _root.Backtracks ? new RegexBacktracker(matcher) : null);
        var origin = start;
        if (_prefix.IsAnchoredOnlyAtEnd && start <= text.Length)
        {
            var scan = new RegexAutomaton.Scan(text.Length);
            if ((start = _root.Backward.Next(matcher, ref scan, start, findsLast: true)) < 0) return null;
        }

        for (; (start = _prefix.Next(text, start)) >= 0; start = After(text, start))
        {
            matcher.Spend(1);
            if (!matcher.MatchesFrom(_root.Forward, start)) continue;
            if (backtracker is null) return (start, acceptsAny ? start : matcher.End(_root, start, text.Length, !_root.PrefersShortest), null);
            if (_hasReferences && start == text.Length && !TriesEndOfText(matcher, origin)) break;
            if (backtracker.Match(_root, start, acceptsAny) is var (end, captures)) return (start, end, captures);
        }

        return null;
    }

    private (int Start, int End, RegexCapture? Captures)? Interpret(RegexMatcher matcher, int start, bool acceptsAny)
    {
        var interpreter = new RegexInterpreter(matcher, start);
        for (; (start = _prefix.Next(matcher.Text, start)) >= 0; start = After(matcher.Text, start))
            if (interpreter.Match(_root, start, acceptsAny) is var (end, captures)) return (start, end, captures);
        return null;
    }

    /// <summary>
    /// With back references, PostgreSQL tries the starts up to the end of the first possible match, and then searches on only if a
    /// character follows the next position. It can therefore miss an empty match at the end of the text.
    /// </summary>
    private bool TriesEndOfText(RegexMatcher matcher, int start)
    {
        var text = matcher.Text;
        do
        {
            var scan = new RegexAutomaton.Scan(start);
            var end = _root.Backward.Inverse.Next(matcher, ref scan, text.Length);
            if (end < 0 || end == text.Length) return true;
            start = After(text, end);
        }
        while (start < text.Length);
        return false;
    }
}

/// <summary>One match of a <see cref="PgRegex"/>. Its groups are found on first use.</summary>
/// <param name="root">Null if the match has its captures already.</param>
internal sealed class RegexMatch(RegexMatcher matcher, RegexNode? root, int[] groups, RegexCapture whole)
{
    public int Start => whole.Start;

    public int End => whole.End;

    /// <summary>The numbers of the groups, in ascending order.</summary>
    public int[] Groups => groups;

    private RegexCapture Captures => field ??= root is null ? whole : new RegexCaptures(matcher).Of(root, Start, End, whole)!;

    /// <summary>Group 0 is the whole match. Returns null for a group that took no part in it.</summary>
    public RegexCapture? Group(int number) => number == 0 ? whole : Captures.Find(number, matcher);

    public string? Text(int number) => Group(number) is { } group ? matcher.Text[group.Start..group.End] : null;
}
