using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>An index that finds the rows of a table for each row of a join or of an outer query.</summary>
/// <param name="Columns">How many of its columns are compared for equality.</param>
internal sealed record IndexLookup(TableIndex Index, int Columns)
{
    /// <summary>There are no statistics for expressions. A join that finds far more rows changes to reading the table.</summary>
    private const double ExpectedRows = 3;

    /// <summary>Of one lookup, which matches the conditions again.</summary>
    public static double Cost => (3 * JoinCosts.Seek) + (ExpectedRows * JoinCosts.Fetch);

    /// <summary>Null if no index does better than that of a single column.</summary>
    /// <param name="number">That of the table in its SELECT.</param>
    public static IndexLookup? Find(BoundTable table, int number, IEnumerable<Expression> conditions, SqlRun run)
    {
        if (table.Definition.Indexes.IsEmpty || TableIndex.AllOf(table, run) is not [_, ..] indexes) return null;
        if (run.Sizes.Records(table) < IndexOrdering.LeastRows || TableIndex.StoreOf(table, run) is not { } store) return null;

        // Expressions are matched by the names of their columns, which other tables may share.
        var own = conditions.Where(condition => !JoinConditions.IsVolatile(condition))
            .Select(condition => condition.Replace(part => part is Field field && field.Table != number ? new SlotValue(field.Slot).For(field) : null))
            .ToList();
        var matcher = new ExpressionMatcher(new Formulas(run));
        return indexes.Where(index => index.Stored is { } stored && store.Table.Indexes.Contains(stored))
            .Select(index => Of(index, own, matcher)).OfType<IndexLookup>().MaxBy(lookup => lookup.Columns);
    }

    /// <summary>The search for the partners of the current row of a join, in the order of their keys.</summary>
    public static SearchQuery QueryFor(TablePlan table, Cell[] row)
    {
        var on = table.On!.Source.Replace(part =>
            part is not Field field ? null : field.Table == table.Number ? field with { Type = null } : new Literal(field.At, row[field.Slot].Box()));
        var condition = IndexConditions.Of(table.Table, [.. Conditions.Split(on), .. Conditions.Split(table.Filter?.Source)], new Formulas(table.Run));
        return TableReads.ByKey(table with { Query = new SearchQuery(condition) });
    }

    private static IndexLookup? Of(TableIndex index, List<Expression> conditions, ExpressionMatcher matcher)
    {
        if (index.Bound.Source.IsOfNulls) return null;
        var operands = index.Columns.Select(column => conditions.Select(condition => OperandOf(column, condition, matcher)).FirstOrDefault(IsGiven));
        var used = (index.IsInverted ? operands : operands.TakeWhile(operand => operand is not null)).OfType<Expression>().ToList();
        if (!used.Exists(Formulas.HasLatePart) || (!index.IsTyped && used.Count < 2)) return null;
        return IndexMatch.HasAllRows(index, conditions, matcher) ? new IndexLookup(index, used.Count) : null;

        static bool IsGiven(Expression? operand) => operand is not null && !operand.Parts().Any(part => part is Field or Call { Detail: SubSelect });
    }

    private static Expression? OperandOf(IndexColumn column, Expression condition, ExpressionMatcher matcher) => condition switch
    {
        _ when column.Extractor is not null => IndexConditions.InvertedTest(column, condition, matcher)?.Operand,
        Call { Name: "=", Arguments: [var left, var right] } =>
            matcher.FormOf(column, left) is not null ? right : matcher.FormOf(column, right) is not null ? left : null,
        _ => null,
    };
}
