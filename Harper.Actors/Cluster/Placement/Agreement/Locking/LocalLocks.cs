using Harper.Actors.Databases;
using Harper.Actors.Writing;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>
/// This node's lock table for the tables with local constraints, which the writes of every API pass (ADR 68). Replicated changes take no locks.
/// Any thread may use it.
/// </summary>
internal sealed class LocalLocks(AgreedDatabases all) : WritePolicy, ILockService
{
    private const int SweepMs = 1000;

    private LeaderLocks? _table;
    private long _sweptAt;

    public TimeProvider Time => all.Parts.Time;

    public bool IsLeaderDistant => false;

    public int Waiters => _table?.Waiters ?? 0;

    public MixedDeadlocks Deadlocks => field ?? LazyInitializer.EnsureInitialized(ref field, () => new MixedDeadlocks(this));

    private LeaderLocks Table => _table ?? LazyInitializer.EnsureInitialized(ref _table, Open);

    /// <summary>Whether this node grants a lock, and not the leader.</summary>
    public static bool Grants(DatabaseCatalog catalog, LockName name) => name.Kind is LockKind.Number or LockKind.Pair
        ? catalog.Schema.IsActiveActive
        : catalog.Find(new TableName(name.Table)) is { HasLocalConstraints: true };

    public List<LockStatus> List() => _table?.List() ?? [];

    public bool AreFree(ReadOnlySpan<WantedLock> locks) => Table.AreFree(locks);

    public ValueTask<LockGrant> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        var (now, last) = (Time.MonotonicMs(), Volatile.Read(ref _sweptAt));
        if (now - last > SweepMs && Interlocked.CompareExchange(ref _sweptAt, now, last) == last) Table.Sweep();
        var asking = Table.AskAsync(request);
        return asking.IsCompleted ? asking : new(asking.AsTask().WaitAsync(cancellation));
    }

    /// <summary>A commit keeps its locks until it is readable.</summary>
    public Task WaitForAsync(DatabaseName name, ReadIndex index, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>A transaction with DDL commits through Raft.</summary>
    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        database.Engine.Catalog is { HasLocalLocks: true } catalog && writes.Count > 0
        && (HiddenTables.Has(writes[0].Table)
            ? WriteSplit.IsLocalNotification(catalog, writes[0])
            : writes.Names(catalog, static table => table.HasLocalConstraints));

    public override ValueTask CheckAsync(PendingWrite write) => !write.Writes.Names(write.Database.Engine.Catalog, static table => table.Residency is not null)
        ? default
        : throw OperationError.Bad("One transaction cannot write both a sharded table and a table with local constraints: commit between them");

    public override Task<CommitResult> DecideAsync(PendingWrite write, CommitRequest.Local request) => CommitAsync(write.Database, request);

    /// <summary>Commits on this node, once no other transaction holds a lock that the writes need.</summary>
    public async Task<CommitResult> CommitAsync(IDatabaseHandle database, CommitRequest.Local request)
    {
        var verdict = await Table.DecideAsync(new Proposal(database.Name, [], request), StoreAsync).ConfigureAwait(false);
        return verdict.Result;

        async Task<Verdict> StoreAsync(Proposal admitted) => new(default, await database.CommitAsync(admitted.Request).ConfigureAwait(false));
    }

    private LeaderLocks Open() =>
        new(new LockSessions(term: 0, earlierTerm: 0, opensAtMs: 0), Time, CancellationToken.None) { Resume = all.Parts.ResumeWaiter };
}
