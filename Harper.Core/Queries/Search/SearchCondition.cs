using System.Collections.Immutable;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Decides whether a search finds a record. It reads the record's encoded bytes.</summary>
public abstract record SearchCondition
{
    private SearchCondition()
    {
    }

    public abstract bool Matches(in EncodedRecord record);

    /// <summary>The names of the top-level attributes that the condition looks at.</summary>
    public abstract IEnumerable<string> Attributes { get; }

    /// <summary>A group calls it for each of its parts, because so many may test one record that the deadline passes meanwhile.</summary>
    internal Action? Tick { get; init; }

    /// <summary>The condition was made from conditions of SQL, and finds exactly their rows.</summary>
    internal bool IsExact { get; init; }

    /// <summary>The condition is the caller's rule by row, which must not change the order of an answer.</summary>
    internal bool IsRule { get; init; }

    /// <summary>
    /// Joins conditions that must all hold. A lower and an upper bound for the same attribute become one range, as with <c>between</c>: in a list, one element
    /// must lie within both bounds.
    /// </summary>
    public static SearchCondition All(IEnumerable<SearchCondition> conditions)
    {
        var parts = new List<SearchCondition>();
        var alone = new Dictionary<(string Path, bool IsLower), Queue<int>>();
        foreach (var condition in conditions)
        {
            if (condition is Comparison { Comparator: >= Comparator.LessThan and <= Comparator.GreaterThanEqual } bound)
            {
                var (path, isLower) = (string.Concat(bound.Path.Select(name => $"{name.Length}:{name}")), bound.Comparator >= Comparator.GreaterThan);
                if (alone.TryGetValue((path, !isLower), out var waiting) && waiting.TryDequeue(out var other))
                {
                    parts[other] = isLower ? Stretch(bound, (Comparison)parts[other]) : Stretch((Comparison)parts[other], bound);
                    continue;
                }

                if (!alone.TryGetValue((path, isLower), out waiting)) alone[(path, isLower)] = waiting = new Queue<int>();
                waiting.Enqueue(parts.Count);
            }

            parts.Add(condition);
        }

        return parts.Count == 1 ? parts[0] : new And([.. parts]);
    }

    private static Comparison Stretch(Comparison low, Comparison high) => low with
    {
        Comparator = Comparator.Between,
        High = high.Operand,
        IsOpenBelow = low.Comparator == Comparator.GreaterThan,
        IsOpenAbove = high.Comparator == Comparator.LessThan,
    };

    /// <param name="Path">An attribute, or the path to one inside nested objects.</param>
    /// <param name="High">The upper value of <c>between</c>.</param>
    public sealed record Comparison(ImmutableArray<string> Path, Comparator Comparator, SearchOperand Operand, SearchOperand? High = null) : SearchCondition
    {
        /// <summary>The range of <c>between</c> does not include its lower value.</summary>
        public bool IsOpenBelow { get; init; }

        /// <summary>The range of <c>between</c> does not include its upper value.</summary>
        public bool IsOpenAbove { get; init; }

        /// <summary>The condition is on the primary key. A key that is an array is compared as a whole, not element by element.</summary>
        public bool IsKey { get; init; }

        /// <summary>Only a stored null counts as null. A record without the attribute does not match.</summary>
        public bool IsStored { get; init; }

        /// <summary>A list never matches, as in SQL.</summary>
        internal bool IsWhole { get; init; }

        public override IEnumerable<string> Attributes => [Path[0]];

        public override bool Matches(in EncodedRecord record) => ValueMatch.Matches(record, this)
            && !(IsWhole && RecordReader.TryFind(record, Path[0], out var value) && new ValueReader(value).Kind == ValueKind.Array);
    }

    /// <summary>Says that the reader keeps only records whose value, as a text, begins so in any case. The reader tests that itself.</summary>
    internal sealed record Beginning(string Name, string Text) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [Name];

        public override bool Matches(in EncodedRecord record) => true;
    }

    /// <summary>Says that the reader keeps only records with an entry in these ranges. The reader tests its conditions itself.</summary>
    internal sealed record InIndex(IndexSpans Spans) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [];

        /// <summary>The reader's test computes an expression, which takes longer than reading the record.</summary>
        public bool IsCostly { get; init; }

        /// <summary>The columns whose conditions these ranges repeat.</summary>
        public string[] Columns { get; init; } = [];

        public static IEnumerable<InIndex> Within(SearchCondition? condition) => condition switch
        {
            InIndex one => [one],
            And all => all.Parts.SelectMany(Within),
            Or any => any.Parts.SelectMany(Within),
            _ => [],
        };

        public override bool Matches(in EncodedRecord record) => true;
    }

    /// <summary>Finds the records of one part of a sorted answer.</summary>
    internal sealed record Placed(string Name, ValueOrder Order, SortPlace Place) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [Name];

        public override bool Matches(in EncodedRecord record) =>
            Order.PlaceOf(RecordReader.TryFind(record, Name, out var value) ? value : AttributePath.Undefined) == Place;
    }

    /// <summary>A comparison with a value that is computed from each record.</summary>
    /// <param name="Value">Computes the encoded value.</param>
    public sealed record Computed(string Name, Func<EncodedRecord, ReadOnlyMemory<byte>> Value, Comparison Test) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [Name];

        /// <summary>Only a search within texts sees a computed number as the text that its expression may give.</summary>
        internal static Computed Of(IQueryScope scope, TableDefinition table, DerivedAttribute derived, Comparison test) =>
            test.Comparator is Comparator.StartsWith or Comparator.EndsWith or Comparator.Contains or Comparator.ContainsAnyCase
                ? new(derived.Name, record => scope.Compute(table, derived, record), test)
                : new(derived.Name, record => scope.ComputeDeclared(table, derived, record), test);

        public override bool Matches(in EncodedRecord record) => Value(record) is { IsEmpty: false } value
            ? ValueMatch.MatchesFrom(value.Span, Test)
            : !Test.IsStored && ValueMatch.MatchesFrom(AttributePath.Undefined, Test);
    }

    /// <summary>Finds records whose vector lies within a distance from a target.</summary>
    internal sealed record Near(Vectors.DistanceTo Distance, double Bound, bool IsInclusive) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [Distance.Path[0]];

        public override bool Matches(in EncodedRecord record) => Distance.Of(record) is { } far && (far < Bound || (IsInclusive && far == Bound));
    }

    /// <summary>Finds records by the words that some stored attributes have together.</summary>
    internal sealed record Words(ImmutableArray<string> Names, SoughtWords Sought) : SearchCondition
    {
        public override IEnumerable<string> Attributes => Names;

        public override bool Matches(in EncodedRecord record) => Sought.Passes(record, Names);
    }

    /// <summary>Finds records with a related record that matches the inner condition.</summary>
    public sealed record Related(string Name, RelatedTable Table, SearchCondition Inner) : SearchCondition
    {
        public override IEnumerable<string> Attributes => [Name];

        public override bool Matches(in EncodedRecord record) => Table.HasMatch(record, Inner);
    }

    public sealed record And(ImmutableArray<SearchCondition> Parts) : SearchCondition
    {
        public override IEnumerable<string> Attributes => Parts.SelectMany(part => part.Attributes);

        public override bool Matches(in EncodedRecord record)
        {
            foreach (var part in Parts)
            {
                Tick?.Invoke();
                if (!part.Matches(record)) return false;
            }

            return true;
        }
    }

    public sealed record Or(ImmutableArray<SearchCondition> Parts) : SearchCondition
    {
        public override IEnumerable<string> Attributes => Parts.SelectMany(part => part.Attributes);

        public override bool Matches(in EncodedRecord record)
        {
            foreach (var part in Parts)
            {
                Tick?.Invoke();
                if (part.Matches(record)) return true;
            }

            return false;
        }
    }
}
