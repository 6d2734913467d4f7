using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Says roughly how many records match a condition.</summary>
internal static class SearchEstimates
{
    public static double Of(IReadView view, TableDefinition table, SearchCondition? condition) => view.Count(table, exact: false) * (condition is null ? 1 : 0.1);
}
