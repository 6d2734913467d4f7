using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>Reads a <see cref="RowSource"/> into its slots of the row. If it gives no key, the number of a row stands in for that.</summary>
internal static class ComputedRows
{
    /// <summary>The rows that pass the filter and the sieves.</summary>
    public static IEnumerable<Task?> Of(TablePlan plan, Cell[] row, KeySieve[] sieves, SqlRun run, Nesting.SubqueryConsumer? consumer = null)
    {
        var (source, key, number) = (plan.Table.Rows!, plan.SlotOf(plan.Table.Definition.PrimaryKey), 0d);
        var slots = new int[source.Columns.Length];
        for (var column = 0; column < slots.Length; column++) slots[column] = plan.SlotOf(source.Columns[column].Name);
        var isNumbered = key >= 0 && !slots.Contains(key);
        var wish = new RowWish(plan.Filter?.Source, sieves, plan.TakesAnyOrder) { Consumer = consumer, Top = plan.Top };
        foreach (var wait in source.Read(row, slots, wish))
        {
            if (wait is null && run.NextRow() is { } pause) yield return pause;
            if (wait is null && isNumbered) row[key] = Cell.Of(number++);
            if (wait is not null || RowFlow.Passes(row, plan.Filter?.Cells, sieves)) yield return wait;
        }
    }
}
