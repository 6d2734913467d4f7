using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Where the rows that exist get their values for a column that a statement adds or changes.</summary>
internal abstract record ColumnFill
{
    /// <param name="Value">Reads the row as it was before the statement.</param>
    /// <param name="IsConstant">It is the default of a new column, and the same for every row.</param>
    public sealed record Computed(PgTerm Value, bool IsConstant = false) : ColumnFill;

    /// <summary>The first values of a sequence that is as new as the column.</summary>
    public sealed record Counted(string Sequence) : ColumnFill;

    public sealed record Relabelled(string Label, string To) : ColumnFill;

    /// <summary>The column has a composite type whose fields have changed.</summary>
    public sealed record Reshaped(ColumnType Before) : ColumnFill;
}

/// <summary>What one statement makes of the schema of one database. Nothing of it counts until the whole statement has passed.</summary>
/// <param name="lowering">Sees the catalog as it was before the statement.</param>
internal sealed class SchemaDraft(DatabaseCatalog stored, PgLowering lowering)
{
    /// <summary>The database as the transaction had it before the statement.</summary>
    public DatabaseCatalog Stored => stored;

    public string Database => stored.Database.Value;

    /// <summary>The stored user who runs the statement. Null for the holder of a token or key.</summary>
    public string? User { get; init; }

    /// <inheritdoc cref="TriggerDeclaration.Creator"/>
    public string? Creator => Catalog.Sight.SuperUser ? null : User ?? "";

    public Func<string, bool> IsUser { get; init; } = _ => false;

    public PgLowering Lowering => lowering;

    public PgCatalog Catalog => lowering.Context.Catalog;

    public DatabaseSchema Before => stored.Schema;

    public DatabaseSchema Schema { get => field ??= Before; set; }

    /// <summary>By the name of a table and the number of its column.</summary>
    public Dictionary<(string Table, int Column), ColumnFill> Fills { get; } = [];

    /// <summary>The tables that lose all their rows.</summary>
    public HashSet<string> Emptied { get; } = [];

    /// <summary>For a table that the statement renames, its name before.</summary>
    public Dictionary<string, string> OldNames { get; } = [];

    /// <summary>The new names of types, including the row types of tables and views.</summary>
    public Dictionary<string, string> RenamedTypes { get; } = [];

    public List<(string State, string Words)> Notices { get; } = [];

    public string OldNameOf(string table) => OldNames.GetValueOrDefault(table, table);

    public static string WordFor(PgKind kind) => kind == PgKind.MaterializedView ? "materialized view" : kind.ToString().ToLowerInvariant();

    /// <summary>Tables, indexes, sequences and views share their names. Null: none has this one.</summary>
    public static PgKind? KindIn(DatabaseSchema schema, string name) =>
        schema.Table(name) is { } table ? (table.IsMaterializedView ? PgKind.MaterializedView : PgKind.Table)
        : schema.View(name) is not null && MaterializedViews.OwnerOf(name) is null ? PgKind.View
        : schema.Sequence(name) is not null ? PgKind.Sequence
        : TableOfIndex(schema, name) is not null ? PgKind.Index : null;

    /// <summary>An index lies in the schema of its table, and is declared by its name within that.</summary>
    public static IEnumerable<string> IndexesOf(DatabaseSchema schema, TableDeclaration? table) =>
        table?.Indexes.Select(index => schema.PrefixOf(table.Name) + index.Name) ?? [];

    /// <summary>The first schema of the search path that has this relation; null: none has.</summary>
    public static PgHome? HomeOfRelation(PgCatalog catalog, PgName[] path) => catalog.SchemasOf(path).Cast<PgHome?>().FirstOrDefault(home =>
        home is var (database, prefix) && prefix + path[^1].Value is var name
        && (KindIn(catalog.SchemaOf(database), name) is not null || catalog.Find([new PgName(database), new PgName(name)]) is PgTable));

    public static PgHome? HomeOfType(PgCatalog catalog, PgName[] path) => catalog.SchemasOf(path).Cast<PgHome?>()
        .FirstOrDefault(home => home is var (database, prefix) && catalog.SchemaOf(database).FindType(prefix + path[^1].Value) is not null);

    /// <summary>The schema in which a new object is made.</summary>
    public static PgHome HomeFor(PgName[] path, PgCatalog catalog) =>
        catalog.SchemasOf(path, forCreation: true).Skip(path.Length == 1 ? 1 : 0).Cast<PgHome?>().FirstOrDefault() switch
        {
            // A fresh node gets the database of the connection with its first table.
            null when (path.Length == 1 ? catalog.Settings.Path : [path[^2].Value]).Contains(catalog.Settings.Database) => new(catalog.Settings.Database),
            null when path is [.., { Value: "pg_temp" }, _] => throw PgError.NotServed("a temporary object other than a table, a view or a sequence"),
            null => throw PgError.Of("3F000", path.Length == 1 ? "no schema has been selected to create in" : $"schema \"{path[^2]}\" does not exist"),
            { Database: PgCatalog.Own or PgCatalog.Standard } => throw PgError.Of("42501", $"permission denied to create \"{string.Join('.', path)}\""),
            { } home => home,
        };

    public static OperationError MissingType(PgName[] path) => PgError.Of("42704", $"type \"{string.Join('.', path)}\" does not exist");

    public static OperationError NoSuch(PgKind kind, PgName[] path) =>
        PgError.Of("42809", $"\"{path[^1]}\" is not {(kind == PgKind.Index ? "an" : "a")} {WordFor(kind)}");

    public static OperationError TwoDatabases() =>
        PgError.NotServed("a definition that concerns two databases", "one of its schemas is a database of the node, so keep what belongs together in one");

    /// <summary>The stored name of the relation that a path names.</summary>
    public string NameOf(PgName[] path) => NameIn(HomeOf(path), path);

    /// <summary>The stored name for a new object.</summary>
    public string NameFor(PgName[] path) => HomeFor(path, Catalog) is var home && home.Database == Database ? Within(home.Prefix, path[^1].Value)
        : throw TwoDatabases();

    /// <summary>The stored name for a name in the schema of another object.</summary>
    public string Beside(string other, string name) => Within(Before.PrefixOf(other), name);

    public string Renamed(string name, PgAlteration.Rename step) => step.IsOfSchema ? NameFor([new(step.To), new(Short(name))]) : Beside(name, step.To);

    /// <summary>A stored name without its schema.</summary>
    public string Short(string name) => name[Before.PrefixOf(name).Length..];

    /// <summary>Writes the enums and sequences of inner schemas by their stored names, so that a text means the same under every search path.</summary>
    public string Pinned(string written)
    {
        var text = new StoredText(written);
        var types =
            from cast in text.Casts
            let home = HomeOfType(Catalog, cast.Path)
            where home is { Prefix: not "" }
            select (cast.At, cast.Last.End, PgNames.Quoted(home.Value.Stored(cast.Path[^1]).Value));
        var sequences =
            from token in text.Sequences.Select(one => one.Token)
            let path = TableTerms.PathOf(token.Value)
            where HomeOfRelation(Catalog, path) is { Prefix: not "" }
            select (token.At, token.End, StoredText.Literal(PgNames.Quoted(NameOf(path))));
        return text.Replaced(types.Concat(sequences));
    }

    public PgKind? KindOf(string name) => KindIn(Schema, name) ?? (stored.Find(new TableName(name)) is { Declaration: null } ? PgKind.Table : null);

    /// <summary>The kind of the relation that a path names; null: there is none.</summary>
    public PgKind? KindOf(PgName[] path) => HomeOf(path) is var home && IsHere(home) ? KindOf(NameIn(home, path)) : null;

    public Declaration? FindType(PgName[] path) => HomeOfType(Catalog, path) is var home && IsHere(home) ? Schema.FindType(NameIn(home, path)) : null;

    /// <summary>An enum, composite type or domain that must exist.</summary>
    public Declaration Type(PgKind kind, PgName[] path) => (FindType(path) ?? throw MissingType(path)) switch
    {
        not DomainDeclaration when kind == PgKind.Domain => throw NoSuch(kind, path),
        TableDeclaration or ViewDeclaration => throw PgError.Of("42809", $"{path[^1]} is a table's row type"),
        var type => type,
    };

    /// <summary>The name of a relation that must exist, and be of this kind.</summary>
    public string Require(PgKind kind, PgName[] path) => (KindOf(path) ?? throw Missing(path)) == kind ? NameOf(path) : throw NoSuch(kind, path);

    public TableDeclaration Table(PgName[] path) => Table(Require(PgKind.Table, path));

    public TableDeclaration TableOrMaterializedView(PgName[] path) => KindOf(path) == PgKind.MaterializedView ? Table(NameOf(path)) : Table(path);

    public bool IsTemporary(string name) => TemporaryObjects.HasPrefix(name) && Before.InnerSchema(TemporaryObjects.Prefix) is not null;

    public TableDeclaration Table(string name) => Schema.Table(name) ?? throw NotDeclared(name);

    public TableDeclaration TableOfIndex(string index) => TableOfIndex(Schema, index)!;

    private OperationError NotDeclared(string table)
    {
        var keepsUnseenRows = stored.Find(new TableName(table)) is { } found && DisplacedTables.SavedFrom(found) is not null;
        return PgError.NotServed($"defining \"{table}\" by SQL", keepsUnseenRows
            ? "this table keeps rows that a schema change has not seen, so remove it with the drop_table operation on this node"
            : "a schema file or an operation created this table, so change it there, and empty it with DELETE");
    }

    /// <summary>A name without quotes is not sought in another case, since a statement must never drop what it has not named.</summary>
    public static ColumnDeclaration Column(TableDeclaration table, PgName name) =>
        table.Find(name.Value) ?? throw PgError.Of("42703", $"column \"{name}\" of relation \"{table.Name}\" does not exist");

    public static OperationError Missing(PgName[] path) => PgError.Of("42P01", $"relation \"{string.Join('.', path)}\" does not exist");

    /// <summary>Records this user as the creator of a default that may call a function.</summary>
    public ColumnDeclaration WithCreator(ColumnDeclaration column)
    {
        var mayCall = column.Type.Domain is not null || RoutineReferences.IdsIn(column.Default).Any();
        return column with { DefaultCreator = mayCall ? Creator : null };
    }

    public void Put(Declaration declaration) => Schema = Schema.With(declaration);

    public void Put(string table, ColumnDeclaration column) => Put(Table(table).WithChanged(column));

    /// <summary>Refuses the name of a new relation if it is taken.</summary>
    public string Free(string name)
    {
        if (KindOf(name) is not null || Schema.FindType(name) is CompositeDeclaration)
            throw PgError.Of("42P07", $"relation \"{Short(name)}\" already exists");
        return ObjectNames.Checked(name);
    }

    /// <summary>In PostgreSQL a table or a view is also a type.</summary>
    public string FreeForType(string name) =>
        Schema.FindType(name) is not null || KindOf(name) is PgKind.Table or PgKind.View or PgKind.MaterializedView
            ? throw PgError.Of("42710", $"type \"{Short(name)}\" already exists")
        : ObjectNames.Checked(name);

    /// <summary>Throws the error, unless the statement has IF EXISTS or IF NOT EXISTS.</summary>
    public void Skip(bool isConditional, OperationError error)
    {
        if (!isConditional) throw error;
        Notices.Add((PgError.StateOf(error) is "42P06" or "42P07" or "42701" or "42710" ? PgError.StateOf(error) : "00000", $"{error.Message}, skipping"));
    }

    /// <summary>Whether a relation is to be made. Under IF NOT EXISTS it is not, if one has its name.</summary>
    public bool IsNew(string name, bool isConditional)
    {
        if (KindOf(name) is null) return true;
        Skip(isConditional, PgError.Of("42P07", $"relation \"{Short(name)}\" already exists"));
        return false;
    }

    public string NewId() => lowering.Context.Host.Node.NewId().ToString("N");

    public string UserNamed(PgName name) => name switch
    {
        { IsQuoted: false, Value: "current_user" or "current_role" } => lowering.Context.Settings.CurrentUser,
        { IsQuoted: false, Value: "session_user" } => lowering.Context.Settings.User,
        _ => name.Value,
    };

    public static TableDeclaration? TableOfIndex(DatabaseSchema schema, string index) =>
        schema.TablesWithPart(index).FirstOrDefault(table => IndexesOf(schema, table).Contains(index));

    private static string NameIn(PgHome? home, PgName[] path) => (home?.Stored(path[^1]) ?? path[^1]).Value;

    /// <summary>Also finds what the statement itself has made, such as a table that refers to itself.</summary>
    private PgHome? HomeOf(PgName[] path)
    {
        var known = HomeOfRelation(Catalog, path);
        return Catalog.SchemasOf(path).Cast<PgHome?>()
            .FirstOrDefault(home => home == known || (home!.Value.Database == Database && KindOf(NameIn(home, path)) is not null));
    }

    private string Within(string prefix, string name) => Before.PrefixOf(prefix + name) == prefix ? prefix + name
        : throw PgError.NotServed($"the name \"{name}\"", "it begins with the name of a schema and a dot, so it would belong to that schema");

    private bool IsHere(PgHome? home) => home is { Database: var database } && (database == Database ? true : throw TwoDatabases());
}
