using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Finds the attribute that each column means, and gives it a slot. Every column passes through here, so this is where the role is asked.</summary>
internal sealed class ColumnBinder
{
    /// <summary>An alias or the subject of a CASE counts each time it is used, because nesting them multiplies the work.</summary>
    private const int MaxParts = 200_000;

    private readonly SqlRun _run;
    private readonly TimeComparisons _times;
    private readonly List<int> _aggregateSlots = [];
    private int _parts;

    /// <summary>For values that name no table.</summary>
    public ColumnBinder(SqlRun run) : this([], run) { }

    public ColumnBinder(List<TableSource> sources, SqlRun run)
    {
        _run = run;
        Tables = [.. sources.Select(source => new BoundTable(source, run.Host.Scope.Table(source.Database, source.Table)))];
        _times = new TimeComparisons(Tables, run.Text);
        HashSet<string> names = [];
        if (sources.Find(source => !names.Add(source.Alias ?? $"{source.Database}.{source.Table}")) is { } twice)
            throw run.Text.Invalid(twice.At, $"{twice.Alias ?? twice.Table.Value} names two tables: give each an alias of its own");
    }

    public BoundTable[] Tables { get; }

    /// <summary>The statement is an UPDATE or a DELETE.</summary>
    public bool IsWrite { get; set; }

    public int Width { get; private set; }

    public int NewSlot() => Width++;

    /// <summary>Each plan of a SELECT gets the same slots, so that planning it again does not widen its rows.</summary>
    public int SlotOfAggregate(int number)
    {
        if (number == _aggregateSlots.Count) _aggregateSlots.Add(NewSlot());
        return _aggregateSlots[number];
    }

    public Field KeyOf(int table) => FieldOf(Tables[table].Source.At, table, Tables[table].Definition.PrimaryKey);

    /// <summary>Binds an item of the SELECT. An asterisk gives all attributes that the caller may read.</summary>
    public IEnumerable<SelectItem> Expand(SelectItem item)
    {
        if (item.Value is not Column { Name: null } all)
        {
            var bound = Bind(item.Value);
            return [new SelectItem(bound, bound is Field field && item.Name == $"\"{field.Name}\"" ? field.Name : item.Name)];
        }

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
            Call call => Bind(call, aliases, visible),
            Literal { MayBeName: true, Value: string word } => NamesColumn(word, aliases, visible ?? Tables.Length)
                ? Bind(new Column(expression.At, [], word), aliases, visible) : QuotedWords.AsText(expression),
            Column { Name: { } name } column => Resolve(column, name, aliases, TablesOf(column, visible ?? Tables.Length)),
            Column => throw _run.Text.Invalid(expression.At, "* can only be selected or counted"),
            _ => expression,
        };
    }

    /// <summary>Refuses a text where a condition belongs. It would hold for every record, as in <c>status = 'old' OR 'new'</c>.</summary>
    public Expression CheckCondition(Expression bound) => bound is Literal { Value: string text } && _run.Text.Value[bound.At] is '\'' or '"'
        ? throw _run.Text.Invalid(bound.At, $"the text '{SqlText.Short(text)}' is no condition: compare a column with it") : bound;

    /// <summary>Refuses an ALL that may as well be a column.</summary>
    public void CheckQuantifier(SqlToken all)
    {
        if (NamesColumn(all.Value, null, Tables.Length))
            throw _run.Text.Invalid(all.At, $"{all.Value} is a keyword here and also a column: put the column in backticks, or leave out the keyword");
    }

    private Call Bind(Call written, List<SelectItem>? aliases, int? visible)
    {
        if (!Formulas.Knows(written)) throw _run.Text.Invalid(written.At, $"there is no function {written.Name}");
        var call = written with { Arguments = Array.ConvertAll(QuotedWords.Settle(written), argument => Bind(argument, aliases, visible)) };
        if (call.Name is "AND" or "OR") Array.ForEach(call.Arguments, argument => CheckCondition(argument));
        if (Tables.Length > 0 && QuotedWords.Compares(call) && Formulas.IsConstant(call) && QuotedWords.NameIn(written, IsWrite) is { Value: string name } word
            && !NamesColumn(name, aliases, visible ?? Tables.Length))
            Bind(new Column(word.At, [], SqlText.Short(name)), aliases, visible);
        return WithTruths(WithNumbers(_times.Aligned(call)));
    }

    private bool NamesColumn(string word, List<SelectItem>? aliases, int visible) =>
        Enumerable.Range(0, visible).Any(table => Has(table, word)) || aliases?.Exists(item => item.Name == word) == true;

    /// <summary>As in the original, the texts 'true' and 'false' also stand for the booleans, where no type says which is meant.</summary>
    private static Call WithTruths(Call call)
    {
        if (call is { Name: "=" or "<>", Arguments: [Literal literal, Field other] } && TruthOf(literal) is not null)
            call = call with { Arguments = [other, literal] };
        if (call is not { Name: "=" or "<>" or "IN", Arguments: [Field { Type: null or "Any" }, .. var items] }) return call;
        if (items.Select(TruthOf).OfType<Literal>().ToList() is not { Count: > 0 } truths) return call;
        var among = new Call(call.At, "IN", [.. call.Arguments, .. truths.ExceptBy(items.OfType<Literal>().Select(item => item.Value), truth => truth.Value)]);
        return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;

        static Literal? TruthOf(Expression item) => item is Literal { Value: string text } && bool.TryParse(text, out var truth) ? new Literal(item.At, truth) : null;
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
        var meant = tables.SelectMany(table => Tables[table].Definition.Attributes.Select(attribute => attribute.Name).Where(known => Has(table, known)))
            .FirstOrDefault(known => known.Equals(name, StringComparison.OrdinalIgnoreCase));
        throw _run.Text.Error(column.At, $"unknown column {column}{(meant is null ? "" : $": names are case-sensitive, and there is {meant}")}");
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
