namespace Harper.Client;

/// <summary>Runs the code of a transaction until what it has read is still there when it commits.</summary>
internal static class TransactionRuns
{
    private const int LongestPauseMs = 50;

    /// <summary>
    /// The last in each line of transactions that a record has failed. They run one after the other, because all but one would fail again. The lines are those
    /// of the process, since an application has a client for each request.
    /// </summary>
    private static readonly Dictionary<string, Task> Lines = [];

    public static async Task<TResult> RunAsync<TResult>(HarperClient client, Func<HarperTransaction, Task<TResult>> work, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(client.Options.TransactionTimeout);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        (string Line, TaskCompletionSource Done, Task Before)? place = null;
        try
        {
            for (var pause = 1; ; pause = Math.Min(2 * pause, LongestPauseMs))
            {
                var (result, stale) = await AttemptAsync(new HarperTransaction(client) { IsManaged = true }, work, cancellation).ConfigureAwait(false);
                if (stale is null) return result!;
                var wait = place is null
                    ? (place = Join(stale.Message)).Value.Before.WaitAsync(waiting.Token) : Task.Delay(Random.Shared.Next(pause), waiting.Token);
                await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                if (late.IsCancellationRequested)
                    throw new HarperException(409,
                        $"Other writes kept changing what the transaction read, until TransactionTimeout was over. {stale.Message}", stale);
            }
        }
        finally
        {
            if (place is var (line, done, _)) Leave(line, done);
        }
    }

    /// <returns>The result, or else the refusal that tells of a changed read.</returns>
    private static async Task<(TResult? Result, HarperException? Stale)> AttemptAsync<TResult>(
        HarperTransaction transaction, Func<HarperTransaction, Task<TResult>> work, CancellationToken cancellation)
    {
        TResult result;
        try
        {
            result = await work(transaction).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or HarperException { IsTransient: true }))
        {
            // The code may have failed only because it read records of different moments.
            if (await transaction.FindStaleReadAsync(cancellation).ConfigureAwait(false) is { } stale) return (default, stale);
            throw;
        }

        try
        {
            await transaction.SendAsync(cancellation).ConfigureAwait(false);
            return (result, null);
        }
        catch (HarperException refusal) when (refusal.Status == 412)
        {
            if ((transaction.HasOwnChecks ? await transaction.FindStaleReadAsync(cancellation).ConfigureAwait(false) : refusal) is { } stale)
                return (default, stale);
            throw;
        }
    }

    private static (string Line, TaskCompletionSource Done, Task Before) Join(string line)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Lines)
        {
            var before = Lines.GetValueOrDefault(line) ?? Task.CompletedTask;
            Lines[line] = done.Task;
            return (line, done, before);
        }
    }

    private static void Leave(string line, TaskCompletionSource done)
    {
        lock (Lines)
            if (Lines.GetValueOrDefault(line) == done.Task) Lines.Remove(line);
        done.SetResult();
    }
}
