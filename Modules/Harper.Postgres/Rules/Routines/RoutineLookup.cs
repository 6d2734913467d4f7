using Harper.Core.Schema;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A user-defined function or procedure in the catalog.</summary>
internal sealed class PgRoutine(PgHome home, RoutineDeclaration declared) : PgObject(home, declared.RowKey)
{
    public RoutineDeclaration Declared => declared;

    public string Name => declared.Name[Home.Prefix.Length..];

    public override string? Comment => declared.Comment;

    public PgType TypeOf(RoutineType type, PgCatalog catalog) => RoutineTypes.Resolve(type, Home.Database, catalog);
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

    /// <summary>The routines that a statement such as DROP FUNCTION may mean. An earlier schema hides the same signature in later ones.</summary>
    public static List<PgRoutine> Matching(PgCatalog catalog, RoutineName name)
    {
        return [.. Named(catalog, name.Path).Where(Matches).DistinctBy(one => string.Join(' ', one.Declared.Inputs.Select(input => input.Type)))];

        bool Matches(PgRoutine routine) => name.Parameters is not { } written
            || AreSame(routine, routine.Declared.Inputs, written.Where(one => one.Mode != ParameterMode.Out))
            || (routine.Declared.IsProcedure && written.TrueForAll(one => one.Mode is null) && AreSame(routine, routine.Declared.Parameters, written));

        bool AreSame(PgRoutine routine, IEnumerable<RoutineParameter> declared, IEnumerable<WrittenParameter> written) =>
            declared.Select(one => one.Type).SequenceEqual(written.Select(one => RoutineTypes.Stored(one.Type, routine.Home.Database, catalog)));
    }

    public static Dictionary<long, PgRoutine> Numbered(PgCatalog catalog)
    {
        Dictionary<long, PgRoutine> all = [];
        foreach (var database in catalog.Databases)
            foreach (var declared in catalog.SchemaOf(database).Routines)
                for (var routine = Of(catalog, database, declared); !all.TryAdd(routine.Oid, routine);) routine.Oid++;
        return all;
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
