using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Matches the patterns that released versions accept and for which PostgreSQL has no rules (ADR 62). As in .NET, an iteration sees the
/// captures of earlier ones, and a lookbehind reads backward.
/// </summary>
/// <param name="origin">Where the search began.</param>
internal sealed class RegexInterpreter(RegexMatcher matcher, int origin)
{
    private const int StepsPerNode = 4, BytesPerEntry = 64;

    private readonly Stack<State> _choices = [];
    private State _state;
    private long _reservedEntries;

    /// <summary>The preferred match from a position, or the first one found.</summary>
    public (int End, RegexCapture? Captures)? Match(RegexNode root, int start, bool acceptsAny)
    {
        (int End, RegexCapture? Captures)? best = null;
        _choices.Clear();
        _state = new State(new Goal(root, null), start, null, 0);
        while (Run(outerChoices: 0, isBackward: false))
        {
            var end = _state.Position;
            if (best is not { } known || (root.PrefersShortest ? end < known.End : end > known.End)) best = (end, _state.Captures);
            if (acceptsAny || end == (root.PrefersShortest ? start : matcher.Text.Length) || !_choices.TryPop(out _state)) break;
        }

        matcher.Release(BytesPerEntry * _reservedEntries);
        _reservedEntries = 0;
        return best;
    }

    private bool Run(int outerChoices, bool isBackward)
    {
        CheckStack();
        while (_state.Goals is { } goal)
        {
            matcher.Spend(StepsPerNode);
            _state.Goals = goal.Next;
            if (Step(goal, isBackward)) continue;
            if (_choices.Count == outerChoices) return false;
            _state = _choices.Pop();
        }

        return true;
    }

    private bool Step(Goal goal, bool isBackward)
    {
        switch (goal.Node)
        {
            case Character character:
                var position = _state.Position;
                if (position == (isBackward ? 0 : matcher.Text.Length)) return false;
                var code = isBackward ? RegexMatcher.ReadBefore(matcher.Text, ref position) : RegexMatcher.Read(matcher.Text, ref position);
                _state.Position = position;
                matcher.Spend(character.Set.Cost);
                return character.Set.Contains(code);
            case Sequence { Items: var items }:
                return goal.Count == items.Length || Enter(items[isBackward ? ^(goal.Count + 1) : goal.Count], goal);
            case Concatenation pair:
                var (first, second) = isBackward ? (pair.Rest, pair.First) : (pair.First, pair.Rest);
                _state.Goals = new Goal(first, new Goal(second, goal.Next));
                return true;
            case Alternation { Branches: var branches }:
                if (goal.Count + 1 < branches.Length) AddChoice(new Goal(goal.Node, goal.Next, goal.Count + 1));
                _state.Goals = new Goal(branches[goal.Count], goal.Next);
                return true;
            case Repetition repetition:
                return Repeat(repetition, goal);
            case Group group:
                return goal.Count == 0 ? Enter(group.Body, goal) : Capture(group, goal.Start);
            case BackReference reference:
                return Find(reference.Number) is { } capture && (reference.Max == 0 || Read(capture, reference.IgnoresCase, isBackward));
            case Atomic atomic:
                return RunOnce(atomic.Body, isBackward);
            case Lookaround look:
                var before = _state;
                var matches = RunOnce(look.Body, look.IsBehind);
                _state = matches ? _state with { Position = before.Position } : before;
                return matches != look.IsNegated;
            case Anchor { Kind: AnchorKind.SearchStart }:
                return _state.Position == origin;
            default:
                return matcher.Holds(goal.Node, _state.Position);
        }
    }

    /// <summary>Continues with a part, and then returns to its parent.</summary>
    private bool Enter(RegexNode part, Goal parent)
    {
        _state.Goals = new Goal(part, new Goal(parent.Node, parent.Next, parent.Count + 1, _state.Position));
        return true;
    }

    private bool Repeat(Repetition repetition, Goal goal)
    {
        if (goal.Count < repetition.Min) return Enter(repetition.Body, goal);
        if (goal.Count == repetition.Max || goal.Start == _state.Position) return true;
        Enter(repetition.Body, goal);
        AddChoice(repetition.PrefersShortest ? _state.Goals : goal.Next);
        if (repetition.PrefersShortest) _state.Goals = goal.Next;
        return true;
    }

    private bool RunOnce(RegexNode body, bool isBackward)
    {
        var (rest, outerChoices) = (_state.Goals, _choices.Count);
        _state.Goals = new Goal(body, null);
        var matches = Run(outerChoices, isBackward);
        while (_choices.Count > outerChoices) _choices.Pop();
        _state.Goals = rest;
        return matches;
    }

    private bool Capture(Group group, int entry)
    {
        var (start, end) = (Math.Min(entry, _state.Position), Math.Max(entry, _state.Position));
        CountEntry();
        if (group.Balanced is { } other)
        {
            if (Find(other) is not { } opening) return false;
            _state.Captures = RegexCapture.WithoutLatest(other, _state.Captures);

            // A balancing group captures the text between the two matches.
            var (firstEnd, lastStart) = (Math.Min(end, opening.End), Math.Max(start, opening.Start));
            (start, end) = (Math.Min(firstEnd, lastStart), Math.Max(firstEnd, lastStart));
        }

        if (group.Number > 0) _state.Captures = new RegexCapture(group.Number, start, end, _state.Captures);
        return true;
    }

    private bool Read(RegexCapture capture, bool ignoresCase, bool isBackward)
    {
        var text = matcher.Text.AsSpan();
        var expected = text[capture.Start..capture.End];
        var comparison = ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var position = _state.Position;
        matcher.Spend(expected.Length / 16);
        _state.Position += isBackward ? -expected.Length : expected.Length;
        return isBackward ? text[..position].EndsWith(expected, comparison) : text[position..].StartsWith(expected, comparison);
    }

    private RegexCapture? Find(int group) => _state.Captures?.Find(group, matcher);

    private void AddChoice(Goal? goals)
    {
        // A choice keeps its goals alive, and shares some of them with the previous choice.
        for (var goal = goals; goal is { IsCounted: false }; goal = goal.Next, CountEntry()) goal.IsCounted = true;
        CountEntry();
        _choices.Push(_state with { Goals = goals });
    }

    private void CountEntry()
    {
        if (++_state.Entries <= _reservedEntries) return;
        matcher.Reserve(BytesPerEntry);
        _reservedEntries++;
    }

    /// <summary>A part that has yet to match, linked to those after it.</summary>
    /// <param name="Count">How many of its items, branches or iterations have been tried.</param>
    /// <param name="Start">Where the last of them began.</param>
    private sealed record Goal(RegexNode Node, Goal? Next, int Count = 0, int Start = -1)
    {
        public bool IsCounted { get; set; }
    }

    /// <param name="Entries">The choices, goals and captures that it keeps in memory.</param>
    private record struct State(Goal? Goals, int Position, RegexCapture? Captures, int Entries);
}
