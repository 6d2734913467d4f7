using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Nesting;

/// <summary>What all SELECTs of one run of a statement share.</summary>
internal sealed class StatementState(SqlRun run)
{
    /// <summary>An alias or the subject of a CASE counts each time it is used, because nesting them multiplies the work.</summary>
    private const int MaxParts = 200_000;

    /// <summary>Each step that waits or pulls a row is on the stack with all below it, also later than <see cref="CheckStack"/> looks.</summary>
    private const int MaxHeight = 500;

    private int _parts;

    /// <summary>The longest chain of steps that the SELECT which is being bound reads from.</summary>
    private int _height;

    public SqlRun Run => run;

    /// <summary>For rows and answers that are kept while other SELECTs begin and end.</summary>
    public RowRoom Kept { get; } = new(run);

    /// <summary>A SELECT is being planned just before it runs, so outer values and the answers of its first sub-selects are constants.</summary>
    public bool KnowsValues { get; private set; }

    /// <summary>The sub-select whose answer a formula needed and did not have. That formula's result means nothing.</summary>
    public SubSelect? Missing { get; set; }

    /// <summary>How many volatile calls have been bound so far.</summary>
    public int VolatileCalls { get; set; }

    /// <summary>How many of them are calls of user-defined functions.</summary>
    public int CallsWithSideEffects { get; set; }

    /// <summary>All stored tables that the statement reads.</summary>
    public List<BoundTable> Tables { get; } = [];

    /// <summary>
    /// Expressions, joins and names from WITH each have their limit, but together they could overflow the stack, which would end the process.
    /// </summary>
    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw OperationError.Bad("The SELECTs of this statement are nested too deep: use fewer");
    }

    public void CountParts(int at, int parts)
    {
        CheckStack();
        run.Host.CheckDeadline();
        if ((_parts += parts) > MaxParts) throw run.Text.Invalid(at, $"a statement has at most {MaxParts} columns, values and operators");
    }

    /// <summary>Binds rows, and tells how long the longest chain of steps is that makes them.</summary>
    public (RowSource Rows, int Height) Measure(Func<RowSource> bind)
    {
        (var beside, _height) = (_height, 0);
        var measured = (bind(), _height);
        Reach(beside);
        return measured;
    }

    /// <summary>The SELECT that is being bound reads rows of this height.</summary>
    public void Reach(int height) => _height = Math.Max(_height, height);

    /// <summary>Puts the steps of a SELECT on top of all that it reads.</summary>
    public void AddSteps(int steps)
    {
        if ((_height += steps) > MaxHeight)
            throw OperationError.Bad($"SELECTs that read each other have at most {MaxHeight} steps, one for each SELECT, table and window function: use fewer");
    }

    public SelectPlan WithValues(Func<SelectPlan> plan, bool knows = true)
    {
        (var before, KnowsValues) = (KnowsValues, knows);
        try
        {
            return plan();
        }
        finally
        {
            KnowsValues = before;
        }
    }

    /// <summary>
    /// Formulas cannot wait, so one that misses an answer is computed again after that sub-select has run. A branch that is not taken runs none.
    /// </summary>
    public async ValueTask<object?> EvaluateAsync(Formula formula, object?[] row, VolatileResults? results)
    {
        while (true)
        {
            try
            {
                var value = results is null ? formula(row) : results.Evaluate(formula, row, run);
                if (Missing is null) return value;
            }
            catch (OperationError) when (Missing is not null)
            {
                // The formula went on with a null in place of the answer.
            }
            (var missing, Missing) = (Missing, null);
            await missing.RunAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Hands each row to a reader until it returns false. What sorts and joins still hold when they are left early is given back.</summary>
    /// <param name="end">Ends what the reader began, such as a sort.</param>
    public async ValueTask ReadAsync(RowSource source, Func<object?[], bool> take, Func<ValueTask>? end = null)
    {
        var others = run.Held - Kept.Bytes;
        try
        {
            await foreach (var row in source.ReadAsync().ConfigureAwait(false))
                if (!take(row)) break;
            if (end is not null) await end().ConfigureAwait(false);
        }
        finally
        {
            run.Hold(others + Kept.Bytes - run.Held);
        }
    }
}
