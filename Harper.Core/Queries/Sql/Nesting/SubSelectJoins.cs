using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>Decides which sub-selects of a SELECT become joins, and puts the slots of these in their places (ADR 23).</summary>
/// <param name="plain">The plan without such joins, which tells how many rows will ask.</param>
internal sealed class SubSelectJoins(BoundSelect select, SelectPlan plain)
{
    /// <summary>For fewer outer rows a sub-select runs each time, if an index serves it.</summary>
    private const int LeastRows = 16;

    /// <summary>Each join is a step on the stack, and has its own memory.</summary>
    private const int MostJoins = 16;

    private const int ManyPartners = 32, FewOfAll = 8;

    private readonly SqlRun _run = select.Binder.Scope.Run;
    private readonly List<TablePlan> _joins = [];
    private readonly Dictionary<SubSelect, Expression> _values = [];
    private double? _rows;

    /// <summary>A condition has kept its sub-select. It is tested after all joins, so these see rows that it removes.</summary>
    private bool _filtersLate;

    private double OuterRows => _rows ??= plain.Tables[^1].Estimate ?? _run.Sizes.Of(plain.Tables[0], samples: true).Rows;

    /// <summary>After how many rows the reading may end; null: all are needed.</summary>
    private double? Wanted => plain.GroupLimit is not null ? plain.Tables[0].Query.Expected
        : select.IsGrouped || select.HasWindows || (plain.Sort.Length > 0 && !plain.IsSortedByFirst) ? null
        : select.IsProbed ? 1 : select.Offset + select.Limit;

    /// <summary>The sub-selects after IN that name no outer column, but have far more rows than will ask. Only the wanted values are read.</summary>
    public List<SubSelect> LargeSets() =>
    [
        .. (from call in Conditions.Split(@select.Where).OfType<Call>()
            let sub = call.Detail as SubSelect
            where sub is { IsForEachRow: false, IsPlainIn: true } && call.Arguments is [Field] && TableSizes.IsLarge(sub.Rows.Records)
            where Threshold.RowsForJoinedSubSelect.IsReached(sub.Rows.Estimate, 2 * ManyPartners * OuterRows) && IsNamedOnce(sub)
            where JoinedSubSelect.Of(call, isNegated: false, 0, @select.Binder) is not null
            select sub).Take(MostJoins),
    ];

    /// <summary>The sub-selects that could be joins after a trial, and whose runs would cost more than that.</summary>
    public List<SubSelectRisks> WorthTrying() =>
    [
        .. (from call in Conditions.Split(@select.Where).Concat(@select.Shown.Where(value => !Waits(value)))
                .SelectMany(value => value.Parts()).OfType<Call>()
            let sub = call.Detail as SubSelect
            where sub is { IsForEachRow: true, Query.Kind: not SubQueryKind.List } && !LooksUpCheaply(sub)
            let joined = JoinedSubSelect.Of(call, isNegated: false, 0, @select.Binder)
            where joined is { Risks.CanBeTried: true } && Pays(joined, sub.Rows.Records)
            where joined.Searched is null || Math.Min(OuterRows, Wanted ?? OuterRows) * JoinCosts.MatchedRun > sub.Rows.Records
            select joined.Risks).Take(MostJoins),
    ];

    /// <summary>Null: no sub-select gains from being a join.</summary>
    /// <param name="sets">Those of <see cref="LargeSets"/>, which have not run.</param>
    public (BoundSelect Select, IEnumerable<SubSelect> Joined)? Rewritten(List<SubSelect> sets)
    {
        List<Expression> where = [];
        foreach (var condition in Conditions.Split(select.Where))
        {
            if (Required(condition, sets)) continue;
            var rest = _filtersLate ? condition : Replaced(condition);
            _filtersLate |= SubSelect.IsNeededFor(rest);
            if (SubSelect.IsNeededFor(rest) || !rest.Parts().Any(part => part is Call { Detail: SlotValue })) where.Add(rest);
            else Require(rest);
        }

        // The values of the answer are needed only for the rows of its page.
        if (Wanted is { } wanted && select.Binder.SubSelects.Exists(sub => sub.IsForEachRow)) _rows = Math.Min(OuterRows, wanted);
        var rewritten = select with
        {
            Where = Conditions.All(where),
            Items = select.Items.ConvertAll(item => Waits(item.Value) ? item : item with { Value = Shown(item.Value) }),
            Order = select.Order.ConvertAll(term => term with { Value = Shown(term.Value) }),
        };
        return _joins.Count == 0 ? null : (rewritten with { Joins = [.. _joins] }, _values.Keys);
    }

    /// <summary>A join would compute this column for all rows that are sorted, of which the page has few.</summary>
    private bool Waits(Expression value) => Wanted is null && PageValues.MayWait(select, value) && select.Limit * FewOfAll < OuterRows;

    private bool IsNamedOnce(SubSelect sub) => select.Shown.Concat(select.Keys).Append(select.Where!).SelectMany(value => value.Parts())
        .Count(part => part is Call call && call.Detail == sub) == 1;

    /// <summary>Joins a condition that is EXISTS, IN or ANY, or the opposite. Only here may a null count as false.</summary>
    private bool Required(Expression condition, List<SubSelect> sets)
    {
        var (inner, isNegated) = condition is Call { Name: "NOT", Arguments: [var denied] } ? (denied, true) : (condition, false);
        if (inner is not Call { Detail: SubSelect { Query.Kind: SubQueryKind.Exists or SubQueryKind.Any } sub } call || !IsNamedOnce(sub)) return false;
        if (Join(call, isNegated ? JoinKind.Left : JoinKind.Inner, isNegated, isDue: sets.Contains(sub)) is not { } found) return false;
        if (isNegated) Require(new Call(call.At, "NOT", [found]));
        return true;
    }

    private void Require(Expression condition) =>
        _joins[^1] = _joins[^1] with { After = RowFormula.All([.. Conditions.Split(_joins[^1].After?.Source), condition], new Formulas(_run)) };

    /// <summary>Outside of its aggregates, a SELECT with groups asks once for each group and not for each row.</summary>
    private Expression Shown(Expression value) =>
        select.IsGrouped ? value.Replace(part => part is Call call && Aggregates.Is(call) ? Replaced(call) : null) : Replaced(value);

    private Expression Replaced(Expression value)
    {
        if (!SubSelect.IsNeededFor(value)) return value;
        var isGuarded = MaySkipParts(value);
        return value.Replace(part => part is Call { Detail: SubSelect { Query.Kind: SubQueryKind.Exists or SubQueryKind.Value } sub } call
            ? _values.GetValueOrDefault(sub) ?? Join(call, JoinKind.Left, isNegated: false, isDue: false, isGuarded) : null);
    }

    private static bool MaySkipParts(Expression value) =>
        value.Parts().Any(part => part is Call { Name: "CASE" or "IF" or "IIF" or "AND" or "OR" or "IN" or "COALESCE" or "IFNULL" });

    /// <returns>What stands in place of the sub-select; null: it stays.</returns>
    private Expression? Join(Call call, JoinKind kind, bool isNegated, bool isDue, bool isGuarded = false)
    {
        var sub = (SubSelect)call.Detail!;
        if (!isDue && (!sub.IsForEachRow || _joins.Count >= MostJoins)) return null;
        if (JoinedSubSelect.Of(call, isNegated, select.Binder.Tables.Length + _joins.Count, select.Binder) is not { } joined) return null;
        if (!isDue && (joined.Risks.MayFail || (joined.Risks.ReadsQueries && (isGuarded || _filtersLate)) || !Pays(joined, sub.Rows.Records))) return null;
        if (!isDue && LooksUpCheaply(sub)) return null;
        var (table, value, innerRows) = joined.Plan();
        var asking = Math.Min(OuterRows, ManyPartners * Wanted ?? OuterRows);
        var isLeftFirst = (asking < innerRows / 2) == (Threshold.JoinsPassedOver.Detours(1) == 0);
        _joins.Add(table with
        {
            Kind = kind,
            Method = isLeftFirst || joined.Risks.ReadsQueries ? JoinMethod.LeftFirst : JoinMethod.RightFirst,
            FirstGathered = (isDue ? null : Wanted) + JoinMethods.LeastGathered ?? double.PositiveInfinity,
            KeepsOrder = !select.TakesAnyOrder,
            ReadingCost = innerRows * JoinCosts.Hold,
            Estimate = OuterRows,
        });
        return _values[sub] = value;
    }

    /// <summary>Each run can use an index that the join could not, such as one on an expression.</summary>
    private bool LooksUpCheaply(SubSelect sub) =>
        sub.Rows is SelectSource { Select: { } inner } && new OuterTies(inner).LookedUp is not null
        && Math.Min(OuterRows, Wanted ?? OuterRows) * JoinCosts.Run < sub.Rows.Records * JoinCosts.Fetch;

    /// <summary>A run for one outer row may stop at the first of many partners, all of which a join would read.</summary>
    private bool Pays(JoinedSubSelect joined, double records)
    {
        var areMany = Threshold.RowsForJoinedSubSelect.IsReached(OuterRows, LeastRows);
        if (joined.Searched is not var (table, field)) return areMany || (OuterRows > 1 && TableSizes.IsLarge(records));
        if (!areMany || !joined.StopsEarly || _run.Sizes.Values(table, field) is not (> 0 and var values)) return areMany;

        // The records of other nodes weigh more, but so does each run that asks for them.
        records *= _run.Sizes.Records(table) / _run.Sizes.Weight(table);
        return records < values * ManyPartners || Math.Min(values, Math.Min(OuterRows, Wanted ?? OuterRows)) * JoinCosts.Run > records;
    }
}
