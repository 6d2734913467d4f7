using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Actors.Node;

/// <summary>
/// The other nodes of the cluster, as the node records name them. Log entries and tombstones stay until these nodes have confirmed them. Membership keeps the
/// list current; any thread may read it.
/// </summary>
public interface IClusterMembers
{
    /// <summary>The neighbours that hold a database or will hold it. Null until the node records have been read; until then nothing may be removed.</summary>
    ImmutableArray<MemberPresence>? Of(DatabaseName database);

    /// <summary>The further members that do, which are heard through hubs.</summary>
    ImmutableArray<NodeName> FarOf(DatabaseName database) => [];

    /// <summary>The members that have this node as a hub.</summary>
    internal ImmutableArray<NodeName> Leaves => [];

    /// <summary>Whether a hub relays the changes of some member: of a far one, of another hub's edge, or of any node if this one is an edge.</summary>
    internal bool DependsOnHubs(DatabaseName database) => !FarOf(database).IsEmpty;

    /// <summary>Whether those have all that the neighbours have confirmed, and all that they wrote before is here.</summary>
    Task<bool> FarHaveAsync(DatabaseName database) => Task.FromResult(false);
}

/// <param name="AwaySinceMs">Since when there has been no connection, in milliseconds since 1970; null while there is one.</param>
/// <param name="InStep">True while this node receives from the member and has everything that the member had when it was last heard.</param>
public sealed record MemberPresence(NodeName Name, double? AwaySinceMs, bool InStep)
{
    /// <summary>The databases in which a record of the member waits for its blobs. A tombstone that beats the record must stay until it is applied.</summary>
    internal ImmutableArray<DatabaseName> AwaitingBlobs { get; init; } = [];

    internal bool IsPaused { get; init; }

    internal double? PausedSinceMs { get; init; }

    /// <summary>Over a paused link the member is there for <c>system</c>, and away for all other databases.</summary>
    internal MemberPresence For(DatabaseName database) =>
        IsPaused && !database.IsSystem ? this with { InStep = false, AwaySinceMs = PausedSinceMs ?? AwaySinceMs }
        : AwaitingBlobs.Contains(database) ? this with { InStep = false } : this;
}

/// <summary>The members of a node without a cluster: none.</summary>
public sealed class NoMembers : IClusterMembers
{
    public static readonly NoMembers Instance = new();

    public ImmutableArray<MemberPresence>? Of(DatabaseName database) => [];
}
