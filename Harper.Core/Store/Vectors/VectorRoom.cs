namespace Harper.Core.Vectors;

/// <summary>The memory that all indexes of vectors of a node share. An index of a dropped table gives its part back when it is collected.</summary>
internal sealed class VectorRoom(long limit)
{
    private readonly List<WeakReference<VectorIndex>> _indexes = [];

    /// <summary>Whether all indexes, this one among them, keep within the limit.</summary>
    public bool Holds(VectorIndex index)
    {
        lock (_indexes)
        {
            _indexes.RemoveAll(known => !known.TryGetTarget(out var other) || other == index);
            _indexes.Add(new WeakReference<VectorIndex>(index));
            return _indexes.Sum(known => known.TryGetTarget(out var one) ? one.Bytes : 0) <= limit;
        }
    }
}
