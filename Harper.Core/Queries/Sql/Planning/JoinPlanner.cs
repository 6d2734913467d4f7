using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Puts each condition at the earliest step that can check it, and chooses in which order and how the tables are joined.</summary>
internal sealed class JoinPlanner
{
    private readonly BoundTable[] _tables;
    private readonly Formulas _formulas;

    public JoinPlanner(BoundTable[] tables, Expression? where, Formulas formulas)
    {
        (_tables, _formulas, Conditions) = (tables, formulas, new JoinConditions(tables, where, formulas));
        Alone = new TablePlan[tables.Length];
        for (var number = 0; number < tables.Length; number++)
        {
            var (table, own) = (tables[number], Conditions.Own[number]);
            var query = new SearchQuery(own.Count == 0 ? null : new SearchConditions(table.Definition, formulas).All(own));
            Alone[number] = new TablePlan(table, query, RowFormula.All(own, formulas)) { Run = formulas.Run, Number = number, Kind = Conditions.Kinds[number] };
        }
        Filter = RowFormula.All(Conditions.Rest, formulas);
    }

    public JoinConditions Conditions { get; }

    /// <summary>How each table is read by itself, in the order of the statement.</summary>
    public TablePlan[] Alone { get; }

    /// <inheritdoc cref="SelectPlan.Filter"/>
    public RowFormula? Filter { get; }

    /// <summary>The tables in the order in which they are joined.</summary>
    public TablePlan[] Join(JoinWish wish)
    {
        var sizes = Array.ConvertAll(Alone, SizeOf);
        var (order, joined) = (new JoinOrder(_tables, sizes, Conditions, wish), 0UL);
        return [.. order.Choose().Select(step =>
        {
            var (keys, settled) = (order.Keys(step.Table, joined), order.Settled(step.Table, joined));
            var decides = settled.ToLookup(condition => condition.Owner is not null || Conditions.Kinds[step.Table] == JoinKind.Inner, condition =>
                condition.Value);
            joined |= 1UL << step.Table;
            return Alone[step.Table] with
            {
                On = RowFormula.All([.. decides[true]], _formulas),
                After = RowFormula.All([.. decides[false]], _formulas),
                LeftKey = RowFormula.Of(keys.Select(key => key.Left), _formulas),
                RightKey = RowFormula.Of(keys.Select(key => key.Right), _formulas),
                Lookup = step.Lookup is var (field, value) ? (field, RowFormula.Of(value, _formulas)) : null,
                ReadingCost = sizes[step.Table].ReadingCost + (sizes[step.Table].Rows * JoinCosts.Hold),
                Estimate = step.Rows,
            };
        })];
    }

    public static TableSize SizeOf(TablePlan plan)
    {
        var conditions = plan.Filter?.Source switch { null => 0, Call { Name: "AND" } parts => parts.Arguments.Length, _ => 1 };
        var (table, condition) = (plan.Table, plan.Query.Condition);
        // A condition that no search knows is taken to keep a third of the rows.
        var unknown = condition is null || table.Rows is not null ? conditions : condition.IsExact
            ? 0 : conditions - ((condition as SearchCondition.And)?.Parts.Length ?? 1);
        var share = Math.Pow(1d / 3, Math.Clamp(unknown, 0, 4));
        if (table.Rows is { Estimate: var guess }) return new TableSize(guess, guess * share, guess * JoinCosts.Scan);
        var view = plan.Run.Host.Scope.View(table.Source.Database);
        var records = Math.Max(1, view.Count(table.Definition, exact: false));
        var found = condition is null ? records : Math.Clamp(SearchEstimates.Of(view, table.Definition, condition), 1, records);
        var cost = (condition is null ? null : SearchPlanner.Plan(table.Definition, plan.Query).Path) switch
        {
            null or AccessPath.KeyScan { Range: { From: null, To: null } } => records * JoinCosts.Scan,
            AccessPath.KeyScan => found * JoinCosts.Scan,
            _ => Math.Min(records * JoinCosts.Scan, found * JoinCosts.Fetch),
        };
        return new TableSize(records, Math.Max(1, found * share), JoinCosts.Search(table) + cost);
    }
}
