namespace Harper.Actors.Dispatch;

/// <summary>
/// Marks a thread that serves one client and nothing else. Such a thread may wait for the disk without holding up other work, so it commits the client's write
/// itself when the writer is idle.
/// </summary>
public static class CallersThread
{
    [field: ThreadStatic]
    internal static bool IsCurrent { get; private set; }

    /// <summary>Marks the current thread for the rest of its life.</summary>
    public static void Mark() => IsCurrent = true;
}
