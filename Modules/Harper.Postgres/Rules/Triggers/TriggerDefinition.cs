using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A DDL statement about one trigger, as it was written.</summary>
internal abstract record TriggerDefinition(string Tag, string Name, PgName[] Table) : PgDefinition(Tag)
{
    /// <param name="Declared">Still lacks its function, its columns and its condition.</param>
    public sealed record CreateTrigger(TriggerDeclaration Declared, PgName[] Table, PgName[] Function)
        : TriggerDefinition("CREATE TRIGGER", Declared.Name, Table)
    {
        public bool Replaces { get; init; }

        public List<PgName> Columns { get; init; } = [];

        public PgExpression? Condition { get; init; }
    }

    public sealed record DropTrigger(string Name, PgName[] Table) : TriggerDefinition("DROP TRIGGER", Name, Table);

    public sealed record RenameTrigger(string Name, PgName[] Table, string To) : TriggerDefinition("ALTER TRIGGER", Name, Table);

    public sealed record CommentOnTrigger(string Name, PgName[] Table, string? Words) : TriggerDefinition("COMMENT", Name, Table);
}

/// <summary>ENABLE TRIGGER or DISABLE TRIGGER within ALTER TABLE.</summary>
/// <param name="Name">Null for USER and ALL.</param>
/// <param name="IsAll">ALL includes the triggers with which PostgreSQL enforces constraints.</param>
internal sealed record SetTriggerMode(string? Name, TriggerMode Mode, bool IsAll) : PgAlteration;
