using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>Chooses among the plans that other nodes can help with: one range of one index. The records of this node stand as a sample for all.</summary>
internal static class SpreadPlans
{
    /// <summary>A sort of a spread table has no way out, so it is taken on only for a page.</summary>
    private const int MostSorted = 1000;

    public static SearchPlan Choose(TableStore store, SearchQuery query, SearchPlan rule, StretchSizes sizes)
    {
        if (query.Condition is not SearchCondition.And all || rule.Path is not AccessPath.IndexScan first) return rule;
        var (best, least) = (rule, sizes.Of(store.Of(first.Attribute, first.Range)) / 2);
        foreach (var part in all.Parts.OfType<SearchCondition.Comparison>().Take(16))
        {
            var plan = SearchPlanner.Plan(store.Table, query with { Condition = part }) with { Filter = all };
            var size = plan.Path is AccessPath.IndexScan { Range: not { From: null, To: null } } scan ? sizes.Of(store.Of(scan.Attribute, scan.Range)) : least;
            if (size >= least) continue;
            var isPage = size * 8 < MostSorted || query.Limit + (long)query.Offset <= MostSorted;
            if (query.Sort.IsEmpty && !query.AnyOrder && !(RuleOrder.IsByKey(rule.Path) && RuleOrder.IsByKey(plan.Path)))
            {
                if (!isPage || RuleOrder.Of(rule) is not { } terms) continue;
                plan = plan with { SortInMemory = terms.IsEmpty ? [new SortTerm([store.Table.PrimaryKey], query.Reverse) { IsKey = true }] : terms };
            }

            if (!plan.SortInMemory.IsEmpty && rule.SortInMemory.IsEmpty && (!isPage || (query.Limit is not null && size * 8 >= MostSorted))) continue;
            (best, least) = (plan, size);
        }

        return best;
    }
}
