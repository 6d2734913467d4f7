using Harper.Core.Keys;
using Harper.Core.Storage;

namespace Harper.Core.Routing;

/// <summary>
/// The version below which a table's <see cref="PassingIndex"/> has no entry. The store steps over deleted entries until it compacts them, so a search that
/// began at the start would pay for every row that has ever passed. Readers raise the floor, and the writer lowers it.
/// </summary>
internal sealed class PassingFloor
{
    private const double None = double.PositiveInfinity;

    private readonly Lock _lock = new();
    private double _floor = double.Epsilon;

    /// <summary>The last commit that has added entries. It is the only one that the store may not have yet.</summary>
    private (long Commit, double Least) _last = (0, None);

    /// <summary>The least version that the reader who looks for the floor may not see; null: nobody looks.</summary>
    private double? _unseen;

    /// <summary>Called by the writer for each new entry, before its batch is written.</summary>
    public void Lower(double version, long commit)
    {
        lock (_lock)
        {
            _last = (commit, commit == _last.Commit ? Math.Min(_last.Least, version) : version);
            _floor = Math.Min(_floor, version);
            if (_unseen > version) _unseen = version;
        }
    }

    /// <param name="open">Gives a cursor over the store as it is now. An older snapshot may have entries below the floor.</param>
    /// <param name="commits">The store has at least so many.</param>
    /// <param name="isDeleted">Lets the floor rise above these rows too. It reads the store as it is now, and all callers of one floor must pass it.</param>
    public IEnumerable<RecordKey> Keys(Func<IStoreCursor> open, int table, long commits, Predicate<RecordKey>? isDeleted = null)
    {
        return From(Raised(FirstVersion, commits)).Select(entry => entry.Key);

        double FirstVersion(double floor) =>
            From(floor).Where(entry => isDeleted?.Invoke(entry.Key) != true).Select(entry => entry.Version).FirstOrDefault(None);

        IEnumerable<(double Version, RecordKey Key)> From(double floor) => floor == None ? [] : PassingIndex.Read(open, table, Math.BitDecrement(floor));
    }

    private double Raised(Func<double, double> firstFrom, long commits)
    {
        double floor;
        lock (_lock)
        {
            if (_unseen is not null) return _floor;
            (floor, _unseen) = (_floor, _last.Commit > commits ? _last.Least : None);
        }

        try
        {
            return floor = firstFrom(floor);
        }
        finally
        {
            lock (_lock) (_floor, _unseen) = (Math.Min(floor, _unseen ?? None), null);
        }
    }
}
