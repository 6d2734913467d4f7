using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Makes and drops databases and schemas, which are both databases of the node. A dropped one stays as an empty database that this dialect does not show, so
/// the drop is a decision like any other, and reaches a node that was away.
/// </summary>
internal sealed class DatabaseEdits(SchemaDraft draft, PgKind kind)
{
    private DatabaseDeclaration Declared => draft.Schema.Database;

    private bool IsOfConnection => draft.Database == draft.Catalog.Settings.Database;

    /// <summary>The same name may be a schema of another database, or a database itself.</summary>
    private bool Exists => !draft.Stored.IsDropped && (IsOfConnection
        || (kind == PgKind.Schema ? Declared.Within == draft.Catalog.Within : (Declared.Within ?? draft.Database) == draft.Database));

    /// <summary>The database of the node that a name means.</summary>
    public static string Named(PgKind kind, string name, PgCatalog catalog) => (kind, name) switch
    {
        (PgKind.Schema, PgCatalog.PublicName) => catalog.Public,
        (_, PgCatalog.Standard or PgCatalog.PublicName or "postgres" or ['p', 'g', '_', ..] or ['h', 'd', 'b', '_', ..]) =>
            throw PgError.Of("42939", $"the name \"{name}\" is reserved"),
        _ => ObjectNames.Checked(name),
    };

    public static OperationError Missing(PgKind kind, string name) =>
        PgError.Of(kind == PgKind.Schema ? "3F000" : "3D000", $"{SchemaDraft.WordFor(kind)} \"{name}\" does not exist");

    public void Create(bool isConditional)
    {
        // DROP SCHEMA public only empties the database of the connection.
        if (kind == PgKind.Schema && IsOfConnection && !isConditional && draft.Stored.Tables.Count == 0) return;
        var taken = PgError.Of(kind == PgKind.Schema ? "42P06" : "42P04", $"{SchemaDraft.WordFor(kind)} \"{draft.Database}\" already exists");
        if (Exists)
            draft.Skip(isConditional, taken);
        else if (!draft.Stored.IsDropped)
            throw PgError.NotServed($"a second database or schema with the name \"{draft.Database}\"", "all databases and their schemas share their names");
        else
            draft.Put(new DatabaseDeclaration { Within = kind == PgKind.Database ? draft.Database : draft.Catalog.Within });
    }

    public void Alter(PgAlteration step)
    {
        if (!Exists) throw Missing(kind, draft.Database);
        if (step is PgAlteration.Rename) throw PgError.NotServed($"renaming a {SchemaDraft.WordFor(kind)}");
        if (step is PgAlteration.SetOptions set) draft.Put(set.Options.Aggregate(Declared, TableOptions.Applied));
    }

    public void Comment(string? words) => draft.Put(Exists ? Declared with { Comment = words } : throw Missing(kind, draft.Database));

    public void Drop(PgDefinition.Drop drop)
    {
        if (!Exists)
        {
            draft.Skip(drop.IsConditional, Missing(kind, draft.Database));
            return;
        }

        if (kind == PgKind.Database && IsOfConnection) throw PgError.Of("55006", "cannot drop the currently open database");
        if (draft.Stored.Tables.Values.FirstOrDefault(table => table.Declaration is null) is { } other)
            throw PgError.NotServed($"dropping \"{other.Name}\" by SQL", "a schema file or an operation has made this table, so use drop_database");
        if (kind == PgKind.Database && draft.Catalog.SchemasWithin(draft.Database).FirstOrDefault() is { } schema)
            throw PgError.NotServed("dropping a database that has further schemas", $"drop the schema \"{schema}\" first");
        new Dropping(draft, drop.Cascades || kind == PgKind.Database).All($"schema {drop.Objects[0][^1]}");
        if (kind == PgKind.Database) draft.Notices.Clear();
        if (!IsOfConnection) draft.Put(new DatabaseDeclaration { IsDropped = true });
    }
}
