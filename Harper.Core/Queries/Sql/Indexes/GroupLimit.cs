using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Indexes;

/// <summary>
/// Lets LIMIT end a scan below DISTINCT, GROUP BY or a window. Each distinct value of the first terms of ORDER BY gives at least one
/// result row. So if an index has the order of these terms, the page needs only the rows with the first values.
/// </summary>
/// <param name="Order">Those terms. They read one table.</param>
/// <param name="Groups">How many of their distinct values are needed.</param>
internal sealed record GroupLimit(OrderTerm[] Order, long Groups)
{
    /// <summary>A scan of cached columns is faster than fetching more of a table through an index.</summary>
    private const double MaxShare = 0.25;

    public int Table => (int)ulong.Log2(JoinConditions.TablesOf(Order[0].Value));

    /// <summary>Null if the page may depend on all rows.</summary>
    /// <param name="select">Its windows and subqueries have not been moved into steps yet.</param>
    public static GroupLimit? Of(BoundSelect select)
    {
        if (select is not { Limit: { } limit, Order: [var first, ..], Having: null }) return null;
        if (select is { IsGrouped: false, Distinct: false, HasWindows: false }) return null;
        if (select.Binder.Scope is not { Run: { IsTyped: true, TakesLocks: false }, State.VolatileCalls: 0 }) return null;
        var table = JoinConditions.TablesOf(first.Value);
        if (!ulong.IsPow2(table) || limit > int.MaxValue || select.Offset > int.MaxValue) return null;
        var order = select.Order
            .TakeWhile(term => JoinConditions.TablesOf(term.Value) == table && IsConstantInGroup(term.Value, select))
            .Select(term => term with { Value = select.AsStored(term.Value) })
            .ToArray();
        foreach (var (call, window) in select.Windows) order = order[..TermsAllowedBy(call, window, order, select)];
        return order.Length == 0 ? null : new GroupLimit(order, select.Offset + limit);
    }

    /// <summary>An ordered search, and the limit for the terms whose order it gives. Null if that would not pay.</summary>
    public (SearchQuery Query, GroupLimit Limit)? ScanOf(TablePlan table)
    {
        if (!TableReads.IsLocal(table) || table is not { Kind: JoinKind.Inner, Sieves: [], Table.Definition.Declaration: not null }) return null;
        var records = table.Run.Sizes.Records(table.Table);
        if (records < IndexOrdering.LeastRows) return null;
        var read = IndexOrdering.For(table)?.Choose(Order, RowsFor(Order, table));
        var sorted = read?.Order ?? Order[..1];
        var rows = RowsFor(sorted, table);
        if (rows > records * MaxShare && read is not { Match.IsSelective: true }) return null;
        var query = read?.QueryOf(table, rows) ?? TableReads.WithoutSorting(table, sorted[0], rows);
        return query is null ? null : (query, this with { Order = sorted });
    }

    /// <summary>Ends the rows, which come in <see cref="Order"/>, after the last needed value.</summary>
    public IEnumerable<Task?> Apply(IEnumerable<Task?> rows, Cell[] row, SqlRun run)
    {
        var terms = RowFormula.CellsOf(RowFormula.Of(Order.Select(term => term.Value), new Formulas(run)));
        var (last, seen) = (new Cell[terms.Length], 0L);
        foreach (var wait in rows)
        {
            if (wait is null && StartsGroup() && ++seen > Groups) yield break;
            yield return wait;
        }

        bool StartsGroup()
        {
            var isNew = seen == 0;
            for (var term = 0; term < terms.Length; term++)
            {
                var value = terms[term].Of(row);
                if (CellOrder.Compare(value, last[term]) != 0) (last[term], isNew) = (value.Copy(), true);
            }

            return isNew;
        }
    }

    /// <summary>A function of a grouped value need not be: <c>n::text</c> differs for 1.5 and 1.50.</summary>
    private static bool IsConstantInGroup(Expression value, BoundSelect select) =>
        Formulas.IsOfOneRow(value) && !Formulas.HasLatePart(value)
        && (!select.IsGrouped || select.AsStored(value) is Field || select.GroupedValues.Exists(value.IsSameAs));

    /// <summary>A window needs whole partitions, unless it has the same order and reads no later row.</summary>
    private static int TermsAllowedBy(Call call, WindowCall window, OrderTerm[] order, BoundSelect select)
    {
        var keys = Array.ConvertAll(call.Arguments[window.Function.Arguments.Length..], select.AsStored);
        var partitioned = order.TakeWhile(term => keys.Take(window.Partitions).Any(term.Value.IsSameAs)).Count();
        var looksBack = window.Function is { Name: "ROW_NUMBER" or "RANK" or "DENSE_RANK" } or { Name: "LAG", Arguments.Length: 1 }
            || (Aggregates.Is(window.Function) && window.Frame is { End: { Offset: 0, Months: 0 } });

        // DISTINCT ON keeps one row of a partition, however many values it has.
        if (!looksBack || select.First is not null) return partitioned;
        var ordered = order.Zip(keys[window.Partitions..], window.Order)
            .TakeWhile(each => each.First.Value.IsSameAs(each.Second) && each.First.Direction == each.Third);
        return Math.Max(partitioned, ordered.Count());
    }

    /// <summary>Estimates how many rows have the needed values. Expressions have no statistics, and count as unique.</summary>
    private long RowsFor(OrderTerm[] terms, TablePlan table)
    {
        var sizes = table.Run.Sizes;
        var (records, values) = (sizes.Records(table.Table), 1d);
        foreach (var term in terms)
        {
            var column = term.Value is Call { Intrinsic: Intrinsic.ReadColumn, Arguments: [var stored] } ? stored : term.Value;
            values *= column is Field field && sizes.Values(table.Table, field) is > 0 and var known ? known : records;
        }

        return (long)Math.Min(records, Groups * Math.Max(1, records / values));
    }
}
