namespace Harper.Actors.ControlPlane;

/// <summary>
/// Asks another node a question that changes nothing there. Messages between actor systems are sent at most once: they are lost when an association begins
/// anew, or when one of the two nodes left the cluster meanwhile. So the question is repeated until an answer comes.
/// </summary>
internal static class RepeatedQuestion
{
    /// <summary>
    /// Returns the first answer to any attempt; a late answer to an earlier attempt is as good. Throws <see cref="TimeoutException"/> when none came by the
    /// deadline.
    /// </summary>
    /// <param name="ask">Asks once and waits until it is cancelled. Returns null when the other node cannot be asked at this moment.</param>
    public static async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>?> ask, TimeSpan every, TimeSpan deadline, TimeProvider time, CancellationToken cancellation)
    {
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var end = Task.Delay(deadline, time, ends.Token);
        List<Task> awaited = [end];
        try
        {
            while (true)
            {
                if (ask(ends.Token) is { } asked) awaited.Add(asked);
                var pause = Task.Delay(every, time, ends.Token);
                var done = await Task.WhenAny([pause, .. awaited]).ConfigureAwait(false);
                if (done is Task<T> answered) return await answered.ConfigureAwait(false);
                await done.ConfigureAwait(false);
                if (done == end) throw new TimeoutException("nobody answered");
            }
        }
        finally
        {
            await ends.CancelAsync().ConfigureAwait(false);
        }
    }
}
