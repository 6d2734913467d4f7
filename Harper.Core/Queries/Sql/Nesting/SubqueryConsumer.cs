using Harper.Core.Operations;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>What becomes of a row of a subquery in which some columns cannot be evaluated.</summary>
internal enum FailedRow
{
    Raise,

    /// <summary>An outer condition on the other columns rejects the row.</summary>
    Drop,

    /// <summary>No outer query reads those columns.</summary>
    Keep,
}

/// <summary>
/// The query that reads a view or a subquery in FROM. PostgreSQL merges the two, and so never evaluates a column for a row that
/// the outer query does not need. Here the subquery runs first, and asks its consumer before it raises an error.
/// </summary>
/// <param name="plan">Of the subquery.</param>
/// <param name="slots">For each column the consumer's slot, or -1.</param>
/// <param name="width">Of the consumer's rows.</param>
internal sealed class SubqueryConsumer(SelectPlan plan, int[] slots, int width, RowWish wish, SqlRun run)
{
    private RowFormula[] Filters => field ??= RowFormula.Of(Conditions.Split(wish.Filter), new Formulas(run));

    /// <param name="columns">The output of the subquery, followed by its sort keys.</param>
    /// <param name="failed">The positions of those that have no value.</param>
    public FailedRow Decide(object?[] columns, List<int> failed)
    {
        if (plan.Distinct || plan.AfterPage is not null || failed.Exists(column => column >= slots.Length)) return FailedRow.Raise;
        var missing = failed.Select(column => slots[column]).Where(slot => slot >= 0).ToHashSet();
        if (missing.Count == 0) return FailedRow.Keep;

        var row = new object?[width];
        for (var column = 0; column < slots.Length; column++)
            if (slots[column] >= 0) row[slots[column]] = columns[column];
        var outcome = Consume(row, missing);

        // No condition can be applied before a LIMIT.
        return outcome == FailedRow.Drop && plan is not { Limit: null, Offset: 0 } ? FailedRow.Raise : outcome;
    }

    private static bool TryEvaluate(RowFormula formula, object?[] row, HashSet<int> missing, out object? value)
    {
        value = null;
        if (missing.Overlaps(formula.Slots) || formula.Source.Parts().Any(IsUnrepeatable)) return false;
        try
        {
            value = formula.General(row);
            return true;
        }
        catch (OperationError error) when (PgError.IsDataException(error))
        {
            return false;
        }

        static bool IsUnrepeatable(Expression part) => Formulas.IsVolatile(part) || part is Call { Detail: SlotValue };
    }

    private FailedRow Consume(object?[] row, HashSet<int> missing)
    {
        var passes = true;
        foreach (var filter in Filters)
        {
            if (!TryEvaluate(filter, row, missing, out var value)) passes = false;
            else if (SqlValue.Truth(value) != true) return FailedRow.Drop;
        }
        return passes && wish.Consumer is { } outer ? outer.Project(row, missing) : FailedRow.Raise;
    }

    /// <summary>Follows the row through a view of a view.</summary>
    private FailedRow Project(object?[] row, HashSet<int> missing)
    {
        if (plan is not { Filter: null, Groups: null, AfterJoins: null, AfterGroups: null }) return FailedRow.Raise;
        var columns = new object?[plan.Values.Length];
        List<int> failed = [];
        for (var column = 0; column < columns.Length; column++)
            if (!TryEvaluate(plan.Values[column], row, missing, out columns[column])) failed.Add(column);
        return Decide(columns, failed);
    }
}
