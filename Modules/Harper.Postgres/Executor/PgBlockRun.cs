using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the code of a DO within the transaction of its session.</summary>
/// <param name="define">Runs a DDL statement.</param>
internal sealed class PgBlockRun(PgSession session, Func<PgDefinition, Task> define, CancellationToken cancellation)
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
        session.Transaction.Save(Savepoint);
        try
        {
            await RunAsync(block.Steps).ConfigureAwait(false);
        }
        catch (OperationError error) when (block.Handlers.Find(one => one.Takes(PgError.StateOf(error))) is { } taking)
        {
            session.Audit.RollBack(session.Transaction.Release(Savepoint, isUndone: true));
            handler = taking;
        }
        finally
        {
            session.Transaction.Release(Savepoint, isUndone: false);
        }

        await RunAsync(handler?.Steps ?? []).ConfigureAwait(false);
    }

    private async ValueTask RunAsync(List<PgStatement> steps)
    {
        foreach (var step in steps)
        {
            if (step is PgBlock inner) await RunAsync(inner).ConfigureAwait(false);
            else if (step is PgBlock.Choice choice)
                await RunAsync(await CountRowsAsync(choice.Test).ConfigureAwait(false) > 0 ? choice.Then : choice.Otherwise).ConfigureAwait(false);
            else if (step is PgDefinition definition) await define(definition).ConfigureAwait(false);
            else if (step is not PgStatement.Empty) await CountRowsAsync(step).ConfigureAwait(false);
        }
    }

    private async ValueTask<long> CountRowsAsync(PgStatement statement)
    {
        var rows = await session.Runner.RunNestedAsync(new PgPrepared(statement, [], null), [], cancellation).ConfigureAwait(false);
        await using (rows.ConfigureAwait(false))
        {
            var count = 0L;
            while (await rows.NextAsync().ConfigureAwait(false) is not null) count++;
            return count;
        }
    }
}
