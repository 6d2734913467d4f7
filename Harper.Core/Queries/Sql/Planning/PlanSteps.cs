using Harper.Core.Search;
using Harper.Core.Sql.Running;

namespace Harper.Core.Sql.Planning;

/// <summary>The answer of EXPLAIN: a row for each step of a plan.</summary>
internal static class PlanSteps
{
    public static readonly string[] Columns = ["step", "table", "how"];

    /// <summary>
    /// Those of EXPLAIN ANALYZE: the rows that a step was expected to give, those that it gave, and the records or entries that it looked at.
    /// </summary>
    public static readonly string[] AnalyzedColumns = [.. Columns, "estimate", "rows", "read"];

    public static IEnumerable<object?[]> Of(SelectPlan? plan, SqlTarget? target)
    {
        foreach (var step in plan is null ? [] : Reading(plan.Expected?.Invoke() ?? plan, notes: null)) yield return step;
        if (target is not null) yield return [target.Mode.ToString().ToLowerInvariant(), $"{target.Database}.{target.Table}", "one transaction"];
    }

    /// <summary>The steps of a plan that has run. Those of its sub-selects have no figures.</summary>
    public static IEnumerable<object?[]> Analyzed(SelectPlan plan, StepNotes notes) =>
        Reading(plan, notes).Select(step => step.Length < AnalyzedColumns.Length ? [.. step, null, null, null]
            : plan.Tables is [var any, ..] && any.Run.Host.Scope.HidesRows ? [.. step[..Columns.Length], null, .. step[(Columns.Length + 1)..]] : step);

    private static IEnumerable<object?[]> Reading(SelectPlan plan, StepNotes? notes)
    {
        var (rows, isOnReplicas) = (1d, plan.OnReplicas is not null && notes?.Of(plan, "group").IsOfHolders != false);
        foreach (var (place, table) in plan.Tables.Index())
        {
            foreach (var step in StepsOfSource(table)) yield return step;
            var (source, note) = (table.Table.Source, notes?.Of(table));
            var name = table.Table.Rows is null ? $"{source.Database}.{source.Table}" : source.Alias ?? source.Table.Value;
            var how = isOnReplicas ? Sharing.PlacedSteps.OfJoined(plan.OnReplicas!, table) : How(plan, table, place, note);
            object?[] read = [place == 0 ? "read" : $"{table.Kind.ToString().ToLowerInvariant()} join", name, how];
            if (note is not null) rows = table.Estimate ?? table.Run.Sizes.Of(table, samples: false).Rows;
            yield return note is null || isOnReplicas ? read
                : [.. read, Math.Round(rows), (double)note.Rows, table.Table.Rows is null ? (double)note.Read : null];
        }
        if (plan.Filter is not null) yield return Step("filter", "each joined row", rows / 3);
        if (plan.KeySlots.Length > 0) yield return Step("sort", "by key", rows, "keys");
        if (plan.GroupLimit is { Groups: var groups }) yield return Step("group limit", $"the rows of the first {groups} values", rows);
        var merged = isOnReplicas ? ", on the replicas, merged here" : "";
        if (plan.Groups is { Key.Length: var keys })
            yield return keys == 0 ? Step("group", $"all rows into one{merged}", 1) : Step("group", $"by hash{merged}", rows / 10);
        foreach (var step in plan.InnerSteps) yield return step;
        if (plan.Distinct) yield return Step("distinct", "by hash", rows / 10);
        var wanted = plan.SortsEarly ? null : plan.Offset + plan.Limit;
        var sorting = plan.PresortedTerms > 0 ? "incremental" : wanted is null ? "all rows" : $"keeping the first {wanted}";
        if (plan.Sort.Length > 0) yield return Step("sort", sorting, Math.Min(rows, wanted ?? rows));
        if (plan.Limit is not null || plan.Offset > 0)
            yield return Step("limit", $"skip {plan.Offset}, take {plan.Limit?.ToString() ?? "all"}", Math.Clamp(rows - plan.Offset, 0, plan.Limit ?? rows));

        object?[] Step(string step, string how, double estimate, string? noted = null) =>
            notes is null ? [step, null, how] : [step, null, how, Math.Ceiling(rows = estimate), (double)notes.Of(plan, noted ?? step).Rows, null];
    }

    private static IEnumerable<object?[]> StepsOfSource(TablePlan table)
    {
        if (table.Table.Rows is not { } rows) return [];
        if (!table.Run.IsTyped || table is { Filter: null, Top: null }) return rows.Steps;
        var wish = new RowWish(table.Filter?.Source, [], table.TakesAnyOrder) { Top = table.Top };
        return rows.StepsFor(Array.ConvertAll(rows.Columns, column => table.SlotOf(column.Name)), wish);
    }

    private static string How(SelectPlan plan, TablePlan table, int place, StepNote? note)
    {
        var (source, definition) = table.Table;
        var search = table.Table.Rows is not null ? "its rows" : PlanText.Of(table.Run.Host.Scope, source.Database, definition, table.Query);
        search += Sharing.PlacedSteps.OfReading(plan, table, note);
        if (place == 0 && table.IndexLookup is null) return search;
        var once = $"{search}, {(table.LeftKey.Length > 0 ? "matched by hash" : "compared with every row")}";
        if (table.TakesFirst) once += " up to the first partner";
        if (table.Method == JoinMethod.RightFirst) return $"{once}, read first";
        if (table.Method == JoinMethod.LeftFirst) return $"{once}, for the keys of the rows so far{Sharing.PlacedSteps.OfKeys(table)}";
        if ((table.IndexLookup?.Index.Name ?? table.Lookup?.Field.Name) is not { } index) return once;
        var each = index == definition.PrimaryKey ? "by key, for each row" : $"index {index}, for each row";
        return note is { IsHashed: true } ? $"{each}, then {once}" : each;
    }
}
