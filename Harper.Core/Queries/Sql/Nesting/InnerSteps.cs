using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Moves windows, and what needs a sub-select for each row, out of the clauses of a SELECT into steps. What is left can be planned as if plain.
/// </summary>
internal static class InnerSteps
{
    /// <param name="first">Holds for the rows that DISTINCT ON keeps; null: all are kept.</param>
    public static (BoundSelect Select, IEnumerable<object?[]> Steps) Lift(BoundSelect select, Expression? first)
    {
        var binder = select.Binder;
        var (joined, grouped, shown) = (new ComputedSlots(binder), new ComputedSlots(binder), new ComputedSlots(binder));
        var windows = new WindowSteps(binder, grouped);
        var where = joined.Take(JoinSubSelects.Move(binder, select.Where));
        var keys = select.Keys.ConvertAll(joined.Lift);
        var having = grouped.Take(select.Having?.Replace(InAggregate));
        if (first is not null) shown.Require(Plain(first));
        var lifted = select with
        {
            Where = where,
            Keys = keys,
            Having = having,
            Items = select.Items.ConvertAll(item => item with { Value = shown.Lift(Plain(item.Value)) }),
            Order = select.Order.ConvertAll(term => term with { Value = shown.Lift(Plain(term.Value)) }),
        };
        lifted = lifted with
        {
            AfterJoins = joined.StepOf(new Formulas(binder.Scope.Run)),
            AfterGroups = grouped.IsEmpty && shown.IsEmpty && !select.HasWindows ? null
                : formulas => Chain(grouped.StepOf(formulas), windows.Apply, shown.StepOf(formulas)),
        };
        return (lifted, binder.SubSelects.SelectMany(sub => sub.Steps).Concat(windows.Steps));

        Expression Plain(Expression value) => value.Replace(InAggregate).Replace(part => part is Call call && Aggregates.Is(call) ? part : windows.Lift(part));

        Expression? InAggregate(Expression part) =>
            part is Call call && Aggregates.Is(call) ? call with { Arguments = Array.ConvertAll(call.Arguments, joined.Lift) } : null;
    }

    private static RowStep Chain(params RowStep?[] steps) => rows => steps.Aggregate(rows, (before, step) => step?.Invoke(before) ?? before);
}
