using Harper.Actors.Dispatch;

namespace Harper.Actors.TransactionLog;

/// <summary>Readers whose wait for the log is over. They are woken outside the tail's gate, because their code runs on the thread that wakes them.</summary>
internal readonly struct DueReaders(TaskCompletionSource? bell, List<TaskCompletionSource>? ears)
{
    public void Wake()
    {
        bell?.TrySetResult();
        ears?.ForEach(static ear => ear.TrySetResult());
    }

    /// <summary>The same, but the current thread runs the last stream itself, which saves waking another. It must be a client's own.</summary>
    public void WakeAndSend()
    {
        bell?.TrySetResult();
        if (ears is null) return;
        for (var i = 0; i < ears.Count - 1; i++) ears[i].TrySetResult();
        if (ears is [.., var last]) WaitingThreads.RunHere(last);
    }
}
