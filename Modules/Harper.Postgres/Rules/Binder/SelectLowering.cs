using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers one SELECT.</summary>
internal sealed class SelectLowering(PgScope outer, PgQuery.Select select, LockLowering? locking = null)
{
    private const int MaxColumns = 1664, MaxTerms = 200;

    /// <summary>Of the rows that set-returning functions among the columns give.</summary>
    private readonly string _alias = outer.Statement.NewName();

    private readonly List<Typed> _lists = [];

    public static List<PgOutput> Outputs(List<PgItem> items, PgScope scope)
    {
        var outputs = items.SelectMany(item =>
            item.Value is PgTerm.Star star ? AllOf(star, scope)
            : item.Value is PgTerm.Member { IsStar: true } row ? RowValues.Expand(scope.Statement, scope.Lower(row.Value))
            : [Named(item, scope.Lower(item.Value))]).Take(MaxColumns + 1).ToList();
        return outputs.Count <= MaxColumns ? outputs : throw PgError.Of("54011", $"target lists can have at most {MaxColumns} entries");

        static PgOutput Named(PgItem item, Typed value) => new(item.Alias ?? TermLowering.NameOf(item.Value).Name, value);
    }

    public Lowered Lower()
    {
        if (select.Groups.Count + select.Order.Count + (select.Distinct?.Count ?? 0) > MaxTerms)
            throw PgError.TooComplex($"it sorts and groups by over {MaxTerms} values");
        if (select.Windows.Count > 1 && select.Windows.CountBy(window => window.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw PgError.Of("42P20", $"window \"{twice}\" is already defined");
        var tables = new FromLowering(outer) { Whole = select.From, WholeWhere = select.Where };
        var (from, names) = tables.Lower(select.From, select.Where);
        var scope = outer.Inner(names) with { Windows = select.Windows, Expand = Expand };
        var outputs = Outputs(select.Items, scope);
        var condition = LockLowering.WhereOf(select, tables, outer.Statement.Context);
        var where = condition is null ? null : scope.In("WHERE").Condition(condition, "WHERE").Value;
        var having = select.Having is null ? null : scope.In(null).Condition(select.Having, "HAVING").Value;
        var (terms, ofGroups) = (new OutputTerms(scope, outputs), new OutputTerms(scope.In("GROUP BY"), outputs));
        var order = terms.Order(select.Order, isDistinct: select.Distinct is not null);
        var on = select.Distinct?.ConvertAll(term => terms.Lower(term, "DISTINCT ON")) ?? [];
        var keys = select.Groups.Select(term => ofGroups.Lower(term, "GROUP BY")).SelectMany(key => key.Fields ?? [key]).ToList();
        Check(order.ConvertAll(term => term.Value), on, keys, terms);
        if (locking is not null) outputs.AddRange(locking.KeysOf(tables, from, outputs));
        var query = Lowered.Of(outputs, from, where).Query with
        {
            Having = having,
            GroupInputs = [.. keys.Where(key => key.Origin is not null || key.IsDeferred).SelectMany(key => key.Value.Parts().OfType<Column>())],
            GroupTypes = [.. keys.Select(key => StoredTerms.BehindGroup(key).Any() ? null : key.Type)],
            GroupBy = [.. keys.Select(terms.Engine), .. keys.SelectMany(key => key.Dependents.Concat(StoredTerms.BehindGroup(key)))],
        };
        if (keys.Count > 0)
        {
            var results = outputs.Select(output => output.Value).Concat(order.Select(term => term.Value)).Concat(on).Concat(_lists);
            var ungrouped = results.Select(value => value.Value).Append(having).SelectMany(Unaggregated);
            query.GroupBy.AddRange(tables.Uses.SelectMany(table => DeterminedColumns(table.Use, keys, ungrouped)));
        }

        if (keys.Count > 0 && outer.Uses is { } uses)
            NoteKeyDependencies(uses, tables, keys, [having, .. query.Items.Select(item => item.Value), .. order.Select(term => term.Value.Value)]);

        // HAVING alone makes one group, whatever the rows are.
        if (having is not null && keys is [] && order is [] && _lists is [] && IsFixed(having) && outputs.TrueForAll(output => IsFixed(output.Value.Value)))
            query = query with { Where = new Literal(select.At, false) };
        query = outer.Statement.Guards.AddedTo(query, select);

        if (_lists.Count > 0)
        {
            var inner = query with { Items = Lowered.ItemsOf(_lists.Select(list => list.Value)), GroupBy = keys.ConvertAll(new OutputTerms(scope, []).Engine) };
            var lifted = outputs.ConvertAll(output => output with { Value = Lifted(output.Value, inner.Items, keys) });
            (order, on) = (order.ConvertAll(term => term with { Value = Outside(term.Value) }), on.ConvertAll(Outside));
            (query, outputs) = Lowered.Of(lifted, [Lowered.SourceOf(MadeRows.Expanded(inner, _lists.Count, least: 0), _alias)]);
            terms = new OutputTerms(scope, outputs);

            Typed Outside(Typed value) => terms.PlaceOf(value) is > 0 and var place ? lifted[place - 1].Value : Lifted(value, inner.Items, keys);
        }

        on = on.ConvertAll(value => terms.Shared(value).EqualityKey());
        order = order.ConvertAll(term => term with { Value = StoredTerms.Unpadded(new Comparisons(scope).ArraySortKey(term.Value)) });
        for (var place = on.Count; select is { Distinct: not [], Groups: [] } && place < order.Count; place++)
            order[place] = order[place] with { Value = StoredTerms.InOrder(order[place].Value) ?? order[place].Value };
        return new Lowered(query with { Distinct = select.Distinct is [], DistinctOn = on.ConvertAll(terms.Engine), OrderBy = terms.Engine(order) }, outputs);
    }

    /// <summary>A primary key determines the other columns. The engine knows that only of the key under which rows are stored.</summary>
    private static IEnumerable<Expression> DeterminedColumns(TableUse use, List<Typed> keys, IEnumerable<Column> ungrouped)
    {
        if (use.Table.Definition.Declaration?.PrimaryKey is not { Deferral: Schema.Deferral.NotDeferrable } primary) return [];
        var grouped = keys.Where(key => key.Origin is not null).SelectMany(key => key.Value.Parts().OfType<Column>())
            .Where(column => column.Table[0] == use.Alias).Select(column => column.Name).ToHashSet();
        if (grouped.Contains(use.Used[0]) || !primary.Parts.All(part => grouped.Contains(part.Column))) return [];

        // A merge can duplicate the key, and the duplicates must share a group unless the result shows their difference.
        var needed = !use.Table.Definition.HasLocalConstraints
            ? use.Used.Skip(1)
            : ungrouped.Where(column => column.Table is [var alias] && alias == use.Alias).Select(column => column.Name!).Distinct();
        return needed.Where(name => !grouped.Contains(name)).Select(use.Stored);
    }

    /// <summary>The columns that a value reads outside its aggregates, also through a window or a subquery.</summary>
    private static IEnumerable<Column> Unaggregated(Expression? value)
    {
        if (value is not Call call) return value is Column column ? [column] : [];
        IEnumerable<Expression?> inputs = call.Detail switch
        {
            SubQuery sub => [.. call.Arguments, .. ValuesOf(sub.Query).SelectMany(inner => inner?.Parts() ?? []).Where(IsLeaf)],
            CallClauses { Over: { } over } clauses =>
                [.. call.Arguments, .. over.Partition, .. over.Order.Select(term => term.Value), .. new[] { clauses.Filter }.OfType<Expression>()],
            _ => Functions.Aggregates.Is(call) ? [] : call.Arguments,
        };
        return inputs.SelectMany(Unaggregated);

        static bool IsLeaf(Expression part) => part is Column or Call { Detail: not null };

        static IEnumerable<Expression?> ValuesOf(SelectStatement query) =>
        [
            query.Where, query.Having, .. query.Items.Select(item => item.Value), .. query.OrderBy.Select(term => term.Value),
            .. query.From.Select(source => source.On),
            .. query.From.Select(source => source.Rows).OfType<Derived>().SelectMany(derived => ValuesOf(derived.Query)),
        ];
    }

    private static void NoteKeyDependencies(List<RelationUse> uses, FromLowering tables, List<Typed> keys, Expression?[] values)
    {
        var grouped = keys.SelectMany(key => key.Value.Parts().OfType<Column>()).ToList();
        var aliases = values.SelectMany(OutsideAggregates).Where(column => !grouped.Exists(key => Typed.AreSame(key, column)))
            .Select(column => column.Table[0]).ToHashSet();
        foreach (var (written, _) in tables.Uses.Where(table => aliases.Contains(table.Use.Alias)))
            uses.Find(use => ReferenceEquals(use.Written, written))?.NeedsPrimaryKey = true;

        static IEnumerable<Column> OutsideAggregates(Expression? value) => value switch
        {
            Column column => [column],
            Call call when call.Detail is CallClauses { Over: not null } || !Functions.Aggregates.Is(call) => call.Arguments.SelectMany(OutsideAggregates),
            _ => [],
        };
    }

    private static bool IsFixed(Expression value) => value.Parts().All(part => part is Literal or Placeholder or Call { IsComparison: true });

    private static IEnumerable<PgOutput> AllOf(PgTerm.Star star, PgScope scope) => VariableLowering.RowOf(star, scope) is { } row
        ? row.Type.Fields.Select((field, index) => new PgOutput(field.Name, row.Field(index))) : ColumnsOf(star, scope);

    private static IEnumerable<PgOutput> ColumnsOf(PgTerm.Star star, PgScope scope) =>
        from column in star.Table is not [] ? scope.ColumnsOf(star.Table, star.At)
            : scope.Names.Tables is not [] ? scope.Names.Columns : throw PgError.Syntax("SELECT * with no tables specified is not valid", star.At)
        where !column.IsHidden && !(star.IsCopied && column.IsGenerated)
        select new PgOutput(column.Name, scope.Statement.Again(column.Use(star.At)));

    private void Check(List<Typed> order, List<Typed> on, List<Typed> keys, OutputTerms terms)
    {
        if (on.Count > 0 && order.Count > 0 && _lists.Count > 0 && !order.Concat(on).Any(term => IsExpanded(term.Value)))
            throw PgError.NotServed("a set-returning function with DISTINCT ON", "call it in an outer SELECT", _lists[0].At);
        if (keys.Find(key => IsExpanded(key.Value)) is { } expanded)
            throw PgError.NotServed("GROUP BY a set-returning function", "put it into FROM", expanded.At);
        var stranger = select.Distinct is [] ? order.Find(term => terms.PlaceOf(term) == 0)
            : order.Take(on.Count).FirstOrDefault(term => !on.Exists(term.IsSameAs));
        if (stranger is null) return;
        throw stranger.Value.Parts().Any(part => part is Call { Detail: not null })
            ? PgError.NotServed("DISTINCT with this ORDER BY", "order by the name of a column")
            : PgError.Of("42P10", $"for SELECT DISTINCT, ORDER BY expressions must {(on is [] ? "appear in select list" : "begin with those of DISTINCT ON")}",
                stranger.At);
    }

    private bool IsExpanded(Expression value) => value.Parts().Any(part => part is Column column && column.Table[0] == _alias);

    private Typed Expand(Typed list)
    {
        if (IsExpanded(list.Value)) throw PgError.NotServed("a set-returning function within another", "put them into FROM", list.At);
        if (!_lists.Exists(list.IsSameAs)) _lists.Add(list);
        return list.From(_alias, Lowered.NameOf(_lists.FindIndex(list.IsSameAs)), list.At);
    }

    /// <summary>A grouping key has been evaluated before the lists are expanded.</summary>
    private static bool IsVolatilePerItem(Expression part, List<Typed> keys) =>
        JoinConditions.IsVolatile(part) && !keys.Exists(key => key.IsSameAs(key with { Value = part }));

    /// <summary>Leaves to the inner SELECT each part that is the same for all items of the lists.</summary>
    private Typed Lifted(Typed value, List<SelectItem> inner, List<Typed> keys) => value with
    {
        Fields = null,
        Value = value.Value.Replace(part => part is Literal or Placeholder || IsExpanded(part) || IsVolatilePerItem(part, keys) ? null
            : new Column(part.At, [_alias], Lowered.Add(inner, part))),
    };
}
