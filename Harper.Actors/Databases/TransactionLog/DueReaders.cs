namespace Harper.Actors.TransactionLog;

/// <summary>Readers whose wait for the log is over. They are woken outside the tail's gate, because their code runs on the thread that wakes them.</summary>
internal readonly struct DueReaders(TaskCompletionSource? bell, List<TaskCompletionSource>? ears)
{
    public void Wake()
    {
        bell?.TrySetResult();
        ears?.ForEach(static ear => ear.TrySetResult());
    }
}
