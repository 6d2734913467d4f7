using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Chooses the plan that a search runs with.</summary>
internal static class CostPlanner
{
    public static SearchPlan Plan(IReadView view, TableDefinition table, SearchQuery query) => SearchPlanner.Plan(view.Catalog.Find(table.Name) ?? table, query);
}
