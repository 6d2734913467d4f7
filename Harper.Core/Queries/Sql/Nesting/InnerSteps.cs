using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Moves windows, volatile calls and what needs a sub-select for each row out of the clauses of a SELECT into steps. The rest can be planned as if plain.
/// </summary>
internal static class InnerSteps
{
    public static (BoundSelect Select, IEnumerable<object?[]> Steps) Lift(BoundSelect select)
    {
        var binder = select.Binder;
        var ahead = select.IsProbed || select.Limit < RowsAhead.Few ? RowsAhead.Few
            : select.Limit is null ? RowsAhead.WorthOf(binder.Scope.State.Tables) : RowsAhead.Usual;
        var (joined, grouped, shown) = (new ComputedSlots(binder, ahead), new ComputedSlots(binder, ahead), new ComputedSlots(binder, ahead));
        select = VolatileValues.Materialize(select, joined, grouped);
        var page = new PageValues(select);
        var windows = new WindowSteps(binder, grouped);
        var where = joined.Take(select.Where);
        var keys = select.Keys.ConvertAll(joined.Lift);
        var having = grouped.Take(select.Having?.Replace(InAggregate));
        if (select.First is { } first) shown.Require(Plain(first));
        var lifted = select with
        {
            Where = where,
            Keys = keys,
            Having = having,
            First = null,
            GroupLimit = Indexes.GroupLimit.Of(select),
            Ranked = select.First is Call isFirst ? RankedRows.Of(select, isFirst.Arguments[0], isFirst) : select.Ranked,
            Items = [.. select.Items.Select((item, column) => item with { Value = Output(item.Value, column) })],
            Order = select.Order.ConvertAll(term => term with { Value = shown.Lift(Plain(term.Value)) }),
        };
        lifted = lifted with
        {
            StepSlots = [.. joined.Inputs, .. grouped.Inputs, .. shown.Inputs],
            AfterJoins = joined.StepOf(new Formulas(binder.Scope.Run)),
            AfterPage = page.Step,
            AfterGroups = grouped.IsEmpty && shown.IsEmpty && !select.HasWindows ? null
                : formulas => Chain(grouped.StepOf(formulas), windows.Apply, shown.StepOf(formulas)),
        };
        if (select.Offset > 0 && select.Items.Exists(item => VolatileValues.FollowsSort(select, item.Value))) lifted = WithOffsetLast(lifted);
        return (lifted, windows.Steps);

        Expression Output(Expression value, int column)
        {
            if (VolatileValues.FollowsSort(select, value)) return page.Postpone(column, Plain(value).Replace(AggregateSlot));
            var mayWait = PageValues.MayWait(select, value) && !JoinConditions.IsVolatile(value);
            return mayWait ? page.Postpone(column, value) : shown.Lift(Plain(value));
        }

        Expression? AggregateSlot(Expression part) => part is Call call && Aggregates.Is(call) ? new SlotValue(shown.SlotOf(call)).For(call) : null;

        Expression Plain(Expression value) => value.Replace(InAggregate).Replace(part => part is Call call && Aggregates.Is(call) ? part : windows.Lift(part));

        Expression? InAggregate(Expression part) =>
            part is Call call && Aggregates.Is(call) ? call with { Arguments = Array.ConvertAll(call.Arguments, joined.Lift) } : null;
    }

    /// <summary>Volatile calls also run for the rows that OFFSET skips.</summary>
    private static BoundSelect WithOffsetLast(BoundSelect select) => select with
    {
        Offset = 0,
        Limit = select.Offset + select.Limit,
        AfterPage = rows => select.AfterPage!(rows).Where((_, index) => index >= select.Offset),
    };

    private static RowStep Chain(params RowStep?[] steps) => rows => steps.Aggregate(rows, (before, step) => step?.Invoke(before) ?? before);
}
