using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Says roughly how many records match a condition.</summary>
internal static class SearchEstimates
{
    /// <summary>Long enough for a range that lies within a few blocks of a file, whose bytes the store cannot tell.</summary>
    private const int Probe = 128;

    public static double Of(IReadView view, TableDefinition table, SearchCondition? condition)
    {
        if (condition is null) return view.Count(table, exact: false);
        if (view.LayersOf(view.Catalog.Find(table.Name) ?? table) is not [.., var store]) return view.Count(table, exact: false) * 0.1;
        using var sizes = new StretchSizes(store) { Probe = Probe };
        return ReadRules.Of(store.Table).Estimate(view, store, new KeySources(store, condition, sizes).Matches());
    }
}
