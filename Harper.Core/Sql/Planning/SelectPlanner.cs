using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Plans a SELECT: its columns, groups and order. It reads no record.</summary>
internal sealed class SelectPlanner(SelectStatement select, SqlRun run)
{
    private readonly ColumnBinder _binder = new(select.From, run);
    private readonly Formulas _ofRows = new(run);
    private readonly List<AggregatePlan> _aggregates = [];

    public SelectPlan Plan()
    {
        select.Quantifiers.ForEach(_binder.CheckQuantifier);
        var items = Items();
        var (tables, filter) = JoinPlanner.Plan(_binder, select.Where is null ? null : _binder.CheckCondition(_binder.Bind(select.Where, items)), _ofRows);
        var keys = select.GroupBy.ConvertAll(key => _binder.Bind(ByPlace(key, items) ?? key, items));
        var having = select.Having is null ? null : _binder.Bind(select.Having, items);
        var order = select.OrderBy.ConvertAll(term => term with { Value = _binder.Bind(ByPlace(term.Value, items) ?? ByName(term.Value, items) ?? term.Value, items) });
        var shown = items.Select(item => item.Value).Concat(order.Select(term => term.Value)).Append(having).OfType<Expression>().ToList();
        var isGrouped = keys.Count > 0 || having is not null || shown.Exists(value => value.Parts().OfType<Call>().Any(Aggregates.Is));
        if (isGrouped) shown.ForEach(value => CheckGrouped(value, keys));
        // Rows that an index gives in another order than their keys must not change which row, or which group, comes first.
        var isShuffled = (isGrouped || select.Distinct) && tables.Length > 0 && !IsInKeyOrder(tables[0]);
        var sortsByKey = isShuffled && (select.Distinct || shown.Exists(value => value.Parts().OfType<Call>().Any(Aggregates.DependsOnOrder)));
        if (isShuffled && !sortsByKey && keys.Count > 0) order.Add(new OrderTerm(new Call(keys[0].At, "MIN", [_binder.KeyOf(0)]), default));
        var keySlot = sortsByKey ? _binder.KeyOf(0).Slot : (int?)null;
        if (!isGrouped && tables.Length > 0 && !select.Distinct && !JoinPlanner.MayBeMissing(_binder.Tables, 0)) order = OrderLeftToSort(tables, order);

        var ofGroups = new Formulas(run, AddAggregate);
        var values = ofGroups.Of(items.Select(item => item.Value).Concat(order.Select(term => term.Value)));
        var kept = having is null ? null : ofGroups.Of(having);
        return new SelectPlan(
            tables, filter, isGrouped ? new GroupPlan(_ofRows.Of(keys), [.. _aggregates], kept) : null, NamesOf(items), values, select.Distinct,
            [.. order.Select(term => term.Direction)], select.Offset, select.Limit, _binder.Width) { KeySlot = keySlot };
    }

    /// <summary>Plans the reading of an UPDATE or a DELETE, whose items are the new values.</summary>
    public SelectPlan PlanChange()
    {
        _binder.IsWrite = true;
        var values = _ofRows.Of(select.Items.Select(item => _binder.Bind(QuotedWords.AsText(item.Value))));
        var (tables, filter) = JoinPlanner.Plan(_binder, select.Where is null ? null : _binder.CheckCondition(_binder.Bind(select.Where)), _ofRows);
        return new SelectPlan(tables, filter, Groups: null, Names: [], values, Distinct: false, Sort: [], Offset: 0, select.Limit, _binder.Width);
    }

    /// <summary>As in the original, an asterisk leaves out the columns that the statement selects by name.</summary>
    private List<SelectItem> Items()
    {
        var bound = select.Items.ConvertAll(item => (IsAll: item.Value is Column { Name: null }, Items: _binder.Expand(item).ToList()));
        var named = bound.Where(item => !item.IsAll).SelectMany(item => item.Items).Select(PlaceOf).ToHashSet();
        return [.. bound.SelectMany(item => item.Items.Where(one => !item.IsAll || !named.Contains(PlaceOf(one))))];

        static (string Name, int? Slot) PlaceOf(SelectItem item) => (item.Name, (item.Value as Field)?.Slot);
    }

    private Expression? ByPlace(Expression term, List<SelectItem> items) => term is not Literal { Value: double place } ? null
        : double.IsInteger(place) && place >= 1 && place <= items.Count ? items[(int)place - 1].Value
        : throw run.Text.Invalid(term.At, $"expected the number of a column, from 1 to {items.Count}");

    /// <summary>A text counts as a name, because sorting by a constant would silently do nothing.</summary>
    private static Expression? ByName(Expression term, List<SelectItem> items) => term switch
    {
        Column { Table: [] } column => items.Find(item => item.Name == column.Name)?.Value,
        Literal { Value: string name } => items.Find(item => item.Name == name)?.Value ?? new Column(term.At, [], SqlText.Short(name)),
        _ => null,
    };

    /// <summary>Columns of the same name are numbered, as in the original: id, id1, id2.</summary>
    private static string[] NamesOf(List<SelectItem> items)
    {
        var taken = items.Select(item => item.Name).ToHashSet();
        Dictionary<string, int> repeats = [];
        return [.. items.Select(item => repeats.TryAdd(item.Name, 0) ? item.Name : Numbered(item.Name))];

        string Numbered(string name)
        {
            while (true)
                if (taken.Add(name + ++repeats[name])) return name + repeats[name];
        }
    }

    private void CheckGrouped(Expression value, List<Expression> keys)
    {
        run.Host.CheckDeadline();
        if (keys.Exists(value.IsSameAs)) return;
        if (value is Call call && !Aggregates.Is(call)) Array.ForEach(call.Arguments, argument => CheckGrouped(argument, keys));
        // A group by the primary key has one value for every attribute of that table.
        if (value is Field field && !keys.Exists(_binder.KeyOf(field.Table).IsSameAs))
            throw run.Text.Invalid(field.At, $"{field.Name} has many values in a group: add it to GROUP BY, or use an aggregate such as FIRST({field.Name})");
    }

    private int AddAggregate(Call call)
    {
        _aggregates.Add(new AggregatePlan(_binder.NewSlot(), _ofRows.Of(call.Arguments[0]), Aggregates.Of(call, run)));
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

    private static bool IsInKeyOrder(TablePlan table) => SearchPlanner.Plan(table.Table.Definition, table.Query).Path switch
    {
        AccessPath.ByKey or AccessPath.KeyScan => true,
        AccessPath.IndexScan { Range: { From: { } from, To: { } to } } => from.Span.SequenceEqual(to.Span),
        _ => false,
    };

    private static bool WantsNumbers(SearchCondition? condition, string attribute) => condition is SearchCondition.And all
        ? all.Parts.Any(part => WantsNumbers(part, attribute))
        : condition is SearchCondition.Comparison { Operand.Class: ValueClass.Number } comparison && comparison.Path[0] == attribute;
}
