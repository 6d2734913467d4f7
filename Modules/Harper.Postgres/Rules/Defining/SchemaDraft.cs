using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Where the rows that exist get their values for a column that a statement adds or changes.</summary>
internal abstract record ColumnFill
{
    /// <param name="Value">Reads the row as it was before the statement.</param>
    public sealed record Computed(PgTerm Value) : ColumnFill;

    /// <summary>The first values of a sequence that is as new as the column.</summary>
    public sealed record Counted(string Sequence) : ColumnFill;

    public sealed record Relabelled(string Label, string To) : ColumnFill;
}

/// <summary>What one statement makes of the schema of one database. Nothing of it counts until the whole statement has passed.</summary>
/// <param name="lowering">Sees the catalog as it was before the statement.</param>
internal sealed class SchemaDraft(DatabaseCatalog stored, PgLowering lowering)
{
    /// <summary>The database as the transaction had it before the statement.</summary>
    public DatabaseCatalog Stored => stored;

    public string Database => stored.Database.Value;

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

    public List<(string State, string Words)> Notices { get; } = [];

    public static string WordFor(PgKind kind) => kind.ToString().ToLowerInvariant();

    /// <summary>Tables, indexes, sequences and views share their names. Null: none has this one.</summary>
    public static PgKind? KindIn(DatabaseSchema schema, string name) =>
        schema.Table(name) is not null ? PgKind.Table
        : schema.View(name) is not null ? PgKind.View
        : schema.Sequence(name) is not null ? PgKind.Sequence
        : schema.Tables.Any(table => table.Indexes.Any(index => index.Name == name)) ? PgKind.Index : null;

    /// <summary>The first schema of the search path that has this relation; null: none has.</summary>
    public static string? HomeOfRelation(PgCatalog catalog, PgName[] path) => catalog.SchemasOf(path).FirstOrDefault(schema =>
        KindIn(catalog.SchemaOf(schema), path[^1].Value) is not null || catalog.Find([new PgName(schema), new PgName(path[^1].Value)]) is PgTable);

    public static string? HomeOfEnum(PgCatalog catalog, PgName[] path) =>
        catalog.SchemasOf(path).FirstOrDefault(schema => catalog.SchemaOf(schema).Enum(path[^1].Value) is not null);

    public static OperationError MissingType(PgName[] path) => PgError.Of("42704", $"type \"{string.Join('.', path)}\" does not exist");

    public static OperationError NoSuch(PgKind kind, PgName[] path) =>
        PgError.Of("42809", $"\"{path[^1]}\" is not {(kind == PgKind.Index ? "an" : "a")} {WordFor(kind)}");

    public static OperationError TwoSchemas() =>
        PgError.NotServed("a definition that concerns two schemas", "each schema is a database of its own, so keep what belongs together in one");

    public PgKind? KindOf(string name) => KindIn(Schema, name) ?? (stored.Find(new TableName(name)) is { Declaration: null } ? PgKind.Table : null);

    /// <summary>The kind of the relation that a path names; null: there is none.</summary>
    public PgKind? KindOf(PgName[] path) => IsHere(path, HomeOfRelation(Catalog, path)) ? KindOf(path[^1].Value) : null;

    public EnumDeclaration? FindEnum(PgName[] path) => IsHere(path, HomeOfEnum(Catalog, path)) ? Schema.Enum(path[^1].Value) : null;

    public EnumDeclaration Enum(PgName[] path) => FindEnum(path) ?? throw MissingType(path);

    /// <summary>The name of a relation that must exist, and be of this kind.</summary>
    public string Require(PgKind kind, PgName[] path) => (KindOf(path) ?? throw Missing(path)) == kind ? path[^1].Value : throw NoSuch(kind, path);

    public TableDeclaration Table(PgName[] path) => Table(Require(PgKind.Table, path));

    public TableDeclaration Table(string name) => Schema.Table(name) ?? throw PgError.NotServed(
        $"defining \"{name}\" by SQL", "a schema file or an operation has made this table, so change it there, and empty it with DELETE");

    public TableDeclaration TableOfIndex(string index) => Schema.Tables.First(table => table.Indexes.Any(one => one.Name == index));

    /// <summary>A name without quotes is not sought in another case, since a statement must never drop what it has not named.</summary>
    public static ColumnDeclaration Column(TableDeclaration table, PgName name) =>
        table.Find(name.Value) ?? throw PgError.Of("42703", $"column \"{name}\" of relation \"{table.Name}\" does not exist");

    public static OperationError Missing(PgName[] path) => PgError.Of("42P01", $"relation \"{string.Join('.', path)}\" does not exist");

    public void Put(Declaration declaration) => Schema = Schema.With(declaration);

    public void Put(string table, ColumnDeclaration column) => Put(Table(table).WithChanged(column));

    /// <summary>Refuses the name of a new relation if it is taken.</summary>
    public string Free(string name)
    {
        if (KindOf(name) is not null) throw PgError.Of("42P07", $"relation \"{name}\" already exists");
        return ObjectNames.Checked(name);
    }

    /// <summary>In PostgreSQL a table or a view is also a type.</summary>
    public string FreeForType(string name) =>
        Schema.Enum(name) is not null || KindOf(name) is PgKind.Table or PgKind.View ? throw PgError.Of("42710", $"type \"{name}\" already exists")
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
        Skip(isConditional, PgError.Of("42P07", $"relation \"{name}\" already exists"));
        return false;
    }

    public string NewId() => lowering.Context.Host.Node.NewId().ToString("N");

    private bool IsHere(PgName[] path, string? home) =>
        home is null ? Catalog.SchemasOf(path).Contains(Database) : home == Database ? true : throw TwoSchemas();
}
