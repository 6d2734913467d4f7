using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Core.Vectors;

/// <summary>What an index of vectors can do for a search. The search's own condition and sort say all the same, so every other plan is right too.</summary>
/// <param name="Within">No record that is farther away matches.</param>
/// <param name="IsOrder">The search wants the nearest first, and records of the same distance by their keys.</param>
internal sealed record NearSearch(DistanceTo Distance, double Within, bool IsOrder)
{
    /// <summary>A guess at how many records a threshold finds.</summary>
    private const double UsuallyWithin = 20;

    /// <summary>A longer page is not measured ahead, since its reader may stop early.</summary>
    private const int LongestPage = 256;

    /// <summary>No record may be missed, however many vectors there are. Searches of spread tables promise that.</summary>
    public bool IsExact { get; init; }

    /// <summary>How many of the nearest matches are wanted; 0: that is not known.</summary>
    public long Page { get; init; }

    /// <summary>How the plan through the index is named.</summary>
    public string Text => $"vectors {Distance.Path[0]}";

    /// <summary>The records without a vector follow the others, in the order of their keys.</summary>
    public bool KeepsOthers { get; init; }

    /// <summary>
    /// Completes a bound search. A sort by distance leaves out the records that have no vector, and a threshold without a sort gives the nearest first.
    /// </summary>
    public static SearchQuery Complete(SearchQuery query)
    {
        var thresholds = Thresholds(query.Condition).ToList();
        var first = query.Sort.IsEmpty ? null : query.Sort[0].Distance;
        if (thresholds.Count == 0 && first is null) return query;
        if (query.Sort.IsEmpty) query = query with { Sort = [Term(first = thresholds[0].Distance, descending: false)] };
        var isOrder = first is not null
            && query is { Reverse: false, Sort: [{ Descending: false }] or [{ Descending: false }, { IsKey: true, Descending: false }] };
        var distance = isOrder || thresholds.Count == 0 ? first! : thresholds[0].Distance;
        var within = thresholds.Where(one => one.Distance.IsSame(distance)).Select(one => one.Bound).DefaultIfEmpty(double.PositiveInfinity).Min();
        if (first is not null && !thresholds.Exists(one => one.Distance.IsSame(first)))
        {
            SearchCondition hasVector = new SearchCondition.Near(first, double.PositiveInfinity, IsInclusive: true);
            query = query with
            {
                Condition = query.Condition switch
                {
                    null => hasVector,
                    SearchCondition.And all => all with { Parts = all.Parts.Add(hasVector) },
                    var one => new SearchCondition.And([one, hasVector]),
                },
            };
        }
        return isOrder || (thresholds.Count > 0 && !query.Reverse) ? query with { Near = new NearSearch(distance, within, isOrder) } : query;
    }

    /// <summary>The path names the distance, so that nobody takes the term for the order of the attribute itself.</summary>
    public static SortTerm Term(DistanceTo distance, bool descending) =>
        new(distance.Path.Add(DistanceTo.Name), descending) { Value = distance.Encoded, Distance = distance };

    /// <summary>The index that can serve the search; null: there is none, or the ordinary plan reads less.</summary>
    public (VectorIndex Index, long Commit)? IndexFor(SearchQuery query, SearchPlan ordinary, IReadView view) =>
        IndexOf(view, ordinary.Table) is { } found && IsWide(query, ordinary, view) ? found : null;

    /// <summary>The index of this node for the distance, and a commit that the view surely has.</summary>
    public (VectorIndex Index, long Commit)? IndexOf(IReadView view, TableDefinition table) =>
        Distance is { Path: [var attribute], Computed: null } && view.VectorsOf(table) is var (vectors, commit)
            && vectors.Find(attribute, Distance.Measure) is { } index ? (index, commit) : null;

    /// <summary>The plan that reads through sketches, in place of the given one; null: they say nothing about the target.</summary>
    public SearchPlan? Plan(SearchPlan ordinary, SearchQuery query, Sketches sketches)
    {
        if (SketchedTarget.Of(sketches.Space, Distance.Target) is not { } target) return null;
        var page = IsOrder ? (query.Limit + (long)query.Offset) ?? 0 : 0;

        // Without a page, a search in order may need every record, for itself or for a later filter.
        var isExact = IsExact || page > LongestPage || (page == 0 && (query.Expected is not null || double.IsPositiveInfinity(Within)));
        var path = new AccessPath.Nearest(this with { Page = isExact ? 0 : page, IsExact = isExact }, sketches, target);
        return new SearchPlan(ordinary.Table, path, query.Condition, false, IsOrder ? [] : query.Sort) { Watch = ordinary.Watch };
    }

    private static IEnumerable<SearchCondition.Near> Thresholds(SearchCondition? condition) => condition switch
    {
        SearchCondition.Near near => [near],
        SearchCondition.And all => all.Parts.SelectMany(Thresholds),
        _ => [],
    };

    /// <summary>If a condition finds m of n records, another index reads these m, and that of the vectors about n / m for each record that is wanted.</summary>
    private bool IsWide(SearchQuery query, SearchPlan plan, IReadView view)
    {
        if (plan.Path is AccessPath.KeyScan { Range: { From: null, To: null } }) return true;
        var found = SearchEstimates.Of(view, plan.Table, query.Condition);
        var wanted = IsOrder ? (query.Limit + (double)query.Offset) ?? query.Expected : null;
        return found * found > (wanted ?? (double.IsFinite(Within) ? UsuallyWithin : double.PositiveInfinity)) * view.Count(plan.Table, exact: false);
    }
}
