using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>Plans a selective search of a table that has write intents: each layer's best index gives keys, and the view their rows.</summary>
internal static class LayerPlanner
{
    /// <summary>The most keys in place of a scan of the whole table, and in place of a range that may end early.</summary>
    private const int MaxKeys = 20_000, MaxKeysBesideRange = 512;

    /// <summary>Null if the plan of the rules is as good.</summary>
    public static SearchPlan? Plan(TableStore[] layers, SearchQuery query, SearchPlan rule)
    {
        if (layers.Length < 2 || query.Condition is null || RuleOrder.Wanted(query, rule) is not ({ } terms, var keysDescend)) return null;
        var most = rule.Path is AccessPath.KeyScan { Range: { From: null, To: null } } ? MaxKeys : MaxKeysBesideRange;
        var (keys, text) = (new KeyList(), "");
        foreach (var store in layers)
        {
            // Statistics have no row count for hidden tables, and the estimates need one.
            var layer = store with { Rows = store.StoredCount() };
            using var sizes = new StretchSizes(layer);
            var source = new KeySources(layer, query.Condition, sizes, query.MayRead).All.MinBy(sizes.Of);
            if (source is null || sizes.Of(source) > most || !TryGather(layer, source, keys, most)) return null;
            text = source.Text;
        }

        keys.Sort();
        return new SearchPlan(rule.Table, new AccessPath.Listed(keys, text), query.Condition, terms.IsEmpty && keysDescend, terms)
        {
            Estimate = keys.Count,
            WhenFull = rule.SortInMemory.IsEmpty ? rule : null,
        };
    }

    private static bool TryGather(TableStore layer, KeySource source, KeyList keys, int most)
    {
        foreach (var key in source.Keys) keys.Add(key.Span);
        using var cursors = new StoreCursors(layer);
        foreach (var stretch in source.Stretches)
        {
            for (var walk = new EntryWalk(cursors.Of(stretch), stretch); walk.MoveNext(); keys.Add(walk.Key))
                if (keys.Count >= most) return false;
        }

        return true;
    }
}
