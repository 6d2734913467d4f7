using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Plans a SELECT again just before it runs, when the answers of its first sub-selects and the values of the outer row are known. Indexes then serve them as
/// they serve constants.
/// </summary>
/// <param name="matching">Takes over once reading the tables a single time is cheaper; null: it never is.</param>
internal sealed class LatePlan(BoundSelect select, Func<BoundSelect, SelectPlan> plan, bool usesOuter, OuterMatching? matching)
{
    /// <summary>More values than a search takes are only looked up in their set.</summary>
    private const int MaxSearched = 1000;

    private readonly StatementState _state = select.Binder.Scope.State;
    private SelectPlan? _last;

    public async ValueTask<SelectPlan> FinalAsync()
    {
        if (!usesOuter && _last is not null) return _last;
        foreach (var early in select.Binder.SubSelects)
            if (!early.IsForEachRow) await early.PrepareAsync().ConfigureAwait(false);
        if (matching?.IsDue() == true) return await matching.PlanAsync(plan).ConfigureAwait(false);
        return _last = _state.WithValues(() => plan(select.Binder.SubSelects.Count == 0 ? select : select with { Where = Narrowed(select.Where) }));
    }

    /// <summary>Adds the list of its values to each IN with a small sub-select.</summary>
    private static Expression? Narrowed(Expression? where) => Conditions.All(Conditions.Split(where).SelectMany(IEnumerable<Expression> (condition) =>
        condition is Call { Detail: SubSelect { Answer: ValueSet set }, Arguments: [Field field, ..] } && set.Values(MaxSearched) is { } values
            ? [new Call(condition.At, "IN", [field with { Type = null }, .. values.Select(value => new Literal(condition.At, value))])]
            : [condition]));
}
