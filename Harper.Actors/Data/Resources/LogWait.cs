using Harper.Actors.Databases;

namespace Harper.Actors.Resources;

/// <summary>Lets one subscriber sleep until its database has more. No wait is cancelled by another, because exceptions cost much.</summary>
internal sealed class LogWait(IDatabaseHandle database, CancellationToken cancellation)
{
    private Task _bell = Task.CompletedTask, _timer = Task.CompletedTask, _unlogged = Task.CompletedTask;
    private long _timerEnds;

    /// <summary>Comes before the subscriber looks at the database, so that no change falls between its look and its wait.</summary>
    public void Listen()
    {
        if (_unlogged.IsCompleted) _unlogged = database.NextUnloggedChange.WaitAsync(cancellation);
    }

    public Task UntilAsync(double after, long mostMs) => UntilAsync(_bell.IsCompleted ? _bell = database.WaitForLogAsync(after, cancellation) : _bell, mostMs);

    /// <param name="bell">Stands in for that of the log.</param>
    public async Task UntilAsync(Task bell, long mostMs)
    {
        var ends = Environment.TickCount64 + mostMs;
        if (_timer.IsCompleted || ends < _timerEnds - 50) (_timer, _timerEnds) = (Task.Delay((int)Math.Max(1, mostMs), cancellation), ends);
        await Task.WhenAny(bell, _timer, _unlogged).ConfigureAwait(false);

        // The log wakes its readers on the writer's thread, which must not run what follows.
        await Task.Yield();
        cancellation.ThrowIfCancellationRequested();
    }
}
