namespace Harper.Core.Constraints;

/// <summary>
/// A replica's position in its <see cref="ReservedValues"/>. The stored position is ahead of it, so that few values wait for an fsync,
/// and a crash only leaves a gap. The caller synchronizes access, except to <see cref="Checkpoint"/>.
/// </summary>
internal sealed class SequenceCursor(ReservedValues stored)
{
    private const int MinAhead = 32, MaxAhead = 4096, MaxLostFraction = 64;

    private volatile ReservedValues _checkpoint = stored;
    private long _ahead, _nextAhead = MinAhead;

    public ReservedValues Values { get; private set; } = stored;

    /// <summary>What a restart may continue from.</summary>
    public ReservedValues Checkpoint => _checkpoint;

    /// <summary>Rises with each new checkpoint. A value may be used once the revision after its <see cref="Take"/> is durable.</summary>
    public long Revision { get; private set; }

    public void Replace(ReservedValues values)
    {
        if (ReferenceEquals(values, Values)) return;
        (Values, _checkpoint, _ahead) = (values, values, 0);
        Revision++;
    }

    public List<long> Take(int count)
    {
        Values = Values.Take(count, out var taken);
        _ahead -= taken.Count;
        if (_ahead >= 0) return taken;
        _ahead = Math.Min(_nextAhead, Values.Count / MaxLostFraction);
        _nextAhead = Math.Min(2 * _nextAhead, MaxAhead);
        _checkpoint = Values.Skip(_ahead);
        Revision++;
        return taken;
    }
}
