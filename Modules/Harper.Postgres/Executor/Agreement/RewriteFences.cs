using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>
/// Stops the writers of an eventually consistent table on all nodes while a transaction rewrites it (ADR 68). A fence is a catalog row, so it
/// outlasts restarts and partitions. The leader drops it if its owner loses its lock.
/// </summary>
internal sealed class RewriteFences(PgParts parts, PgLocks locks)
{
    private static readonly TimeSpan ReleaseDeadline = TimeSpan.FromSeconds(5), RetryPause = TimeSpan.FromMilliseconds(250);

    private readonly List<Fence> _fences = [];

    public bool IsEmpty => _fences.Count == 0;

    /// <summary>Returns when this node has all rows of a table, and no node can change them. Other kinds of table need nothing.</summary>
    /// <returns>A version that no change of the table exceeds, or null if it needs no fence.</returns>
    public async Task<double?> CreateAsync(DatabaseName name, string table, Caller caller, CancellationToken cancellation)
    {
        var database = parts.Data.Databases.Require(name, 404);
        if (database.Engine.Catalog.Schema.Table(table) is not { Placement.IsByCluster: false } declared) return null;
        // A rollback to a savepoint may have released an earlier fence.
        if (_fences.Exists(one => HiddenTables.TargetOf(one.Name).Value == table && locks.Has(one.Lock))) return database.Engine.Readable.Head;

        // A rewrite that cannot succeed must not stop the writers of the other nodes.
        await RequireAllNodesAsync(database, table, cancellation).ConfigureAwait(false);
        var fence = new Fence(database, HiddenTables.FenceOf(table, parts.Data.Writes.Agreed!.Parts.NewId()), caller);
        // Other transactions with DDL write the table through the leader.
        WantedLock[] wanted = [WantedLock.OfTable(name, new TableName(table), LockMode.AccessExclusive), fence.Lock];
        await locks.TakeAsync(locks.OfLeader, name, wanted, cancellation).ConfigureAwait(false);
        _fences.Add(fence);
        var stage = declared.Emptied().AsStage(fence.Name.Value);
        await CommitAsync(fence, [new SchemaRow(stage.RowKey, stage).ToWrite()], isLast: false).ConfigureAwait(false);
        await RequireAllNodesAsync(database, table, cancellation).ConfigureAwait(false);
        RefuseQuarantined(database, new TableName(table));
        return database.Engine.Readable.Head;
    }

    /// <summary>
    /// Returns when no node can write to an earlier table of this name, because such writes would land in the new one. Two tables without constraints
    /// accept that, and a strongly consistent successor ignores those writes.
    /// </summary>
    public async Task ReuseNameAsync(DatabaseName name, TableDeclaration successor, Caller caller, CancellationToken cancellation)
    {
        if (successor.Placement.IsByCluster || successor.IsTemporary) return;
        var database = parts.Data.Databases.Require(name, 404);
        var (schema, table) = (database.Engine.Catalog.Schema, successor.Name);
        if (!successor.Placement.HasLocalConstraints && !MayHaveHadLocalConstraints(database.Engine.Catalog, table)) return;
        if (schema.Table(table) is not null) await CreateAsync(name, table, caller, cancellation).ConfigureAwait(false);
        else if (schema.Versions.ContainsKey(TableDeclaration.RowKeyOf(table))) await RequireAllNodesAsync(database, table, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// After the voters were restored, an absent node may have DDL that they have lost, and a new statement would overwrite it. Raft commits have a new
    /// origin then, so the first DDL under that origin needs all nodes.
    /// </summary>
    public async Task RequireLostSchemaAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (!database.Engine.Catalog.HasLocalLocks) return;
        var tables = parts.Data.Writes.Agreed!;
        var current = await tables.Locks.AskAsync(database.Name, new LockRequest(LockStep.Read), cancellation).ConfigureAwait(false);
        var lastChange = database.Engine.Catalog.Schema.Versions.Values.Max();
        var earlier = database.Engine.Positions.Through.Where(origin => AgreedOrigin.Is(origin.Key) && origin.Key != current.Index.Last.Origin);
        if (earlier.All(origin => origin.Value < lastChange)) return;
        await tables.Barrier.RequireAsync(database, "change the schema", "may have changes that a restore has undone", cancellation).ConfigureAwait(false);
    }

    /// <summary>Called after the transaction. It waits for all nodes, so that a partition right afterwards leaves none of them fenced.</summary>
    public async Task DropAsync()
    {
        foreach (var fences in _fences.GroupBy(fence => fence.Database))
            await DropAsync([.. fences]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _fences.Clear();
    }

    /// <summary>Waits until the fence of another transaction is gone.</summary>
    /// <param name="refusal">The error of the write that the fence has stopped. It is thrown if no lock may be awaited any longer.</param>
    public async Task WaitAsync(OperationError refusal, TimeSpan? lockTimeout, CancellationToken cancellation)
    {
        var (fence, time) = (refusal.BlockedBy!.Value, parts.Sql.Time);
        if (parts.Data.Databases.All.FirstOrDefault(IsFenced) is not { } database)
        {
            // The writer sees a fence before the readers do.
            await time.PauseAsync(RetryPause, cancellation).ConfigureAwait(false);
            return;
        }

        var began = time.GetTimestamp();
        while (true)
        {
            await TryWaitForOwnerAsync(database.Name, fence, cancellation).ConfigureAwait(false);
            if (await database.WaitUntilAsync(() => !IsFenced(database), RetryPause, cancellation).ConfigureAwait(false)) return;
            var waited = time.GetElapsedTime(began);
            if (waited >= lockTimeout) throw PgLocks.LockTimeout();
            if (waited >= parts.Limits.LockWait) throw refusal;
        }

        bool IsFenced(IDatabaseHandle one) => one.Engine.Catalog.Hidden.ContainsKey(fence);
    }

    /// <summary>The owner may need a lock of this session, so the wait must be visible to deadlock detection.</summary>
    private async Task TryWaitForOwnerAsync(DatabaseName database, TableName fence, CancellationToken cancellation)
    {
        if (locks.Cluster.IsCutOff) return;
        try
        {
            await locks.WaitUntilFreeAsync(database, [WantedLock.OfIntents(database, fence, isOwner: false)], cancellation).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Case == WriteCase.Unavailable)
        {
            // The outcome of the rewrite can arrive without the leader.
        }
    }

    private static bool MayHaveHadLocalConstraints(DatabaseCatalog catalog, string name) => catalog.FindInLog(new TableName(name))?.Declaration switch
    {
        { Placement: { IsByCluster: false } placement, Life.Began: > 0 } => placement.HasLocalConstraints,

        // This node has joined after the drop, or a strongly consistent table has had the name in between.
        _ => catalog.HasLocalLocks,
    };

    /// <summary>The version vector counts quarantined changes, although no row has them yet.</summary>
    private static void RefuseQuarantined(IDatabaseHandle database, TableName table)
    {
        if (database.Engine.Counts.QuarantinedTransactions == 0) return;
        if (!database.Engine.ReadQuarantine(int.MaxValue).Any(held => MayChangeTable(held.Transaction))) return;
        throw PgError.Of("55000", $"cannot rewrite \"{table}\" while this node has quarantined changes of it: list them with get_quarantine, "
            + "and remove them with clear_quarantine, or wait for those that come from a clock that is ahead");

        // A transaction that could not be decoded names no table.
        bool MayChangeTable(Transaction held) => held.Changes.IsEmpty || held.Changes.Any(change => HiddenTables.TargetOf(change.Table) == table);
    }

    private async Task DropAsync(List<Fence> fences)
    {
        await CommitAsync(fences[0], fences.Select(fence => SchemaRow.EndOf(fence.Name.Value)), isLast: true).ConfigureAwait(false);
        using var deadline = new CancellationTokenSource(ReleaseDeadline, parts.Sql.Time);
        await parts.Data.Writes.Agreed!.Barrier.PassAsync(fences[0].Database, deadline.Token).ConfigureAwait(false);
    }

    private async Task CommitAsync(Fence fence, IEnumerable<LocalWrite> changes, bool isLast)
    {
        var writes = parts.Data.Writes.NewList();
        foreach (var change in changes) writes.Add(change);
        await locks.CommitAsync(fence.Caller, fence.Database, writes, isLast, default).ConfigureAwait(false);
    }

    private Task RequireAllNodesAsync(IDatabaseHandle database, string table, CancellationToken cancellation) =>
        parts.Data.Writes.Agreed!.Barrier.RequireAsync(database, $"rewrite or replace the eventually consistent table \"{table}\"", risk: null, cancellation);

    private sealed record Fence(IDatabaseHandle Database, TableName Name, Caller Caller)
    {
        public WantedLock Lock => WantedLock.OfIntents(Database.Name, Name, isOwner: true);
    }
}
