using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A type by its name, or that of a column as in <c>orders.id%TYPE</c>.</summary>
internal sealed record WrittenType(PgType? Type, PgName[]? Column = null);

/// <param name="Mode">Null if none was written.</param>
internal sealed record WrittenParameter(string Name, WrittenType Type, ParameterMode? Mode, PgExpression? Default = null);

/// <param name="Parameters">Null: the name must be unique.</param>
internal sealed record RoutineName(PgName[] Path, List<WrittenParameter>? Parameters);

/// <summary>A clause of CREATE or ALTER, such as STRICT.</summary>
internal delegate RoutineDeclaration RoutineOption(RoutineDeclaration routine, PgSettings session);

/// <summary>A statement about functions or procedures, as it was written.</summary>
/// <param name="Kind">One of function, procedure and routine.</param>
internal abstract record RoutineDefinition(string Tag, string Kind, List<RoutineName> Targets) : PgDefinition(Tag)
{
    public sealed record CreateRoutine(string Kind, RoutineName Name, WrittenType? Result, List<RoutineOption> Options, bool Replaces)
        : RoutineDefinition($"CREATE {Kind.ToUpperInvariant()}", Kind, [Name]);

    /// <summary>ALTER with options, or COMMENT.</summary>
    public sealed record SetOptions(string Tag, string Kind, RoutineName Name, List<RoutineOption> Options) : RoutineDefinition(Tag, Kind, [Name]);

    public sealed record RenameRoutine(string Kind, RoutineName Name, PgAlteration.Rename Step)
        : RoutineDefinition($"ALTER {Kind.ToUpperInvariant()}", Kind, [Name]);

    public sealed record SetOwner(string Kind, RoutineName Name, PgName Owner) : RoutineDefinition($"ALTER {Kind.ToUpperInvariant()}", Kind, [Name]);

    public sealed record DropRoutines(string Kind, List<RoutineName> Targets, bool Cascades)
        : RoutineDefinition($"DROP {Kind.ToUpperInvariant()}", Kind, Targets);

    /// <param name="AreSchemas">The targets are the schemas of ALL FUNCTIONS IN SCHEMA.</param>
    public sealed record SetPrivilege(bool IsGrant, string Kind, List<RoutineName> Targets, bool AreSchemas, List<PgName> Users)
        : RoutineDefinition(IsGrant ? "GRANT" : "REVOKE", Kind, Targets);
}
