using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The locks of one connection, with PostgreSQL's timeouts and errors, and the commits that depend on them (ADR 36).</summary>
internal sealed partial class PgLocks(PgParts parts, PgTransaction transaction) : SessionLocks(parts.Data.Writes.Agreed!)
{
    /// <summary>A statement that can do without the leader waits no longer for it.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    private static readonly LockRequest ReadIndexRequest = new(LockStep.Read);

    /// <summary>A database that is being copied must not delay every snapshot of the connections to other databases.</summary>
    private static readonly TimeSpan LaggingPatience = TimeSpan.FromMilliseconds(20);

    /// <summary>The databases whose last attempt to catch up for a snapshot failed, although another database succeeded.</summary>
    private static readonly ConditionalWeakTable<IDatabaseHandle, object?> Lagging = [];

    private readonly LocalLocks _node = parts.Data.Writes.Agreed!.LocalLocks;
    private Action? _refuseLongWait;
    private RequiredLocks? _spare;
    private long _askedAt;
    private bool _asksLeader, _isBlockedAtLeader;

    public ClusterLocks Cluster { get; } = parts.Data.Writes.Agreed!.Locks;

    public bool IsActiveActive => parts.Data.Databases.Find(Database) is { Engine.Catalog.Schema.IsActiveActive: true };

    public ReadLeases Leases { get; } = parts.Data.Writes.Agreed!.Leases;

    /// <summary>How long the connection has waited for locks in all.</summary>
    public TimeSpan TimeWaited { get; private set; }

    /// <summary>That of the connection, to which its advisory locks belong.</summary>
    private DatabaseName Database => new(transaction.Settings.Database);

    /// <summary>The statements of a connection collect their locks in the same lists.</summary>
    public RequiredLocks Rent(DatabaseName database) =>
        Interlocked.Exchange(ref _spare, null) is { } spare && spare.Database == database ? spare : new RequiredLocks(database);

    public void Return(RequiredLocks required) => _spare = required.TryClear() ? required : null;

    /// <summary>Returns with the lock, when this node has all that was decided for the database.</summary>
    public Task LockTableAsync(DatabaseName database, TableName table, LockMode mode, CancellationToken cancellation) =>
        TakeAsync(database, [WantedLock.OfTable(database, table, mode)], cancellation);

    /// <summary>Waits for the locks that a write takes by itself. An older leader grants none, and the conditions of the commit must do.</summary>
    /// <returns>False: all were held already, so the leader was not asked.</returns>
    public async Task<bool> TakeAsync(DatabaseName database, IEnumerable<WantedLock> wanted, CancellationToken cancellation) =>
        Missing([.. wanted]) is [_, ..] missing
        && await AskAsync(database, new LockRequest(LockStep.Take) { Wanted = missing }, cancellation).ConfigureAwait(false) is not null;

    /// <summary>Leaves out what is held. A transaction with too many locks takes their tables instead.</summary>
    public override ImmutableArray<WantedLock> Missing(ImmutableArray<WantedLock> wanted) => WithinLimit(base.Missing(wanted));

    private ImmutableArray<WantedLock> WithinLimit(ImmutableArray<WantedLock> missing)
    {
        var room = PgLimits.Locks - CountOfTransaction;
        return missing.Length <= room || missing.Count(one => one.Name.Kind != LockKind.WriteIntent) <= room ? missing
            : [.. missing.Select(one => one.Escalated()).Distinct()];
    }

    /// <summary>Takes locks, and catches up. Returns null if another transaction holds one, and the request does not wait.</summary>
    public ValueTask<LockGrant?> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        var (ofLeader, local) = Split(request.Wanted);
        if (local.IsEmpty) return AskAsync(OfLeader, database, request, cancellation, followsConversion: true);
        if (ofLeader.IsEmpty) return AskAsync(Local, database, request, cancellation);
        if (request.Wait == LockWait.Skip)
            throw PgError.NotServed("SKIP LOCKED on both a strongly and an eventually consistent table", "name one of them with OF");
        return AskBothAsync(database, request with { Wanted = ofLeader }, request with { Wanted = local }, cancellation);
    }

    /// <summary>Waits for locks in one of the two lock tables. Returns false if all were held already.</summary>
    public async Task<bool> TakeAsync(LockHolder holder, DatabaseName database, IEnumerable<WantedLock> wanted, CancellationToken cancellation) =>
        WithinLimit(holder.Missing([.. wanted])) is [_, ..] missing
        && await AskAsync(holder, database, new LockRequest(LockStep.Take) { Wanted = missing }, cancellation).ConfigureAwait(false) is not null;

    private async ValueTask<LockGrant?> AskBothAsync(DatabaseName database, LockRequest ofLeader, LockRequest local, CancellationToken cancellation)
    {
        var depth = Depth;
        if (await AskAsync(OfLeader, database, ofLeader, cancellation).ConfigureAwait(false) is not { } grant) return null;
        if (await AskAsync(Local, database, local, cancellation).ConfigureAwait(false) is not null) return grant;
        ReleaseTo(depth);
        return null;
    }

    /// <param name="followsConversion">
    /// Exchanges the locks for local ones if their table got local constraints during the wait. Kept, they could close a cycle through a rewrite
    /// that neither lock table sees.
    /// </param>
    private async ValueTask<LockGrant?> AskAsync(
        LockHolder holder, DatabaseName database, LockRequest request, CancellationToken cancellation, bool followsConversion = false)
    {
        while (true)
        {
            LockGrant grant;
            (var depth, _askedAt, _asksLeader) = (Depth, parts.Sql.Time.GetTimestamp(), holder == OfLeader);
            try
            {
                var taking = request.Wait == LockWait.Wait && transaction.Settings.Timeout("lock_timeout") is { } timeout
                    ? TakeWithinAsync(holder, database, request, timeout, cancellation)
                    : holder.TakeAsync(database, request, _refuseLongWait ??= RefuseLongWait, cancellation);
                grant = await taking.ConfigureAwait(false);
            }
            finally
            {
                NoteLocalBatch();
                if (_isBlockedAtLeader) _node.Deadlocks.EndWait(SessionId);
                _isBlockedAtLeader = false;
                TimeWaited += parts.Sql.Time.GetElapsedTime(_askedAt);
            }

            if (grant.Refusal is { } refusal) return refusal == LockRefusal.Busy ? null : throw ErrorOf(refusal);
            if (followsConversion && request is { Step: LockStep.Take, Wait: LockWait.Wait } && !Split(request.Wanted).Local.IsEmpty)
            {
                ReleaseTo(depth);
                return await AskAsync(database, request, cancellation).ConfigureAwait(false);
            }

            // Write intents lock their rows without an entry in the leader's memory.
            var wanted = ImmutableCollectionsMarshal.AsArray(request.Wanted)!;
            if (request.Wait == LockWait.Skip || transaction.IntentWaits.FindBlocker(database, wanted) is not { } intents) return grant;
            ReleaseTo(depth);
            if (request.Wait == LockWait.Refuse) return null;
            await transaction.IntentWaits.WaitAsync(database, intents, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until locks are free, and does not keep them.</summary>
    public async Task WaitUntilFreeAsync(DatabaseName database, IEnumerable<WantedLock> wanted, CancellationToken cancellation)
    {
        var depth = Depth;
        await TakeAsync(database, wanted, cancellation).ConfigureAwait(false);
        ReleaseTo(depth);
    }

    /// <summary>Asks whether locks are free without taking them, and catches up if they are.</summary>
    public async Task<bool> AreFreeAsync(DatabaseName database, List<WantedLock> wanted, CancellationToken cancellation)
    {
        var (ofLeader, local) = Split([.. wanted]);
        if (!local.IsEmpty && !_node.AreFree(local.AsSpan())) return false;
        if (ofLeader.IsEmpty) return true;
        return await CatchUpAsync(database, new LockRequest(LockStep.Read) { Wanted = ofLeader }, cancellation).ConfigureAwait(false)
            && transaction.IntentWaits.FindBlocker(database, wanted) is null;
    }

    /// <summary>Takes locks that a statement names. False: one is held by another, and the statement does not wait.</summary>
    public async Task<bool> TryTakeAsync(DatabaseName database, IEnumerable<WantedLock> wanted, LockWait wait, CancellationToken cancellation) =>
        Missing([.. wanted]) is not [_, ..] missing
        || IsGranted(await AskAsync(database, new LockRequest(LockStep.Take) { Wanted = missing, Wait = wait }, cancellation).ConfigureAwait(false));

    /// <summary>Takes the first groups of locks that are free, and says for each whether it was taken.</summary>
    public async Task<ImmutableArray<bool>> TakeFreeAsync(
        DatabaseName database, ImmutableArray<WantedLock> wanted, int size, int most, CancellationToken cancellation)
    {
        if (CountOfTransaction > PgLimits.Locks) throw PgError.Of("54000", $"a transaction locks at most {PgLimits.Locks} rows with SKIP LOCKED");
        var request = new LockRequest(LockStep.Take) { Wanted = wanted, Wait = LockWait.Skip, Groups = (size, most) };
        var grant = await AskAsync(database, request, cancellation).ConfigureAwait(false);
        return IsGranted(grant) ? grant!.Groups : [];
    }

    public async Task<bool> CallAsync(AdvisoryFunction function, long[] numbers, CancellationToken cancellation)
    {
        if (function.Action == AdvisoryAction.UnlockAll)
        {
            ReleaseAllOfSession();
            return true;
        }

        var (wanted, wait) = (function.LockOf(Database, numbers), function.Action == AdvisoryAction.Try ? LockWait.Refuse : LockWait.Wait);
        if (function.Action == AdvisoryAction.Unlock) return ReleaseOfSession(wanted);
        if (!function.IsForSession && CountOfTransaction >= PgLimits.Locks && !Has(wanted))
            throw PgError.Of("54000", $"a transaction with {PgLimits.Locks} locks can take no further advisory lock");
        if (!function.IsForSession) return await TryTakeAsync(Database, [wanted], wait, cancellation).ConfigureAwait(false);
        if (CountOfSession >= PgLimits.AdvisoryLocks) throw PgError.Of("54000", $"a connection has at most {PgLimits.AdvisoryLocks} advisory locks");
        var request = new LockRequest(LockStep.TakeForSession) { Wanted = [wanted], Wait = wait };
        return IsGranted(await AskAsync(Database, request, cancellation).ConfigureAwait(false));
    }

    /// <summary>Returns when this node has all that was decided for a database before the call.</summary>
    public Task CatchUpAsync(DatabaseName database, CancellationToken cancellation) => CatchUpAsync(database, [], cancellation);

    /// <param name="onlyRead">If the caller reads only these tables, a short read lease can save the request.</param>
    public Task CatchUpAsync(DatabaseName database, ImmutableArray<TableName> onlyRead, CancellationToken cancellation) =>
        Cluster.IsCurrentHere(database, isWork: true) || (!onlyRead.IsEmpty && Cluster.IsLeasedHere(database, onlyRead))
            ? Task.CompletedTask : CatchUpAsync(database, ReadIndexRequest, cancellation);

    /// <returns>False if a lock that the question names is not free.</returns>
    private async Task<bool> CatchUpAsync(DatabaseName database, LockRequest question, CancellationToken cancellation)
    {
        LockGrant answer;
        try
        {
            answer = await Cluster.AskAsync(database, question, cancellation).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Case == WriteCase.Unknown)
        {
            // A question changes nothing, so the next leader can be asked.
            answer = await Cluster.AskAsync(database, question, cancellation).ConfigureAwait(false);
        }

        await Cluster.WaitForAsync(database, answer.Index, cancellation).ConfigureAwait(false);
        return answer.Refusal is null;
    }

    /// <summary>The same for a statement that must also work while this node is cut off.</summary>
    /// <param name="wantsCounters">The caller reads the counters of its sequences.</param>
    /// <returns>False if this node may lack earlier commits.</returns>
    public Task<bool> TryCatchUpAsync(DatabaseName database, CancellationToken cancellation, bool wantsCounters = false) =>
        IsFullyLocal(database) && !(wantsCounters && parts.Data.Writes.IsAlone())
            ? Task.FromResult(true) : TryAskLeaderAsync(database, wantsCounters, cancellation);

    /// <summary>The same for a caller that needs only the catalog. DDL in an active-active database has waited for all connected nodes.</summary>
    public Task<bool> TryFindNamesAsync(CancellationToken cancellation) =>
        IsActiveActive ? Task.FromResult(IsFullyLocal(Database)) : TryAskLeaderAsync(cancellation);

    /// <summary>Tries to catch up with the connection's database, even if that is active-active.</summary>
    public Task<bool> TryAskLeaderAsync(CancellationToken cancellation) => TryAskLeaderAsync(Database, wantsCounters: false, cancellation);

    private bool IsFullyLocal(DatabaseName database) => parts.Data.Databases.Find(database) is { Engine.Catalog.IsFullyLocal: true };

    private async Task<bool> TryAskLeaderAsync(DatabaseName database, bool wantsCounters, CancellationToken cancellation)
    {
        if (!Cluster.AreInUse || (!wantsCounters && Cluster.IsCurrentHere(database, isWork: true))) return true;
        if (Cluster.IsCutOff) return false;
        using var patience = new LinkedDeadline(ShortPatience, parts.Sql.Time, cancellation);
        var question = new LockRequest(LockStep.Read) { WantsCounters = wantsCounters };
        Task catchingUp = CatchUpAsync(database, question, patience.Token);
        await catchingUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return catchingUp.IsCompletedSuccessfully;
    }

    /// <summary>The same, unless read leases cover the whole database.</summary>
    public Task<bool> TryBecomeCurrentAsync(DatabaseName database, CancellationToken cancellation) =>
        Leases.CoverAll(database) ? Task.FromResult(true) : TryCatchUpAsync(database, cancellation);

    /// <summary>Prepares a transaction's snapshot, in which later statements may read any database.</summary>
    public async Task<SnapshotBounds> TryCatchUpAllAsync(CancellationToken cancellation)
    {
        var bounds = new SnapshotBounds(PgIsolation.IsSerializableIn(transaction.Settings) ? parts.Data.Databases.All : []);
        if (transaction.Settings.ReadsLocally && IsActiveActive) return bounds;
        var own = TryBecomeCurrentAsync(Database, cancellation);
        // An active-active application must not wait for the databases of other applications.
        var others = (IsFullyLocal(Database) ? [] : parts.Data.Databases.All)
            .Where(one => one.Name != Database && !one.Name.IsSystem && one.Engine.Catalog.HasAgreedTables)
            .Select(one => (one.Name, HasLagged: Lagging.TryGetValue(one, out _), Attempt: TryOtherAsync(one))).ToList();
        if (await own.ConfigureAwait(false)) bounds.Current.Add(Database);
        foreach (var (name, hasLagged, attempt) in others)
        {
            Task waiting = hasLagged ? attempt.WaitAsync(LaggingPatience, parts.Sql.Time, cancellation) : attempt;
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully && await attempt.ConfigureAwait(false)) bounds.Current.Add(name);
        }

        cancellation.ThrowIfCancellationRequested();
        return bounds;

        async Task<bool> TryOtherAsync(IDatabaseHandle database)
        {
            var isCurrent = await TryBecomeCurrentAsync(database.Name, cancellation).ConfigureAwait(false);
            if (isCurrent) Lagging.Remove(database);
            else if (await own.ConfigureAwait(false)) Lagging.TryAdd(database, null);
            return isCurrent;
        }
    }

    /// <summary>Whether the session's reads of a table must see all earlier commits.</summary>
    public bool IsLinearizable(PgTable table) => table.Definition.IsAgreed && !transaction.Settings.ReadsLocally && !IsFullyLocal(table.Database)
        && (table.Definition.Declaration is not null || Leases.IsLeased(table.Database, table.Definition.Name));

    /// <summary>Describes a statement, and again after catching up if a name is missing, since another node may just have made it.</summary>
    public async ValueTask<T> WithCurrentNamesAsync<T>(Func<ValueTask<T>> describe)
    {
        try
        {
            return await describe().ConfigureAwait(false);
        }
        catch (OperationError error) when (MayLackName(error) && Cluster.AreInUse)
        {
            await (ReplicaErrors.IsIn(error.Message) ? TryAskLeaderAsync(default) : TryFindNamesAsync(default)).ConfigureAwait(false);
            return await describe().ConfigureAwait(false);
        }

        static bool MayLackName(OperationError error) => error.Sql is { State: ['4', '2', ..] or PgError.NotServedState } || ReplicaErrors.IsIn(error.Message);
    }

    /// <summary>A program that has lost a lock must not go on as if it had it.</summary>
    public void RefuseLost()
    {
        if (HasLostOfSession)
            throw new PgFarewell("08006", "terminating connection because it has lost its advisory locks while this node was partitioned");
        if (HasLostOfTransaction) throw Lost();
    }

    private static OperationError Lost() =>
        PgError.Of("40001", "the transaction has lost its locks while this node was partitioned: nothing was written, so retry it");

    private static bool IsGranted(LockGrant? grant) => grant is { IsServed: false }
        ? throw PgError.NotServed("a lock while a node of an earlier version leads the cluster", "upgrade all voters") : grant is not null;

    public static OperationError LockTimeout() => PgError.Of("55P03", "canceling statement due to lock timeout");

    private static OperationError ErrorOf(LockRefusal refusal) => refusal switch
    {
        LockRefusal.Deadlock => PgError.Of("40P01", "deadlock detected"),
        LockRefusal.Full => PgError.Of("53200", $"the cluster holds {LockSessions.MostLocks} locks: try again later"),
        _ => Lost(),
    };

    /// <summary>The leader answers a waiting request at least every two seconds, so this limit needs no timer.</summary>
    private void RefuseLongWait()
    {
        if (parts.Sql.Time.GetElapsedTime(_askedAt) > parts.Limits.LockWait) throw LockTimeout();
        if (_asksLeader && HoldsLocal)
        {
            _isBlockedAtLeader = true;
            _node.Deadlocks.NoteWait(SessionId, _askedAt);
        }
        else if (!_asksLeader && OfLeader.HoldsAny && _node.Deadlocks.MayInvolve(SessionId, _askedAt))
        {
            throw PgError.Of("40P01", "probable deadlock between the locks of this node and those of the leader: retry the transaction");
        }
    }

    /// <summary>The way to the leader is no wait for a lock, so the time runs from its first answer: that the lock is held, or that credits are open.</summary>
    private async ValueTask<LockGrant> TakeWithinAsync(
        LockHolder holder, DatabaseName database, LockRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        using var patience = new LinkedDeadline(Timeout.InfiniteTimeSpan, parts.Sql.Time, cancellation);
        var isWaiting = false;
        try
        {
            var first = await holder.TakeAsync(database, request with { Wait = LockWait.Refuse }, BeginWait, patience.Token).ConfigureAwait(false);
            if (first.Refusal != LockRefusal.Busy) return first;
            BeginWait();
            return await holder.TakeAsync(database, request, null, patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw LockTimeout();
        }

        void BeginWait()
        {
            if (!isWaiting) patience.CancelAfter(timeout);
            isWaiting = true;
        }
    }
}
