using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Finds the attribute that each column means, and gives it a slot. Every column passes through here, so this is where the role is asked.</summary>
internal sealed class ColumnBinder
{
    /// <summary>An alias or the subject of a CASE counts each time it is used, because nesting them multiplies the work.</summary>
    private const int MaxParts = 200_000;

    private readonly SqlRun _run;
    private int _parts;

    public ColumnBinder(List<TableSource> sources, SqlRun run)
    {
        _run = run;
        Tables = [.. sources.Select(source => new BoundTable(source, run.Host.Scope.Table(source.Database, source.Table)))];
        HashSet<string> names = [];
        if (sources.Find(source => !names.Add(source.Alias ?? $"{source.Database}.{source.Table}")) is { } twice)
            throw run.Text.Invalid(twice.At, $"{twice.Alias ?? twice.Table.Value} names two tables: give each an alias of its own");
    }

    public BoundTable[] Tables { get; }

    public int Width { get; private set; }

    public int NewSlot() => Width++;

    public Field KeyOf(int table) => FieldOf(Tables[table].Source.At, table, Tables[table].Definition.PrimaryKey);

    /// <summary>Binds an item of the SELECT. An asterisk gives all attributes that the caller may read.</summary>
    public IEnumerable<SelectItem> Expand(SelectItem item)
    {
        if (item.Value is not Column { Name: null } all) return [item with { Value = Bind(item.Value) }];
        var tables = TablesOf(all, Tables.Length);
        if (tables.Count == 0) throw _run.Text.Invalid(all.At, $"{all} names no table of the statement");
        return from table in tables
               from attribute in Tables[table].Definition.Attributes
               where Has(table, attribute.Name)
               select new SelectItem(Bind(FieldOf(all.At, table, attribute.Name)), attribute.Name);
    }

    /// <param name="aliases">The bound items of the SELECT, for names that no table has.</param>
    /// <param name="visible">How many tables the expression may name; null: all.</param>
    public Expression Bind(Expression expression, List<SelectItem>? aliases = null, int? visible = null)
    {
        _run.Host.CheckDeadline();
        if (++_parts > MaxParts) throw _run.Text.Invalid(expression.At, $"a statement has at most {MaxParts} columns, values and operators");
        return expression switch
        {
            Call { Name: "COUNT", Arguments: [Column { Name: null, Table: [] }], Distinct: false } count => count with { Arguments = [new Literal(count.At, true)] },
            Call call => WithNumbers(call with { Arguments = Array.ConvertAll(call.Arguments, argument => Bind(argument, aliases, visible)) }),
            Column { Name: { } name } column => Resolve(column, name, aliases, TablesOf(column, visible ?? Tables.Length)),
            Column => throw _run.Text.Invalid(expression.At, "* can only be selected or counted"),
            _ => expression,
        };
    }

    /// <summary>As in the original, a text in the list of IN also stands for the number that it spells, because clients quote every key.</summary>
    private static Call WithNumbers(Call call)
    {
        if (call is not { Name: "IN", Arguments: [Field { Type: null or "Any" }, .. var items] }) return call;
        var literals = items.OfType<Literal>().ToList();
        var listed = literals.Select(literal => literal.Value).OfType<double>().ToHashSet();
        var spelled = literals.Where(literal => literal.Value is string { Length: < 30 } text && SqlValue.Numeric(text) is double number && SqlValue.Text(number) == text && listed.Add(number));
        return call with { Arguments = [.. call.Arguments, .. spelled.Select(literal => literal with { Value = SqlValue.Numeric(literal.Value) })] };
    }

    private Expression Resolve(Column column, string name, List<SelectItem>? aliases, List<int> tables)
    {
        var owners = tables.FindAll(table => Has(table, name));
        if (owners is [var owner]) return FieldOf(column.At, owner, name);
        if (column.Table is [] && aliases?.Find(item => item.Name == name) is { } alias) return Bind(alias.Value);
        if (owners.Count > 1) throw _run.Text.Error(column.At, $"ambiguous column reference {column}");
        // A role gets the same refusal for a hidden attribute as for one that does not exist.
        foreach (var table in tables) _run.Host.Scope.CheckReadable(Tables[table].Source.Database, Tables[table].Definition, name);
        throw _run.Text.Error(column.At, $"unknown column {column}");
    }

    private List<int> TablesOf(Column column, int visible)
    {
        return column.Table switch
        {
            [] => Where(_ => true),
            [var name] => Where(source => (source.Alias ?? source.Table.Value) == name) is { Count: > 0 } named ? named : Where(source => source.Table.Value == name),
            _ => Where(source => source.Database.Value == column.Table[0] && source.Table.Value == column.Table[1]),
        };

        List<int> Where(Func<TableSource, bool> fits) => [.. Enumerable.Range(0, visible).Where(table => fits(Tables[table].Source))];
    }

    private bool Has(int table, string name)
    {
        var (source, definition) = Tables[table];
        return (definition.Find(name) is not null || definition.Derived.Find(name) is { Relationship: null }) && _run.Host.Scope.MayRead(source.Database, definition, name);
    }

    private Field FieldOf(int at, int table, string name)
    {
        if (!Tables[table].Slots.TryGetValue(name, out var slot)) Tables[table].Slots[name] = slot = NewSlot();
        return new Field(at, table, slot, name, Tables[table].Definition.Find(name)?.Type);
    }
}
