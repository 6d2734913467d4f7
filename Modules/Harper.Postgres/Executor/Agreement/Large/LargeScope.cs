using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>What the steps of one statement of a large transaction share.</summary>
/// <param name="Text">The statement, as it is listed among the running queries.</param>
internal sealed record LargeScope(
    PgParts Parts, PgTransaction Transaction, Caller Caller, IDatabaseHandle Database, string Text, CancellationToken Cancellation)
{
    /// <summary>The latest commit that this node has applied.</summary>
    public double Version => AgreedOrigin.LatestIn(Database.Engine.Positions.Through);

    public ChangeList NewList(TableDefinition table) => new(Transaction.Large.Scratch, table);

    /// <summary>Reads the latest rows, and again after each wait for another large transaction. The pass must have no lasting effect.</summary>
    public Task<T> ReadAsync<T>(Func<LatestRows, Task<T>> pass) => RetryAsync(async () =>
    {
        using var latest = new LatestRows(this, Transaction.Pending);
        latest.BeginPass();
        return await pass(latest).ConfigureAwait(false);
    });

    /// <summary>Repeats a step that has written nothing, and gives a violated constraint PostgreSQL's words.</summary>
    public async Task<T> RetryAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await Restarts.RunAsync(Parts, Transaction, _ => step(), Cancellation).ConfigureAwait(false);
        }
        catch (OperationError broken) when (broken.Violation is { Kind: not ViolationKind.Other })
        {
            using var latest = new LatestRows(this, Transaction.Pending);
            throw Violations.Described(broken, latest.Context);
        }
    }
}
