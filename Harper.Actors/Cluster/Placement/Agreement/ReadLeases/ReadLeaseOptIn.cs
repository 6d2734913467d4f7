using System.Collections.Concurrent;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>
/// Lets an opt-in to read leases succeed only when every member has it, because a node without the setting reads its own replica (ADR 50).
/// Any thread may use it.
/// </summary>
internal sealed class ReadLeaseOptIn(AgreedTables agreed)
{
    public const string Operation = "confirm_read_leases";

    private const int MostNamedNodes = 5;

    private static readonly TimeSpan PeerDeadline = TimeSpan.FromSeconds(20), ArrivalDeadline = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<DatabaseName, bool> _lastConfirmationFailed = new();

    /// <summary>The leased tables, except where a confirmation has failed, so that a repeated deployment asks the members again.</summary>
    public List<(DatabaseName Database, TableName Table)> ConfirmedTables() =>
        LeasedTables().FindAll(one => !_lastConfirmationFailed.GetValueOrDefault(one.Database));

    private List<(DatabaseName Database, TableName Table)> LeasedTables() =>
    [
        .. from database in agreed.Parts.Databases.All
           from table in ReadLeaseOption.TablesOf(database.Engine.Catalog)
           select (database.Name, table),
    ];

    /// <summary>Called before the setting is stored.</summary>
    /// <exception cref="OperationError">400: a member is down, or has no read leases.</exception>
    public Task RequireAllNodesAsync(CancellationToken cancellation) => RequireAllNodesAsync(new { Operation }, cancellation);

    /// <summary>Called when this node has the setting.</summary>
    /// <exception cref="OperationError">502. The setting stays.</exception>
    public async Task ConfirmAsync(DatabaseName database, IEnumerable<TableName> tables, CancellationToken cancellation)
    {
        var request = new { Operation, Database = database.Value, Tables = tables.Select(table => table.Value).ToList() };
        var failures = await AskAllAsync(request, cancellation).ConfigureAwait(false);
        _lastConfirmationFailed[database] = failures is not null;
        if (failures is null) return;
        var message = $"The change is stored, but read leases in '{database}' are not confirmed by {failures}. "
            + "Each of these nodes can serve stale reads until its describe_table shows read_leases";
        throw new OperationError(502, message).As(WriteCase.Committed);
    }

    /// <summary>The same for all tables that have opted in since a call of <see cref="ConfirmedTables"/>.</summary>
    public async Task ConfirmSinceAsync(List<(DatabaseName Database, TableName Table)> before, CancellationToken cancellation)
    {
        foreach (var added in LeasedTables().Except(before).GroupBy(one => one.Database, one => one.Table))
            await ConfirmAsync(added.Key, added, cancellation).ConfigureAwait(false);
    }

    /// <summary>Called before a SQL opt-in, which may be the retry of one that failed after it had stored its setting.</summary>
    public async Task ReconfirmAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (ReadLeaseOption.TablesOf(database.Engine.Catalog).IsEmpty) return;

        // Without a list of tables a peer catches up with the leader, which brings it every setting that SQL has made.
        var request = new { Operation, Database = database.Name.Value, Tables = Array.Empty<string>() };
        await RequireAllNodesAsync(request, cancellation).ConfigureAwait(false);
    }

    /// <summary>At a peer. Returns when it serves none of the tables without a lease.</summary>
    public async Task AnswerAsync(DatabaseName name, List<TableName> tables, CancellationToken cancellation)
    {
        if (agreed.Parts.Databases.Find(name) is not { } database || (tables.Count > 0 && tables.TrueForAll(IsLeased))) return;

        // A node that is behind could otherwise receive a table later, and be cut off before the setting.
        if (database.Engine.Catalog.HasAgreedTables) await CatchUpAsync(database, cancellation).ConfigureAwait(false);
        await database.WaitUntilAsync(() => !tables.Exists(LacksSetting), ArrivalDeadline, cancellation).ConfigureAwait(false);
        if (tables.FindAll(LacksSetting) is [var table, ..])
            throw new OperationError(409, $"it has '{table}' without the setting: send the change with 'replicated': true");

        bool IsLeased(TableName one) => agreed.Leases.IsLeased(name, one);

        bool LacksSetting(TableName one) => database.Engine.Catalog.Find(one) is not null && !IsLeased(one);
    }

    private async Task RequireAllNodesAsync(object request, CancellationToken cancellation)
    {
        if (await AskAllAsync(request, cancellation).ConfigureAwait(false) is not { } failures) return;
        throw OperationError.Bad($"Nothing was changed, because read leases must be turned on at every node, and cannot be at {failures}. "
            + "Start, upgrade or remove each of these nodes first");
    }

    private async Task CatchUpAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        try
        {
            await agreed.CatchUpAsync(database, cancellation).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Status == 400)
        {
            // This node's directions allow no linearizable reads, so only the tables that it has now count.
        }
    }

    /// <summary>Returns the nodes that have failed with their reasons, or null.</summary>
    private async Task<string?> AskAllAsync(object request, CancellationToken cancellation)
    {
        var others = agreed.Parts.Others;
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var failures = (await Task.WhenAll(others.All.Select(AskAsync)).ConfigureAwait(false)).OfType<string>().ToList();
        var rest = failures.Count > MostNamedNodes ? $" and {failures.Count - MostNamedNodes} more" : "";
        return failures.Count == 0 ? null : string.Join(", ", failures.Take(MostNamedNodes)) + rest;

        async Task<string?> AskAsync(NodeName peer)
        {
            try
            {
                await others.CallAsync(peer, request, PeerDeadline, cancellation).ConfigureAwait(false);
                return null;
            }
            catch (PeerCallException failure)
            {
                return $"{peer} ({(failure.SaysUnknown(Operation) ? "it runs Harper, or a version before 0.4.0" : failure.Message)})";
            }
        }
    }
}
