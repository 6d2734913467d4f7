using System.Text.Json;
using Harper.Actors.Configuration;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations.BulkLoad;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Information;
using Harper.Actors.Operations.Jobs;
using Harper.Actors.Operations.Logs;
using Harper.Actors.Operations.Quarantine;
using Harper.Actors.Operations.Settings;
using Harper.Actors.Operations.Status;
using Harper.Actors.Operations.Users;
using Harper.Actors.Users;
using Harper.Core.BulkLoad;
using Harper.Core.Outside;

namespace Harper.Actors.Operations;

/// <summary>What the operations on users, roles, tokens and sessions need.</summary>
/// <param name="IsOperation">Whether this node has an operation of that name. Called only after the catalogue is complete.</param>
public sealed record UserParts(IUserStore Users, UserChanges Changes, ITokenIssuer Tokens, ISessions Sessions, Func<string, bool> IsOperation);

/// <summary>What exports and loads from S3 need.</summary>
/// <param name="Find">Finds the catalogue's row of the search whose answer is exported.</param>
public sealed record TransferParts(ResumableJobs Jobs, IObjectStore Objects, IExportWriter Writer, Func<string, OperationEntry> Find)
{
    /// <summary>Where files wait that are on their way to a client.</summary>
    internal string? Spool { get; init; }
}

/// <summary>Creates the families of operations on this node itself: its users, jobs, logs and configuration.</summary>
public static class NodeFamilies
{
    /// <summary>The form that compiled programs call.</summary>
    public static IReadOnlyList<IOperationFamily> Create(
        IDatabaseDirectory databases, TableWrites writes, IJobs jobs, UserParts users, IConfigurationStore configuration, ICsvReader csv,
        OutboundPolicy outbound, string rootPath, string keys, string? logPath, Action<Utf8JsonWriter> replication) =>
        Create(databases, writes, jobs, users, configuration, csv, outbound, rootPath, keys, logPath, replication, transfers: null);

    /// <param name="transfers">Null: there are no exports and no loads from S3.</param>
    /// <param name="outbound">The addresses that loads may fetch from.</param>
    /// <param name="keys">The folder whose files no operation reads.</param>
    /// <param name="logPath">The log file of the node; null: none.</param>
    /// <param name="parts">How the parts of the node are doing; null: nobody says.</param>
    /// <param name="originalSysInfo">Typed clients of the original must be able to decode <c>system_information</c>.</param>
    public static IReadOnlyList<IOperationFamily> Create(
        IDatabaseDirectory databases, TableWrites writes, IJobs jobs, UserParts users, IConfigurationStore configuration, ICsvReader csv,
        OutboundPolicy outbound, string rootPath, string keys, string? logPath, Action<Utf8JsonWriter> replication,
        TransferParts? transfers = null, NodeParts? parts = null, bool originalSysInfo = false) =>
    [
        new BulkLoadOperations(databases, jobs, csv, writes, outbound, keys, transfers?.Jobs, transfers?.Objects),
        .. transfers is null ? (IOperationFamily[])[] : [new ExportOperations(transfers.Jobs, transfers.Find, transfers.Writer, transfers.Objects, outbound,
            keys, TimeProvider.System) { Databases = databases, Spool = transfers.Spool }],
        new DeleteBeforeOperation(databases, jobs),
        new JobOperations(databases) { Jobs = jobs },
        new UserOperations(users.Users, users.Changes),
        new RoleOperations(users.Users, users.Changes, databases, users.IsOperation),
        new TokenOperations(users.Users, users.Changes, users.Tokens, users.Sessions),
        new LogOperations(databases, jobs) { Spread = writes.Spread },
        new ReadLogOperation(logPath) { Databases = databases },
        new QuarantineOperations(databases) { Writes = writes },
        new ConfigurationOperations(configuration, parts),
        new StatusOperations(new NodeStatus(databases), parts ?? new NodeParts(), TimeProvider.System),
        new SystemOperations(databases, rootPath, replication, originalSysInfo),
    ];
}
