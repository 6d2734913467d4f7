using System.Diagnostics;

namespace Harper.Migrate;

/// <summary>Monitors both servers beside a worker, and starts a new worker after a transient failure.</summary>
internal sealed class Supervisor(Migration migration, Definition definition)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2), ResponseTimeout = TimeSpan.FromSeconds(30), RetryLimit = TimeSpan.FromMinutes(15);

    private readonly Stopwatch _failing = new();
    private string? _printed;

    /// <summary>Runs until another command ends the migration, and returns the phase in which it did.</summary>
    public async Task<Phase> RunAsync(CancellationToken cancellation)
    {
        string? lastFailure = null;
        while (true)
        {
            var attempt = Stopwatch.StartNew();
            try
            {
                if (await ReadStateAsync(cancellation) is { IsActive: false } ended) return ended.Phase;

                // Only now is it known that no cutover or abort has caused the failure.
                if (lastFailure is not null) Print($"Retrying after an error: {lastFailure}");
                var progress = new Progress();
                await Tasks.RaceAsync(new Worker(migration, definition, progress).RunAsync, stop => MonitorAsync(progress, stop), cancellation);
            }
            catch (Exception failure) when (Failures.IsTransient(failure))
            {
                if (!_failing.IsRunning || attempt.Elapsed > 4 * ResponseTimeout) _failing.Restart();
                var message = Failures.DescribeWithServer(failure);
                if (_failing.Elapsed > RetryLimit) throw new MigrationException($"{message}. Run the same command to resume, or --abort to release the WAL.");
                if (message == lastFailure) Print($"Retrying after an error: {message}");
                lastFailure = message;
                await Task.Delay(Interval / 2, cancellation);
            }
        }
    }

    private async Task<State> ReadStateAsync(CancellationToken cancellation)
    {
        await using var target = await (migration.Target with { Timeout = ResponseTimeout }).OpenAsync(cancellation);
        return await new StateStore(target).ReadAsync();
    }

    private async Task MonitorAsync(Progress progress, CancellationToken cancellation)
    {
        await using var source = await (migration.Source with { Timeout = ResponseTimeout }).OpenAsync(cancellation);
        await using var target = await (migration.Target with { Timeout = ResponseTimeout }).OpenAsync(cancellation);
        var store = new StateStore(target);
        var (initial, pause) = (await store.ReadAsync(), Interval);
        while (true)
        {
            await Task.Delay(pause, cancellation);
            var state = await store.ReadAsync();
            if (!state.IsActive) return;
            if (state != initial) _failing.Reset();
            var now = DateTime.UnixEpoch.AddMilliseconds(long.Parse(await source.ValueAsync("SELECT (extract(epoch FROM now()) * 1000)::bigint")));
            Print(progress.Describe(state, await source.LsnAsync("SELECT pg_current_wal_lsn()"), now));

            // A large catalog is read less often, to limit the load on the source.
            var reading = Stopwatch.StartNew();
            await new SourceCatalog(source, definition.Excluded).VerifyAsync(definition.Fingerprint);
            pause = Interval + (10 * reading.Elapsed);
        }
    }

    private void Print(string line)
    {
        if (line != _printed) migration.Print(line);
        _printed = line;
    }
}
