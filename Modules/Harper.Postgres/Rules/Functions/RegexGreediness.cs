using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// In PostgreSQL a whole regular expression takes its longest or its shortest match, as its first quantifier says. In .NET each
/// quantifier decides alone, which differs if greedy and non-greedy parts are mixed.
/// </summary>
internal sealed partial record RegexGreediness(bool IsMixed, bool PrefersShortest)
{
    public static RegexGreediness Of(string pattern)
    {
        // For the current group: whether its first atom with a preference is non-greedy, and the same for the last atom.
        bool? group = null, atom = null;
        var outer = new Stack<(bool? Group, bool IsLookaround)>();
        var (hasGreedy, hasLazy) = (false, false);
        foreach (Match token in Token().Matches(pattern))
        {
            if (token.Groups["exact"].Success) continue;
            if (token.Groups["quantifier"].Success)
            {
                var isLazy = token.Groups["lazy"].Success;
                (atom, hasLazy, hasGreedy) = (isLazy, hasLazy || isLazy, hasGreedy || !isLazy);
                continue;
            }
            (group, atom) = (group ?? atom, null);
            if (token.Value == "|")
            {
                (group, hasGreedy) = (false, true);
            }
            else if (token.Value[0] == '(')
            {
                outer.Push((group, token.Value[^1] is '=' or '!'));
                group = null;
            }
            else if (token.Value == ")" && outer.TryPop(out var enclosing))
            {
                (atom, group) = (enclosing.IsLookaround ? null : group, enclosing.Group);
            }
        }
        return new RegexGreediness(hasGreedy && hasLazy, (group ?? atom) == true);
    }

    /// <summary>Finds the preferred match that starts where this one does, by bisecting its length.</summary>
    /// <param name="matchWithin">Gives a match whose length lies between two bounds.</param>
    public Match Preferred(Match match, int textLength, Func<int, int, Match> matchWithin)
    {
        var (low, high) = PrefersShortest ? (0, match.Length - 1) : (match.Length + 1, textLength - match.Index);
        if (low > high || !matchWithin(low, high).Success) return match;
        while (low <= high)
        {
            var middle = low + ((high - low) / 2);
            var better = PrefersShortest ? matchWithin(low, middle) : matchWithin(middle, high);
            if (better.Success) match = better;
            if (better.Success == PrefersShortest) high = middle - 1;
            else low = middle + 1;
        }
        return match;
    }

    [GeneratedRegex(@"\\.|\[\^?\]?(?>\[:\w+:\]|\\.|[^\]])*\]|\((\?<?[:=!]?)?|(?<exact>\{[0-9]+\}\??)"
        + @"|(?<quantifier>[*+?]|\{[0-9]+,[0-9]*\})(?<lazy>\?)?|.", RegexOptions.Singleline)]
    private static partial Regex Token();
}
