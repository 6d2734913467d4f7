using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>What the steps of one statement of a large transaction share.</summary>
/// <param name="Text">The statement, as it is listed among the running queries.</param>
internal sealed record LargeScope(
    PgParts Parts, PgTransaction Transaction, Caller Caller, IDatabaseHandle Database, string Text, CancellationToken Cancellation)
{
    private WantedLock? _awaited;

    /// <summary>The latest commit that this node has applied.</summary>
    public double Version => AgreedOrigin.LatestIn(Database.Engine.Positions.Through);

    /// <summary>Reads the latest rows, and again after each wait for another large transaction. The pass must have no lasting effect.</summary>
    public ValueTask<T> ReadAsync<T>(Func<LatestRows, Task<T>> pass, SequenceCalls? sequences = null) => RetryAsync(_ => AttemptAsync(latest =>
    {
        latest.BeginPass();
        return pass(latest);
    }, sequences));

    /// <summary>Runs a step once on the latest rows, within <see cref="RetryAsync"/>.</summary>
    public async ValueTask<Attempt<T>> AttemptAsync<T>(Func<LatestRows, Task<T>> step, SequenceCalls? sequences) => sequences is null
        ? new(await ConfirmConflictAsync(step, null).ConfigureAwait(false))
        : await sequences.RunOnceAsync(() => ConfirmConflictAsync(step, sequences), Cancellation).ConfigureAwait(false);

    /// <summary>A conflict with a row counts only after that row's writer has ended.</summary>
    private async Task<T> ConfirmConflictAsync<T>(Func<LatestRows, Task<T>> step, SequenceCalls? sequences)
    {
        using var latest = new LatestRows(this, Transaction.Pending, sequences);
        try
        {
            return await step(latest).ConfigureAwait(false);
        }
        catch (OperationError error) when (WriteDependencies.IsConflict(error) && latest.Judge.LastConflict is { } row && row != _awaited)
        {
            await Transaction.Locks.WaitUntilFreeAsync(Database.Name, [row], Cancellation).ConfigureAwait(false);
            if (!latest.Host.Session.HasChanged(Database.Name, new TableName(row.Name.Table), [row.Key])) throw;
            _awaited = row;
            throw new RestartException(RestartReason.RowChanged);
        }
    }

    /// <summary>The transaction's snapshot under its own writes, or null at READ COMMITTED.</summary>
    public SqlHost? OpenSnapshot() =>
        Transaction.Isolation is { } isolation ? TransactionHosts.Open(Parts, Caller, Text, Transaction.Pending, Cancellation, isolation.Snapshot) : null;

    /// <summary>Repeats a step that has written nothing, and gives a violated constraint PostgreSQL's words.</summary>
    public ValueTask<T> RetryAsync<T>(Func<RestartReason?, ValueTask<Attempt<T>>> step) =>
        Transaction.DescribedAsync(Caller, Restarts.RunAsync(Parts, Transaction, step, Cancellation));
}
