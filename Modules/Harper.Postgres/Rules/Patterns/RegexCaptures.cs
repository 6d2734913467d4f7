using static Harper.Core.Sql.Postgres.RegexAutomaton;
using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a group has matched, linked to the captures before it.</summary>
internal sealed class RegexCapture(int number, int start, int end, RegexCapture? earlier)
{
    private readonly int _number = number;
    private readonly RegexCapture? _earlier = earlier;

    public int Start => start;

    public int End => end;

    /// <summary>Hides the latest capture of a group, by a link with the negated number.</summary>
    public static RegexCapture WithoutLatest(int group, RegexCapture? captures) => new(-group, 0, 0, captures);

    /// <param name="matcher">Is charged for the search.</param>
    public RegexCapture? Find(int group, RegexMatcher? matcher = null)
    {
        var hidden = 0;
        for (var capture = this; capture is not null; capture = capture._earlier)
        {
            matcher?.Spend(1);
            if (capture._number == group && hidden-- == 0) return capture;
            if (capture._number == -group) hidden++;
        }

        return null;
    }
}

/// <summary>
/// Divides a match among its groups by PostgreSQL's rules: from left to right, each part takes as much or as little as still lets the rest match.
/// </summary>
internal readonly struct RegexCaptures(RegexMatcher matcher)
{
    /// <summary>Adds the captures of a part that does not backtrack, and that is known to match exactly this range.</summary>
    public RegexCapture? Of(RegexNode node, int start, int end, RegexCapture? captures)
    {
        while (node.HasGroups)
        {
            matcher.Spend(4);
            switch (node)
            {
                case Group group:
                    (node, captures) = (group.Body, new RegexCapture(group.Number, start, end, captures));
                    break;
                case Concatenation pair:
                    CheckStack();
                    var middle = Boundary(pair.First, pair.Rest, start, end);
                    (node, start, captures) = (pair.Rest, middle, Of(pair.First, start, middle, captures));
                    break;
                case Alternation { Branches: var branches }:
                    var index = 0;
                    while (index < branches.Length - 1 && !Matches(branches[index], start, end)) index++;
                    node = branches[index];
                    break;
                default:
                    var repetition = (Repetition)node;
                    node = repetition.Body;
                    if (repetition.Min == 0 && start == end && (node.PrefersShortest || !Matches(node, start, end))) return captures;
                    start = LastIteration(repetition, start, end);
                    break;
            }
        }

        return captures;
    }

    private bool Matches(RegexNode node, int start, int end) => matcher.End(node, start, end, isLongest: true) == end;

    private int Boundary(RegexNode first, RegexNode rest, int start, int end)
    {
        var ends = matcher.Ends(first.Forward, start, end, out var shortest, out var boundary);
        if (shortest == boundary) return boundary;
        for (var scan = new Scan(end); rest.Backward.Next(matcher, ref scan, shortest) is >= 0 and var position;)
        {
            if (!ends.Contains(position)) continue;
            boundary = position;
            if (!first.PrefersShortest) break;
        }

        return boundary;
    }

    /// <summary>
    /// Only the last iteration captures. If one is required, all earlier ones count as one part with the quantifier's greediness.
    /// Otherwise each iteration follows the greediness of the body.
    /// </summary>
    private int LastIteration(Repetition repetition, int start, int end)
    {
        if (repetition.Max == 1 || start == end) return start;
        var body = repetition.Body;
        if (repetition.Min > 0) return Boundary(repetition.OneFewer, body, start, end);
        PositionSet? viable = null;
        for (; ; repetition = repetition.OneFewer)
        {
            if (viable is null || repetition.Max != Unbounded) viable = matcher.Ends(repetition.OneFewer.Backward, end, start, out _, out _);
            var next = end;
            for (var scan = new Scan(start); body.Forward.Next(matcher, ref scan, end) is >= 0 and var position;)
            {
                if (position == start || !viable.Value.Contains(position)) continue;
                next = position;
                if (body.PrefersShortest) break;
            }

            if (next == end) return start;
            start = next;
        }
    }
}
