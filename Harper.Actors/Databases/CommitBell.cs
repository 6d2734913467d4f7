namespace Harper.Actors.Databases;

/// <summary>Wakes those who wait for a database to change, on the pool. A commit for which nobody waits allocates nothing.</summary>
internal sealed class CommitBell
{
    private TaskCompletionSource? _next;

    /// <summary>Completes with the next commit of any kind, also that of a copy. A waiter takes it before it looks at the database.</summary>
    public Task Next
    {
        get
        {
            if (Volatile.Read(ref _next) is { } shared) return shared.Task;
            var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _next, own, null) ?? own).Task;
        }
    }

    public void Ring() => Interlocked.Exchange(ref _next, null)?.SetResult();
}
