namespace Harper.Actors.Operations.Sql;

/// <summary>Lends statements threads of the pool while no other work waits for one, and never more than half of the cores.</summary>
internal static class SecondCore
{
    private static int _lent;

    /// <summary>The work may never run.</summary>
    public static void Offer(Action work)
    {
        if (Interlocked.Increment(ref _lent) > Environment.ProcessorCount / 2 || ThreadPool.PendingWorkItemCount > 0) Interlocked.Decrement(ref _lent);
        else ThreadPool.UnsafeQueueUserWorkItem(Run, work, preferLocal: false);
    }

    private static void Run(Action work)
    {
        work();
        Interlocked.Decrement(ref _lent);
    }
}
