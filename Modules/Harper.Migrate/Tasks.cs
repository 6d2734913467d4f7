using System.Diagnostics;

namespace Harper.Migrate;

internal static class Tasks
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Runs two tasks until one ends, cancels the other, and has the outcome of the first.</summary>
    public static async Task RaceAsync(Func<CancellationToken, Task> one, Func<CancellationToken, Task> other, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] tasks = [Task.Run(() => one(stop.Token), cancellation), Task.Run(() => other(stop.Token), cancellation)];
        var first = await Task.WhenAny(tasks);
        await stop.CancelAsync();

        // Npgsql cannot cancel the end of a COPY, which never comes if the server hangs.
        await Task.WhenAll(tasks).WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        await first;
    }

    /// <summary>Waits up to a minute for a condition.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition, string failure, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > TimeSpan.FromMinutes(1)) throw new MigrationException(failure);
            await Task.Delay(PollInterval, cancellation);
        }
    }
}
