using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Data;

/// <summary>Brings this node up to date before an HTTP request reads strongly consistent tables (ADR 50).</summary>
/// <param name="agreed">Null if the node has no cluster.</param>
internal readonly struct CurrentReads(IDatabaseDirectory databases, AgreedTables? agreed)
{
    /// <summary>A request that may not read a leased table at all waits no longer for the leader.</summary>
    private const int PatienceMs = 2000;

    /// <inheritdoc cref="ReadLeases.AllowFastPath()"/>
    public bool AllowFastPath() => agreed?.Leases.AllowFastPath() != false;

    /// <inheritdoc cref="ReadLeases.AllowFastPath(DatabaseName, TableName)"/>
    public bool AllowFastPath(DatabaseName database, TableName table) => agreed?.Leases.AllowFastPath(database, table) != false;

    public bool AwaitReplicas => databases is DatabaseDirectory { Grace.IsRunning: true };

    public bool NeedPreparing(ReadMode mode) => AwaitReplicas || NeedLeader(mode);

    /// <inheritdoc cref="ReplicaGrace"/>
    /// <param name="named">The tables that the request reads, or null if it may read any.</param>
    public ValueTask AwaitReplicasAsync(List<(DatabaseName Database, TableName Table)>? named, CancellationToken cancellation) =>
        databases is DatabaseDirectory { Grace: { IsRunning: true } grace } ? grace.WaitAsync(named, cancellation) : default;

    /// <inheritdoc cref="DatabaseDiscovery.WaitAsync"/>
    public Task AwaitDatabasesAsync(CancellationToken cancellation) =>
        databases is DatabaseDirectory directory ? directory.Discovery.WaitAsync(cancellation) : Task.CompletedTask;

    private bool NeedLeader(ReadMode mode) => agreed is not null && (mode == ReadMode.Current || (mode == ReadMode.Default && agreed.Leases.AreInUse));

    /// <exception cref="OperationError">503.</exception>
    public static void RefuseStale(Caller caller, DatabaseName database, TableName table)
    {
        if (caller.StaleTables?.Contains((database, table)) != true) return;
        throw new OperationError(503, $"This node has no read lease for '{database}.{table}', and could not catch up with the leader: "
            + "ask another node, or send 'X-Harper-Read: local' to accept stale data")
        { RetryAfterSeconds = 1, LacksAgreement = true };
    }

    /// <summary>Returns the caller with which the request reads.</summary>
    /// <param name="named">The tables that the request names, or null if it may read any.</param>
    public async ValueTask<Caller> PrepareAsync(
        Caller caller, ReadMode mode, List<(DatabaseName Database, TableName Table)>? named, CancellationToken cancellation)
    {
        await AwaitReplicasAsync(named, cancellation).ConfigureAwait(false);
        if (!NeedLeader(mode)) return caller;
        var leases = agreed!.Leases;
        var reached = named is null || !leases.AreInUse ? null : Reach(named);
        if (mode == ReadMode.Current && (reached is null or [] || !reached.TrueForAll(one => leases.IsLeased(one.Database, one.Table))))
        {
            await agreed.CatchUpAsync(cancellation).ConfigureAwait(false);
            return caller;
        }

        var leased = reached?.Where(one => leases.IsLeased(one.Database, one.Table))
            ?? databases.All.SelectMany(one => ReadLeaseOption.TablesOf(one.Engine.Catalog), (one, table) => (Database: one.Name, Table: table));
        HashSet<(DatabaseName, TableName)>? stale = null;
        foreach (var tables in leased.GroupBy(one => one.Database))
        {
            if (leases.Cover(tables.Key, [.. tables.Select(one => one.Table)]) || databases.Find(tables.Key) is not { } database) continue;
            var isNeeded = mode == ReadMode.Current || named?.Intersect(tables).Any() == true;
            if (isNeeded) await agreed.CatchUpAsync(database, cancellation).ConfigureAwait(false);
            else if (!await TryCatchUpAsync(database, cancellation).ConfigureAwait(false)) (stale ??= []).UnionWith(tables);
        }

        return stale is null ? caller : caller with { StaleTables = stale };
    }

    private async Task<bool> TryCatchUpAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (agreed!.Locks.IsCutOff) return false;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(PatienceMs);
        var catchingUp = agreed.CatchUpAsync(database, patience.Token);
        await catchingUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return catchingUp.IsCompletedSuccessfully;
    }

    /// <summary>The strongly consistent tables among these and their relationships. Null if a name is no table, such as that of a view.</summary>
    private List<(DatabaseName Database, TableName Table)>? Reach(List<(DatabaseName Database, TableName Table)> named)
    {
        List<(DatabaseName Database, TableName Table)> open = [.. named], found = [];
        for (var i = 0; i < open.Count; i++)
        {
            if (databases.Find(open[i].Database)?.Engine.Catalog.Find(open[i].Table) is not { } table) return null;
            if (table.IsAgreed) found.Add(open[i]);
            foreach (var derived in table.Derived.Items)
            {
                if (derived.Relationship is { } related && !open.Contains((related.Database, related.Table)))
                    open.Add((related.Database, related.Table));
            }
        }

        return found;
    }
}
