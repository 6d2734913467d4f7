namespace Harper.Actors.Dispatch;

/// <summary>
/// Short pauses for all who gather work. It has a thread of its own, because the timers of the runtime go by a coarse clock and may be ten milliseconds late.
/// The thread starts with the first pause, and sleeps while there is none.
/// </summary>
internal static class Beat
{
    private static readonly object Gate = new();
    private static readonly PriorityQueue<TaskCompletionSource, long> Pauses = new();

    static Beat() => new Thread(Run) { Name = "harper.beat", IsBackground = true }.UnsafeStart();

    private static long NowMs => (long)System.Diagnostics.Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>The waiting code continues on the beat's thread, and must not block it.</summary>
    public static Task PauseAsync(int milliseconds)
    {
        var pause = new TaskCompletionSource();
        lock (Gate)
        {
            Pauses.Enqueue(pause, NowMs + milliseconds);
            if (Pauses.Peek() == pause) Monitor.Pulse(Gate);
        }

        return pause.Task;
    }

    private static void Run()
    {
        while (true) NextDue().SetResult();
    }

    private static TaskCompletionSource NextDue()
    {
        lock (Gate)
        {
            while (true)
            {
                if (!Pauses.TryPeek(out _, out var due)) Monitor.Wait(Gate);
                else if (due - NowMs is > 0 and var left) Monitor.Wait(Gate, (int)left);
                else return Pauses.Dequeue();
            }
        }
    }
}
