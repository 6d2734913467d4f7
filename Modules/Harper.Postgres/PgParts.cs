using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Conflicts;
using Harper.Actors.Operations.Sql;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Postgres;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Postgres;

/// <summary>Gives the caller of a connection with the rights that it has now. It is the same object while these stay the same.</summary>
/// <exception cref="OperationError">401: the log-in no longer holds.</exception>
internal delegate ValueTask<Caller> PgLogIn();

/// <summary>What the host gives to the port of PostgreSQL's protocol.</summary>
/// <param name="LogInOf">Takes a user's name, a password or a token, and the client's address.</param>
/// <param name="WhyNoClients">Null: the node serves.</param>
/// <param name="Adopt">Starts a child of the node's root.</param>
internal sealed record PgParts(
    DataAccess Data, SqlSettings Sql, PgLimits Limits, Func<string, string, IPAddress, PgLogIn> LogInOf, Func<string?> WhyNoClients,
    Func<Props, string, Task<IActorRef>> Adopt, ILogger Log, ClusterSessions Sessions, AuditLog Audit)
{
    /// <summary>Returns a test of whether a caller's credentials and role are unchanged.</summary>
    public required Func<Caller, Func<bool>> RightsOf { get; init; }

    /// <summary>Lists the roles of this node.</summary>
    public required Func<IEnumerable<(string Name, RolePermission Allows)>> Roles { get; init; }

    /// <summary>Returns an active stored user with its present rights, or null.</summary>
    public required Func<string, Caller?> FindUser { get; init; }

    public required ConflictLists Conflicts { get; init; }

    /// <summary>An idle session keeps its temporary tables, so together they must leave memory for other requests.</summary>
    public MemoryBudget TemporaryTables { get; } = new(Data.Memory.Limit / 2);

    public StatementCache Statements { get; } = new(Data.Databases);

    public StatementStatistics Statistics { get; } = new();

    public NodeSlots Slots { get; } = new();

    public ConditionalWeakTable<IDatabaseHandle, NotificationFeed> NotificationFeeds { get; } = [];

    public bool? IsSuperUser(string user) => FindUser(user)?.SuperUser;
}

/// <summary>What the host knows of one connection.</summary>
/// <param name="IsPrivate">A password may cross it.</param>
/// <param name="SecureAsync">Begins TLS, and serves the connection anew within it; null: that is not offered.</param>
internal sealed record PgSocket(IDuplexPipe Pipe, bool IsPrivate, Func<Task>? SecureAsync, CancellationToken Closed)
{
    public required IPEndPoint Remote { get; init; }

    /// <summary>The connection limit that it exceeds, so that it may only cancel a statement; null: none.</summary>
    public string? ExceededLimit { get; init; }
}
