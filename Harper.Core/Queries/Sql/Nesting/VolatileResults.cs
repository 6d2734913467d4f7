using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// The results of the volatile calls of one row. Rewrites copy calls, and a formula is evaluated again after it has waited
/// for a subquery. A call is identified by its position in the statement, so it still runs only once.
/// </summary>
/// <param name="state">Given if the formulas may wait for subqueries.</param>
internal sealed class VolatileResults(StatementState? state = null)
{
    private readonly Dictionary<(int At, string Name), object?> _results = [];

    /// <summary>The formula continues with a null in place of a subquery's result, and may be in the wrong branch.</summary>
    private bool IsSpeculative => state?.Missing is not null;

    public static SqlFunction OncePerRow(SqlFunction function, Call call) => function with
    {
        Apply = (arguments, run) =>
        {
            if (run.VolatileResults is not { } row) return function.Apply(arguments, run);
            if (row._results.TryGetValue((call.At, call.Name), out var result) || row.IsSpeculative) return result;
            return row._results[(call.At, call.Name)] = function.Apply(arguments, run);
        },
    };

    /// <summary>Gives each evaluation its own results, unless it is part of a larger one.</summary>
    public static Formula Scoped(Formula formula, SqlRun run) =>
        row => run.VolatileResults is null ? new VolatileResults().Evaluate(formula, row, run) : formula(row);

    public object? Evaluate(Formula formula, object?[] row, SqlRun run)
    {
        run.VolatileResults = this;
        try
        {
            return formula(row);
        }
        finally
        {
            run.VolatileResults = null;
        }
    }
}
