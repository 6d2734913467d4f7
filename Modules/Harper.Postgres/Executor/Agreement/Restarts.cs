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

    /// <summary>Another session has drawn the sequence values that it had guessed.</summary>
    SequenceConflict,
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

/// <summary>The retry loop of statements and commits.</summary>
internal static class Restarts
{
    /// <summary>Runs keep their locks, so only a flood of new rows causes so many.</summary>
    private const int MaxRestarts = 1000;

    private const int MaxDuplicates = 5, LongestPauseMs = 100;

    private static readonly TimeSpan IndexPause = TimeSpan.FromMilliseconds(250);

    /// <param name="attempt">Gets the reason for the restart, or null the first time. A failed attempt must leave nothing but locks.</param>
    public static Task<T> RunAsync<T>(
        PgParts parts, PgTransaction transaction, Func<RestartReason?, Task<T>> attempt, CancellationToken cancellation) =>
        RunAttemptsAsync(parts, transaction, async reason => new Attempt<T>(await attempt(reason).ConfigureAwait(false)), cancellation);

    /// <param name="attempt">One that returns a restart is always run again, so it must limit how often it does.</param>
    public static async Task<T> RunAttemptsAsync<T>(
        PgParts parts, PgTransaction transaction, Func<RestartReason?, Task<Attempt<T>>> attempt, CancellationToken cancellation)
    {
        var (began, waitedBefore) = (parts.Sql.Time.GetTimestamp(), transaction.Locks.TimeWaited);
        var (restarts, duplicates, pauseMs) = (0, 0, 1);
        RestartReason? reason = null;
        var first = began;
        var notifications = transaction.PendingNotifications;
        while (true)
        {
            if (reason is not null) transaction.PendingNotifications = notifications;
            try
            {
                (var result, reason) = await attempt(reason).ConfigureAwait(false);
                if (reason is null) return result;
                continue;
            }
            catch (RestartException restart)
            {
                reason = ++restarts < MaxRestarts ? restart.Reason : throw PgTransaction.Overtaken();
                continue;
            }
            catch (OperationError error) when (IndexNotReady.Is(error) && parts.Sql.Time.GetElapsedTime(first) < parts.Limits.LockWait)
            {
                await Task.Delay(IndexPause, cancellation).ConfigureAwait(false);
                (reason, began, waitedBefore) = (RestartReason.IndexBuilding, parts.Sql.Time.GetTimestamp(), transaction.Locks.TimeWaited);
                continue;
            }
            catch (OperationError error) when (error.BlockedBy is { } intents && ++restarts < MaxRestarts)
            {
                await transaction.IntentWaits.WaitAsync(intents, cancellation).ConfigureAwait(false);
                (reason, began, waitedBefore) = (RestartReason.LockBusy, parts.Sql.Time.GetTimestamp(), transaction.Locks.TimeWaited);
                continue;
            }
            catch (OperationError error) when (error.Status == 412)
            {
                reason = RestartReason.CommitConflict;
            }
            catch (OperationError error)
                when (error.Status == 409 && PgError.StateOf(error) == "23505" && transaction.CanReplay && ++duplicates < MaxDuplicates)
            {
                reason = RestartReason.DuplicateKey;
            }
            catch (OperationError error) when (transaction.Large.ExplainLimit(error) is { } explained)
            {
                throw explained;
            }

            var waited = transaction.Locks.TimeWaited - waitedBefore;
            if (parts.Sql.Time.GetElapsedTime(began) - waited > parts.Sql.Operations.ReadDeadline) throw PgTransaction.Overtaken();
            pauseMs = Math.Min(2 * pauseMs, LongestPauseMs);
            await Task.Delay(Random.Shared.Next(pauseMs), cancellation).ConfigureAwait(false);
        }
    }
}
