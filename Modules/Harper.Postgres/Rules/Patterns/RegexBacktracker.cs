using static Harper.Core.Sql.Postgres.RegexAutomaton;
using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Matches the parts of a pattern that an automaton cannot decide, such as back references. As in PostgreSQL, a part is tried once for
/// each length, with the captures that it prefers for that length.
/// </summary>
internal sealed class RegexBacktracker(RegexMatcher matcher)
{
    private const int StepsPerAttempt = 12, BytesPerCandidate = 128;

    /// <summary>No match may end after it. It shrinks while the shortest match is sought.</summary>
    private int _limit;

    private Continuation? _toWhole;
    private Candidate? _best;
    private bool _acceptsAny, _prefersShortest;

    /// <summary>Receives a match of a part, and returns true to end the search.</summary>
    private delegate bool Receiver(int end, RegexCapture? captures);

    /// <summary>The preferred match of a pattern from a position, or the first one found.</summary>
    public Candidate? Match(RegexNode root, int start, bool acceptsAny)
    {
        (_limit, _best, _acceptsAny, _prefersShortest) = (matcher.Text.Length, null, acceptsAny, root.PrefersShortest);
        Search(root, start, null, _toWhole ??= new Continuation(null, ReceiveWhole));
        return _best;
    }

    private bool ReceiveWhole(int end, RegexCapture? captures)
    {
        if (_best is not { } best || (_prefersShortest ? end < best.End : end > best.End)) _best = new Candidate(end, captures);
        if (_prefersShortest) _limit = Math.Min(_limit, end - 1);
        return _acceptsAny || (!_prefersShortest && end == _limit);
    }

    /// <summary>Passes on the matches of a part. Of those with the same end, the preferred one comes first.</summary>
    private bool Search(RegexNode node, int start, RegexCapture? captures, Continuation next)
    {
        matcher.Spend(StepsPerAttempt);
        CheckStack();
        if (!node.Backtracks) return SearchRegular(node, start, captures, next);
        switch (node)
        {
            case Concatenation pair:
                return SearchByLength(pair.First, start, captures, next with { Rest = pair.Rest });
            case Alternation alternation:
                foreach (var branch in alternation.Branches)
                    if (Search(branch, start, captures, next)) return true;
                return false;
            case BackReference reference:
                return SearchReference(reference, start, captures, next);
            case Repetition { Body: Character character } repetition:
                return SearchCharacters(repetition, character.Set, start, captures, next);
            case Repetition repetition:
                return SearchIterations(repetition, start, captures, next);
            case Group group:
                return Search(group.Body, start, captures, Capturing(group, start, next));
            case Atomic atomic:
                return First(atomic.Body, start, captures) is { } only && Continue(next, only.End, only.Captures);
            default:
                var look = (Lookaround)node;
                var found = look.IsBehind ? FirstBefore(look.Body, start, captures) : First(look.Body, start, captures);
                return found is null == look.IsNegated && Continue(next, start, found?.Captures ?? captures);
        }
    }

    private Continuation Capturing(Group group, int start, Continuation next) =>
        new(null, (end, captures) => Continue(next, end, new RegexCapture(group.Number, start, end, captures)));

    private bool Continue(Continuation next, int end, RegexCapture? captures)
    {
        matcher.Spend(StepsPerAttempt);
        if (end > _limit) return false;
        return next.Rest is null ? next.Receiver(end, captures) : Search(next.Rest, end, captures, next with { Rest = null });
    }

    /// <summary>Passes on one match for each end, in the order of the part's greediness.</summary>
    private bool SearchByLength(RegexNode node, int start, RegexCapture? captures, Continuation next)
    {
        var isSorted = !node.Backtracks || node is BackReference or Lookaround or Atomic or Repetition { Body: Character };
        return isSorted ? Search(node, start, captures, next) : SearchSorted(node, start, captures, next);
    }

    private bool SearchSorted(RegexNode node, int start, RegexCapture? captures, Continuation next)
    {
        var candidates = Collect(node, start, captures);
        var isDone = candidates.Exists(candidate => Continue(next, candidate.End, candidate.Captures));
        matcher.Release((long)BytesPerCandidate * candidates.Count);
        return isDone;
    }

    /// <summary>The caller releases the memory of the candidates.</summary>
    private List<Candidate> Collect(RegexNode node, int start, RegexCapture? captures)
    {
        List<Candidate> candidates = [];
        HashSet<int>? ends = null;
        Search(node, start, captures, new Continuation(null, (end, found) =>
        {
            if (candidates.Count > 0 && !(ends ??= [candidates[0].End]).Add(end)) return false;
            matcher.Reserve(BytesPerCandidate);
            matcher.Spend(2 * StepsPerAttempt);
            candidates.Add(new Candidate(end, found));
            return false;
        }));
        if (node.IsOrdered) return candidates;
        candidates.Sort((one, other) => one.End - other.End);
        if (!node.PrefersShortest) candidates.Reverse();
        return candidates;
    }

    private bool SearchRegular(RegexNode node, int start, RegexCapture? captures, Continuation next)
    {
        if (node.Greediness != Greediness.Greedy)
        {
            for (var scan = new Scan(start); node.Forward.Next(matcher, ref scan, _limit) is >= 0 and var end;)
                if (Try(end)) return true;
            return false;
        }

        var (ends, isDone) = (matcher.Ends(node.Forward, start, _limit, out var shortest, out var longest), false);
        matcher.Reserve(ends.Bytes);
        for (var end = longest; end >= Math.Max(shortest, 0) && !isDone; end--) isDone = ends.Contains(end) && Try(end);
        matcher.Release(ends.Bytes);
        return isDone;

        bool Try(int end) => (next.Rest is not Concatenation rest || matcher.MatchesFrom(rest.Forward, end))
            && Continue(next, end, new RegexCaptures(matcher).Of(node, start, end, captures));
    }

    private bool SearchReference(BackReference reference, int start, RegexCapture? captures, Continuation next)
    {
        if (captures?.Find(reference.Number) is not { } group) return false;
        var (length, count) = (group.End - group.Start, 0);
        if (length == 0) return Continue(next, start, captures);
        for (; count < reference.Max && IsRepeatedAt(start + (count * length), group, reference.IgnoresCase); count++)
            if (reference.PrefersShortest && Try(count)) return true;
        if (reference.PrefersShortest) return Try(count);
        for (; count >= reference.Min; count--)
            if (Try(count)) return true;
        return false;

        bool Try(int copies) => copies >= reference.Min && Continue(next, start + (copies * length), captures);
    }

    private bool IsRepeatedAt(int position, RegexCapture group, bool ignoresCase)
    {
        var (text, length) = (matcher.Text, group.End - group.Start);
        if (length > _limit - position) return false;
        var same = text.AsSpan(group.Start, length).CommonPrefixLength(text.AsSpan(position));
        matcher.Spend(1 + (same / 16));
        if (same == length || !ignoresCase) return same == length;
        for (var source = group.Start; source < group.End; matcher.Spend(4))
            if (Folded(RegexMatcher.Read(text, ref source)) != Folded(RegexMatcher.Read(text, ref position))) return false;
        return true;

        int Folded(int code) => matcher.IsAscii && code >= 0x80 ? code : CharacterSet.ToLower(code);
    }

    private bool SearchCharacters(Repetition repetition, CharacterSet set, int end, RegexCapture? captures, Continuation next)
    {
        var count = 0;
        for (var after = end; count < repetition.Max && end < _limit && set.Contains(RegexMatcher.Read(matcher.Text, ref after)); count++)
        {
            matcher.Spend(set.Cost);
            if (repetition.PrefersShortest && count >= repetition.Min && Continue(next, end, captures)) return true;
            end = after;
        }

        if (count < repetition.Min) return false;
        for (; !Continue(next, end, captures); RegexMatcher.ReadBefore(matcher.Text, ref end))
            if (repetition.PrefersShortest || count-- == repetition.Min) return false;
        return true;
    }

    /// <summary>Iterations do not see each other's captures, so each position and count is visited once.</summary>
    private bool SearchIterations(Repetition repetition, int start, RegexCapture? captures, Continuation next)
    {
        var (min, max, body) = (repetition.Min, repetition.Max, repetition.Body);
        if (min == 0 && body.PrefersShortest && Continue(next, start, captures)) return true;
        Stack<(Candidate Match, int Start, int Count, int Limit)> pending = [];
        HashSet<(int End, int Count, int Limit)> visited = [];
        var isDone = false;
        for (Push(start, 1, int.MaxValue); !isDone && pending.TryPop(out var iteration);)
        {
            var ((end, found), from, count, limit) = iteration;
            matcher.Release(BytesPerCandidate);
            if (end > limit) continue;
            isDone = count >= min && (end > from || count == 1) && Continue(next, end, found);
            if (isDone || count == max || (end == from && count >= min)) continue;

            // PostgreSQL allows an empty iteration only where too few characters remain to reach the minimum.
            if (end == from) limit = Math.Min(limit, Advance(end, min - count));
            if (!visited.Add((end, max == Unbounded ? Math.Min(count, min) : count, limit))) continue;
            matcher.Reserve(BytesPerCandidate / 2);
            Push(end, count + 1, limit);
        }

        matcher.Release((BytesPerCandidate * pending.Count) + (BytesPerCandidate / 2 * visited.Count));
        return isDone || (min == 0 && Continue(next, start, captures));

        void Push(int from, int count, int limit)
        {
            var candidates = Collect(body, from, captures);
            for (var index = candidates.Count - 1; index >= 0; index--) pending.Push((candidates[index], from, count, limit));
        }
    }

    private int Advance(int position, int characters)
    {
        for (; characters > 0 && position < matcher.Text.Length; characters--, matcher.Spend(1)) RegexMatcher.Read(matcher.Text, ref position);
        return position;
    }

    private Candidate? First(RegexNode node, int start, RegexCapture? captures, int? requiredEnd = null)
    {
        var (outerLimit, first) = (_limit, default(Candidate?));
        _limit = requiredEnd ?? matcher.Text.Length;
        var next = new Continuation(null, (end, found) =>
        {
            if (end == (requiredEnd ?? end)) first = new Candidate(end, found);
            return first is not null;
        });
        _ = node is Concatenation ? Search(node, start, captures, next) : SearchByLength(node, start, captures, next);
        _limit = outerLimit;
        return first;
    }

    private Candidate? FirstBefore(RegexNode node, int end, RegexCapture? captures)
    {
        for (var scan = new Scan(end); node.Backward.Next(matcher, ref scan, 0) is >= 0 and var start;)
            if (First(node, start, captures, end) is { } found) return found;
        return null;
    }

    public readonly record struct Candidate(int End, RegexCapture? Captures);

    /// <param name="Rest">What must match before the receiver is called. Only the first part of a concatenation has one.</param>
    private readonly record struct Continuation(RegexNode? Rest, Receiver Receiver);
}
