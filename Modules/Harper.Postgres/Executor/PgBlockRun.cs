using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the code of a DO within the transaction of its session.</summary>
/// <param name="run">Runs one statement of SQL, and gives the number of its rows.</param>
internal sealed class PgBlockRun(PgTransaction transaction, DdlAudit audit, Func<PgStatement, ValueTask<long>> run)
{
    /// <summary>No client can give a savepoint this name.</summary>
    private const string Savepoint = "";

    public async ValueTask RunAsync(PgBlock block)
    {
        if (block.Handlers is [])
        {
            await RunAsync(block.Steps).ConfigureAwait(false);
            return;
        }

        PgBlock.Handler? handler = null;
        transaction.Save(Savepoint);
        try
        {
            await RunAsync(block.Steps).ConfigureAwait(false);
        }
        catch (OperationError error) when (block.Handlers.Find(one => one.Takes(PgError.StateOf(error))) is { } taking)
        {
            audit.RollBack(transaction.Release(Savepoint, isUndone: true));
            handler = taking;
        }
        finally
        {
            transaction.Release(Savepoint, isUndone: false);
        }

        await RunAsync(handler?.Steps ?? []).ConfigureAwait(false);
    }

    private async ValueTask RunAsync(List<PgStatement> steps)
    {
        foreach (var step in steps)
        {
            if (step is PgBlock inner) await RunAsync(inner).ConfigureAwait(false);
            else if (step is PgBlock.Choice choice)
                await RunAsync(await run(choice.Test).ConfigureAwait(false) > 0 ? choice.Then : choice.Otherwise).ConfigureAwait(false);
            else if (step is not PgStatement.Empty) await run(step).ConfigureAwait(false);
        }
    }
}
