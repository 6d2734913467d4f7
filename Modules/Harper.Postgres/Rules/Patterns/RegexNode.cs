using System.Runtime.CompilerServices;

namespace Harper.Core.Sql.Postgres;

/// <summary>Whether a part of a pattern takes its longest or its shortest match. A part without quantifiers has no choice.</summary>
internal enum Greediness { None, Greedy, NonGreedy }

internal enum AnchorKind { TextStart, TextEnd, LineStart, LineEnd, WordStart, WordEnd, WordBoundary, NoWordBoundary, SearchStart }

/// <summary>A part of a parsed regular expression. It caches its automata, so one thread at a time may use it.</summary>
internal abstract class RegexNode
{
    public const int Unbounded = int.MaxValue;

    private const int MaxSize = 100_000;

    private RegexNode(params ReadOnlySpan<RegexNode> parts)
    {
        foreach (var part in parts)
        {
            Prefer(part.Greediness);
            IsMixed |= part.IsMixed;
            HasGroups |= part.HasGroups;
            Backtracks |= part.Backtracks;
            CanBeEmpty &= part.CanBeEmpty;
            Size += part.Size;
        }
    }

    public Greediness Greediness { get; private set; }

    public bool PrefersShortest => Greediness == Greediness.NonGreedy;

    /// <summary>It has both greedy and non-greedy parts.</summary>
    public bool IsMixed { get; private set; }

    public bool HasGroups { get; private init; }

    /// <summary>Its automata also accept some strings that it does not match, so <see cref="RegexBacktracker"/> decides.</summary>
    public bool Backtracks { get; private init; }

    /// <summary>It is within an atomic group, where the first alternative wins instead of the longest.</summary>
    public bool IsOrdered { get; private init; }

    public RegexAutomaton Forward => field ??= new RegexAutomaton(this, isBackward: false);

    public RegexAutomaton Backward => field ??= new RegexAutomaton(this, isBackward: true);

    private bool CanBeEmpty { get; init; } = true;

    /// <summary>An upper bound on the instructions of its automaton.</summary>
    private long Size { get; init => field = value <= MaxSize ? value : throw TooComplex(); }

    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw TooComplex();
    }

    private static Operations.OperationError TooComplex() =>
        RegexReader.Invalid("regular expression is too complex: use smaller counts or less nesting");

    /// <summary>The first part that has a greediness gives it to the whole.</summary>
    private void Prefer(Greediness next)
    {
        if (Greediness == Greediness.None) Greediness = next;
        else IsMixed |= next != Greediness.None && next != Greediness;
    }

    private void Override(Greediness outer)
    {
        Prefer(outer);
        if (outer != Greediness.None) Greediness = outer;
    }

    public sealed class Character : RegexNode
    {
        public Character(CharacterSet set) => (Set, Size, CanBeEmpty) = (set, 1, false);

        public CharacterSet Set { get; }
    }

    public sealed class Anchor : RegexNode
    {
        public Anchor(AnchorKind kind) => (Kind, Size) = (kind, 1);

        public AnchorKind Kind { get; }
    }

    public sealed class Lookaround : RegexNode
    {
        public Lookaround(RegexNode body, bool isBehind, bool isNegated)
        {
            (Body, IsBehind, IsNegated) = (body, isBehind, isNegated);
            (Size, Backtracks) = (body.Size + 1, body.Backtracks || body.HasGroups);
        }

        public RegexNode Body { get; }

        public bool IsBehind { get; }

        public bool IsNegated { get; }
    }

    /// <summary>Consecutive parts whose boundaries do not matter.</summary>
    public sealed class Sequence : RegexNode
    {
        public Sequence(RegexNode[] items) : base(items) => (Items, Size) = (items, Size + 1);

        public RegexNode[] Items { get; }
    }

    /// <summary>Two consecutive parts. The greediness of the first decides where the second starts.</summary>
    public sealed class Concatenation : RegexNode
    {
        public Concatenation(RegexNode first, RegexNode rest, bool isOrdered) : base(first, rest) =>
            (First, Rest, IsOrdered, Backtracks) = (first, rest, isOrdered, Backtracks || isOrdered);

        public RegexNode First { get; }

        public RegexNode Rest { get; }
    }

    public sealed class Alternation : RegexNode
    {
        public Alternation(RegexNode[] branches, bool isOrdered) : base(branches)
        {
            (Branches, IsOrdered, Backtracks) = (branches, isOrdered, Backtracks || isOrdered);
            CanBeEmpty = Array.Exists(branches, branch => branch.CanBeEmpty);
            Size += branches.Length;
            Override(Greediness.Greedy);
        }

        public RegexNode[] Branches { get; }
    }

    public sealed class Group : RegexNode
    {
        public Group(RegexNode body, int number) : base(body) =>
            (Body, Number, HasGroups, IsOrdered, Size) = (body, number, true, body.IsOrdered, Size + 1);

        public RegexNode Body { get; }

        public int Number { get; }

        /// <summary>The group whose latest capture a balancing group removes.</summary>
        public int? Balanced { get; init; }
    }

    public sealed class Repetition : RegexNode
    {
        private const int MaxUnrolledSize = 30_000, MaxUnrolledCharacters = 255;

        public Repetition(RegexNode body, int min, int max, Greediness greediness) : base(body)
        {
            (Body, Min, Max) = (body, min, max);
            var copies = max == Unbounded ? Math.Max(min, 1) : max;
            var isLarge = body is Character ? copies > MaxUnrolledCharacters : copies * (body.Size + 1) > MaxUnrolledSize;
            IsCounted = isLarge && copies > 1 && (min <= 1 || !body.CanBeEmpty);
            Size = (IsCounted ? 1 : copies) * (body.Size + 1);
            Backtracks |= IsCounted;
            CanBeEmpty |= min == 0;
            Override(greediness);
        }

        public RegexNode Body { get; }

        public int Min { get; }

        public int Max { get; }

        /// <summary>It is too large to unroll, so its automata ignore the bounds.</summary>
        public bool IsCounted { get; }

        public Repetition OneFewer => field ??= (Min, Max) == (0, Unbounded)
            ? this : new Repetition(Body, Math.Max(0, Min - 1), Max == Unbounded ? Max : Max - 1, Greediness);
    }

    public sealed class BackReference : RegexNode
    {
        /// <param name="superset">Without its constraints, it matches at least what the reference matches.</param>
        public BackReference(int number, RegexNode superset, Greediness greediness = default) =>
            (Number, Superset, Greediness, Size, Backtracks) = (number, superset, greediness, superset.Size + 1, true);

        public int Number { get; }

        public RegexNode Superset { get; }

        public bool IgnoresCase { get; init; }

        public int Min { get; private init; } = 1;

        public int Max { get; private init; } = 1;

        public BackReference Repeated(int min, int max, Greediness greediness)
        {
            const int maxCopies = 8;
            var superset = new Repetition(Superset, Math.Min(min, maxCopies), max <= maxCopies ? max : Unbounded, greediness);
            return new BackReference(Number, superset, greediness) { IgnoresCase = IgnoresCase, Min = min, Max = max };
        }
    }

    public sealed class Atomic : RegexNode
    {
        public Atomic(RegexNode body) : base(body) => (Body, Backtracks, Size) = (body, true, Size + 1);

        public RegexNode Body { get; }
    }
}
