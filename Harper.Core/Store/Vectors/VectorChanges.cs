using Harper.Core.Keys;

namespace Harper.Core.Vectors;

/// <summary>
/// The keys of the last rows of a table whose vectors changed, each at a position that counts up. The committer adds them before it writes their batch, so
/// they include every change that a snapshot can have. Safe for any thread.
/// </summary>
internal sealed class VectorChanges(long since)
{
    private const int FewestKept = 16_384;

    private readonly List<Change> _changes = [];
    private long _first;

    /// <summary>All changes after this commit are here.</summary>
    private long _since = since;

    /// <param name="Replaces">The row had a vector before.</param>
    public readonly record struct Change(long Commit, RecordKey Key, bool Replaces);

    public void Begin(long commit)
    {
        lock (_changes) _since = Math.Min(_since, commit);
    }

    /// <param name="rows">An index that is behind by a good part of its table's rows is built anew at no greater cost, so older changes are forgotten.</param>
    public void Add(Change change, long rows)
    {
        lock (_changes)
        {
            _changes.Add(change);
            if (!Threshold.VectorChanges.IsReached(_changes.Count, Math.Max(FewestKept, rows / 4))) return;
            var forgotten = _changes.Count / 4;
            (_since, _first) = (Math.Max(_since, _changes[forgotten - 1].Commit), _first + forgotten);
            _changes.RemoveRange(0, forgotten);
        }
    }

    /// <summary>The position of the first change after a commit; null: that is not known.</summary>
    public long? After(long commit)
    {
        lock (_changes)
        {
            if (commit < _since) return null;
            var (low, high) = (0, _changes.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = _changes[middle].Commit <= commit ? (middle + 1, high) : (low, middle);
            }
            return _first + low;
        }
    }

    /// <summary>Null: the changes at this position are forgotten.</summary>
    public List<Change>? Read(long position, long most)
    {
        lock (_changes) return position < _first ? null : _changes.GetRange((int)(position - _first), (int)Math.Min(most, _first + _changes.Count - position));
    }
}
