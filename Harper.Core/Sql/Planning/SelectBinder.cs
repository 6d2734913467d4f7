using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Binds the clauses of one SELECT, and checks that they fit together.</summary>
internal sealed class SelectBinder(SelectStatement select, SqlRun run)
{
    private readonly ColumnBinder _binder = new(select.From, run);

    public SelectPlan Plan()
    {
        select.Quantifiers.ForEach(_binder.CheckQuantifier);
        var items = Items();
        var where = select.Where is null ? null : _binder.CheckCondition(_binder.Bind(select.Where, items));
        foreach (var (number, table) in _binder.Tables.Index()) table.On = table.Source.On is { } on ? _binder.Bind(on, visible: number + 1) : null;
        var keys = select.GroupBy.ConvertAll(key => _binder.Bind(ByPlace(key, items) ?? key, items));
        var having = select.Having is null ? null : _binder.Bind(select.Having, items);
        var order = select.OrderBy.ConvertAll(term => term with { Value = _binder.Bind(ByPlace(term.Value, items) ?? ByName(term.Value, items) ?? term.Value, items) });
        var shown = items.Select(item => item.Value).Concat(order.Select(term => term.Value)).Append(having).OfType<Expression>().ToList();
        var isGrouped = keys.Count > 0 || having is not null || shown.Exists(value => value.Parts().OfType<Call>().Any(Aggregates.Is));
        if (isGrouped) shown.ForEach(value => CheckGrouped(value, keys));
        var bound = new BoundSelect(_binder, items, where)
        {
            Names = NamesOf(items), Keys = keys, Having = having, Order = order, IsGrouped = isGrouped, Distinct = select.Distinct, Offset = select.Offset,
            Limit = select.Limit, DependsOnOrder = shown.Exists(value => value.Parts().OfType<Call>().Any(Aggregates.DependsOnOrder)),
        };
        return new SelectPlanner(bound, run).Plan();
    }

    public SelectPlan PlanChange()
    {
        _binder.IsWrite = true;
        var items = select.Items.ConvertAll(item => item with { Value = _binder.Bind(QuotedWords.AsText(item.Value)) });
        var where = select.Where is null ? null : _binder.CheckCondition(_binder.Bind(select.Where));
        return new SelectPlanner(new BoundSelect(_binder, items, where) { Limit = select.Limit }, run).PlanChange();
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
}
