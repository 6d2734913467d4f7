using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of a SELECT within a statement.</summary>
internal sealed class SelectSource(SelectPlan plan, SourceColumn[] columns, SqlRun run) : RowSource
{
    /// <summary>A SELECT that runs for each outer row is narrowed once for each reader, and only by the columns that this one reads.</summary>
    private readonly List<(int[] Slots, SelectPlan Plan)> _narrowed = [];

    private long? _estimate;
    private double? _records;

    /// <summary>What the plan was made from; null: it cannot be planned in another way.</summary>
    public BoundSelect? Select { get; init; }

    public override double Records => _records ??= Checked.Tables.Select(table => run.Sizes.Weight(table.Table)).DefaultIfEmpty().Max();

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

    public override IEnumerable<object?> Coming(int column, int most) =>
        Select is { UsesOuter: true } ? Select.Binder.Coming.Of(Select.Items[column].Value, most) : [];

    public override double Values(int column) =>
        Select?.Items[column].Value is Field field ? Math.Min(Estimate, run.Sizes.Values(Select.Binder.Tables[field.Table], field)) : 0;

    public override IEnumerable<object?[]> StepsFor(int[] slots, RowWish wish) =>
        Checked.Final is null ? PlanSteps.Of(Narrowed(slots, wish), null) : Steps;

    public override IAsyncEnumerable<object?[]> ReadAsync() => plan.Limit == 0 ? AsyncEnumerable.Empty<object?[]>() : SelectRows.Of(Checked, run);

    public override IEnumerable<Task?> Read(Cell[] row, int[] slots, RowWish? wish)
    {
        if (Checked.Limit == 0) return [];
        if (Select is not { UsesOuter: true }) return SelectRows.Into(Narrowed(slots, wish), row, slots, wish, run);
        var own = _narrowed.Find(known => known.Slots.AsSpan().SequenceEqual(slots)).Plan;
        if (own is null) _narrowed.Add((slots, own = Narrowed(slots, wish)));
        return SelectRows.Into(own, row, slots, wish, run);
    }

    private SelectPlan Narrowed(int[] slots, RowWish? wish) =>
        wish is not null && Select is not null && TableSizes.IsLarge(Records) && Narrowing.Of(Select, slots, wish) is { } less ? LatePlan.Of(less) : plan;

    private long Guess()
    {
        if (Checked is not { Tables: [.., var last], Groups: not { Key.Length: 0 } }) return 1;
        var rows = (last.Estimate ?? run.Sizes.Of(last, TableSizes.IsLarge(Records)).Rows) / (plan.Groups is null ? 1 : 10);
        if (Select is { UsesOuter: true } tied && new OuterTies(tied).Searched is { } key && tied.Binder.Tables[key.Table] is var table)
            rows = Math.Min(rows, run.Sizes.Values(table, key) is > 0 and var values ? run.Sizes.Records(table) / values : rows);
        return (long)Math.Clamp(Math.Min(rows, plan.Limit ?? rows), 1, 1e12);
    }
}
