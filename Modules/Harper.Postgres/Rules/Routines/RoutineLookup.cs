using Harper.Core.Schema;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A user-defined function or procedure in the catalog.</summary>
internal sealed class PgRoutine(PgHome home, RoutineDeclaration declared) : PgObject(home, declared.RowKey)
{
    public RoutineDeclaration Declared => declared;

    public string Name => declared.Name[Home.Prefix.Length..];

    public override string? Comment => declared.Comment;
}

/// <summary>Finds routines by name.</summary>
internal static class RoutineLookup
{
    public static bool IsBuiltIn(string name) => PgFunction.Named(name).Any() || IsSpecial(name);

    /// <summary>Whether the binder handles the name itself, without an entry in the catalog of functions.</summary>
    public static bool IsSpecial(string name) => name is "coalesce" or "nullif" or "greatest" or "least"
        || name.StartsWith("pg_", StringComparison.Ordinal) || name.Contains("_to_record", StringComparison.Ordinal)
        || SequenceFunctions.Has(name) || PgType.Find(name) is not null
        || AggregateLowering.Takes(new PgTerm.Function(0, name)) || WordFunctions.Has(name.ToUpperInvariant());

    /// <summary>All overloads, in the order of the search path.</summary>
    public static List<PgRoutine> Named(PgCatalog catalog, PgName[] path)
    {
        if (path is [var qualifier, _] && RoutineReferences.IdOf(qualifier.Value) is { } id) return WithId(catalog, id) is { } only ? [only] : [];
        return
        [
            .. from home in catalog.SchemasOf(path).Distinct()
               from declared in catalog.SchemaOf(home.Database).Overloads(home.Stored(path[^1]).Value)
               select Of(catalog, home.Database, declared),
        ];
    }

    public static PgRoutine Of(PgCatalog catalog, string database, RoutineDeclaration declared) =>
        new(catalog.HomeOf(database, declared.Name), declared);

    /// <summary>A restored copy of a database has the same ids, so the database in which names are being sought comes first.</summary>
    public static PgRoutine? WithId(PgCatalog catalog, string id) => (
        from database in catalog.SchemasOf([new PgName("")]).Select(home => home.Database).Append(catalog.Settings.Database)
            .Concat(catalog.Host.Node.Databases.Select(stored => stored.Database.Value))
        let declared = catalog.SchemaOf(database).Routine(id)
        where declared is not null
        select Of(catalog, database, declared)).FirstOrDefault();
}
