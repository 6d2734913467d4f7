namespace Harper.Actors.Dispatch;

/// <summary>
/// A short pause that all who gather work share. It has a thread of its own, because the timers of the runtime go by a coarse clock and may be ten milliseconds
/// late. The thread starts with the first wait, and sleeps while there is none.
/// </summary>
internal static class Beat
{
    private const int Milliseconds = 2;

    private static readonly object Gate = new();
    private static TaskCompletionSource? _next;

    static Beat() => new Thread(Run) { Name = "harper.beat", IsBackground = true }.UnsafeStart();

    /// <summary>Completes within two milliseconds. The waiting code goes on on the beat's thread, and must not block it.</summary>
    public static Task NextAsync()
    {
        lock (Gate)
        {
            Monitor.Pulse(Gate);
            return (_next ??= new TaskCompletionSource()).Task;
        }
    }

    private static void Run()
    {
        while (true)
        {
            Thread.Sleep(Milliseconds);
            TaskCompletionSource? due;
            lock (Gate)
            {
                (due, _next) = (_next, null);
                if (due is null) Monitor.Wait(Gate);
            }

            due?.SetResult();
        }
    }
}
