using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Lets the statements of one session list and signal the sessions of the cluster, with its user's rights.</summary>
internal sealed class SessionControl(PgSession session) : ISessionControl
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ClusterSessions _cluster = session.Parts.Sessions;

    public ISlotControl Slots => session.Slots;

    public void Warn(string message) => session.Warn(message);

    public async Task<ClusterActivity> ReadAsync()
    {
        var activity = await _cluster.ReadAsync(session.Caller, session.Cancellation).ConfigureAwait(false);
        activity.Warnings.ForEach(session.Warn);
        return activity;
    }

    public async Task<List<StatementTotals>> ReadStatementsAsync(bool resets)
    {
        var (rows, warnings) = await _cluster.ReadStatementsAsync(session.Caller, resets, session.Cancellation).ConfigureAwait(false);
        warnings.ForEach(session.Warn);
        return rows;
    }

    public async Task<TransactionSnapshot> ReadSnapshotAsync()
    {
        var snapshot = await _cluster.ReadSnapshotAsync(TransactionIds.Clock(), session.Cancellation).ConfigureAwait(false);
        foreach (var node in snapshot.MissingNodes) session.Warn($"the snapshot does not cover the transactions of {node}, which has not answered");
        return snapshot;
    }

    public async Task<bool> SignalAsync(ClusterActivity activity, SessionSignal signal, long waitMilliseconds)
    {
        var audited = session.Audit.EventOf(signal.Terminates ? "pg_terminate_backend" : "pg_cancel_backend", $"pid={signal.Pid}");
        audited = audited with { IsUnprivileged = !session.Caller.SuperUser };
        bool isFound;
        try
        {
            isFound = await _cluster.SignalAsync(activity, signal, session.Cancellation).ConfigureAwait(false);
        }
        catch (OperationError failure)
        {
            session.Audit.Fail(audited, failure);
            throw;
        }

        session.Parts.Audit.Write(audited, isFound ? AuditOutcome.Success : AuditOutcome.Failed);
        session.Cancellation.ThrowIfCancellationRequested();
        if (!isFound) session.Warn($"PID {signal.Pid} is not a PostgreSQL backend process");
        return isFound && (waitMilliseconds == 0 || await HasEndedAsync(signal, activity, waitMilliseconds).ConfigureAwait(false));
    }

    /// <summary>Terminates those sessions of a database that the user may terminate.</summary>
    public async Task TerminateAllAsync(string database)
    {
        var activity = await ReadAsync().ConfigureAwait(false);
        foreach (var target in activity.Sessions.Where(target => target.Database == database))
            await _cluster.SignalAsync(activity, new SessionSignal(target.Pid, Terminates: true), session.Cancellation).ConfigureAwait(false);
    }

    /// <summary>Repeats the signal, which finds nothing once the session has ended.</summary>
    private async Task<bool> HasEndedAsync(SessionSignal signal, ClusterActivity activity, long milliseconds)
    {
        var time = session.Parts.Sql.Time;
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began).TotalMilliseconds < milliseconds;)
        {
            await Task.Delay(PollInterval, session.Cancellation).ConfigureAwait(false);
            if (!await _cluster.SignalAsync(activity, signal, session.Cancellation).ConfigureAwait(false)) return true;
        }

        session.Warn($"backend with PID {signal.Pid} did not terminate within {milliseconds} milliseconds");
        return false;
    }
}
