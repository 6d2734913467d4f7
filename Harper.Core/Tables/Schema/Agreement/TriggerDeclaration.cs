using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>The values are the bits of <c>pg_trigger.tgtype</c>.</summary>
[Flags]
internal enum TriggerEvents { None = 0, Insert = 4, Delete = 8, Update = 16, Truncate = 32 }

/// <summary>Under which <c>session_replication_role</c> a trigger fires.</summary>
internal enum TriggerMode { Origin, Disabled, Replica, Always }

/// <summary>A trigger of a table (ADR 55).</summary>
/// <param name="Function">The id of a routine, or the name of a built-in function.</param>
internal sealed record TriggerDeclaration(string Name, TriggerEvents Events, string Function)
{
    public bool IsBuiltIn { get; init; }

    public bool IsBefore { get; init; }

    public bool IsForEachRow { get; init; }

    public TriggerMode Mode { get; init; }

    public ImmutableArray<string> Arguments { get; init; } = [];

    /// <summary>The numbers of the columns after UPDATE OF.</summary>
    public ImmutableArray<int> Columns { get; init; } = [];

    /// <summary>The condition after WHEN, in PostgreSQL's dialect.</summary>
    public string? Condition { get; init; }

    public string? OldTable { get; init; }

    public string? NewTable { get; init; }

    /// <summary>Null unless it is a constraint trigger.</summary>
    public Deferral? Deferral { get; init; }

    /// <summary>Limits its rights within a SECURITY DEFINER function. Null for a super_user, and before release 0.5.0.</summary>
    public string? Creator { get; init; }

    public string? Comment { get; init; }

    internal IEnumerable<string> ConditionRoutines => RoutineReferences.IdsIn(Condition);

    internal IEnumerable<string> RequiredRoutines => IsBuiltIn ? ConditionRoutines : ConditionRoutines.Append(Function);

    internal bool HasTransitionTables => OldTable is not null || NewTable is not null;

    public bool FiresOn(TriggerEvents events, bool isReplica) =>
        (Events & events) != 0 && (Mode == TriggerMode.Always || Mode == (isReplica ? TriggerMode.Replica : TriggerMode.Origin));
}
