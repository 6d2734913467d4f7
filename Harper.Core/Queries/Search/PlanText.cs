namespace Harper.Core.Search;

/// <summary>Says in a few words how a search finds its records, for whoever wonders why it is slow.</summary>
public static class PlanText
{
    public static string Of(SearchPlan plan) =>
        Of(plan.Path) + (plan.SortInMemory.IsEmpty ? "" : ", sorted in memory") + (plan.Then is { } next ? $", then {Of(next)}" : "");

    /// <summary>The same for a search that has not run.</summary>
    internal static string Of(IQueryScope scope, Identity.DatabaseName database, Schema.TableDefinition table, SearchQuery query)
    {
        var view = scope.View(database);
        if (RuledView.Within(view, table, query) is { } ruled) return RuledSearch.PlanOf(ruled, table);
        var plan = CostPlanner.Plan(view, table, query with { MayRead = name => scope.MayRead(database, table, name) });
        return query.Near?.IndexFor(query, plan, view) is null ? Of(plan) : query.Near.Text;
    }

    private static string Of(AccessPath path) => path switch
    {
        AccessPath.ByKey => "by key",
        AccessPath.KeyScan { Range: { From: null, To: null } } => "whole table",
        AccessPath.KeyScan => "range of keys",
        AccessPath.IndexScan scan => $"index {scan.Attribute.Name}",
        AccessPath.Ordered ordered => $"index {ordered.Attribute.Name} in order",
        AccessPath.Merged { Scan: var scan } => $"{scan.Text} on the replicas" + scan.Obstacle switch
        {
            ScanObstacle.NoIndex => " (not all can use it)",
            ScanObstacle.Unsettled => " (records are on their way)",
            ScanObstacle.OddRecord => " (a record has no place in its order)",
            _ => "",
        },
        AccessPath.Nearest near => near.Search.Text,
        AccessPath.Entries { Parts: [{ Values: 0 }], IsWhole: var isWhole } => isWhole ? "whole table" : "range of keys",
        AccessPath.Entries entries => $"index {entries.Parts[0].Name}{(entries.Cover is null ? "" : " alone")}",
        AccessPath.Gathered gathered => string.Join(" and ", gathered.Sources.Select(source => source.Text)),
        AccessPath.Layered layered => $"index {layered.Scan.Spans.Name}",
        AccessPath.Listed listed => listed.Text,
        AccessPath.Joined joined => $"related records ({Of(joined.Related)})",
        AccessPath.Union union => string.Join(" or ", union.Branches.Select(branch => Of(branch.Path)).Distinct()),
        _ => path.GetType().Name,
    };
}
