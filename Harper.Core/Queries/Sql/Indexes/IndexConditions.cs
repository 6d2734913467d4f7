using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>
/// Adds to the search of a table the ranges of all indexes that contain its rows. The <see cref="CostPlanner"/> then chooses among
/// them, and intersects or unites them, as it does for the conditions that it understands itself.
/// </summary>
internal sealed class IndexConditions(BoundTable table, TableIndex[] indexes, Formulas formulas)
{
    /// <summary>A condition on an inverted index seeks at most so many of the keys that it requires.</summary>
    private const int MaxKeyGroups = 8;

    private readonly ExpressionMatcher _matcher = new(formulas);
    private int _branchesLeft = 128;

    /// <summary>The search for the rows of a table that pass all these conditions. It may find others too.</summary>
    public static SearchCondition? Of(BoundTable table, List<Expression> conditions, Formulas formulas)
    {
        var plain = new SearchConditions(table.Definition, formulas).All(conditions);
        if (plain is { IsExact: true } && table.Definition.Indexes.IsEmpty) return plain;
        if (IsByKey(plain) || TableIndex.AllOf(table, formulas.Run) is not [_, ..] indexes) return plain;
        return Join(plain, new IndexConditions(table, indexes, formulas).RangesFor(conditions, conditions, plain));
    }

    /// <summary>Whether an index narrows the search by one of the conditions.</summary>
    public static bool Serves(BoundTable table, Expression condition, List<Expression> all, Formulas formulas) =>
        TableIndex.AllOf(table, formulas.Run) is [_, ..] indexes
        && new IndexConditions(table, indexes, formulas).RangesFor([condition], all, plain: null).Count > 0;

    public static bool IsByKey(SearchCondition? condition) => condition is SearchCondition.And all
        ? all.Parts.Any(IsByKey)
        : condition is SearchCondition.Comparison { IsKey: true, Comparator: Comparator.Equals };

    /// <summary>A condition that an inverted index serves, with the indexed value on its left; null if it is another.</summary>
    public static (string Operation, Expression Operand)? InvertedTest(IndexColumn column, Expression condition, ExpressionMatcher matcher)
    {
        if (column.Extractor is not { } extractor || condition is not Call { Detail: null, Arguments: [var left, var right] } call) return null;
        var written = ExpressionMatcher.OperatorOf(call);
        var (operation, operand) = matcher.AreSame(column.Value, left) ? (written, right)
            : (matcher.AreSame(column.Value, right) ? ExpressionMatcher.CommutatorOf(written) : null, left);
        return operation is not null && extractor.Supports(operation) ? (operation, operand) : null;
    }

    private static SearchCondition? Join(SearchCondition? plain, List<SearchCondition> ranges)
    {
        if (ranges.Count == 0) return plain;
        var parts = plain is SearchCondition.And all ? all.Parts : plain is null ? [] : [plain];
        return new SearchCondition.And([.. ranges, .. parts]) { IsExact = plain is { IsExact: true } };
    }

    /// <param name="own">The conditions of one branch of an OR, or else all.</param>
    /// <param name="all">These and the conditions around that OR.</param>
    private List<SearchCondition> RangesFor(List<Expression> own, List<Expression> all, SearchCondition? plain)
    {
        List<SearchCondition> found = [];
        var isUnderstood = plain is { IsExact: true };
        var named = own.SelectMany(condition => condition.Parts()).OfType<Field>().Select(field => field.Name).ToHashSet();
        foreach (var index in indexes)
        {
            if ((isUnderstood && (!index.IsTyped || index.Bound.Source.IsOfNulls)) || !index.Bound.Source.Columns.Any(named.Contains)) continue;
            if (index.IsInverted)
            {
                if (IndexMatch.HasAllRows(index, all, _matcher)) found.AddRange(own.SelectMany(condition => Inverted(index, condition)));
            }
            else if (IndexMatch.Of(index, all, _matcher) is { IsSelective: true } match && (index.IsTyped || match.Used.Any(IsNewToSearch)))
            {
                var isCostly = !isUnderstood && index.Columns.Take(match.BoundColumns).Any(column => column.Value is Call);
                string[] columns = [.. index.Bound.Source.Declaration.Parts.Take(match.BoundColumns).Select(part => part.Column).OfType<string>()];
                found.Add(new SearchCondition.InIndex(match.Spans) { IsCostly = isCostly, Columns = columns });
            }
        }

        foreach (var condition in own)
            if (condition is Call { Name: "OR" } any && Union(any, all) is { } union) found.Add(union);
        return found;
    }

    private bool IsNewToSearch(Expression condition) => new SearchConditions(table.Definition, formulas).All([condition]) is not { IsExact: true };

    /// <summary>Null unless every branch has a search, and one of them needs an index that only this class can match.</summary>
    private SearchCondition.Or? Union(Call any, List<Expression> around)
    {
        if ((_branchesLeft -= any.Arguments.Length) < 0) return null;
        var (branches, hasRanges) = (new List<SearchCondition>(), false);
        foreach (var branch in any.Arguments)
        {
            var own = Conditions.Split(branch).ToList();
            var plain = new SearchConditions(table.Definition, formulas).All(own);
            var ranges = RangesFor(own, [.. own, .. around.Where(other => !ReferenceEquals(other, any))], plain);
            if (Join(plain, ranges) is not { } search) return null;
            branches.Add(search);
            hasRanges |= ranges.Count > 0;
        }

        return hasRanges ? new SearchCondition.Or([.. branches]) : null;
    }

    private IEnumerable<SearchCondition> Inverted(TableIndex index, Expression condition)
    {
        foreach (var (number, column) in index.Columns.Index())
        {
            if (InvertedTest(column, condition, _matcher) is not var (operation, operand) || !_matcher.TryEvaluate(operand, out var value)) continue;
            foreach (var group in value is null ? [[]] : column.Extractor!.RequiredKeys(operation, value).Take(MaxKeyGroups))
            {
                var keys = KeySet.Of([.. group.Select(key => BoundIndex.InvertedRange(number, key))]);
                var arePoints = !Array.Exists(group, key => key.IsPrefix);
                yield return new SearchCondition.InIndex(index.SpansOf(keys, arePoints)) { IsCostly = true };
            }
        }
    }
}
