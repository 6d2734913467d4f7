using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of a SELECT within a statement.</summary>
internal sealed class SelectSource(SelectPlan plan, SourceColumn[] columns, SqlRun run) : RowSource
{
    public override SourceColumn[] Columns => columns;

    public override long Estimate => plan.Tables.Length == 0 || plan.Groups is { Key.Length: 0 } ? 1 : Math.Min(plan.Limit ?? base.Estimate, base.Estimate);

    public override IEnumerable<object?[]> Steps => PlanSteps.Of(plan, null);

    public override IAsyncEnumerable<object?[]> ReadAsync()
    {
        // Names from WITH can stack more steps than any nesting, and an overflow of the stack would end the process.
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw OperationError.Bad("Too many SELECTs and joins of this statement read from each other");
        return plan.Limit == 0 ? AsyncEnumerable.Empty<object?[]>() : SelectRows.Of(plan, run);
    }
}
