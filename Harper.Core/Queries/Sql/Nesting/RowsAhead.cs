using System.Runtime.ExceptionServices;
using Harper.Core.Operations;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Nesting;

/// <summary>Lets rows wait before a step with sub-selects, which can then see what they will be asked (<see cref="ComingValues"/>).</summary>
internal static class RowsAhead
{
    public const int Growth = 8, Few = 8, Usual = 64, Most = 16_384;

    /// <summary>How many rows a first round over these tables is worth. Asking other nodes costs as much as thousands of rows.</summary>
    public static int WorthOf(IEnumerable<BoundTable> tables) =>
        tables.Aggregate(Usual, (most, table) => Math.Max(most, ReadRules.Of(table.Definition).RecordsPerRun / 2));

    /// <summary>The same rows. A mistake in reading them is raised only once the reader has come as far.</summary>
    /// <param name="first">How many wait in the first round.</param>
    public static async IAsyncEnumerable<object?[]> Of(IAsyncEnumerable<object?[]> rows, int first, ColumnBinder binder)
    {
        var (run, waiting, reader) = (binder.Scope.Run, new Queue<object?[]>(), rows.GetAsyncEnumerator());
        var (bytes, hasMore, failure) = (0L, true, default(ExceptionDispatchInfo));
        try
        {
            for (var round = first; hasMore; round = Math.Min(Most, round * Growth))
            {
                try
                {
                    while ((waiting.Count == 0 || (!Threshold.GatheredRows.IsReached(waiting.Count, round) && bytes < run.Host.StepBytes / 16))
                        && (hasMore = await reader.MoveNextAsync().ConfigureAwait(false)))
                    {
                        waiting.Enqueue(reader.Current);
                        Hold(reader.Current.Sum(value => SqlValue.Size(value)) + 32);
                    }
                }
                catch (OperationError error) when (error.Status == 400)
                {
                    (failure, hasMore) = (ExceptionDispatchInfo.Capture(error), false);
                }

                while (waiting.TryDequeue(out var row))
                {
                    await run.NextRowAsync().ConfigureAwait(false);
                    binder.Coming.Waiting = waiting;
                    yield return row;
                }

                Hold(-bytes);
            }

            failure?.Throw();
        }
        finally
        {
            waiting.Clear();
            Hold(-bytes);
            await reader.DisposeAsync().ConfigureAwait(false);
        }

        void Hold(long more)
        {
            bytes += more;
            run.Hold(more);
        }
    }
}
