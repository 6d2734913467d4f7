using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Plans a SELECT again just before it runs, when the answers of its first sub-selects and the values of the outer row are known. Indexes then serve them as
/// they serve constants, and the rows to expect decide which other sub-selects become joins.
/// </summary>
internal sealed class LatePlan
{
    /// <summary>More values than a search takes are only looked up in their set.</summary>
    private const int MaxSearchedKeys = 1000, MaxSearchedValues = 100;

    private readonly BoundSelect _written, _lifted;
    private readonly IEnumerable<object?[]> _windows;
    private readonly StatementState _state;
    private readonly bool _isChange;

    /// <summary>The sub-selects that no row of this SELECT changes.</summary>
    private readonly List<SubSelect> _early;

    /// <summary>Reads the tables for many outer rows at once; null: each run reads its own.</summary>
    private readonly OuterMatching? _matching;

    /// <summary>It finds the mistakes before any record is read.</summary>
    private readonly SelectPlan _first;
    private SelectPlan? _last;

    private LatePlan(BoundSelect select, bool isChange)
    {
        (_written, _state, _isChange) = (select, select.Binder.Scope.State, isChange);
        _early = SubSelects.FindAll(sub => !sub.IsForEachRow);
        (_lifted, _windows) = isChange ? (select, []) : InnerSteps.Lift(select);

        // Each round of a recursion joins other rows.
        _matching = select is { UsesOuter: true, JoinsUseOuter: false, Binder.Scope: not { IsInRound: true, Recurring: not null } }
            ? OuterMatching.Of(_lifted) : null;
        _first = Plan(_lifted, []);
    }

    private List<SubSelect> SubSelects => _written.Binder.SubSelects;

    private bool MayJoin => !_isChange && !_written.UsesOuter && _first.Tables.Length > 0 && SubSelects.Count > 0
        && _state.Run is { AsksSubtracted: false, TakesLocks: false };

    /// <summary>A plan that is made for the values of one outer row can search by them.</summary>
    private bool GainsFromValues => _written.UsesOuter && Array.Exists(_written.Binder.Tables, table => table.Rows is null)
        && _written.Binder.Tables.Select(table => table.On).Append(_lifted.Where).Concat(_lifted.Order.Select(term => term.Value))
            .Any(value => value is not null && Formulas.HasLatePart(value));

    public static SelectPlan Of(BoundSelect select) =>
        select is { Binder.SubSelects.Count: 0, HasWindows: false, UsesOuter: false } && !VolatileValues.NeedSteps(select)
            ? Plain(select with { GroupLimit = Indexes.GroupLimit.Of(select) }) : new LatePlan(select, isChange: false).First();

    /// <summary>Plans the reading of an UPDATE or a DELETE.</summary>
    public static SelectPlan OfChange(BoundSelect select) => new LatePlan(select, isChange: true).First();

    private static SelectPlan Plain(BoundSelect select)
    {
        var plan = new SelectPlanner(select, select.Binder.Scope.Run).Plan();
        if (plan.Tables is [{ Table: { Rows: null } only }]) plan = ReadRules.Of(only.Definition).Paged(plan, select);
        return Sharing.HoldersWork.AddedTo(select.IgnoresOrder ? plan with { Sort = [] } : plan, select);
    }

    private SelectPlan First() => _matching is null && !GainsFromValues && (_written.UsesOuter ? _early is [] : SubSelects.Count == 0) ? _first
        : _first with { Final = FinalAsync, Expected = () => _last ?? WithLookup(Joined(_first, Unread(), select => select)) };

    /// <summary>A correlated subquery is planned once the outer values are known. Until then, EXPLAIN names the index that can serve them.</summary>
    private SelectPlan WithLookup(SelectPlan plan)
    {
        if (!_written.UsesOuter || plan.Tables is not [var only]) return plan;
        var lookup = Indexes.IndexLookup.Find(only.Table, only.Number, Conditions.Split(only.Filter?.Source), _state.Run, hasKeys: false);
        return plan with { Tables = [only with { IndexLookup = lookup }] };
    }

    private async ValueTask<SelectPlan> FinalAsync()
    {
        if (!_written.UsesOuter && _last is not null) return _last;
        var unread = Unread();
        var early = unread is [] ? _early : _early.FindAll(sub => !unread.Contains(sub));
        foreach (var sub in early) await sub.PrepareAsync().ConfigureAwait(false);
        if (_matching is not null && await _matching.PlanAsync(select => Plan(select, [])).ConfigureAwait(false) is { } matched) return matched;
        if (_written.UsesOuter && !GainsFromValues) return _first;
        foreach (var risks in MayJoin ? new SubSelectJoins(_written, _first).WorthTrying() : []) await risks.TryAsync().ConfigureAwait(false);
        var isSame = unread.Count > 0 || (early.Count == 0 && !_written.UsesOuter);
        return _last = _state.WithValues(() => Joined(isSame ? _first : Plan(Narrowed(_lifted), []), unread, Narrowed));
    }

    private List<SubSelect> Unread() => MayJoin ? new SubSelectJoins(_written, _first).LargeSets() : [];

    /// <param name="plain">The plan in which no sub-select is a join.</param>
    private SelectPlan Joined(SelectPlan plain, List<SubSelect> sets, Func<BoundSelect, BoundSelect> narrowed) =>
        (sets.Count > 0 || MayJoin) && new SubSelectJoins(_written, plain).Rewritten(sets) is var (select, joined)
            ? Plan(narrowed(InnerSteps.Lift(select).Select), joined) : plain;

    private SelectPlan Plan(BoundSelect select, IEnumerable<SubSelect> joined)
    {
        var steps = SubSelects.Except(joined).SelectMany(sub => sub.Steps).Concat(_windows);
        var plan = _isChange ? new SelectPlanner(select, _state.Run).PlanChange() : Plain(select);
        return plan with { AfterPage = select.AfterPage, InnerSteps = _matching is null ? steps : steps.Prepend(_matching.Step) };
    }

    /// <summary>Makes <c>= ANY (ARRAY(SELECT ...))</c> an IN, which finds each value by hash; null: the condition is another.</summary>
    private Call? ListOf(Expression condition) =>
        condition is Call { Name: "(any)", Arguments: [var value, var array, Literal { Value: "=" }] }
        && new Indexes.ExpressionMatcher(new Formulas(_state.Run)).TryEvaluate(array, out var known) && known is object?[] items
            ? new Call(condition.At, "IN", [value is Field field ? field with { Type = null } : value, .. items.Select(item => new Literal(value.At, item))])
            : null;

    /// <summary>Gives each IN with a small sub-select the list of its values, and lets a larger one filter the tables.</summary>
    private BoundSelect Narrowed(BoundSelect select)
    {
        if (SubSelects.Count == 0) return select;
        var (conditions, sieves) = (Conditions.Split(select.Where).ToArray(), select.Sieves.ToList());
        foreach (ref var condition in conditions.AsSpan())
        {
            if (ListOf(condition) is { } listed) condition = listed;
            if (condition is not Call { Detail: SubSelect { Answer: ValueSet set }, Arguments: [Field field, ..] }) continue;
            var table = select.Binder.Tables[field.Table].Definition;
            if (set.Values(table.PrimaryKey == field.Name || !table.Allows(TableFeature.IndexAlone) ? MaxSearchedKeys : MaxSearchedValues) is { } values)
                condition = new Call(condition.At, "IN", [field with { Type = null }, .. values.Select(value => new Literal(field.At, value))]);
            else if (KeySieve.Of(field, set.Cells?.Keys) is { } sieve) sieves.Add(sieve);
        }

        return select with { Where = Conditions.All(conditions), Sieves = [.. sieves] };
    }
}
