using System.Runtime.CompilerServices;
using Harper.Actors.Dispatch;
using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Why a statement or a commit runs again, without the client noticing.</summary>
internal enum RestartReason
{
    /// <summary>Something that it read was changed before it got its locks.</summary>
    RowChanged,

    /// <summary>It ran on a replica that may have lagged, and that has caught up since.</summary>
    StaleRead,

    /// <summary>It waited so long for a lock that its reads need a new deadline.</summary>
    LongWait,

    /// <summary>It tried to commit without locks, and another transaction holds one of them.</summary>
    LockBusy,

    /// <summary>The commit found that a row had changed.</summary>
    CommitConflict,

    /// <summary>The commit found a duplicate. Another run takes the ON CONFLICT path, or reports the duplicate with its details.</summary>
    DuplicateKey,

    /// <summary>A constraint needed an index that was still being built.</summary>
    IndexBuilding,

    /// <summary>Another transaction was rewriting an eventually consistent table.</summary>
    TableRewriting,

    /// <summary>Another session has drawn the sequence values that it had guessed.</summary>
    SequenceConflict,

    /// <summary>It has found triggers or routines, or has filled the buffer, and so has to lock in another way.</summary>
    NewStrategy,
}

/// <summary>The outcome of one run. A restart that is usual under load is returned, because an exception would cost more than the run.</summary>
internal readonly record struct Attempt<T>(T Result, RestartReason? Restart = null)
{
    public Attempt(RestartReason restart) : this(default!, restart) { }
}

internal sealed class RestartException(RestartReason reason) : Exception
{
    public RestartReason Reason => reason;
}

/// <summary>Runs a statement, one of its steps, or a transaction's writes at its commit, until no restart is needed.</summary>
internal static class Restarts
{
    /// <summary>Runs keep their locks, so only a flood of new rows causes so many.</summary>
    private const int MaxRestarts = 1000;

    private const int MaxDuplicates = 5, LongestPauseMs = 100;

    private static readonly TimeSpan IndexPause = TimeSpan.FromMilliseconds(250);

    /// <param name="attempt">Gets the reason for the restart, or null the first time. A failed attempt must leave nothing but locks.</param>
    public static ValueTask<T> RunAsync<T>(
        PgParts parts, PgTransaction transaction, Func<RestartReason?, ValueTask<Attempt<T>>> attempt, CancellationToken cancellation) =>
        RunAsync(parts, transaction, attempt, static (run, reason) => run(reason), cancellation);

    /// <param name="state">Is passed to each attempt, so that a frequent caller needs no closure.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<T> RunAsync<TState, T>(
        PgParts parts, PgTransaction transaction, TState state, Func<TState, RestartReason?, ValueTask<Attempt<T>>> attempt, CancellationToken cancellation)
    {
        var (time, notifications) = (parts.Sql.Time, transaction.PendingNotifications);
        var began = time.GetTimestamp();
        var (restarts, duplicates, pauseMs) = (0, 0, 1);

        // The value of TimeWorked when the deadline for conflicts began.
        var workedBefore = -transaction.Locks.TimeWaited;
        for (RestartReason? reason = null; ; transaction.PendingNotifications = notifications)
        {
            try
            {
                (var result, reason) = await attempt(state, reason).ConfigureAwait(false);
                if (reason is null) return result;
            }
            catch (RestartException restart)
            {
                reason = restart.Reason;
            }
            catch (OperationError error) when ((reason = ReasonFor(error)) is not null)
            {
                var isConflict = reason is RestartReason.CommitConflict or RestartReason.DuplicateKey;
                if (isConflict && TimeWorked() - workedBefore > parts.Sql.Operations.ReadDeadline) throw PgTransaction.Overtaken();
                var waiting = reason switch
                {
                    RestartReason.LockBusy => transaction.IntentWaits.WaitAsync(error.BlockedBy!.Value, cancellation),
                    RestartReason.TableRewriting => transaction.Fences.WaitAsync(error, transaction.Settings.Timeout("lock_timeout"), cancellation),
                    _ => time.PauseAsync(isConflict ? NextPause() : IndexPause, cancellation),
                };
                await waiting.ConfigureAwait(false);
                if (!isConflict) workedBefore = TimeWorked();
                continue;
            }
            catch (OperationError error) when (transaction.Large.ExplainLimit(error) is { } explained)
            {
                throw explained;
            }

            // SequenceCalls limits its own conflicts, after which the snapshot stays open for the next attempt.
            if (reason != RestartReason.SequenceConflict && ++restarts >= MaxRestarts) throw PgTransaction.Overtaken();
        }

        TimeSpan TimeWorked() => time.GetElapsedTime(began) - transaction.Locks.TimeWaited;

        TimeSpan NextPause() => TimeSpan.FromMilliseconds(parts.Sql.Jitter.Next(pauseMs = Math.Min(2 * pauseMs, LongestPauseMs)));

        RestartReason? ReasonFor(OperationError error)
        {
            if (IndexNotReady.Is(error))
            {
                if (time.GetElapsedTime(began) >= parts.Limits.LockWait) return null;
                return error.BlockedBy is null ? RestartReason.IndexBuilding : RestartReason.TableRewriting;
            }

            if (error.BlockedBy is not null && ++restarts < MaxRestarts) return RestartReason.LockBusy;
            if (error.Status == 412) return RestartReason.CommitConflict;
            var isDuplicate = error.Status == 409 && PgError.StateOf(error) == "23505";
            return isDuplicate && transaction.CanReplay && ++duplicates < MaxDuplicates ? RestartReason.DuplicateKey : null;
        }
    }
}
