using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>An index that finds the rows of a table for each row of a join or of an outer query.</summary>
/// <param name="Columns">How many of its columns narrow the search.</param>
internal sealed record IndexLookup(TableIndex Index, int Columns)
{
    /// <summary>There are no statistics for expressions. A join that finds far more rows changes to reading the table.</summary>
    private const double ExpectedRows = 3;

    private const int MaxBranches = 8;

    /// <summary>Of one lookup, which matches the conditions again.</summary>
    public static double Cost => (3 * JoinCosts.Seek) + (ExpectedRows * JoinCosts.Fetch);

    /// <summary>Null if no index does better than that of a single column.</summary>
    /// <param name="number">That of the table in its SELECT.</param>
    /// <param name="hasKeys">False if no equality allows a hash join, so that any index is better than none.</param>
    public static IndexLookup? Find(BoundTable table, int number, IEnumerable<Expression> conditions, SqlRun run, bool hasKeys = true)
    {
        if ((hasKeys && table.Definition.Indexes.IsEmpty) || TableIndex.AllOf(table, run) is not [_, ..] indexes) return null;
        if (run.Sizes.Records(table) < IndexOrdering.LeastRows || TableIndex.LayersOf(table, run) is not [_, ..] layers) return null;

        // Expressions are matched by the names of their columns, which other tables may share.
        var own = conditions.Where(condition => !JoinConditions.IsVolatile(condition))
            .Select(condition => condition.Replace(part => part is Field field && field.Table != number ? new SlotValue(field.Slot).For(field) : null))
            .ToList();
        var matcher = new ExpressionMatcher(new Formulas(run));
        indexes = Array.FindAll(indexes, index => layers.All(layer => index.SpansOf(KeySet.Empty, arePoints: false).In(layer.Table) is not null));
        if (Best(indexes, own, matcher, hasKeys) is { } best) return best;
        return own.OfType<Call>().Where(call => !hasKeys && call is { Name: "OR", Arguments.Length: <= MaxBranches })
            .Select(any => Array.ConvertAll(any.Arguments, branch => Best(indexes, [.. Conditions.Split(branch), .. own], matcher, hasKeys)))
            .FirstOrDefault(branches => Array.IndexOf(branches, null) < 0)?[0];
    }

    /// <summary>The search for the partners of the current row of a join, in the order of their keys.</summary>
    public static SearchQuery QueryFor(TablePlan table, Cell[] row)
    {
        var on = table.On!.Source.Replace(part =>
            part is not Field field ? null : field.Table == table.Number ? field with { Type = null } : new Literal(field.At, row[field.Slot].Box()));
        var condition = IndexConditions.Of(table.Table, [.. Conditions.Split(on), .. Conditions.Split(table.Filter?.Source)], new Formulas(table.Run));
        return TableReads.ByKey(table with { Query = new SearchQuery(condition) });
    }

    private static IndexLookup? Best(TableIndex[] indexes, List<Expression> conditions, ExpressionMatcher matcher, bool hasKeys) =>
        indexes.Select(index => Of(index, conditions, matcher, hasKeys)).OfType<IndexLookup>().MaxBy(lookup => lookup.Columns);

    private static IndexLookup? Of(TableIndex index, List<Expression> conditions, ExpressionMatcher matcher, bool hasKeys)
    {
        if (index.Bound.Source.IsOfNulls) return null;
        var (columns, varies) = (0, false);
        foreach (var column in index.Columns.Where(one => !index.IsInverted || one.Extractor is not null))
        {
            var tests = conditions.SelectMany(condition => TestsOf(column, condition, matcher)).Where(test => IsGiven(test.Operand)).ToList();
            var equalities = tests.FindAll(test => test.Sign == "=");

            // A range that is open at one end is likely to have much of the table.
            var isRange = !hasKeys && tests.Exists(test => test.Sign[0] == '<') && tests.Exists(test => test.Sign[0] == '>');
            var used = equalities.Count == 0 && isRange ? tests : equalities;
            if (used.Count > 0) columns++;
            varies |= used.Exists(test => Formulas.HasLatePart(test.Operand));
            if (equalities.Count == 0 && !index.IsInverted) break;
        }

        if (!varies || (hasKeys && !index.IsTyped && columns < 2)) return null;
        return IndexMatch.HasAllRows(index, conditions, matcher) ? new IndexLookup(index, columns) : null;

        static bool IsGiven(Expression operand) => !operand.Parts().Any(part => part is Field or Call { Detail: SubSelect });
    }

    /// <summary>How a condition compares a column. A list, and a test of an inverted index, count as equality.</summary>
    private static (string Sign, Expression Operand)[] TestsOf(IndexColumn column, Expression condition, ExpressionMatcher matcher)
    {
        if (column.Extractor is not null) return IndexConditions.InvertedTest(column, condition, matcher) is var (_, operand) ? [("=", operand)] : [];
        if (condition is not Call { Arguments: [var left, var right, ..] } call) return [];
        var isLeft = matcher.FormOf(column, left) is not null;
        return call.Name switch
        {
            "IN" when isLeft => [("=", new Call(call.At, "[]", call.Arguments[1..]))],
            "(any)" when isLeft && call.Arguments[^1] is Literal { Value: "=" } => [("=", right)],
            not ("=" or "<" or "<=" or ">" or ">=") => [],
            _ when isLeft => [(call.Name, right)],
            _ => matcher.FormOf(column, right) is null ? [] : [(ExpressionMatcher.CommutatorOf(call.Name)!, left)],
        };
    }
}
