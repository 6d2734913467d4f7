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

    public List<(DatabaseName Database, TableName Table)> LeasedTables() =>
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
        var failures = await AskAllAsync(RequestFor(database, tables), cancellation).ConfigureAwait(false);
        if (failures.Count > 0) throw NotConfirmed(database, failures);
    }

    /// <summary>
    /// Confirms the leased tables of every deployment, because it may be the retry of one that failed after it had stored the setting.
    /// If it turns no leases on, an unreachable member only causes a warning, so that an application can be updated during an outage.
    /// </summary>
    /// <returns>The warnings.</returns>
    public async Task<List<string>> ConfirmDeploymentAsync(
        IEnumerable<(DatabaseName Database, TableName Table)> declared, List<(DatabaseName, TableName)> leasedBefore, CancellationToken cancellation)
    {
        var warnings = new List<string>();
        foreach (var tables in LeasedTables().Intersect(declared).GroupBy(one => one.Database, one => one.Table))
        {
            var failures = await AskAllAsync(RequestFor(tables.Key, tables), cancellation).ConfigureAwait(false);
            if (failures.Count == 0) continue;
            var error = NotConfirmed(tables.Key, failures);
            var optsIn = tables.Any(table => !leasedBefore.Contains((tables.Key, table)));
            if (optsIn || failures.Exists(failure => failure.Error.Answered)) throw error;
            warnings.Add(error.Message);
        }

        return warnings;
    }

    /// <summary>Called before a SQL opt-in, which may be the retry of one that failed after it had stored its setting.</summary>
    public async Task ReconfirmAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (ReadLeaseOption.TablesOf(database.Engine.Catalog).IsEmpty) return;

        // Without a list of tables a peer catches up with the leader, which brings it every setting that SQL has made.
        await RequireAllNodesAsync(RequestFor(database.Name, []), cancellation).ConfigureAwait(false);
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

    private static object RequestFor(DatabaseName database, IEnumerable<TableName> tables) =>
        new { Operation, Database = database.Value, Tables = tables.Select(table => table.Value).ToList() };

    private static OperationError NotConfirmed(DatabaseName database, List<Failure> failures)
    {
        var message = $"The change is stored, but read leases in '{database}' are not confirmed by {Describe(failures)}. "
            + "Each of these nodes can serve stale reads until its describe_table shows read_leases";
        return new OperationError(502, message).As(WriteCase.Committed);
    }

    private static string Describe(List<Failure> failures)
    {
        var rest = failures.Count > MostNamedNodes ? $" and {failures.Count - MostNamedNodes} more" : "";
        return string.Join(", ", failures.Take(MostNamedNodes).Select(failure => $"{failure.Node} ({failure.Reason})")) + rest;
    }

    private async Task RequireAllNodesAsync(object request, CancellationToken cancellation)
    {
        var failures = await AskAllAsync(request, cancellation).ConfigureAwait(false);
        if (failures.Count == 0) return;
        throw OperationError.Bad($"Nothing was changed, because read leases must be turned on at every node, and cannot be at {Describe(failures)}. "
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

    private async Task<List<Failure>> AskAllAsync(object request, CancellationToken cancellation)
    {
        var others = agreed.Parts.Others;
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var results = await Task.WhenAll(others.All.Select(AskAsync)).ConfigureAwait(false);
        return [.. results.OfType<Failure>()];

        async Task<Failure?> AskAsync(NodeName peer)
        {
            var (_, failure) = await others.TryCallAsync(peer, request, PeerDeadline, cancellation).ConfigureAwait(false);
            return failure is null ? null : new Failure(peer, failure);
        }
    }

    private sealed record Failure(NodeName Node, PeerCallException Error)
    {
        public string Reason => Error.SaysUnknown(Operation) ? "it runs Harper, or a version before 0.4.0" : Error.Message;
    }
}
