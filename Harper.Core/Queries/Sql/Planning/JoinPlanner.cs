using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Puts each condition at the earliest step that can check it, and chooses in which order and how the tables are joined.</summary>
internal sealed class JoinPlanner
{
    private readonly BoundTable[] _tables;
    private readonly Formulas _formulas;

    public JoinPlanner(BoundTable[] tables, Expression? where, Formulas formulas, KeySieve[] sieves)
    {
        (_tables, _formulas, Conditions) = (tables, formulas, new JoinConditions(tables, where, formulas));
        Alone = new TablePlan[tables.Length];
        for (var number = 0; number < tables.Length; number++)
        {
            var (table, own) = (tables[number], Conditions.Own[number]);
            var query = new SearchQuery(own.Count == 0 ? null : IndexConditions.Of(table, own, formulas));
            Alone[number] = new TablePlan(table, query, RowFormula.All(own, formulas))
            {
                Run = formulas.Run,
                Number = number,
                Kind = Conditions.Kinds[number],
                Sieves = sieves.Length == 0 || Conditions.MayBeMissing(number) ? [] : Array.FindAll(sieves, sieve => sieve.Field.Table == number),
            };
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
        var known = _formulas.Run.Sizes;

        // Gathering the left rows, or sorting them back into their order, would take locks that a LIMIT spares.
        wish = wish with { StaysAsWritten = _formulas.Run.TakesLocks && Array.Exists(_tables, table => table.Rows is not null) };
        var isLarge = TableSizes.IsLarge(_tables.Max(known.Weight)) && !wish.StaysAsWritten;
        var sizes = Array.ConvertAll(Alone, table => known.Of(table, samples: isLarge));
        var (order, joined) = (new JoinOrder(_tables, sizes, Conditions, wish, isLarge ? known : null, _formulas.Run), 0UL);
        return [.. order.Choose().Select(step =>
        {
            var (keys, settled) = (order.Keys(step.Table, joined), order.Settled(step.Table, joined));
            var decides = settled.ToLookup(condition => condition.Owner is not null || Conditions.Kinds[step.Table] == JoinKind.Inner, condition =>
                condition.Value);
            joined |= 1UL << step.Table;
            return Alone[step.Table] with
            {
                Query = Alone[step.Table].Query with { PrefersBlocks = isLarge },
                On = RowFormula.All([.. decides[true]], _formulas),
                After = RowFormula.All([.. decides[false]], _formulas),
                LeftKey = RowFormula.Of(keys.Select(key => key.Left), _formulas),
                RightKey = RowFormula.Of(keys.Select(key => key.Right), _formulas),
                Lookup = step.Lookup is var (field, value) ? (field, RowFormula.Of(value, _formulas)) : null,
                ReadingCost = sizes[step.Table].ReadingCost
                    + (step is { Lookup: not null, FirstGathered: not null } ? 0 : sizes[step.Table].Rows * JoinCosts.Hold),
                IndexLookup = step.UsesIndexLookup ? step.Link!.IndexLookup : null,
                Estimate = step.Rows,
                Method = step.Method,
                FirstGathered = step.FirstGathered,
                SeeksKeys = step.SeeksKeys,
            };
        })];
    }
}
