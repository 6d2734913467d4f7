using System.Collections.Immutable;

namespace Harper.Core.Sql.Postgres;

/// <summary>A column that a name can mean. Only one that is used is read.</summary>
/// <param name="Use">Takes the place of the name.</param>
internal sealed record ScopeColumn(string Name, Func<int, Typed> Use)
{
    public bool IsHidden { get; init; }

    /// <summary>Its name in the row type of its table or view, if a column alias has renamed it.</summary>
    public string? FieldName { get; init; }

    public bool IsGenerated { get; init; }

    /// <summary>The FullText fields that search this column.</summary>
    public List<string> FullTextFields { get; init; } = [];

    /// <summary>An outer join may find no row of its table.</summary>
    public bool MayBeMissing { get; init; }

    /// <summary>The table or view whose row type a whole row has.</summary>
    public PgRelation? Source { get; init; }

    /// <summary>The same for a function that returns a composite type.</summary>
    public PgType? RowType { get; init; }

    /// <summary>Given while the dependencies of a view are collected.</summary>
    public RelationUse? Relation { get; init; }
}

/// <summary>What a FROM makes known: its tables with their columns, and the columns that need no table's name.</summary>
internal sealed record PgNamespace(List<(string? Name, string? Schema, List<ScopeColumn> Columns)> Tables, List<ScopeColumn> Columns)
{
    public static readonly PgNamespace None = new([], []);

    public static PgNamespace Of(PgFrom source, string? name, IEnumerable<ScopeColumn> columns, string? schema = null)
    {
        var named = columns.Select((column, place) => place >= source.Columns.Count ? column
            : column with { Name = source.Columns[place].Value, FieldName = schema is null ? null : column.Name }).ToList();
        return source.Columns.Count <= named.Count ? new([(source.Alias ?? name, source.Alias is null ? schema : null, named)], named)
            : throw PgError.Of(
                "42P10", $"table \"{source.Alias}\" has {named.Count} columns available but {source.Columns.Count} columns specified", source.At);
    }

    public static IEnumerable<ScopeColumn> ColumnsOf(IEnumerable<PgOutput> outputs) =>
        outputs.Select(output => new ScopeColumn(output.Name, at => output.Value with { Value = output.Value.Value with { At = at } }));

    public PgNamespace Optional(bool isOptional) => !isOptional ? this
        : new(Tables.ConvertAll(table => table with { Columns = table.Columns.ConvertAll(column => column with { MayBeMissing = true }) }), Columns);

    public PgNamespace Beside(PgNamespace other) =>
        other.Tables.Find(one =>
            one.Name is not null && Tables.Exists(own => own.Name == one.Name && (own.Schema ?? one.Schema) == (one.Schema ?? own.Schema))).Name is { } twice
            ? throw PgError.Of("42712", $"table name \"{twice}\" specified more than once") : new([.. Tables, .. other.Tables], [.. Columns, .. other.Columns]);

    /// <summary>The same names for a SELECT further out. The inner one hands on each column that is used.</summary>
    public PgNamespace Through(string alias, Func<Typed, string> handOn)
    {
        Dictionary<Func<int, Typed>, Typed> handed = [];
        return new(Tables.ConvertAll(table => table with { Columns = table.Columns.ConvertAll(Outer) }), Columns.ConvertAll(Outer));

        ScopeColumn Outer(ScopeColumn column) =>
            column with { Use = at => handed.GetValueOrDefault(column.Use) ?? (handed[column.Use] = Handed(column.Use(at))) };

        Typed Handed(Typed inner) => inner.From(alias, handOn(inner), inner.At);
    }
}

/// <summary>The names that an expression can use, and what may stand in it.</summary>
internal sealed record PgScope(PgLowering Statement)
{
    public PgScope? Outer { get; init; }

    public PgNamespace Names { get; init; } = PgNamespace.None;

    /// <summary>For each name from WITH, its name in the engine and its query.</summary>
    public ImmutableDictionary<string, (string Name, Func<Lowered> Read)> Common { get; init; } = ImmutableDictionary<string, (string, Func<Lowered>)>.Empty;

    public List<(string Name, PgWindow Window)> Windows { get; init; } = [];

    /// <summary>The clause, if it takes no aggregates and no windows.</summary>
    public string? Clause { get; init; }

    /// <summary>Takes the list of a function that gives rows, and returns its item in each row; null: no such function may stand here.</summary>
    public Func<Typed, Typed>? Expand { get; init; }

    /// <summary>Is told when one of <see cref="Names"/> is used.</summary>
    public Action? OnUse { get; init; }

    /// <summary>Gets the relations that the query of a view names; null: nobody asks.</summary>
    public List<RelationUse>? Uses { get; init; }

    /// <summary>
    /// Not null: <see cref="Names"/> are only a part of a FROM that has these tables. So only a column that names another table may be one further out.
    /// </summary>
    public List<string>? WholeFrom { get; init; }

    public PgScope Inner(PgNamespace names) => new(Statement) { Outer = this, Common = Common, Names = names, Uses = Uses };

    public PgScope In(string? clause) => this with { Clause = clause, Expand = null };

    public Typed Lower(PgTerm term) => Statement.Nested(() =>
        Statement.Naming is { } naming ? naming.Watch(term, () => new TermLowering(this).Lower(term)) : new TermLowering(this).Lower(term));

    public Typed Condition(PgTerm term, string clause) => Statement.Truth(Lower(term), clause);

    /// <summary>Null: there is no such column.</summary>
    public Typed? Find(PgName[] path, int at)
    {
        var found = path[^1].Among(path.Length == 1 ? Names.Columns : ColumnsOf(path[..^1], at), column => column.Name);
        if (found is []) return path.Length == 1 && WholeFrom is null ? Outer?.Find(path, at) : null;
        OnUse?.Invoke();
        return found is [var only] ? only.Use(at) : throw PgError.Of("42702", $"column reference \"{string.Join('.', path)}\" is ambiguous", at);
    }

    public List<ScopeColumn> ColumnsOf(PgName[] table, int at) =>
        FindTable(table, at) ?? throw PgError.Of("42P01", $"missing FROM-clause entry for table \"{table[^1]}\"", at);

    public List<ScopeColumn>? FindTable(PgName[] path, int at)
    {
        var found = path[^1].Among(Names.Tables, table => table.Name);
        if (path is [.., { Value: not "public" } schema, _]) found = schema.Among(found, table => table.Schema);
        else if (path.Length > 1) found.RemoveAll(table => table.Schema is { } own && Statement.Context.Catalog.InnerOf(own) is not null);
        if (found is []) return WholeFrom is null || path[^1].Among(WholeFrom, name => name) is [] ? Outer?.FindTable(path, at) : null;
        OnUse?.Invoke();
        return found is [var only] ? only.Columns : throw PgError.Of("42P09", $"table reference \"{path[^1]}\" is ambiguous", at);
    }
}
