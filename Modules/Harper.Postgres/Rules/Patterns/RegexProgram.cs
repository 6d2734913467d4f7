using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>The nondeterministic automaton of a part of a regular expression, by Thompson's construction.</summary>
internal sealed class RegexProgram
{
    public const int Accept = 0;

    private readonly List<Instruction> _instructions = [default];
    private readonly Stack<int> _pending = [];
    private readonly List<int> _reached = [];
    private readonly int[] _visitedIn;
    private readonly bool _isBackward;
    private int _generation = 1, _referenceDepth;

    public RegexProgram(RegexNode node, bool isBackward)
    {
        _isBackward = isBackward;
        Start = Emit(node, Accept);
        _visitedIn = new int[_instructions.Count];
    }

    public int Start { get; }

    public HashSet<CharacterSet> Sets { get; } = [];

    /// <summary>The steps taken since the caller last reset it.</summary>
    public long Steps { get; set; }

    public int Bytes => 512 + (_instructions.Count * 40);

    public Instruction this[int index] => _instructions[index];

    /// <summary>Adds the instructions that follow from one without reading a character or testing a constraint.</summary>
    public void Reach(int index)
    {
        for (_pending.Push(index); _pending.TryPop(out index); Steps++)
        {
            if (_visitedIn[index] == _generation) continue;
            _visitedIn[index] = _generation;
            if (index == Accept || _instructions[index].Atom is not null)
            {
                _reached.Add(index);
                continue;
            }

            _pending.Push(_instructions[index].Next);
            _pending.Push(_instructions[index].Other);
        }
    }

    /// <summary>Adds a constraint as its complement, so that a loop does not test it again at the same position.</summary>
    public void AddTested(int index)
    {
        _visitedIn[index] = _generation;
        _reached.Add(~index);
    }

    /// <summary>Returns the added instructions in order, and starts a new set.</summary>
    public int[] TakeReached()
    {
        _reached.Sort();
        int[] reached = [.. _reached];
        _reached.Clear();
        _generation++;
        return reached;
    }

    private int Emit(RegexNode node, int next)
    {
        CheckStack();
        Steps++;
        switch (node)
        {
            case Character character:
                Sets.Add(character.Set);
                return Add(new Instruction(node, next));
            case Sequence { Items: var items }:
                for (var index = 0; index < items.Length; index++) next = Emit(items[_isBackward ? index : ^(index + 1)], next);
                return next;
            case Concatenation pair:
                return _isBackward ? Emit(pair.Rest, Emit(pair.First, next)) : Emit(pair.First, Emit(pair.Rest, next));
            case Alternation { Branches: var branches }:
                var any = Emit(branches[0], next);
                foreach (var branch in branches.AsSpan(1)) any = Fork(any, Emit(branch, next));
                return any;
            case Group group:
                return Emit(group.Body, next);
            case Atomic atomic:
                return Emit(atomic.Body, next);
            case Repetition { IsCounted: true } counted:
                return Repeat(counted.Body, Math.Min(counted.Min, 1), Unbounded, next);
            case Repetition repetition:
                return Repeat(repetition.Body, repetition.Min, repetition.Max, next);
            case BackReference reference:
                _referenceDepth++;
                next = Emit(reference.Superset, next);
                _referenceDepth--;
                return next;
            default:
                return node.Backtracks || _referenceDepth > 0 ? next : Add(new Instruction(node, next));
        }
    }

    private int Repeat(RegexNode body, int min, int max, int next)
    {
        var start = next;
        if (max == Unbounded)
        {
            var loop = Add(default);
            start = Emit(body, loop);
            _instructions[loop] = new Instruction(null, start, next);
            if (min-- == 0) return loop;
        }
        else
        {
            for (var copy = min; copy < max; copy++) start = Fork(Emit(body, start), next);
        }

        for (var copy = 0; copy < min; copy++) start = Emit(body, start);
        return start;
    }

    private int Fork(int one, int other) => Add(new Instruction(null, one, other));

    private int Add(Instruction instruction)
    {
        _instructions.Add(instruction);
        return _instructions.Count - 1;
    }

    /// <param name="Atom">The character or constraint to match. Without one, both successors follow.</param>
    public readonly record struct Instruction(RegexNode? Atom, int Next, int Other = 0);
}
