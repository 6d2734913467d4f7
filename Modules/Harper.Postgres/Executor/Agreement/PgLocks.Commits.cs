using System.Runtime.CompilerServices;
using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>The retry loop of a commit. Each attempt has the deadline of its request to the leader.</summary>
internal sealed partial class PgLocks
{
    /// <summary>How often a commit is sent whose answers are lost.</summary>
    private const int MostAttempts = 3;

    /// <summary>How often a commit in doubt is sent again while another transaction has locked a row that its constraints need.</summary>
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50);

    private long _commits;

    /// <summary>Commits writes while the locks are still held.</summary>
    /// <param name="isLast">They end the transaction, and so its locks.</param>
    /// <param name="cancellation">Ends only a wait for locks.</param>
    public Task<Stamp> CommitAsync(Caller caller, IDatabaseHandle database, WriteList writes, bool isLast, CancellationToken cancellation) =>
        CommitAsync(caller, database, writes, new LockRequest(isLast ? LockStep.Commit : LockStep.Write), cancellation).AsTask();

    /// <param name="commit">Has the step and the options of the request.</param>
    /// <exception cref="RestartException">The commit is optimistic, and another transaction holds a lock that it needs.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Stamp> CommitAsync(
        Caller caller, IDatabaseHandle database, WriteList writes, LockRequest commit, CancellationToken cancellation)
    {
        RefuseLost();
        var holder = _node.Concerns(database, writes) ? Local : OfLeader;
        if (holder == OfLeader && !parts.Data.Writes.Agreed!.Concerns(database, writes))
            return await CommitHereAsync(caller, database, writes, cancellation).ConfigureAwait(false);
        if (writes.Count > 0 && writes[0].Table == HiddenTables.Schema) commit = commit with { Supersedes = SupersededBy(writes, database) };
        var time = parts.Sql.Time;
        if (holder == OfLeader) writes.Name = new WriteName($"sql/{SessionId:N}{++_commits:x}", time.GetUtcNow().ToUnixTimeMilliseconds(), IsInDoubt: false);
        var (began, attempts, depth) = (time.GetTimestamp(), 0, holder.Depth);
        OperationError? firstDoubt = null;
        LockRefusal? refusal = null;

        // A renewal between two attempts would find the locks gone if the first one has committed.
        await holder.BeginTurnAsync(default).ConfigureAwait(false);
        try
        {
            while (true)
            {
                var sent = time.GetTimestamp();
                try
                {
                    if (refusal is { } last && !await TryRecoverAsync(holder, last, database, writes, cancellation).ConfigureAwait(false))
                    {
                        if (!commit.IsOptimistic || time.GetElapsedTime(began) > parts.Limits.LockWait) throw firstDoubt ?? PgTransaction.Overtaken();
                        await PauseAsync(holder, depth, cancellation).ConfigureAwait(false);
                    }

                    (refusal, sent) = (null, time.GetTimestamp());
                    var request = writes.Locks = holder.HasLost ? throw Lost() : holder.Next(commit);
                    var stamp = holder == OfLeader
                        ? (await parts.Data.CommitAsync(caller, database, writes, default, CancellationToken.None).ConfigureAwait(false)).Stamp
                        : await CommitHereAsync(caller, database, writes, cancellation).ConfigureAwait(false);
                    holder.OnWritten(request, wasRetried: firstDoubt is not null);
                    return stamp;
                }
                catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Busy && commit.IsOptimistic && firstDoubt is null)
                {
                    // A commit that may have happened cannot restart, and is sent again as it is.
                    throw new RestartException(RestartReason.LockBusy);
                }
                catch (OperationError error) when (LockRefusals.Of(error) is { } refused)
                {
                    refusal = refused;
                }
                catch (OperationError error)
                    when (error.LacksAgreement && holder == OfLeader && (IsBuilding(sent) || (error.Case == WriteCase.Unknown && ++attempts < MostAttempts)))
                {
                    if (error.Case != WriteCase.Unknown) continue;
                    firstDoubt ??= error;
                    MarkAsRepeat(writes);
                }
                catch (Exception failure)
                    when (firstDoubt is not null && failure is not (OperationError { Status: 409 or 412 } or OperationError { Violation: not null }))
                {
                    // Only the judgement of a repeat shows that the first attempt has not counted.
                    throw firstDoubt;
                }
            }
        }
        finally
        {
            holder.EndTurn();
        }

        // An index may take longer to build than any answer is awaited, so the commit is repeated while the leader is at work.
        bool IsBuilding(long sent) => writes[0].Table == HiddenTables.Schema && !Cluster.IsCutOff
            && time.GetElapsedTime(sent) > ShortPatience && time.GetElapsedTime(began) < parts.Limits.LockWait;
    }

    private static double SupersededBy(WriteList writes, IDatabaseHandle database)
    {
        // The positions are read after the snapshot, so that they cover every tombstone that it lacks.
        using var view = database.OpenView();
        return SupersededVersion.Of(writes, view, database.Engine.Positions);
    }

    /// <summary>The first attempt may have stored the generated keys, which must not count as taken by others.</summary>
    private static void MarkAsRepeat(WriteList writes)
    {
        writes.Name = writes.Name! with { IsInDoubt = true };
        for (var place = 0; place < writes.Count; place++) writes.Replace(place, writes[place] with { KeyOrigin = KeyOrigin.Given });
    }

    /// <summary>Gets the locks for whose lack the leader has refused a commit. False: the session had all locks of the written rows already.</summary>
    private async Task<bool> TryRecoverAsync(LockHolder holder, LockRefusal refusal, IDatabaseHandle database, WriteList writes, CancellationToken cancellation)
    {
        if (refusal != LockRefusal.Busy)
        {
            var claim = refusal == LockRefusal.NewLeader ? await holder.ReclaimAsync(default).ConfigureAwait(false) : holder.Lose();
            if (claim.Refusal is not null) throw Lost();

            // A table's consistency has changed, so the commit now reaches the other lock table, which would refuse these locks forever.
            if (_node.Concerns(database, writes) == (holder == OfLeader)) throw PgTransaction.Overtaken();
            return true;
        }

        holder.EndTurn();
        try
        {
            var needed = WantedLock.ToCommit(database.Name, writes.ToRequest(null).Writes);
            return await TakeAsync(holder, database.Name, needed, cancellation).ConfigureAwait(false);
        }
        finally
        {
            await holder.BeginTurnAsync(default).ConfigureAwait(false);
        }
    }

    /// <summary>The deadlock detector cannot see this wait, so it gives up the locks that the commit has taken.</summary>
    private async Task PauseAsync(LockHolder holder, int depth, CancellationToken cancellation)
    {
        holder.ReleaseTo(depth);
        holder.EndTurn();
        try
        {
            await holder.TellReleasesAsync().ConfigureAwait(false);
            await parts.Sql.Time.PauseAsync(BusyPause, cancellation).ConfigureAwait(false);
        }
        finally
        {
            await holder.BeginTurnAsync(default).ConfigureAwait(false);
        }
    }

    /// <summary>The leader does not see writes to eventually consistent tables, so it confirms the locks just before.</summary>
    private async Task<Stamp> CommitHereAsync(Caller caller, IDatabaseHandle database, WriteList writes, CancellationToken cancellation)
    {
        if (OfLeader.HoldsAny) await AskAsync(Database, new LockRequest(LockStep.Take), cancellation).ConfigureAwait(false);
        RefuseLost();
        using var deadline = new CancellationTokenSource(parts.Sql.Operations.Deadline, parts.Sql.Time);
        try
        {
            return (await parts.Data.CommitAsync(caller, database, writes, default, deadline.Token).ConfigureAwait(false)).Stamp;
        }
        catch (OperationCanceledException)
        {
            throw new OperationError(504, "the time was up");
        }
    }
}
