using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Evaluates a volatile value that several clauses of a SELECT use in the first step that needs it. The later clauses read its slot.
/// </summary>
internal static class VolatileValues
{
    public static IEnumerable<Call> CallsIn(Expression? value) => value?.Parts().OfType<Call>().Where(Formulas.IsVolatile) ?? [];

    /// <summary>Whether a plain plan could evaluate a volatile call twice for a row, or at the wrong step.</summary>
    public static bool NeedSteps(BoundSelect select)
    {
        if (select.Binder.Scope.State.VolatileCalls == 0) return false;
        if (select.IsGrouped) return select.Shown.Any(JoinConditions.IsVolatile);
        var isOnlyProjected = select is { Order: [], Offset: 0 } && !CallsIn(select.Where).Any();
        return !isOnlyProjected && select.Items.Exists(item => JoinConditions.IsVolatile(item.Value));
    }

    /// <summary>As in PostgreSQL, a volatile output column that is no sort key is evaluated after the sort.</summary>
    public static bool FollowsSort(BoundSelect select, Expression value) =>
        select is { Binder.Scope.State.VolatileCalls: > 0, Distinct: false } and not { Order: [], Offset: 0 }
        && JoinConditions.IsVolatile(value) && !select.Order.Exists(term => ShareCall(value, term.Value));

    /// <param name="beforeGroups">The step that evaluates WHERE, the grouping keys and the arguments of aggregates.</param>
    /// <param name="afterGroups">The step that evaluates HAVING and the inputs of windows and of DISTINCT ON.</param>
    public static BoundSelect Materialize(BoundSelect select, ComputedSlots beforeGroups, ComputedSlots afterGroups)
    {
        if (select.Binder.Scope.State.VolatileCalls == 0) return select;
        var keys = select.GroupedValues.FindAll(JoinConditions.IsVolatile);
        var grouped = Replace(select, BeforeGroups) with { Having = select.Having?.Replace(BeforeGroups) };
        var shared = grouped.Items.Select(item => item.Value)
            .Where(value => ShareCall(value, grouped.Having) || ShareCall(value, grouped.First))
            .Where(value => !value.Parts().Any(part => part is Call { Detail: WindowCall })).ToList();
        return Replace(grouped, part => shared.Exists(value => IsCopy(value, part)) ? afterGroups.Lift(part) : null);

        Expression? BeforeGroups(Expression part)
        {
            select.Binder.Scope.Run.Host.CheckDeadline();
            if (part is Call call && Aggregates.Is(call))
                return call with { Arguments = Array.ConvertAll(call.Arguments, beforeGroups.Lift) };
            if ((keys.Find(key => IsCopy(key, part)) ?? keys.Find(part.IsSameAs)) is { } same) return beforeGroups.Lift(same);
            return Formulas.IsVolatile(part) && ShareCall(part, select.Where) ? beforeGroups.Lift(part) : null;
        }
    }

    private static bool IsCopy(Expression one, Expression other) => one.At == other.At && one.IsSameAs(other);

    private static bool ShareCall(Expression one, Expression? other) =>
        CallsIn(one).IntersectBy(CallsIn(other).Select(call => call.At), call => call.At).Any();

    private static BoundSelect Replace(BoundSelect select, Func<Expression, Expression?> replacement) => select with
    {
        Items = select.Items.ConvertAll(item => item with { Value = item.Value.Replace(replacement) }),
        Order = select.Order.ConvertAll(term => term with { Value = term.Value.Replace(replacement) }),
        First = select.First?.Replace(replacement),
    };
}
