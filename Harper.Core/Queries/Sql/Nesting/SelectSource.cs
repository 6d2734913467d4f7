using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of a SELECT within a statement.</summary>
internal sealed class SelectSource(SelectPlan plan, SourceColumn[] columns, SqlRun run) : RowSource
{
    private long? _estimate;

    public override SourceColumn[] Columns => columns;

    public override long Estimate => _estimate ??= Guess();

    public override IEnumerable<object?[]> Steps => PlanSteps.Of(Checked, null);

    private SelectPlan Checked
    {
        get
        {
            StatementState.CheckStack();
            return plan;
        }
    }

    public override IAsyncEnumerable<object?[]> ReadAsync() => plan.Limit == 0 ? AsyncEnumerable.Empty<object?[]>() : SelectRows.Of(Checked, run);

    private long Guess()
    {
        if (Checked is not { Tables: [.., var last], Groups: not { Key.Length: 0 } }) return 1;
        var rows = (last.Estimate ?? JoinPlanner.SizeOf(last).Rows) / (plan.Groups is null ? 1 : 10);
        return (long)Math.Clamp(Math.Min(rows, plan.Limit ?? rows), 1, 1e12);
    }
}
