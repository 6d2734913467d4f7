using System.Runtime.InteropServices;

namespace Harper.Core.Sql.Postgres;

/// <summary>A deterministic automaton whose states are built when a text first reaches them, and may be discarded at any time.</summary>
/// <param name="isUnanchored">A match may begin at every position that the scan passes.</param>
internal sealed class RegexAutomaton(RegexNode node, bool isBackward, bool isUnanchored = false)
{
    private const int CharactersBetweenChecks = 1 << 16, StepsPerInstruction = 6, StepsPerState = 64;

    private static readonly EqualityComparer<int[]> SameInstructions = EqualityComparer<int[]>.Create(
        (one, other) => one.AsSpan().SequenceEqual(other),
        instructions => string.GetHashCode(MemoryMarshal.Cast<int, char>(instructions)));

    private Tables? _tables;

    /// <summary>One scan of it finds all positions from which this automaton matches.</summary>
    public RegexAutomaton Inverse => field ??= new RegexAutomaton(node, !isBackward, isUnanchored: true);

    public bool IsBackward => isBackward;

    /// <summary>Continues a scan to the next position at which a match ends, or to the last. Returns -1 if there is none.</summary>
    public int Next(RegexMatcher matcher, ref Scan scan, int limit, bool findsLast = false)
    {
        var (text, position, found) = (matcher.Text, scan.Position, -1);
        var tables = _tables ?? Load(matcher);
        var state = scan.State ?? tables.Start ?? Start(matcher);
        var (wasReported, steps) = (scan.State is not null, 4);
        for (; ; wasReported = false)
        {
            for (; state.Constraint is { } constraint; steps++)
            {
                var holds = matcher.Holds(constraint, position);
                state = (holds ? state.IfTrue : state.IfFalse) ?? AfterConstraint(matcher, state, holds);
            }

            if (state.Accepts && !wasReported)
            {
                found = position;
                if (!findsLast) break;
            }

            if (state.IsFinal || (isBackward ? position <= limit : position >= limit)) break;
            var code = isBackward ? RegexMatcher.ReadBefore(text, ref position) : RegexMatcher.Read(text, ref position);
            var symbol = state.Tables.SymbolOf(code);
            state = (symbol < state.Next.Length ? state.Next[symbol] : null) ?? AfterCharacter(matcher, state, code);
            if (++steps < CharactersBetweenChecks) continue;
            matcher.Spend(steps);
            steps = 0;
        }

        matcher.Spend(steps);
        scan = new Scan(position, state);
        return found;
    }

    /// <summary>A running scan keeps only its current state, which stays valid because the program is always built alike.</summary>
    public void Clear()
    {
        if (_tables is null) return;
        foreach (var state in _tables.States.Values) (state.Next, state.IfTrue, state.IfFalse, state.Tables) = ([], null, null, Tables.None);
        _tables = null;
    }

    private Tables Load(RegexMatcher matcher)
    {
        matcher.Cache.Trim();
        if (_tables is not null) return _tables;
        _tables = new Tables(new RegexProgram(node, isBackward));
        matcher.Cache.Add(this, _tables.Program.Bytes);
        return _tables;
    }

    private State Start(RegexMatcher matcher)
    {
        var tables = Load(matcher);
        tables.Program.Reach(tables.Program.Start);
        return tables.Start = Reached(matcher, tables);
    }

    private State AfterConstraint(RegexMatcher matcher, State state, bool holds)
    {
        var tables = Load(matcher);
        var program = tables.Program;
        foreach (var index in state.Instructions)
            if (index < 0 || program[index].Atom == state.Constraint) program.AddTested(index < 0 ? ~index : index);
        foreach (var index in state.Instructions)
            if (index >= 0) program.Reach(holds && program[index].Atom == state.Constraint ? program[index].Next : index);
        var next = Reached(matcher, tables);
        return holds ? state.IfTrue = next : state.IfFalse = next;
    }

    private State AfterCharacter(RegexMatcher matcher, State state, int code)
    {
        var tables = Load(matcher);
        var (program, symbol) = (tables.Program, tables.Classify(code, matcher));
        if (symbol < state.Next.Length && state.Next[symbol] is { } known) return known;
        var sets = tables.SetsOf(symbol);
        foreach (var index in state.Instructions)
            if (index >= 0 && program[index] is { Atom: RegexNode.Character atom } step && sets.Contains(atom.Set)) program.Reach(step.Next);
        if (isUnanchored) program.Reach(program.Start);
        program.Steps += state.Instructions.Length;
        var next = Reached(matcher, tables);
        if (state.Tables != tables) return next;
        if (symbol >= state.Next.Length)
        {
            var larger = new State?[symbol + 4];
            matcher.Cache.Grow(IntPtr.Size * (larger.Length - state.Next.Length));
            state.Next.CopyTo(larger, 0);
            state.Next = larger;
        }

        return state.Next[symbol] = next;
    }

    private State Reached(RegexMatcher matcher, Tables tables)
    {
        var program = tables.Program;
        var (instructions, steps) = (program.TakeReached(), program.Steps);
        program.Steps = 0;
        matcher.Spend(StepsPerState + (steps * StepsPerInstruction));
        if (tables.States.TryGetValue(instructions, out var state)) return state;
        matcher.Cache.Grow(160 + (instructions.Length * sizeof(int)));
        state = new State(instructions, tables) { IsFinal = !isUnanchored };
        foreach (var index in instructions)
        {
            if (index < 0) continue;
            if (index == RegexProgram.Accept) state.Accepts = true;
            else if (program[index].Atom is RegexNode.Character) state.IsFinal = false;
            else state.Constraint ??= program[index].Atom;
        }

        return tables.States[instructions] = state;
    }

    public readonly record struct Scan(int Position, State? State = null);

    public sealed class State(int[] instructions, Tables tables)
    {
        public int[] Instructions => instructions;

        public Tables Tables { get; set; } = tables;

        public bool Accepts { get; set; }

        /// <summary>No further character can match.</summary>
        public bool IsFinal { get; set; }

        /// <summary>An anchor or lookaround to test before the next character.</summary>
        public RegexNode? Constraint { get; set; }

        public State? IfTrue { get; set; }

        public State? IfFalse { get; set; }

        /// <summary>The successor for each symbol.</summary>
        public State?[] Next { get; set; } = [];
    }

    /// <summary>The states and the alphabet. Characters that are in the same sets share a symbol.</summary>
    public sealed class Tables(RegexProgram program)
    {
        public static readonly Tables None = new(new RegexProgram(new RegexNode.Sequence([]), isBackward: false));

        private static readonly IEqualityComparer<HashSet<CharacterSet>> SameSets = HashSet<CharacterSet>.CreateSetComparer();

        private readonly int[] _ofAscii = new int[128];
        private readonly Dictionary<int, int> _ofOthers = [];
        private readonly Dictionary<HashSet<CharacterSet>, int> _symbols = new(SameSets);
        private readonly List<HashSet<CharacterSet>> _sets = [];
        private HashSet<CharacterSet> _containing = [];

        public RegexProgram Program => program;

        public Dictionary<int[], State> States { get; } = new(SameInstructions);

        public State? Start { get; set; }

        /// <summary>Returns 0 for a character that has not been classified.</summary>
        public int SymbolOf(int code) => code < 128 ? _ofAscii[code] : _ofOthers.TryGetValue(code, out var symbol) ? symbol : 0;

        public HashSet<CharacterSet> SetsOf(int symbol) => _sets[symbol - 1];

        public int Classify(int code, RegexMatcher matcher)
        {
            var symbol = SymbolOf(code);
            if (symbol != 0) return symbol;
            _containing.Clear();
            foreach (var set in program.Sets)
            {
                matcher.Spend(set.Cost);
                if (set.Contains(code)) _containing.Add(set);
            }

            if (!_symbols.TryGetValue(_containing, out symbol))
            {
                matcher.Cache.Grow(128 + (24 * _containing.Capacity));
                _sets.Add(_containing);
                _symbols[_containing] = symbol = _sets.Count;
                _containing = [];
            }

            if (code < 128) return _ofAscii[code] = symbol;
            matcher.Cache.Grow(32);
            return _ofOthers[code] = symbol;
        }
    }
}
