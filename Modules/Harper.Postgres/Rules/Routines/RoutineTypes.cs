using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Translates between the stored signature of a routine and the types of statements.</summary>
internal static class RoutineTypes
{
    private static readonly PgType[] Pseudo =
    [
        PgType.Pseudo(2279, "trigger"), PgType.Pseudo(2283, "anyelement"), PgType.Pseudo(2277, "anyarray"), PgType.Pseudo(2776, "anynonarray"),
        PgType.Pseudo(3500, "anyenum"), PgType.Pseudo(5077, "anycompatible"), PgType.Pseudo(5078, "anycompatiblearray"),
        PgType.Pseudo(5079, "anycompatiblenonarray"),
    ];

    public static PgType? FindPseudo(string name) => Array.Find(Pseudo, type => type.Name == name);

    public static PgType? FindPseudo(long oid) => Array.Find(Pseudo, type => type.Oid == oid);

    public static bool IsPolymorphic(this RoutineType type) => type is { IsUserDefined: false, Name: ['a', 'n', 'y', ..] };

    public static bool IsPolymorphicArray(this RoutineType type) => type is { IsUserDefined: false, Name: "anyarray" or "anycompatiblearray" };

    /// <summary>Arguments of this family are converted to a common type. Those of <c>anyelement</c> must have the same type.</summary>
    public static bool IsCompatibleFamily(this RoutineType type) => type.Name.StartsWith("anycompatible", StringComparison.Ordinal);

    /// <summary>The type of each argument that a VARIADIC parameter collects.</summary>
    public static RoutineType ElementOf(RoutineType array) =>
        !array.IsPolymorphic() ? array with { IsArray = false } : new(array.IsCompatibleFamily() ? "anycompatible" : "anyelement");

    public static PgType Resolve(RoutineType type, string database, PgCatalog catalog)
    {
        var element = !type.IsUserDefined ? PgType.Find(type.Name) ?? FindPseudo(type.Name)
            : catalog.SchemaOf(database).FindType(type.Name) is { } declared ? PgColumnTypes.DeclaredTypeOf(declared.AsType(), database) : null;
        if (element is null) throw PgError.Of("42704", $"type \"{type.Name}\" does not exist");
        return type.IsArray ? element.Array : element;
    }

    public static RoutineType Stored(WrittenType written, string database, PgCatalog catalog)
    {
        if (written.Type?.Path is ([_] or [PgCatalog.Own, _]) and [.., var name])
        {
            if (FindPseudo(name) is not null) return new(name);
            if (name is "event_trigger" or "internal" or "cstring" or "anyrange" or "anycompatiblerange" or "any") throw PgError.NotServed($"the type {name}");
        }

        var type = written.Type is null ? TypeOfColumn(written.Column!, catalog) : PgColumnTypes.Resolved(written.Type, catalog);
        if (type.Database is { } home && home != database) throw SchemaDraft.TwoDatabases();
        var isArray = type is { Element: not null, Column: null, First: 1 };
        return new(isArray ? type.Element!.Name : type.Name, isArray, type.Database is not null);
    }

    /// <param name="resolve">Gives the type at a call site for a declared one.</param>
    public static BoundRoutine Bind(string database, RoutineDeclaration routine, Func<RoutineType, PgType> resolve)
    {
        var outputs = routine.Outputs.Select((output, index) => (output.Name is "" ? $"column{index + 1}" : output.Name, resolve(output.Type))).ToArray();
        var result = outputs.Length > (routine.IsProcedure ? 0 : 1) ? PgType.RecordOf(outputs) : resolve(routine.Result);
        return new BoundRoutine(database, routine, [.. routine.Parameters.Select(parameter => resolve(parameter.Type))], result);
    }

    private static PgType TypeOfColumn(PgName[] path, PgCatalog catalog)
    {
        if (path.Length < 2) throw PgError.Syntax($"improper %TYPE reference (too few dotted names): {path[0]}");
        var relation = catalog.Find(path[..^1]) ?? throw catalog.Missing(path[..^1]);
        var columns = relation.RowType()?.Fields ?? throw PgError.NotServed("%TYPE of a table that SQL has not created", "name the type");
        return path[^1].Among(columns, column => column.Name) is [var only] ? only.Type
            : throw PgError.Of("42703", $"column \"{path[^1]}\" of relation \"{relation.Name}\" does not exist");
    }
}
