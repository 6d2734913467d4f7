using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Postgres;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

internal enum LockOutcome
{
    /// <summary>The transaction has the locks, and the leader was not asked.</summary>
    Held,

    /// <summary>The leader has granted them, and this node has caught up.</summary>
    Granted,

    Busy,
}

/// <summary>The locks of one connection, with PostgreSQL's timeouts and errors, and the commits that depend on them (ADR 36).</summary>
internal sealed class PgLocks(PgParts parts, PgTransaction transaction)
{
    /// <summary>How often a commit is sent whose answers are lost.</summary>
    private const int MostAttempts = 3;

    /// <summary>A statement that can do without the leader waits no longer for it.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    /// <summary>A database that is being copied must not delay every snapshot of the connections to other databases.</summary>
    private static readonly TimeSpan LaggingPatience = TimeSpan.FromMilliseconds(20);

    /// <summary>The databases whose last attempt to catch up for a snapshot failed, although another database succeeded.</summary>
    private static readonly ConditionalWeakTable<IDatabaseHandle, object?> Lagging = [];

    private readonly ClusterLocks _cluster = parts.Data.Writes.Agreed!.Locks;
    private readonly LockHolder _holder = new(parts.Data.Writes.Agreed!.Locks);

    /// <inheritdoc cref="ClusterLocks.AreInUse"/>
    public bool AreInUse => _cluster.AreInUse;

    /// <inheritdoc cref="ClusterLocks.IsCutOff"/>
    public bool IsCutOff => _cluster.IsCutOff;

    /// <inheritdoc cref="ClusterLocks.IsLeaderDistant"/>
    public bool IsLeaderDistant => _cluster.IsLeaderDistant;

    public ReadLeases Leases { get; } = parts.Data.Writes.Agreed!.Leases;

    /// <summary>Identifies the session at the leader.</summary>
    public Guid SessionId => _holder.Id;

    /// <inheritdoc cref="LockHolder.Depth"/>
    public int Depth => _holder.Depth;

    public int CountOfTransaction => _holder.CountOfTransaction;

    /// <summary>How long the connection has waited for locks in all.</summary>
    public TimeSpan TimeWaited { get; private set; }

    /// <summary>That of the connection, to which its advisory locks belong.</summary>
    private DatabaseName Database => new(transaction.Settings.Database);

    /// <summary>Returns with the lock, when this node has all that was decided for the database.</summary>
    public Task LockTableAsync(DatabaseName database, TableName table, LockMode mode, CancellationToken cancellation) =>
        TakeAsync(database, [WantedLock.OfTable(database, table, mode)], cancellation);

    /// <summary>Waits for the locks that a write takes by itself. An older leader grants none, and the conditions of the commit must do.</summary>
    /// <returns>False: all were held already, so the leader was not asked.</returns>
    public async Task<bool> TakeAsync(DatabaseName database, IEnumerable<WantedLock> wanted, CancellationToken cancellation) =>
        await TakeAsync(database, wanted, LockWait.Wait, mayUseCredit: false, cancellation).ConfigureAwait(false) == LockOutcome.Granted;

    /// <param name="mayUseCredit">The statement has run, and so needs no news of the leader unless it locks rows or values.</param>
    public async Task<LockOutcome> TakeAsync(
        DatabaseName database, IEnumerable<WantedLock> wanted, LockWait wait, bool mayUseCredit, CancellationToken cancellation)
    {
        if (Missing(wanted) is not [_, ..] missing || (mayUseCredit && _holder.TryTakeOnCredit(database, missing))) return LockOutcome.Held;
        var grant = await AskAsync(database, new LockRequest(LockStep.Take) { Wanted = missing, Wait = wait }, cancellation).ConfigureAwait(false);
        return grant is null ? LockOutcome.Busy : LockOutcome.Granted;
    }

    /// <summary>Takes locks, draws sequence values and catches up in one request. Null if a lock is held by another transaction.</summary>
    public async Task<LockGrant?> TryTakeAllAsync(DatabaseName database, List<WantedLock> wanted, SequenceDraw? draw, CancellationToken cancellation)
    {
        var request = new LockRequest(LockStep.Take) { Wanted = Missing(wanted), Wait = LockWait.Refuse, Draw = draw };
        return await AskAsync(database, request, cancellation).ConfigureAwait(false) is { IsServed: true } grant ? grant : null;
    }

    public bool Has(WantedLock wanted) => _holder.Has(wanted) || _holder.Has(Widened(wanted));

    /// <summary>Asks whether locks are free without taking them, and catches up if they are.</summary>
    public async Task<bool> AreFreeAsync(DatabaseName database, List<WantedLock> wanted, CancellationToken cancellation)
    {
        try
        {
            await CatchUpAsync(database, new LockRequest(LockStep.Read) { Wanted = [.. wanted] }, cancellation).ConfigureAwait(false);
            return transaction.IntentWaits.FindBlocker(database, wanted) is null;
        }
        catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Busy)
        {
            return false;
        }
    }

    /// <summary>Takes locks that a statement names. False: one is held by another, and the statement does not wait.</summary>
    public async Task<bool> TryTakeAsync(DatabaseName database, IEnumerable<WantedLock> wanted, LockWait wait, CancellationToken cancellation) =>
        Missing(wanted) is not [_, ..] missing
        || IsGranted(await AskAsync(database, new LockRequest(LockStep.Take) { Wanted = missing, Wait = wait }, cancellation).ConfigureAwait(false));

    /// <summary>Takes the first groups of locks that are free, and says for each whether it was taken.</summary>
    public async Task<ImmutableArray<bool>> TakeFreeAsync(
        DatabaseName database, ImmutableArray<WantedLock> wanted, int size, int most, CancellationToken cancellation)
    {
        if (_holder.CountOfTransaction > PgLimits.Locks) throw PgError.Of("54000", $"a transaction locks at most {PgLimits.Locks} rows with SKIP LOCKED");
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
        if (function.Action == AdvisoryAction.Unlock) return _holder.ReleaseOfSession(wanted);
        if (!function.IsForSession && _holder.CountOfTransaction >= PgLimits.Locks && !_holder.Has(wanted))
            throw PgError.Of("54000", $"a transaction with {PgLimits.Locks} locks can take no further advisory lock");
        if (!function.IsForSession) return await TryTakeAsync(Database, [wanted], wait, cancellation).ConfigureAwait(false);
        if (_holder.CountOfSession >= PgLimits.AdvisoryLocks) throw PgError.Of("54000", $"a connection has at most {PgLimits.AdvisoryLocks} advisory locks");
        var request = new LockRequest(LockStep.TakeForSession) { Wanted = [wanted], Wait = wait };
        return IsGranted(await AskAsync(Database, request, cancellation).ConfigureAwait(false));
    }

    /// <summary>Returns when this node has all that was decided for a database before the call.</summary>
    public Task CatchUpAsync(DatabaseName database, CancellationToken cancellation) =>
        _cluster.IsCurrentHere(database, isWork: true) ? Task.CompletedTask : CatchUpAsync(database, new LockRequest(LockStep.Read), cancellation);

    private async Task CatchUpAsync(DatabaseName database, LockRequest question, CancellationToken cancellation)
    {
        LockGrant answer;
        try
        {
            answer = await _cluster.AskAsync(database, question, cancellation).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Case == WriteCase.Unknown)
        {
            // A question changes nothing, so the next leader can be asked.
            answer = await _cluster.AskAsync(database, question, cancellation).ConfigureAwait(false);
        }

        await _cluster.AwaitDecisionsAsync(database, answer.Index, cancellation).ConfigureAwait(false);
    }

    /// <summary>The same for a statement that must also work while this node is cut off.</summary>
    /// <returns>False if this node may lack earlier commits.</returns>
    public Task<bool> TryCatchUpAsync(DatabaseName database, CancellationToken cancellation) =>
        TryCatchUpAsync(database, wantsCounters: false, cancellation);

    /// <param name="wantsCounters">The caller reads the counters of its sequences.</param>
    public async Task<bool> TryCatchUpAsync(DatabaseName database, bool wantsCounters, CancellationToken cancellation)
    {
        if (!AreInUse || (!wantsCounters && _cluster.IsCurrentHere(database, isWork: true))) return true;
        if (IsCutOff) return false;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(ShortPatience);
        var question = new LockRequest(LockStep.Read) { WantsCounters = wantsCounters };
        var catchingUp = CatchUpAsync(database, question, patience.Token);
        await catchingUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return catchingUp.IsCompletedSuccessfully;
    }

    /// <summary>Prepares a transaction's snapshot, in which later statements may read any database.</summary>
    /// <returns>The databases whose earlier commits this node has.</returns>
    public async Task<HashSet<DatabaseName>> TryCatchUpAllAsync(CancellationToken cancellation)
    {
        var own = TryAsync(Database);
        var others = parts.Data.Databases.All.Where(one => one.Name != Database && !one.Name.IsSystem && one.Engine.Catalog.HasAgreedTables)
            .Select(one => (one.Name, HasLagged: Lagging.TryGetValue(one, out _), Attempt: TryOtherAsync(one))).ToList();
        HashSet<DatabaseName> current = await own.ConfigureAwait(false) ? [Database] : [];
        foreach (var (name, hasLagged, attempt) in others)
        {
            Task waiting = hasLagged ? attempt.WaitAsync(LaggingPatience, cancellation) : attempt;
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully && await attempt.ConfigureAwait(false)) current.Add(name);
        }

        cancellation.ThrowIfCancellationRequested();
        return current;

        Task<bool> TryAsync(DatabaseName name) => Leases.CoverAll(name) ? Task.FromResult(true) : TryCatchUpAsync(name, cancellation);

        async Task<bool> TryOtherAsync(IDatabaseHandle database)
        {
            var isCurrent = await TryAsync(database.Name).ConfigureAwait(false);
            if (isCurrent) Lagging.Remove(database);
            else if (await own.ConfigureAwait(false)) Lagging.TryAdd(database, null);
            return isCurrent;
        }
    }

    /// <summary>Whether the session's reads of a table must see all earlier commits.</summary>
    public bool IsLinearizable(PgTable table) => table.Definition.IsAgreed && !transaction.Settings.ReadsLocally
        && (table.Definition.Declaration is not null || Leases.IsLeased(table.Database, table.Definition.Name));

    /// <summary>Describes a statement, and again after catching up if a name is missing, since another node may just have made it.</summary>
    public async ValueTask<T> WithCurrentNamesAsync<T>(Func<ValueTask<T>> describe)
    {
        try
        {
            return await describe().ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Sql is { State: ['4', '2', ..] or PgError.NotServedState } && AreInUse)
        {
            await TryCatchUpAsync(Database, default).ConfigureAwait(false);
            return await describe().ConfigureAwait(false);
        }
    }

    /// <summary>Commits writes while the locks are still held.</summary>
    /// <param name="isLast">They end the transaction, and so its locks.</param>
    /// <param name="cancellation">Ends only a wait for locks.</param>
    public Task<Stamp> CommitAsync(Caller caller, IDatabaseHandle database, WriteList writes, bool isLast, CancellationToken cancellation) =>
        CommitAsync(caller, database, writes, new LockRequest(isLast ? LockStep.Commit : LockStep.Write), cancellation);

    /// <param name="commit">Has the step and the options of the request.</param>
    /// <exception cref="RestartException">The commit is optimistic, and another transaction holds a lock that it needs.</exception>
    public async Task<Stamp> CommitAsync(Caller caller, IDatabaseHandle database, WriteList writes, LockRequest commit, CancellationToken cancellation)
    {
        RefuseLost();
        if (!parts.Data.Writes.Agreed!.Concerns(database, writes))
        {
            // The leader does not see these writes, so it is asked just before.
            if (_holder.HoldsAny) await AskAsync(Database, new LockRequest(LockStep.Take), cancellation).ConfigureAwait(false);
            RefuseLost();
            return await SendAsync(caller, database, writes).ConfigureAwait(false);
        }

        writes.Name = new WriteName($"sql/{Guid.NewGuid():N}", parts.Sql.Time.GetUtcNow().ToUnixTimeMilliseconds(), IsInDoubt: false);
        var (firstDoubt, attempts, mustLock) = (default(OperationError), 0, false);
        while (true)
        {
            try
            {
                if (mustLock && !await TakeAsync(database.Name, Needed(), cancellation).ConfigureAwait(false)) throw PgTransaction.Overtaken();
                mustLock = false;
                return await _holder.WriteAsync(commit, request =>
                {
                    writes.Locks = request;
                    return writes[0].Table == HiddenTables.Schema
                        ? DefineAsync(caller, database, writes, doubt => firstDoubt ??= doubt) : SendAsync(caller, database, writes);
                }).ConfigureAwait(false);
            }
            catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Busy)
            {
                if (commit.IsOptimistic && firstDoubt is null) throw new RestartException(RestartReason.LockBusy);

                // A commit that may have happened can only be sent again as it is.
                mustLock = !commit.IsOptimistic;
                commit = commit with { IsOptimistic = false };
            }
            catch (OperationError error) when (error is { Case: WriteCase.Unknown, LacksAgreement: true } && ++attempts < MostAttempts)
            {
                firstDoubt ??= error;
                MarkAsRepeat(writes);
            }
            catch (Exception failure)
                when (firstDoubt is not null && failure is not (OperationError { Status: 409 or 412 } or OperationError { Violation: not null }))
            {
                // Only the judgement of a repeat shows that the first attempt has not counted.
                throw firstDoubt;
            }
            catch (OperationError error) when (LockRefusals.Of(error) is not null)
            {
                throw Lost();
            }
        }

        IEnumerable<WantedLock> Needed() => WantedLock.ToCommit(database.Name, writes.ToRequest(null).Writes);
    }

    /// <summary>A program that has lost a lock must not go on as if it had it.</summary>
    public void RefuseLost()
    {
        if (_holder.HasLostOfSession)
            throw new PgFarewell("08006", "terminating connection because it has lost its advisory locks while this node was cut off from the cluster");
        if (_holder.HasLostOfTransaction) throw Lost();
    }

    /// <inheritdoc cref="LockHolder.ReleaseTo"/>
    public void ReleaseTo(int depth) => _holder.ReleaseTo(depth);

    public void EndTransaction() => _holder.EndTransaction();

    public void ReleaseAllOfSession() => _holder.ReleaseAllOfSession();

    /// <inheritdoc cref="LockHolder.TellReleasesAsync"/>
    public ValueTask TellReleasesAsync() => _holder.TellReleasesAsync();

    private static OperationError Lost() =>
        PgError.Of("40001", "the transaction has lost its locks while this node was cut off from the cluster: nothing was written, so repeat it");

    private static bool IsGranted(LockGrant? grant) => grant is { IsServed: false }
        ? throw PgError.NotServed("a lock while a node of an earlier version leads the cluster", "upgrade all voters") : grant is not null;

    /// <summary>The first attempt may have stored the generated keys, which must not count as taken by others.</summary>
    private static void MarkAsRepeat(WriteList writes)
    {
        writes.Name = writes.Name! with { IsInDoubt = true };
        for (var place = 0; place < writes.Count; place++) writes.Replace(place, writes[place] with { KeyOrigin = KeyOrigin.Given });
    }

    /// <summary>An index may take longer to build than any answer is awaited, so the commit is repeated while the leader is at work.</summary>
    private async Task<Stamp> DefineAsync(Caller caller, IDatabaseHandle database, WriteList writes, Action<OperationError> noteDoubt)
    {
        for (var (began, time) = (parts.Sql.Time.GetTimestamp(), parts.Sql.Time); ;)
        {
            var sent = time.GetTimestamp();
            try
            {
                return await SendAsync(caller, database, writes).ConfigureAwait(false);
            }
            catch (OperationError error)
                when (error.LacksAgreement && !IsCutOff && time.GetElapsedTime(sent) > ShortPatience && time.GetElapsedTime(began) < parts.Limits.LockWait)
            {
                if (error.Case != WriteCase.Unknown) continue;
                noteDoubt(error);
                MarkAsRepeat(writes);
            }
        }
    }

    private async Task<Stamp> SendAsync(Caller caller, IDatabaseHandle database, WriteList writes)
    {
        using var deadline = new CancellationTokenSource(parts.Sql.Operations.Deadline);
        try
        {
            return (await parts.Data.CommitAsync(caller, database, writes, default, deadline.Token).ConfigureAwait(false)).Stamp;
        }
        catch (OperationCanceledException)
        {
            throw new OperationError(504, "the time was up");
        }
    }

    /// <summary>Leaves out what is held. A transaction with too many locks takes their tables instead.</summary>
    private ImmutableArray<WantedLock> Missing(IEnumerable<WantedLock> wanted)
    {
        ImmutableArray<WantedLock> missing = [.. wanted.Where(one => !Has(one)).Distinct()];
        var count = _holder.CountOfTransaction + missing.Count(one => one.Name.Kind != LockKind.WriteIntent);
        return count <= PgLimits.Locks ? missing : [.. missing.Select(Widened).Distinct()];
    }

    private static WantedLock Widened(WantedLock one) =>
        one.Name.Kind is LockKind.Row or LockKind.Value or LockKind.WriteIntent ? new(one.Name.OfItsTable, LockMode.Exclusive) : one;

    /// <summary>Null: a lock is held by another, and the request does not wait.</summary>
    private async Task<LockGrant?> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            var depth = Depth;
            var grant = await AskLeaderAsync(database, request, cancellation).ConfigureAwait(false);

            // Write intents lock their rows without an entry in the leader's memory.
            if (grant is null || request.Wait == LockWait.Skip || transaction.IntentWaits.FindBlocker(database, request.Wanted) is not { } intents)
                return grant;
            ReleaseTo(depth);
            if (request.Wait == LockWait.Refuse) return null;
            await transaction.IntentWaits.WaitAsync(database, intents, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<LockGrant?> AskLeaderAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        var began = parts.Sql.Time.GetTimestamp();
        var timeout = request.Wait == LockWait.Wait ? transaction.Settings.Timeout("lock_timeout") : null;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            if (timeout is { } most)
            {
                patience.CancelAfter(parts.Limits.LockWait);

                // The way to the leader is no wait for a lock, so the time runs from its first word: that the lock is held, or that credits are open.
                _holder.Waiting = () =>
                {
                    _holder.Waiting = null;
                    patience.CancelAfter(most);
                };
                try
                {
                    return await _holder.TakeAsync(database, request with { Wait = LockWait.Refuse }, patience.Token).ConfigureAwait(false);
                }
                catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Busy)
                {
                    _holder.Waiting?.Invoke();
                }
                finally
                {
                    _holder.Waiting = null;
                }
            }

            var taking = _holder.TakeAsync(database, request, patience.Token);
            if (timeout is null && !taking.IsCompleted) patience.CancelAfter(parts.Limits.LockWait);
            return await taking.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw PgError.Of("55P03", "canceling statement due to lock timeout");
        }
        catch (OperationError error) when (LockRefusals.Of(error) is { } refusal)
        {
            return refusal == LockRefusal.Busy ? null
                : refusal == LockRefusal.Deadlock ? throw PgError.Of("40P01", "deadlock detected")
                : refusal == LockRefusal.Full ? throw PgError.Of("53200", $"the cluster holds {LockSessions.MostLocks} locks: try again later")
                : throw Lost();
        }
        finally
        {
            TimeWaited += parts.Sql.Time.GetElapsedTime(began);
        }
    }
}
