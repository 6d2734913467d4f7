using Harper.Core;

namespace Harper.Actors.TransactionLog;

/// <summary>
/// The memory that the tails of all databases share. When it is used up, the oldest transaction of all tails is dropped first. Positions are times, so the tail
/// of a quiet database makes room for those of busy ones.
/// </summary>
internal sealed class TailBudget(long maxBytes)
{
    private readonly List<LogTail> _tails = [];
    private long _bytes;

    /// <summary>One lock for all tails: there are few of them, and each holds it only briefly.</summary>
    public Lock Gate { get; } = new();

    public void Join(LogTail tail)
    {
        lock (Gate) _tails.Add(tail);
    }

    public void Leave(LogTail tail, long bytes)
    {
        lock (Gate)
        {
            _tails.Remove(tail);
            _bytes -= bytes;
        }
    }

    /// <summary>Called under the gate after a tail dropped entries by itself.</summary>
    public void Shrank(long bytes) => _bytes -= bytes;

    /// <summary>Called under the gate after a tail grew.</summary>
    public void Grew(long bytes)
    {
        _bytes += bytes;
        while (Threshold.LogTail.IsExceeded(_bytes, maxBytes))
        {
            LogTail? oldest = null;
            foreach (var tail in _tails)
                if (tail.OldestHeld < (oldest?.OldestHeld ?? double.PositiveInfinity)) oldest = tail;
            if (oldest is null) return;
            _bytes -= oldest.DropOldest();
        }
    }
}
