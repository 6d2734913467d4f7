using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>A plan with its cost.</summary>
/// <param name="Worst">What it costs if it does not end early.</param>
/// <param name="Assumed">The attributes without a survey, of which it assumes the best. Such a plan must not run.</param>
internal sealed record PlanChoice(SearchPlan Plan, double Cost, double Worst, ImmutableArray<AttributeDefinition> Assumed)
{
    /// <summary>It gives records while it reads, so it does not keep all that match.</summary>
    public bool Streams { get; init; } = Plan.SortInMemory.IsEmpty;
}

/// <summary>Lists the plans that give the answer of one search in its order, with their costs. The plan of the rules is the first.</summary>
internal sealed partial class PlanChoices
{
    private readonly TableStore _store;
    private readonly SearchQuery _query;
    private readonly SearchPlan _rule;
    private readonly KeySources _sources;
    private readonly StretchSizes _sizes;
    private readonly List<AttributeDefinition> _assumed = [];

    /// <summary>The order as a sort. Empty: that of the keys, or any. Null: no sort gives it.</summary>
    private readonly ImmutableArray<SortTerm>? _terms;

    private readonly bool _keysDescend;
    private readonly double _rows, _wanted;

    public PlanChoices(TableStore store, SearchQuery query, SearchPlan rule, KeySources sources, StretchSizes sizes)
    {
        (_store, _query, _rule, _sources, _sizes, _rows) = (store, query, rule, sources, sizes, Math.Max(1, store.Rows));
        _wanted = query.IsCounted ? double.MaxValue : (double?)query.Limit + query.Offset ?? query.Expected ?? double.MaxValue;
        Matches = sources.Matches();
        (_terms, _keysDescend) = RuleOrder.Wanted(query, rule);
        AddRule();
        if (_terms is null) return;
        AddTable();
        AddSources();
        if (query.Sort.IsEmpty) AddRuleEntries();
        else AddOrders(_terms.Value);
    }

    public List<PlanChoice> All { get; } = [];

    public double Matches { get; }

    /// <summary>The complete surveys that were consulted.</summary>
    public List<AttributeSurvey> Surveys { get; } = [];

    /// <summary>The part of its records that a plan reads if they come in the wanted order.</summary>
    private double Share => Math.Min(1, _wanted / Math.Max(Matches, 1));

    /// <summary>What a record costs that the plan of the rules finds by an index.</summary>
    private double ByIndex => Costs.Entry + Costs.Fetch + (_rule.TurnsTies ? Costs.Seek : 0) + Costs.Folding(_rule.Filter);

    private SearchPlan PlanOf(AccessPath path, SearchCondition? filter, bool descending) => new(_store.Table, path, filter, descending, []);

    /// <param name="start">What the plan costs before its first record.</param>
    /// <param name="reading">What reading all its records costs.</param>
    private void Add(SearchPlan plan, double start, double reading, double? early = null)
    {
        var cost = plan.SortInMemory.IsEmpty ? start + (early ?? reading * Share) : start + reading + Costs.Sorting(Matches, _wanted);
        All.Add(new PlanChoice(plan, cost, plan.Filter is null ? cost : Math.Max(cost, start + reading), [.. _assumed]));
        _assumed.Clear();
    }

    /// <summary>Adds a path whose records come in the order of their keys.</summary>
    /// <param name="each">What reading one of its records costs.</param>
    private void AddByKey(AccessPath path, double start, double records, double each) =>
        Add(Sorted(PlanOf(path, _query.Condition, _keysDescend)), start, records * (each + Costs.Testing(_query.Condition)));

    private SearchPlan Sorted(SearchPlan plan) => _terms is [] ? plan : plan with { Descending = false, TurnsTies = false, SortInMemory = _terms!.Value };

    private void AddRule()
    {
        var (start, reading) = CostOf(_rule.Path);
        Add(_rule, start, reading);
    }

    private (double Start, double Reading) CostOf(AccessPath path)
    {
        switch (path)
        {
            case AccessPath.ByKey:
                return (0, Costs.Fetch);
            case AccessPath.KeyScan scan:
                return (Costs.Seek, SizeOf(Stretch.OfRows(_store.Table.Id, scan.Range), scan.Range) * (Costs.Row + Costs.Folding(_rule.Filter)));
            case AccessPath.IndexScan scan:
                return (Costs.Seek, SizeOf(_store.Of(scan.Attribute, scan.Range), scan.Range) * ByIndex);
            case AccessPath.Union union:
                return (0, union.Branches.Select(branch => CostOf(branch.Path)).Sum(cost => cost.Start + cost.Reading));
            case AccessPath.Joined { Table: var related, Related.Filter: var filter }:
                var view = related.Scope.View(related.Relationship.Database);
                var found = SearchEstimates.Of(view, related.Other, filter);
                return (Costs.Seek, found * (Costs.Seek + Costs.Fetch + (Costs.Fetch * _rows / Math.Max(1, view.Count(related.Other, exact: false)))));
            default:
                return (Costs.Seek, _rows * ByIndex);
        }
    }

    private double SizeOf(Stretch stretch, IndexRange range) => range is { From: null, To: null } ? _rows : _sizes.Of(stretch);

    private void AddTable()
    {
        if (_rule.Path is not AccessPath.KeyScan { Range: { From: null, To: null } } || (_terms is [] && !_rule.SortInMemory.IsEmpty))
            AddByKey(new AccessPath.KeyScan(ValueRanges.All), Costs.Seek, _rows, Costs.Row);
        if (_query.Condition is not null || _terms is not [] || (_query.Offset == 0 && !_query.IsCounted)) return;
        var plan = PlanOf(new AccessPath.Entries(_store, [_store.AllRows]) { IsWhole = true }, null, _keysDescend);
        Add(plan, Costs.Seek, 0, _query.IsCounted ? 0 : Walking(_rows, Costs.Row, isFiltered: false));
    }

    private void AddSources()
    {
        var bySize = _sources.All.Count > 1 ? [.. _sources.All.OrderBy(_sizes.Of)] : _sources.All;
        foreach (var source in bySize)
        {
            var size = _sizes.Of(source);
            if (source is { Stretches: [{ Values: 0 }], Conditions: [SearchCondition.Comparison keys] })
                AddByKey(new AccessPath.KeyScan(ValueRanges.Of(keys)!.Value), Costs.Seek, size, Costs.Row);
            else if (source is { Stretches: [{ IsPoint: true, Values: > 0 }], Keys: [] })
                AddByKey(new AccessPath.Entries(_store, source.Stretches), Costs.Seek, size, Costs.Entry + Costs.FetchInOrder(size, _rows));
            else
                AddByKey(new AccessPath.Gathered(_store, [source]), Gathering(source), size, Costs.FetchInOrder(size, _rows));
            if (source.Attribute is not null) AddAlone(source, size);
        }

        foreach (var matched in _sources.Declared)
        {
            if (matched is { Prefix: not null, Source: { Stretches: [var only], Conditions.IsEmpty: false } }
                && (only.IsPoint || _query.AnyOrder) && _terms is [])
                AddEntries(new AccessPath.Entries(_store, [only]), Without(matched.Proven), _sizes.Of(only), _keysDescend, turnsTies: false);
        }

        if (bySize.Count > 1) AddTogether(bySize);
    }

    /// <summary>Takes further sources as long as walking each costs less than fetching the records that it rules out.</summary>
    private void AddTogether(List<KeySource> bySize)
    {
        List<KeySource> taken = [bySize[0]];
        var (start, left) = (Gathering(bySize[0]), _sizes.Of(bySize[0]));
        foreach (var source in bySize.Skip(1))
        {
            var share = Math.Min(1, _sizes.Of(source) / _rows);
            if (taken.Exists(one => one.Conditions.Any(part => KeySources.Has(source.Conditions, part)))) continue;
            if (taken.Exists(one => Repeats(one, source) || Repeats(source, one))) continue;
            if (Gathering(source) >= left * (1 - share) * Costs.FetchInOrder(left, _rows)) continue;
            taken.Add(source);
            (start, left) = (start + Gathering(source), left * share);
        }

        if (taken.Count > 1) AddByKey(new AccessPath.Gathered(_store, [.. taken]), start, left, Costs.FetchInOrder(left, _rows));
    }

    /// <summary>Two sources for the same column are not independent, so their intersection would save less than it seems to.</summary>
    private static bool Repeats(KeySource one, KeySource other) => one.Conditions is [SearchCondition.InIndex ranges]
        && other.Conditions.Any(part => ranges.Columns.Intersect(part is SearchCondition.InIndex more ? more.Columns : part.Attributes).Any());

    private double Gathering(KeySource source) => (source.Stretches.Length * Costs.Seek) + (_sizes.Of(source) * (Costs.Entry + Costs.Gather));

    private SearchCondition? Without(ImmutableArray<SearchCondition> proven) => proven.IsEmpty ? _query.Condition
        : AllOf(_sources.Parts.Where(part => part is not SearchCondition.InIndex && !KeySources.Has(proven, part)));

    private SearchCondition? AllOf(IEnumerable<SearchCondition> parts) => parts.ToImmutableArray() switch
    {
        [] => null,
        [var only] => only,
        var some => new SearchCondition.And(some) { Tick = _query.Condition?.Tick },
    };
}
