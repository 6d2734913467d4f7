using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Plans a bound SELECT: its joins, groups and order. It reads no record.</summary>
internal sealed class SelectPlanner(BoundSelect select, SqlRun run)
{
    private readonly ColumnBinder _binder = select.Binder;
    private readonly Formulas _ofRows = new(run);
    private readonly List<AggregatePlan> _aggregates = [];

    public SelectPlan Plan()
    {
        var (tables, filter) = select.ReadsTables ? JoinPlanner.Plan(_binder, select.Where, _ofRows) : ([], null);
        var (items, keys, having, isGrouped) = (select.Items, select.Keys, select.Having, select.IsGrouped);
        List<OrderTerm> order = [.. select.Order];
        // Rows that an index gives in another order than their keys must not change which row, or which group, comes first.
        var isShuffled = (isGrouped || select.Distinct || select.HasWindows) && tables.Length > 0 && !IsInKeyOrder(tables[0]);
        var sortsByKey = isShuffled && (select.Distinct || select.DependsOnOrder);
        if (isShuffled && !sortsByKey && keys.Count > 0) order.Add(new OrderTerm(new Call(keys[0].At, "MIN", [_binder.KeyOf(0)]), default));
        var keySlot = sortsByKey ? _binder.KeyOf(0).Slot : (int?)null;
        if (!isGrouped && tables.Length > 0 && !select.Distinct && !select.HasWindows && !JoinPlanner.MayBeMissing(_binder.Tables, 0))
            order = OrderLeftToSort(tables, order);

        var ofGroups = new Formulas(run, AddAggregate);
        var values = ofGroups.Of(items.Select(item => item.Value).Concat(order.Select(term => term.Value)));
        var kept = having is null ? null : ofGroups.Of(having);
        var afterGroups = select.AfterGroups?.Invoke(ofGroups);
        return new SelectPlan(
            tables, filter, isGrouped ? new GroupPlan(_ofRows.Of(keys), [.. _aggregates], kept) : null, select.Names, values, select.Distinct,
            [.. order.Select(term => term.Direction)], select.Offset, select.Limit, _binder.Width)
        { KeySlot = keySlot, AfterJoins = select.AfterJoins, AfterGroups = afterGroups };
    }

    /// <summary>Plans the reading of an UPDATE or a DELETE, whose items are the new values.</summary>
    public SelectPlan PlanChange()
    {
        var values = _ofRows.Of(select.Items.Select(item => item.Value));
        var (tables, filter) = JoinPlanner.Plan(_binder, select.Where, _ofRows);
        return new SelectPlan(tables, filter, Groups: null, Names: [], values, Distinct: false, Sort: [], Offset: 0, select.Limit, _binder.Width)
        { AfterJoins = select.AfterJoins };
    }

    private int AddAggregate(Call call)
    {
        _aggregates.Add(new AggregatePlan(_binder.SlotOfAggregate(_aggregates.Count), _ofRows.Of(call.Arguments[0]), Aggregates.Of(call, run)));
        return _aggregates[^1].Slot;
    }

    /// <summary>
    /// Lets the search of the first table give the order where it can. Otherwise the key becomes the last term, because the original answers in the order of keys.
    /// </summary>
    private List<OrderTerm> OrderLeftToSort(TablePlan[] tables, List<OrderTerm> order)
    {
        var (table, query) = (tables[0].Table.Definition, tables[0].Query);
        var isInKeyOrder = IsInKeyOrder(tables[0]);
        // Only a join that searches for each row keeps the order, and that pays only for a page.
        if (order is [{ Value: Field { Table: 0 } field, Direction: var direction }] && table.Find(field.Name) is { } attribute
            && tables[0].Table.Rows is null
            && tables.Skip(1).All(joined => joined.Lookup is not null && select.Limit is not null))
        {
            if (attribute.IsPrimaryKey && isInKeyOrder && !direction.Descending) return InOrderOf(query);
            // An index holds lists by their elements and only the beginning of long texts, so its order is trusted for numbers alone.
            var isNumeric = attribute.Type is "Int" or "Long" or "Float" or "Date" || attribute.Assigned is AssignedTime.Created or AssignedTime.Updated;
            var sorted = query with { Sort = [new SortTerm([field.Name], direction.Descending)], MissingLast = isNumeric && direction.NullsLast && select.Limit is not null };
            if ((attribute.IsPrimaryKey || isNumeric || WantsNumbers(query.Condition, field.Name)) && SearchPlanner.Plan(table, sorted).SortInMemory.IsEmpty)
                return InOrderOf(sorted);
        }
        return isInKeyOrder ? order : [.. order, new OrderTerm(_binder.KeyOf(0), default)];

        List<OrderTerm> InOrderOf(SearchQuery first)
        {
            tables[0] = tables[0] with { Query = first };
            for (var joined = 1; joined < tables.Length; joined++) tables[joined] = tables[joined] with { KeepsOrder = true };
            return [];
        }
    }

    private static bool IsInKeyOrder(TablePlan table) => table.Table.Rows is not null || SearchPlanner.Plan(table.Table.Definition, table.Query).Path switch
    {
        AccessPath.ByKey or AccessPath.KeyScan => true,
        AccessPath.IndexScan { Range: { From: { } from, To: { } to } } => from.Span.SequenceEqual(to.Span),
        _ => false,
    };

    private static bool WantsNumbers(SearchCondition? condition, string attribute) => condition is SearchCondition.And all
        ? all.Parts.Any(part => WantsNumbers(part, attribute))
        : condition is SearchCondition.Comparison { Operand.Class: ValueClass.Number } comparison && comparison.Path[0] == attribute;
}
