namespace Harper.Actors.Peers;

/// <summary>Bytes received from peers and not yet durable, of the whole process. Connections stop reading while it is used up.</summary>
public sealed class InboundBudget(long limit)
{
    private long _used, _cached;

    public long Limit { get; } = limit;

    /// <summary>
    /// Held by the connection that puts a long message together. Only one does so at a time; otherwise each could hold a part of the memory, and none could
    /// finish.
    /// </summary>
    internal SemaphoreSlim LongMessage { get; } = new(1);

    internal bool IsLong(long bytes) => bytes > Limit / 4;

    public long Used => Interlocked.Read(ref _used);

    /// <summary>True when the limit is reached. One message may go beyond it, because what was read has to be kept.</summary>
    public bool IsUsedUp => Used >= Limit;

    public void Take(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Return(long bytes) => Interlocked.Add(ref _used, -bytes);

    /// <summary>Cached parts of interrupted messages have the same limit, but count apart, because they must not stop the readers.</summary>
    internal bool TryCache(long bytes)
    {
        if (Interlocked.Add(ref _cached, bytes) <= Limit) return true;
        Uncache(bytes);
        return false;
    }

    internal void Uncache(long bytes) => Interlocked.Add(ref _cached, -bytes);
}
