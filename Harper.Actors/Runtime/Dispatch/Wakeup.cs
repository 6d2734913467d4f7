namespace Harper.Actors.Dispatch;

/// <summary>A signal that can be set under a lock, because its waiters continue elsewhere.</summary>
/// <param name="resume">Queues the work. The simulator passes its own scheduler in place of <see cref="OnThreadPool"/>.</param>
internal sealed class Wakeup(Action<IThreadPoolWorkItem> resume) : TaskCompletionSource, IThreadPoolWorkItem
{
    public static void OnThreadPool(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void Set()
    {
        if (!Task.IsCompleted) resume(this);
    }

    public void Execute() => TrySetResult();
}
