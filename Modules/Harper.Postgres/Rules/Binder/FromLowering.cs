using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Sources of the engine, which joins them from left to right, and the names that they bring.</summary>
internal sealed record Joined(List<TableSource> Sources, PgNamespace Names);

/// <summary>Lowers a FROM.</summary>
/// <param name="outer">That in which its SELECT stands.</param>
internal sealed class FromLowering(PgScope outer)
{
    private const int MaxTables = 64;

    private readonly PgLowering _statement = outer.Statement;

    /// <summary>The stored tables that it has met.</summary>
    public List<(PgFrom.Table Written, TableUse Use)> Uses { get; } = [];

    /// <summary>The whole FROM of a SELECT; null: the statement is another.</summary>
    public PgFrom? Whole { get; init; }

    /// <summary>The WHERE of that SELECT.</summary>
    public PgTerm? WholeWhere { get; init; }

    /// <param name="where">Holds for every row of these tables that reaches the answer.</param>
    public Joined Lower(PgFrom? from, PgTerm? where) => _statement.Nested(() => from switch
    {
        null => new Joined([], PgNamespace.None),
        PgFrom.Table table => Table(table, where),
        PgFrom.Join join when join.Alias is not null && Join(join, null) is var whole => whole with { Names = PgNamespace.Of(join, null, whole.Names.Columns) },
        PgFrom.Join join => Join(join, where),
        _ => Beside(new Joined([], PgNamespace.None), new PgFrom.Join(from.At, from, from), null),
    });

    public Joined Stored(PgFrom.Table written, TableUse use, PgTerm? where)
    {
        var names = use.NamesOf(written);
        if (!use.Table.IsReadable) throw use.Denied();
        use.NoteGuards();
        Uses.Add((written, use));
        _statement.Uses[use.Alias] = use;
        _statement.NoteRead(use.Table);
        return new Joined([_statement.HasPendingRows(use.Table) ? use.Under(Conditions.All(Narrowing(names, where, whole: null))) : use.Source], names);
    }

    public Joined Beside(Joined left, PgFrom.Join join, PgTerm? where)
    {
        if (join.Right is PgFrom.Table or PgFrom.Join) return BesideTables(left, join, where);
        var (alias, isLateral) = (_statement.NewName(), false);
        var scope = join.Right is PgFrom.Nested { IsLateral: false } ? outer : outer.Inner(left.Names) with { OnUse = () => isLateral = true };
        if (join.Right is PgFrom.Function function)
        {
            var called = new CalledRows(function, scope.In("functions in FROM"), alias);
            return isLateral ? Lateral(left, join, called.Lists, called.Names, alias, where) : Paired(left, new Joined([called.Alone()], called.Names), join);
        }

        var rows = new QueryLowering(scope).Lower(((PgFrom.Nested)join.Right).Query);
        if (!isLateral) rows = DeferredColumns.Apply(rows, _statement);
        var source = Lowered.SourceOf(new Derived(rows.Query), alias);
        if (!isLateral) return Paired(left, new Joined([source], PgNamespace.Of(join.Right, null, rows.ColumnsAs(alias))), join);
        var row = Typed.Native(
            join.At, "[]", PgType.RecordOf([.. rows.Columns.Select(column => (column.Name, column.Type))]), rows.From(alias).Select(column => column.Value));
        var list = new SubQuery(new SelectStatement(Lowered.ItemsOf([row.Value]), [source], null), SubQueryKind.List).Of(join.At);
        var fields = CalledRows.FieldsOf(row.From(alias, Lowered.NameOf(0), join.At))
            .Zip(rows.From(alias), (field, column) => field with { Value = field.Value.CollatedAs(column.Value) });
        var isOne = rows.Query.Limit == 1 || (rows.Query.GroupBy is [] && GuardLowering.IsGrouped(rows.Query));
        return Lateral(left, join, [list], PgNamespace.Of(join.Right, null, PgNamespace.ColumnsOf(fields)), alias, where, isOne);
    }

    private static bool HasLateral(PgFrom from) => from is PgFrom.Function or PgFrom.Nested { IsLateral: true }
        || (from is PgFrom.Join { Kind: JoinKind.Inner or JoinKind.Left, Using: null, Alias: null } join && (HasLateral(join.Left) || HasLateral(join.Right)));

    private static IEnumerable<PgTerm> PartsOf(PgTerm? condition) =>
        condition switch { null => [], PgTerm.Operator { Sign: "and" } all => all.Sides.SelectMany(PartsOf), _ => [condition] };

    private static IEnumerable<string?> NamesIn(PgFrom from) => from switch
    {
        PgFrom.Join join => [join.Alias, join.UsingAlias, .. NamesIn(join.Left), .. NamesIn(join.Right)],
        PgFrom.Table table => [table.Alias ?? table.Path[^1].Value],
        PgFrom.Function function => [function.Alias ?? TermLowering.NameOf(function.Call).Name],
        _ => [from.Alias],
    };

    private Joined BesideTables(Joined left, PgFrom.Join join, PgTerm? where)
    {
        try
        {
            return Paired(left, Lower(join.Right, join.Kind == JoinKind.Inner ? where : null), join);
        }
        catch (OperationError missing) when (missing.Sql is { State: "42703" or "42P01" }
            && join is { Kind: JoinKind.Inner, On: null, Using: null, Right: PgFrom.Join later } && HasLateral(later))
        {
            // In "a, unnest(a.x) JOIN b ON ...", the function reads a. Joining it with a first gives the same rows.
            return _statement.Nested(() => Beside(Beside(left, join with { Right = later.Left }, where), later, where));
        }
    }

    private Joined Join(PgFrom.Join join, PgTerm? where) => Beside(Lower(join.Left, join.Kind.HasFlag(JoinKind.Right) ? null : where), join, where);

    private Joined Table(PgFrom.Table written, PgTerm? where)
    {
        var (catalog, alias) = (_statement.Context.Catalog, _statement.NewName());
        if (written.Path is [var name] && outer.Common.TryGetValue(name.Value, out var common))
        {
            var names = PgNamespace.Of(written, name.Value, common.Read().ColumnsAs(alias));
            if (_statement.Materialized.TryGetValue(common.Name, out var rows)) return new Joined([Lowered.SourceOf(rows, alias)], names);
            return new Joined([new TableSource(written.At, DatabaseName.Data, new TableName(common.Name), alias)], names);
        }

        if (!catalog.IsWithinView && _statement.Context.Trigger.Find(written.Path) is { } transition) return transition.Lower(written, _statement);
        var found = catalog.Find(written.Path) ?? throw catalog.Missing(written.Path, written.At);
        var read = Relation(written, found, alias, where);
        if (written.Columns is not [] && found is PgTable aliased)
            foreach (var column in aliased.Columns.Take(written.Columns.Count)) _statement.NoteColumn(aliased, column);
        if (outer.Uses is null || found is not (PgTable or PgView)) return read;
        outer.Uses.Add(new RelationUse(written, found.Home.Database, found.StoredName, [.. found.Shape.Select(column => column.Name)]));
        return read with { Names = outer.Uses[^1].Noting(read.Names) };
    }

    private Joined Relation(PgFrom.Table written, PgRelation found, string alias, PgTerm? where)
    {
        if (found is PgView or PgSequence)
        {
            var query = found is PgView view ? new ViewLowering(_statement, view.Home.Database, view.Declared).Lower() : RowOf((PgSequence)found, written.At);
            query = DeferredColumns.Apply(query, _statement);
            var names = PgNamespace.Of(written, found.Name, query.ColumnsAs(alias).Select(column => column with { Source = found }), found.Schema);
            return new Joined([Lowered.SourceOf(new Derived(query.Query), alias)], names);
        }

        if (found is not CatalogTable own) return Stored(written, new TableUse((PgTable)found, _statement), where);
        _statement.Naming?.AddCatalogTable(alias);
        var columns = own.Readable.Select(column => new ScopeColumn(column.Name, at => new Typed(new Column(at, [alias], column.Name), column.Type))
        { IsHidden = column.Name == CatalogTable.TableOid });
        var owners = new CatalogPushdown(outer).OwnersOf(written, alias, Whole, WholeWhere);
        var rows = Lowered.SourceOf(new Provided(_ => own.RowsFor(_statement.Context, owners)), alias);
        return new Joined([rows], PgNamespace.Of(written, own.Name, columns, own.Schema));
    }

    private Lowered RowOf(PgSequence sequence, int at)
    {
        var (last, isGiven) = sequence.CounterFor(_statement.Context) ?? throw sequence.Denied();
        object[] values = [PgValue.Whole(last, PgType.Int8), 0d, isGiven];
        return Lowered.Of([.. sequence.Shape.Zip(values, (column, value) => new PgOutput(column.Name, Typed.Of(at, value, column.Type)))], []);
    }

    /// <summary>Those parts of a condition that need only these names. The planner cannot move them into rows that the dialect makes.</summary>
    /// <param name="whole">Not null: a part may also name a table of a SELECT further out, which is none of these.</param>
    private List<Expression> Narrowing(PgNamespace names, PgTerm? where, PgFrom? whole)
    {
        var (alone, parts) = (outer.Inner(names).In("WHERE"), new List<Expression>());
        alone = whole is null ? alone with { Outer = null } : alone with { WholeFrom = [.. NamesIn(whole).OfType<string>()] };
        (var wasNarrowing, _statement.IsNarrowing) = (_statement.IsNarrowing, true);
        foreach (var part in PartsOf(where))
        {
            try
            {
                var calls = (_statement.LockCalls, _statement.VolatileCalls);
                var condition = alone.Condition(part, "WHERE");
                if (calls == (_statement.LockCalls, _statement.VolatileCalls)) parts.Add(condition.Value);
            }
            catch (OperationError error) when (error.Sql is { State: ['4', '2', ..] })
            {
                // It names another table, and WHERE itself tests it.
            }
        }

        _statement.IsNarrowing = wasNarrowing;
        return parts;
    }

    /// <summary>Each row on the left computes its partners as lists, which are then taken apart.</summary>
    private Joined Lateral(Joined left, PgFrom.Join join, List<Expression> lists, PgNamespace right, string alias, PgTerm? where, bool isOne = false)
    {
        var isPlain = join.On is null or PgTerm.Constant { Value: true };
        if (join.Kind.HasFlag(JoinKind.Right) || join.Using is not null || (join.Kind == JoinKind.Left && !isPlain))
            throw PgError.NotServed("this LATERAL join", "write ON true, and the condition within", join.At);
        var tested = Narrowing(left.Names, where, Whole);
        var inner = new SelectStatement(Lowered.ItemsOf(lists), left.Sources, _statement.Guards.OfRows(left.Sources, Conditions.All(tested)));
        var rows = new LateralRows(inner, lists.Count, join.Kind == JoinKind.Left, alias)
        { Tested = tested.Count == PartsOf(where).Count() ? where : null, HasOnePartner = isOne };
        _statement.Laterals[rows.Rows] = rows;
        right = right.Optional(join.Kind == JoinKind.Left);
        var both = new Joined([Lowered.SourceOf(rows.Rows, alias)], left.Names.Through(alias, rows.HandOn).Beside(right));
        return isPlain ? both : AsOne(both, On(join, both.Names));
    }

    private Joined AsOne(Joined tables, Expression? where)
    {
        var (alias, inner) = (_statement.NewName(), new SelectStatement(Lowered.ItemsOf([]), tables.Sources, _statement.Guards.OfRows(tables.Sources, where)));
        return new Joined([Lowered.SourceOf(new Derived(inner), alias)], tables.Names.Through(alias, value => Lowered.Add(inner.Items, value.Value)));
    }

    private Expression? On(PgFrom.Join join, PgNamespace names) =>
        join.On is null ? null : outer.Inner(names).In("JOIN conditions").Condition(join.On, "JOIN/ON").Value;

    private Joined Paired(Joined left, Joined right, PgFrom.Join join)
    {
        if (right.Sources.Count > 1 && (join is not { On: null, Using: null } || right.Sources.Exists(source => source.Join.HasFlag(JoinKind.Right))))
            right = AsOne(right, null);
        if (left.Sources.Count + right.Sources.Count > MaxTables) throw PgError.TooComplex($"it joins more than {MaxTables} tables");
        var names = left.Names.Optional(join.Kind.HasFlag(JoinKind.Right)).Beside(right.Names.Optional(join.Kind.HasFlag(JoinKind.Left)));
        var on = join.Using is null ? On(join, names) : Using(join, left.Names.Columns, right.Names.Columns, names.Columns);
        if (join.UsingAlias is { } alias) names = names.Beside(new PgNamespace([(alias, null, names.Columns[..join.Using!.Count])], []));
        return new Joined([.. left.Sources, right.Sources[0] with { Join = join.Kind, On = on }, .. right.Sources.Skip(1)], names);
    }

    /// <param name="all">Gets one column at its beginning for each pair.</param>
    private Expression? Using(PgFrom.Join join, List<ScopeColumn> left, List<ScopeColumn> right, List<ScopeColumn> all)
    {
        List<Expression> equal = [];
        foreach (var name in join.Using is [_, ..] given ? given
            : left.Where(one => !one.IsHidden).IntersectBy(right.Select(one => one.Name), one => one.Name).Select(one => new PgName(one.Name)))
        {
            Typed[] sides = [Take(name, left), Take(name, right)];
            var alike = _statement.Alike(sides, "JOIN/USING");
            var shared = join.Kind == JoinKind.Full ? Typed.Native(join.At, "COALESCE", alike[0].Type, alike) : alike[join.Kind == JoinKind.Right ? 1 : 0];
            all.Insert(Math.Min(all.Count, equal.Count), new ScopeColumn(name.Value, _ => shared));
            equal.Add(new Comparisons(outer).Compare(join.At, "=", sides[0], sides[1]).Value);
        }

        return Conditions.All(equal);

        Typed Take(PgName name, List<ScopeColumn> side) =>
            name.Among(side, column => column.Name) is var found && found is [var only] && all.Remove(only) ? only.Use(join.At)
            : throw PgError.Of(found is [] ? "42703" : "42702", $"column \"{name}\" of USING must exist once on each side", join.At);
    }
}
