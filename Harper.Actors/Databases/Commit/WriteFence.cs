namespace Harper.Actors.Commit;

/// <summary>Keeps the writes of clients out of all databases but <c>system</c>, when no other node would get them any more. Safe for any thread.</summary>
internal sealed class WriteFence
{
    private string? _refusal;

    /// <summary>Null: the fence is open. Setting it is a full barrier, so a write either sees it, or shows in its queue afterwards.</summary>
    public string? Refusal
    {
        get => Volatile.Read(ref _refusal);
        set => Interlocked.Exchange(ref _refusal, value);
    }
}
