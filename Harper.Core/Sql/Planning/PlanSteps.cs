using Harper.Core.Search;

namespace Harper.Core.Sql.Planning;

/// <summary>The answer of EXPLAIN: a row for each step of a plan.</summary>
internal static class PlanSteps
{
    public static readonly string[] Columns = ["step", "table", "how"];

    public static IEnumerable<object?[]> Of(SelectPlan? plan, SqlTarget? target)
    {
        foreach (var step in plan is null ? [] : Reading(plan)) yield return step;
        if (target is not null) yield return [target.Mode.ToString().ToLowerInvariant(), $"{target.Database}.{target.Table}", "one transaction"];
    }

    private static IEnumerable<object?[]> Reading(SelectPlan plan)
    {
        foreach (var (number, table) in plan.Tables.Index())
        {
            var (source, definition) = table.Table;
            foreach (var step in table.Table.Rows?.Steps ?? []) yield return step;
            var search = table.Table.Rows is not null ? "its rows" : PlanText.Of(SearchPlanner.Plan(definition, table.Query));
            var name = table.Table.Rows is null ? $"{source.Database}.{source.Table}" : source.Alias ?? source.Table.Value;
            var how = number == 0 ? search
                : table.Lookup is var (field, _) ? $"{(field.Name == definition.PrimaryKey ? "by key" : $"index {field.Name}")}, for each row"
                : $"{search}, {(table.LeftKey.Length > 0 ? "matched by hash" : "compared with every row")}";
            yield return [number == 0 ? "read" : $"{source.Join.ToString().ToLowerInvariant()} join", name, how];
            if (number == 0 && plan.KeySlot is not null) yield return ["sort", null, "by key"];
        }
        if (plan.Filter is not null) yield return ["filter", null, "each joined row"];
        if (plan.Groups is { } groups) yield return ["group", null, groups.Key.Length == 0 ? "all rows into one" : "by hash"];
        foreach (var step in plan.InnerSteps) yield return step;
        if (plan.Distinct) yield return ["distinct", null, "by hash"];
        if (plan.Sort.Length > 0) yield return ["sort", null, plan.Limit is null ? "all rows" : $"keeping the first {plan.Offset + plan.Limit}"];
        if (plan.Limit is not null || plan.Offset > 0) yield return ["limit", null, $"skip {plan.Offset}, take {plan.Limit?.ToString() ?? "all"}"];
    }
}
