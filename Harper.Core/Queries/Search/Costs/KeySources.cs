using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Finds the sources for the conditions of one search, and estimates from them how many records match.</summary>
internal sealed class KeySources
{
    /// <summary>No other source can save much beside one so small, so none is looked at.</summary>
    private const int Tiny = 4;

    /// <summary>Each source costs a seek, so of a long <c>and</c> only so many are weighed.</summary>
    private const int MaxWeighed = 16;

    private readonly TableStore _store;
    private readonly StretchSizes _sizes;
    private readonly Func<string, bool>? _mayRead;

    public KeySources(TableStore store, SearchCondition? condition, StretchSizes sizes, Func<string, bool>? mayRead = null)
    {
        (_store, _sizes, _mayRead) = (store, sizes, mayRead);
        Parts = [.. PartsOf(condition)];
        var small = SmallRanges();
        Declared = small is null ? Match(Parts) : [];
        All = small is null ? Of(Parts, Declared) : [small];
    }

    /// <summary>The conditions that must all hold.</summary>
    public ImmutableArray<SearchCondition> Parts { get; }

    /// <summary>The indexes that the conditions narrow.</summary>
    public List<DeclaredIndexes.Matched> Declared { get; }

    public List<KeySource> All { get; }

    /// <summary>An attribute whose survey would let its index serve a prefix.</summary>
    public AttributeDefinition? Unsurveyed { get; private set; }

    /// <summary>The indexes that may give an order which begins with this attribute.</summary>
    public IEnumerable<DeclaredIndexes.Matched> ForOrderBy(string attribute) => Declared.Concat(DeclaredIndexes.Match(
        _store, Parts, _sizes, _mayRead, index => index.Attributes[0] == attribute && !Declared.Exists(known => known.Index.Id == index.Id)));

    /// <summary>Takes the conditions for independent of each other.</summary>
    public double Matches()
    {
        var rows = Math.Max(1.0, _store.Rows);
        var shares = new double[Parts.Length];
        for (var at = 0; at < shares.Length; at++) shares[at] = GuessedShare(Parts[at]);
        foreach (var source in All)
            if (source.Conditions is [var only]) shares[PlaceOf(only)] = Math.Min(1, _sizes.Of(source) / rows);
        // Ranges from SQL repeat other conditions, so they are not independent of these.
        for (var at = 0; at < shares.Length; at++)
            if (SearchCondition.InIndex.Within(Parts[at]).Any()) shares[at] = 1;
        var matches = double.MaxValue;
        foreach (var source in All)
        {
            var size = _sizes.Of(source);
            var isAlone = SearchCondition.InIndex.Within(source.Conditions[0]).Any();
            for (var at = 0; at < shares.Length && !isAlone; at++) size *= Has(source.Conditions, Parts[at]) ? 1 : shares[at];
            matches = Math.Min(matches, size);
        }

        return All.Count > 0 ? matches : shares.Aggregate((double)_store.Rows, (size, share) => size * share);
    }

    public static bool Has(ImmutableArray<SearchCondition> conditions, SearchCondition one) => conditions.Contains(one, ReferenceEqualityComparer.Instance);

    /// <summary>The ranges of the values that match: one for each form in which a value may be stored. Null: an index does not help.</summary>
    public static IndexRange[]? RangesOf(SearchCondition.Comparison comparison)
    {
        if (comparison.Path.Length > 1 || ValueRanges.Of(comparison) is not { } range) return null;
        if (comparison.Comparator != Comparator.Equals || comparison.Operand.Others.IsEmpty) return [range];
        return [range, .. comparison.Operand.Others.Where(form => form.IndexKey is not null).Select(form => Point(form.IndexKey!))];
    }

    /// <summary>Whether every single value in the comparison's ranges matches it, given what kinds of values there are.</summary>
    public static bool IsProven(SearchCondition.Comparison comparison, ValueKinds kinds) => comparison.Comparator switch
    {
        Comparator.Equals => comparison.Operand.Others.Prepend(comparison.Operand).All(form => IsSure(form) && new ValueReader(form.Value).Kind switch
        {
            ValueKind.Number => (kinds & (ValueKinds.Dates | ValueKinds.Unsure)) == 0,
            ValueKind.Date => (kinds & ValueKinds.Numbers) == 0,
            var kind => kind != ValueKind.BigInteger,
        }),
        Comparator.Between => IsSure(comparison.Operand) && IsSure(comparison.High!) && comparison.Operand.Class == comparison.High!.Class,
        Comparator.StartsWith => IsSure(comparison.Operand) && !comparison.Operand.Text.ContainsAnyInRange((byte)0, (byte)0x1F),
        _ => IsSure(comparison.Operand),
    };

    /// <summary>The same for a comparison, or a choice among comparisons.</summary>
    public static bool IsProven(SearchCondition condition, ValueKinds kinds) => condition switch
    {
        SearchCondition.Comparison comparison => IsProven(comparison, kinds),
        SearchCondition.Or or => or.Parts.All(part => IsProven(part, kinds)),
        _ => false,
    };

    private static bool IsSure(SearchOperand operand) => operand is { Class: not (ValueClass.Null or ValueClass.Other), IndexKey: not null }
        && AttributeSurvey.IsSure(operand.Text);

    private static IndexRange Point(byte[] key) => new(key, true, key, true);

    private static IEnumerable<SearchCondition> PartsOf(SearchCondition? condition) =>
        condition is SearchCondition.And all ? all.Parts.SelectMany(PartsOf) : condition is null ? [] : [condition];

    private static double GuessedShare(SearchCondition condition) => condition switch
    {
        SearchCondition.Comparison { Comparator: Comparator.NotEqual } or SearchCondition.Words { Sought.IsNegated: true } => 0.9,
        SearchCondition.Comparison { Comparator: >= Comparator.LessThan and <= Comparator.GreaterThanEqual } => 0.33,
        SearchCondition.Or or => Math.Min(1, or.Parts.Sum(GuessedShare)),
        _ => 0.1,
    };

    /// <summary>Ranges from SQL repeat the other conditions, so if they have few entries, no other source is worth a seek.</summary>
    private KeySource? SmallRanges()
    {
        for (var at = 0; at < Math.Min(Parts.Length, MaxWeighed); at++)
            if (Parts[at] is SearchCondition.InIndex && Of(Parts[at]) is { } source && _sizes.Of(source) <= StretchSizes.FirstProbe) return source;
        return null;
    }

    private int PlaceOf(SearchCondition part) => Parts.IndexOf(part, 0, ReferenceEqualityComparer.Instance);

    private List<DeclaredIndexes.Matched> Match(ImmutableArray<SearchCondition> parts)
    {
        var matched = DeclaredIndexes.Match(_store, parts, _sizes, _mayRead, index => DeclaredIndexes.IsNarrowed(_store.Table, index, parts));
        foreach (var part in parts)
        {
            if (part is SearchCondition.Words words && matched.Count < DeclaredIndex.MaxOfTable + MaxWeighed
                && WordIndexes.Match(_store.Table, words, _sizes, _mayRead) is { } one) matched.Add(one);
        }

        return matched;
    }

    /// <summary>The likeliest to be small are looked at first.</summary>
    private List<KeySource> Of(ImmutableArray<SearchCondition> parts, List<DeclaredIndexes.Matched> declared)
    {
        var sources = new List<KeySource>();
        foreach (var matched in declared)
            if (!matched.Source.Conditions.IsEmpty) sources.Add(matched.Source);
        foreach (var part in parts)
            if (Of(part) is { } source) sources.Add(source);
        if (sources.Count < 2) return sources;
        sources = [.. sources.OrderBy(source => source.Stretches.Sum(stretch => stretch.IsPoint && stretch.Values > 0 ? 1 : 4)).Take(MaxWeighed)];
        return sources.Find(source => _sizes.Of(source) <= Tiny) is { } tiny ? [tiny] : sources;
    }

    private KeySource? Of(SearchCondition condition) => condition switch
    {
        SearchCondition.Comparison { Path: [var name] } comparison when _store.Table.Find(name) is { } attribute => Of(comparison, attribute),
        SearchCondition.Beginning beginning when _store.Table.Find(beginning.Name) is { } attribute => Of(beginning, attribute),
        SearchCondition.InIndex ranges when ranges.Spans.In(_store.Table) is { } spans => Of(ranges, spans),
        SearchCondition.Or or => OfAny(or),
        _ => null,
    };

    private KeySource Of(SearchCondition condition, IndexSpans spans) =>
        new([condition], spans.Unkeyed is { } unkeyed && _sizes.HasUnkeyed(unkeyed) ? spans.Ranges.Add(unkeyed) : spans.Ranges, []);

    private KeySource? Of(SearchCondition.Comparison comparison, AttributeDefinition attribute)
    {
        if (attribute.IsPrimaryKey)
        {
            return RangesOf(comparison) is not { } keys ? null
                : comparison.Comparator == Comparator.Equals ? new KeySource([comparison], [], [.. keys.Select(key => new RecordKey(key.From!.Value))])
                : new KeySource([comparison], [Stretch.OfRows(_store.Table.Id, keys[0])], []);
        }

        var ranges = !attribute.Indexed ? null
            : comparison.Operand.Class != ValueClass.Other ? RangesOf(comparison)
            : comparison is { Comparator: Comparator.Equals, Operand.ElementKey: { } element } ? [Point(element)] : null;
        return ranges is null ? null : new KeySource([comparison], [.. ranges.Select(range => _store.Of(attribute, range))], []) { Attribute = attribute };
    }

    /// <summary>Any value may be compared as a text, so those of other kinds belong to the source too.</summary>
    private KeySource? Of(SearchCondition.Beginning beginning, AttributeDefinition attribute)
    {
        if (!attribute.Indexed && !attribute.IsPrimaryKey) return null;
        if (_store.State.Surveys.Known(attribute, _store.Commits) is not { } survey)
        {
            Unsurveyed = attribute;
            return null;
        }

        var kinds = survey.Kinds;
        var odd = (kinds & ValueKinds.Others) != 0 ? survey.OddKeys() : [];
        if (odd is null || (attribute.IsPrimaryKey && !survey.IsPlain)) return null;
        if (CasedPrefixes.Of(StretchOf(default), beginning.Text, _sizes) is not { } texts) return null;
        if ((kinds & (ValueKinds.Numbers | ValueKinds.Dates | ValueKinds.Booleans)) != 0)
            texts = texts.Append(StretchOf(new IndexRange(null, true, new[] { OrderedText.Prefix }, false)));
        return new KeySource([beginning], [.. texts], [.. odd]);

        Stretch StretchOf(IndexRange range) => attribute.IsPrimaryKey ? Stretch.OfRows(_store.Table.Id, range) : _store.Of(attribute, range);
    }

    private KeySource? OfAny(SearchCondition.Or or)
    {
        var branches = new List<KeySource>();
        foreach (var branch in or.Parts)
        {
            ImmutableArray<SearchCondition> parts = [.. PartsOf(branch)];
            var sources = Of(parts, Match(parts));
            if (sources.Count == 0) return null;
            branches.Add(sources.Count == 1 ? sources[0] : sources.MinBy(_sizes.Of)!);
        }

        return new KeySource([or], [.. branches.SelectMany(branch => branch.Stretches)], [.. branches.SelectMany(branch => branch.Keys)])
        {
            Attribute = branches is [var first, ..] && branches.TrueForAll(branch => branch.Attribute == first.Attribute) ? first.Attribute : null,
        };
    }
}
