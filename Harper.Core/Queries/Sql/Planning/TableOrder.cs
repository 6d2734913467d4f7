using Harper.Core.Search;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Knows in which orders the search of one table can give its rows.</summary>
internal static class TableOrder
{
    public static bool IsInKeyOrder(TablePlan table) =>
        table.Table.Rows is not null || table.Query.Condition is null || SearchPlanner.Plan(table.Table.Definition, table.Query).Path switch
        {
            AccessPath.ByKey or AccessPath.KeyScan => true,
            AccessPath.IndexScan { Range: { From: { } from, To: { } to } } => from.Span.SequenceEqual(to.Span),
            _ => false,
        };

    /// <summary>The search that gives the rows in the order of a term without sorting them; null: there is none.</summary>
    public static SearchQuery? QueryFor(TablePlan plan, OrderTerm term, bool isPage)
    {
        var (table, query, direction) = (plan.Table.Definition, plan.Query, term.Direction);
        if (plan.Table.Rows is not null || term.Value is not Field field || table.Find(field.Name) is not { } attribute) return null;
        if (attribute.IsPrimaryKey && !direction.Descending && IsInKeyOrder(plan)) return query;
        // An index holds lists by their elements and only the beginning of long texts, so its order is trusted for numbers alone.
        var isNumeric = attribute.Type is "Int" or "Long" or "Float" or "Date" || attribute.IsWriteTime || attribute.Column is { IsSortedByIndex: true };
        var sorted = query with { Sort = [new SortTerm([field.Name], direction.Descending)], MissingLast = isNumeric && direction.NullsLast && isPage };
        var isTrusted = attribute.IsPrimaryKey || isNumeric || WantsNumbers(query.Condition, field.Name);
        return isTrusted && SearchPlanner.Plan(table, sorted).SortInMemory.IsEmpty ? sorted : null;
    }

    private static bool WantsNumbers(SearchCondition? condition, string attribute) => condition is SearchCondition.And all
        ? all.Parts.Any(part => WantsNumbers(part, attribute))
        : condition is SearchCondition.Comparison { Operand.Class: ValueClass.Number } comparison && comparison.Path[0] == attribute;
}
