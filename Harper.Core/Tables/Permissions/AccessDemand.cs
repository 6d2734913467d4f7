using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Permissions;

/// <summary>What a call needs its caller's role to allow. The operation works it out from the arguments that it will use.</summary>
public sealed record AccessDemand
{
    /// <summary>The call needs no permission, because its answer shows only what the role may see.</summary>
    public static readonly AccessDemand Nothing = new();

    public ImmutableArray<TableDemand> Tables { get; init; } = [];

    /// <summary>The operations that the call runs as its steps. A role with a list of operations must name each of them.</summary>
    internal ImmutableArray<string> Steps { get; init; } = [];

    /// <summary>The database whose structure the call changes.</summary>
    public DatabaseName? Structure { get; init; }

    /// <summary>
    /// Whether the call creates or drops the database itself. A role needs more for this than a list of databases whose structure it may change.
    /// </summary>
    public bool WholeDatabase { get; init; }

    /// <summary>The database or table whose description the call asks for.</summary>
    public (DatabaseName Database, TableName? Table)? Description { get; init; }

    public static AccessDemand Of(DatabaseName database, TableName table, Grants needed, IEnumerable<string>? attributes = null) =>
        new() { Tables = [new TableDemand(database, table, needed, attributes is null ? [] : [.. attributes.Distinct()])] };
}

/// <param name="Attributes">The attributes that the call names. Each of them needs the grants <paramref name="Needed"/> too. Deletes name no
/// attributes.</param>
public readonly record struct TableDemand(DatabaseName Database, TableName Table, Grants Needed, ImmutableArray<string> Attributes)
{
    /// <summary>The call says when records that exist expire, which ends all their attributes.</summary>
    internal bool SetsExpiry { get; init; }
}
