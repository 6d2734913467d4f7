using Harper.Core.Memory;
using Harper.Core.Operations;

namespace Harper.Actors.Writing;

/// <summary>The memory of the rows that one attempt of a write fetches. A short list of keys may borrow many long records.</summary>
internal sealed class FetchRoom(MemoryBudget budget) : IDisposable
{
    private const int FreeBytes = 1 << 20;

    private readonly Lock _lock = new();
    private MemoryLease? _lease;
    private long _bytes;

    /// <exception cref="OperationError">413 or 503: the node has no memory for them.</exception>
    public void Take(int bytes)
    {
        lock (_lock)
        {
            // The writer makes a changed row beside each borrowed one.
            if ((_bytes += 2L * bytes) > FreeBytes) (_lease ??= new MemoryLease(budget)).Need(_bytes);
        }
    }

    public void Dispose() => _lease?.Dispose();
}
