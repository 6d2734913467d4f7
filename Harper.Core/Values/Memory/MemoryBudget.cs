using Harper.Core.Operations;

namespace Harper.Core.Memory;

/// <summary>
/// The memory that a process has for requests. A request that needs much memory takes its share here and returns it when it ends. Safe for any thread.
/// </summary>
public sealed class MemoryBudget(long limit)
{
    /// <summary>No limit, for nodes that run within specs and tools.</summary>
    public static readonly MemoryBudget Unbounded = new(long.MaxValue);

    private long _used;

    public long Limit { get; } = limit;

    public long Used => Interlocked.Read(ref _used);

    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) <= Limit) return true;
        Interlocked.Add(ref _used, -bytes);
        return false;
    }

    public void Return(long bytes) => Interlocked.Add(ref _used, -bytes);

    /// <summary>The error for a request that needs this much: 413 when the request itself is too large, 503 when other requests hold the memory now.</summary>
    /// <param name="others">Bytes that other requests hold.</param>
    public OperationError Refusal(long needed, long others) => needed > Limit || others < Limit / 8
        ? new OperationError(413, $"The request needs more memory than the {Math.Max(1, Limit >> 20)} MB that this node has for requests: send the records in several requests, or give the node more memory")
        : Short();

    /// <summary>The error for a request that can be served as soon as other requests return their memory.</summary>
    public static OperationError Short() => new(503, "The node has no memory for this request beside those that it serves: try again in a moment") { RetryAfterSeconds = 2 };
}
