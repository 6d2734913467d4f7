using System.Runtime.CompilerServices;
using static Harper.Core.Sql.Postgres.RegexAutomaton;
using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>Runs automata over one text, and accounts for their time and memory.</summary>
internal sealed class RegexMatcher(string text, bool isAscii, SqlRun run)
{
    private const int ShortScanSteps = 64, MaxBytes = 64 << 20;

    private MatchBudget _budget = new(run, text.Length);
    private Dictionary<RegexAutomaton, long>? _scanSteps;
    private Dictionary<RegexAutomaton, PositionSet>? _matchingPositions;
    private long _bytes;

    public string Text => text;

    public bool IsAscii => isAscii;

    public AutomatonCache Cache => field ??= AutomatonCache.Of(run);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Read(string text, ref int position)
    {
        var unit = text[position++];
        var isPair = char.IsHighSurrogate(unit) && position < text.Length && char.IsLowSurrogate(text[position]);
        return isPair ? char.ConvertToUtf32(unit, text[position++]) : unit;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ReadBefore(string text, ref int position)
    {
        var unit = text[--position];
        var isPair = char.IsLowSurrogate(unit) && position > 0 && char.IsHighSurrogate(text[position - 1]);
        return isPair ? char.ConvertToUtf32(text[--position], unit) : unit;
    }

    public void Spend(long steps) => _budget.Spend(steps);

    public void Reserve(long bytes)
    {
        if (bytes == 0) return;
        if ((_bytes += bytes) > MaxBytes)
            throw PgError.Of("2201B", $"the pattern needs more than {MaxBytes >> 20} MiB for one value: make it simpler");
        run.Host.Memory.Need(run.Held + Cache.Bytes + _bytes);
    }

    public void Release(long bytes) => _bytes -= bytes;

    /// <summary>The end of the longest or shortest match from a position, or -1.</summary>
    public int End(RegexNode node, int start, int limit, bool isLongest)
    {
        var scan = new Scan(start);
        return node.Forward.Next(this, ref scan, limit, isLongest);
    }

    /// <summary>The ends of all matches from a position. The first and the last are -1 if there is none.</summary>
    public PositionSet Ends(RegexAutomaton automaton, int start, int limit, out int first, out int last)
    {
        var (scan, ends) = (new Scan(start), new PositionSet(start));
        first = last = automaton.Next(this, ref scan, limit);
        for (var end = first; end >= 0; end = automaton.Next(this, ref scan, limit)) ends.Add(last = end);
        return ends;
    }

    /// <summary>
    /// Whether any match begins at a position. A scan from every position could take quadratic time, so once the scans have cost as much as
    /// a few passes over the text, one pass in the other direction answers for all positions.
    /// </summary>
    public bool MatchesFrom(RegexAutomaton automaton, int position)
    {
        if (_matchingPositions is not null && _matchingPositions.TryGetValue(automaton, out var known)) return known.Contains(position);
        var (scan, limit, before) = (new Scan(position), automaton.IsBackward ? 0 : text.Length, _budget.Steps);
        var matches = automaton.Next(this, ref scan, limit) >= 0;
        var steps = _budget.Steps - before;
        if (steps <= ShortScanSteps) return matches;

        // The first long scan does not count, because it is often the only one.
        _scanSteps ??= [];
        if (_scanSteps.TryAdd(automaton, 0) || (_scanSteps[automaton] += steps) <= 4096 + (4L * text.Length)) return matches;
        Reserve(text.Length / 4);
        var all = Ends(automaton.Inverse, limit, text.Length - limit, out _, out _);
        (_matchingPositions ??= [])[automaton] = all;
        return matches;
    }

    public bool Holds(RegexNode constraint, int position)
    {
        if (constraint is Lookaround look)
        {
            CheckStack();
            return MatchesFrom(look.IsBehind ? look.Body.Backward : look.Body.Forward, position) != look.IsNegated;
        }

        return ((Anchor)constraint).Kind switch
        {
            AnchorKind.TextStart => position == 0,
            AnchorKind.TextEnd => position == text.Length,
            AnchorKind.LineStart => position == 0 || text[position - 1] == '\n',
            AnchorKind.LineEnd => position == text.Length || text[position] == '\n',
            AnchorKind.WordStart => !IsWordBefore(position) && IsWordAt(position),
            AnchorKind.WordEnd => IsWordBefore(position) && !IsWordAt(position),
            AnchorKind.WordBoundary => IsWordBefore(position) != IsWordAt(position),
            _ => IsWordBefore(position) == IsWordAt(position),
        };
    }

    private bool IsWordBefore(int position) => position > 0 && IsWord(ReadBefore(text, ref position));

    private bool IsWordAt(int position) => position < text.Length && IsWord(Read(text, ref position));

    private bool IsWord(int code) => (code < 0x80 || !isAscii) && CharacterClasses.IsWord(code);
}
