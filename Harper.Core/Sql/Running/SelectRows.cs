using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>Runs a plan. Each step pulls rows from the one before it, so a statement reads no more than its answer needs.</summary>
internal static class SelectRows
{
    public static IAsyncEnumerable<object?[]> Of(SelectPlan plan, SqlRun run)
    {
        if (plan.Final is { } final) return FinalAsync(final, run);
        var rows = plan.Tables is [var first, ..] ? new TableRows(first, plan.Width, run).ReadAsync(first.Query) : AsyncEnumerable.Repeat(new object?[plan.Width], 1);
        if (plan.KeySlot is { } key)
            rows = SortAsync(rows.Select(object?[] (row) => [.. row, row[key]]), new RowSorter([default], keep: null, run), run).Select(row => row[..^1]);
        foreach (var table in plan.Tables.Skip(1)) rows = new JoinedRows(table, plan.Width, run).To(rows);
        if (plan.Filter is not null) rows = rows.Where(row => Formulas.Holds(plan.Filter, row));
        if (plan.AfterJoins is { } afterJoins) rows = afterJoins(rows);
        if (plan.Groups is { } groups) rows = new GroupedRows(groups, plan.Width, run).OfAsync(rows).Where(row => Formulas.Holds(groups.Having, row));
        if (plan.AfterGroups is { } afterGroups) rows = afterGroups(rows);
        rows = rows.Select(row => Project(plan.Values, row, run));
        if (plan.Distinct) rows = new GroupedRows(new GroupPlan([.. plan.Names.Select((_, column) => Formulas.Slot(column))], [], null), plan.Values.Length, run).OfAsync(rows);
        if (plan.Sort.Length > 0) rows = SortAsync(rows, new RowSorter(plan.Sort, plan.Offset + plan.Limit, run), run);
        return plan is { Limit: null, Offset: 0 } ? rows : PageAsync(rows, plan.Offset, plan.Limit ?? long.MaxValue);
    }

    public static object?[] Project(Formula[] values, object?[] row, SqlRun run)
    {
        var projected = Formulas.Evaluate(values, row);
        foreach (var value in projected) run.Make(SqlValue.Size(value));
        return projected;
    }

    private static async IAsyncEnumerable<object?[]> FinalAsync(Func<ValueTask<SelectPlan>> final, SqlRun run)
    {
        await foreach (var row in Of(await final().ConfigureAwait(false), run).ConfigureAwait(false)) yield return row;
    }

    private static async IAsyncEnumerable<object?[]> SortAsync(IAsyncEnumerable<object?[]> rows, RowSorter sorter, SqlRun run)
    {
        await foreach (var row in rows.ConfigureAwait(false)) sorter.Add(row);
        foreach (var row in sorter.InOrder())
        {
            await run.NextRowAsync().ConfigureAwait(false);
            yield return row;
        }
    }

    private static async IAsyncEnumerable<object?[]> PageAsync(IAsyncEnumerable<object?[]> rows, long skip, long take)
    {
        await foreach (var row in rows.ConfigureAwait(false))
        {
            if (skip-- > 0) continue;
            yield return row;
            if (--take == 0) yield break;
        }
    }
}
