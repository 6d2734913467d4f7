using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Planning;

/// <summary>Hands to the search of a table what it can do better than a later step: the order, the page, and the least or greatest value.</summary>
internal static class TableReads
{
    /// <summary>The table is stored, and whole on this node, so its search can give an order in bounded memory.</summary>
    public static bool IsLocal(TablePlan table) => table.Table.Rows is null && table.Table.Definition.Allows(TableFeature.IndexAlone);

    /// <summary>The search finds exactly the rows that pass the table's filter.</summary>
    public static bool IsExact(TablePlan table) =>
        table.Table.Source.Uncommitted is null && (table.Filter is null || table.Query.Condition is { IsExact: true });

    /// <summary>The query that gives the rows of a local table in the order of their keys.</summary>
    public static SearchQuery ByKey(TablePlan table) =>
        table.Query.Condition is null || RuleOrder.IsByKey(SearchPlanner.Plan(table.Table.Definition, table.Query).Path)
            ? table.Query : table.Query with { Sort = [KeyTerm(table.Table.Definition, descending: false)] };

    /// <summary>The query that gives the rows in an order, and those with equal values by key; null: a later step must sort, or does it better.</summary>
    /// <param name="order">Its fields belong to this table.</param>
    /// <param name="wanted">How many rows are needed; null: all.</param>
    public static SearchQuery? InOrder(TablePlan table, IReadOnlyList<OrderTerm> order, long? wanted, SqlRun run) =>
        order.Count > 0 && IndexOrdering.For(table)?.Choose(order, wanted) is { } read && read.SortedTerms == order.Count
            ? read.QueryOf(table, wanted)
            : InSearchOrder(table, order, wanted, run);

    /// <summary>The same, if the planner of searches can give the order by itself.</summary>
    public static SearchQuery? InSearchOrder(TablePlan table, IReadOnlyList<OrderTerm> order, long? wanted, SqlRun run) =>
        Sorted(table, order, wanted, run) is { } query ? query with { OrderBy = UpToKey(table, order) } : null;

    /// <summary>The same, unless the search would sort all its rows before it gives the first.</summary>
    public static SearchQuery? WithoutSorting(TablePlan table, OrderTerm term, long wanted)
    {
        var query = InSearchOrder(table, [term], wanted, table.Run);
        if (query?.Condition is null) return query;
        var (source, definition) = table.Table;
        return CostPlanner.Plan(table.Run.Host.Scope.View(source.Database), definition, query).SortInMemory.IsEmpty ? query : null;
    }

    private static SearchQuery? Sorted(TablePlan table, IReadOnlyList<OrderTerm> order, long? wanted, SqlRun run)
    {
        var definition = table.Table.Definition;
        if (!IsLocal(table) || TermsOf(table, order) is not { } terms) return null;
        if (terms.Count == 0) return ByKey(table) with { Expected = wanted };
        var sorted = table.Query with { Sort = [.. terms], Expected = wanted };
        if (terms[0].IsKey) return sorted;
        if (terms is [_] or [_, { IsKey: true }] && definition.Find(terms[0].Path[0]) is { Indexed: true } attribute)
        {
            if (wanted is not null && terms is [_] && table.Query.Condition is null
                && order[0].Direction is { Descending: true, NullsLast: true } && IsNumeric(attribute))
                return sorted with { Sort = [terms[0] with { Order = null }], MissingLast = true };
            if (wanted is not null || SearchPlanner.Plan(definition, sorted).SortInMemory.IsEmpty) return sorted;
        }

        return !definition.Indexes.IsEmpty && CostPlanner.Plan(run.Host.Scope.View(table.Table.Source.Database), definition, sorted) is
        { Path: AccessPath.Entries, SortInMemory.IsEmpty: true } ? sorted : null;
    }

    /// <summary>An order as the sort of a search. Empty: that of the keys. Null: a search cannot give it.</summary>
    public static List<SortTerm>? TermsOf(TablePlan table, IEnumerable<OrderTerm> order)
    {
        var definition = table.Table.Definition;
        List<SortTerm> terms = [];
        foreach (var (value, direction) in order)
        {
            if (FieldOf(definition, value) is not { Type: not "Blob" } field) return null;
            if (field.Name == definition.PrimaryKey && !direction.Descending) break;
            terms.Add(field.Name == definition.PrimaryKey ? KeyTerm(definition, descending: true) : TermOf(definition, field, direction, table.Run));
            if (terms[^1].IsKey) break;
        }

        return terms;
    }

    /// <summary>Lets the search skip and end by itself, which it can only if it finds exactly the rows.</summary>
    /// <returns>The offset that is left to a later step.</returns>
    public static long Page(ref TablePlan table, long offset, long? limit)
    {
        if (!IsExact(table) || offset + (limit ?? 0) > int.MaxValue || (offset == 0 && limit is null)) return offset;
        table = table with { Query = table.Query with { Offset = (int)offset, Limit = (int?)limit } };
        return 0;
    }

    /// <summary>The reading of a table whose rows all go into one group, if the aggregates need only a few of them or no order.</summary>
    public static TablePlan ForAggregates(TablePlan table, List<Call> aggregates, int width, SqlRun run)
    {
        if (aggregates.Count == 0 || aggregates.Exists(call => call.Name is not ("COUNT" or "MIN" or "MAX"))) return table;
        var unsorted = table with { Query = table.Query with { Sort = [] } };
        if (table is { Filter: not null, Table.Source.Uncommitted: null } && aggregates.TrueForAll(IsCountOfAll)
            && IndexOrdering.For(table)?.ForCount() is { } scan)
            return unsorted with { Query = SearchQuery.Counting(null) with { Scan = scan }, IsCounted = true };
        if (IsExact(table) && aggregates.TrueForAll(IsCountOfAll) && IsCountedFast(table))
            return unsorted with { Query = SearchQuery.Counting(table.Query.Condition), IsCounted = true };
        if (aggregates.TrueForAll(call => call.Name == "COUNT")) return unsorted with { Query = unsorted.Query with { AnyOrder = true } };
        List<TablePlan> firsts = [];
        foreach (var call in aggregates)
        {
            // A declared number is no promise for records that came from elsewhere, so the short cut of InOrder is not taken.
            if (call is not { Name: "MIN" or "MAX", Arguments: [var value] }) return table;
            var field = FieldOf(table.Table.Definition, value);
            if (InOrder(unsorted, [new OrderTerm(field ?? value, new Direction(call.Name == "MAX", NullsLast: true))], 1, run) is not { } query) return table;
            if (query.MissingLast) query = query with { Sort = [TermOf(table.Table.Definition, field!, new Direction(true, true), run)], MissingLast = false };
            var first = unsorted with { Query = query };
            Page(ref first, 0, 1);
            firsts.Add(first);
        }

        return firsts is [{ Query.Limit: 1 } only] ? only
            : table with { Table = table.Table with { Rows = new FirstRows(firsts, width, run) }, Query = new SearchQuery(null), Filter = null };
    }

    /// <summary>The terms that can decide an order, which ends with the primary key.</summary>
    public static OrderTerm[] UpToKey(TablePlan table, IReadOnlyList<OrderTerm> order) =>
        [.. order.Take(1 + order.TakeWhile(term => (term.Value as Field)?.Name != table.Table.Definition.PrimaryKey).Count())];

    private static bool IsCountOfAll(Call call) => call is { Name: "COUNT", Distinct: false, Arguments: [Literal { Value: not null }] };

    /// <summary>A condition that no index serves is tested faster on the columns of a scan.</summary>
    private static bool IsCountedFast(TablePlan table) => table.Query.Condition is not { } condition
        || SearchPlanner.Plan(table.Table.Definition, table.Query).Path is not AccessPath.KeyScan
        || table.Table.Definition.Indexes.Any(index => condition.Attributes.Contains(index.Attributes[0]));

    /// <summary>Such an attribute is taken to have no lists and objects, which would come first, so that its greatest values are found at once.</summary>
    private static bool IsNumeric(AttributeDefinition attribute) =>
        attribute.Type is "Int" or "Long" or "Float" or "Date" || attribute.IsWriteTime || attribute.Column is { IsSortedByIndex: true };

    private static SortTerm KeyTerm(TableDefinition table, bool descending) => new([table.PrimaryKey], descending) { IsKey = true };

    private static SortTerm TermOf(TableDefinition table, Field field, Direction direction, SqlRun run) => new([field.Name], direction.Descending)
    {
        Order = new OfSql(direction),
        Value = table.Derived.Find(field.Name) is { } derived ? record => run.Host.Scope.ComputeDeclared(table, derived, record) : null,
    };

    /// <summary>The attribute by which a search sorts as SQL does by the value. It reads a computed number or time from a text by itself.</summary>
    private static Field? FieldOf(TableDefinition table, Expression value) =>
        Kinds.Forms.FieldIn(value) is { } field && (value is Field || table.Derived.Find(field.Name) is not null) ? field : null;

    /// <summary>In SQL lists and objects are the greatest values, and NaN is null.</summary>
    private sealed class OfSql(Direction direction) : ValueOrder(direction.Descending, !direction.NullsLast, othersFirst: direction.Descending)
    {
        public override SortPlace PlaceOf(ReadOnlySpan<byte> value) => SortPlaces.Of(value) is var place && place == SortPlace.Other
            && new ValueReader(value).Kind is ValueKind.Number or ValueKind.Date ? SortPlace.Missing : place;

        protected override int CompareOthers(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
            SqlOrder.Compare(SqlCodec.Decode(one), SqlCodec.Decode(other));
    }
}
