using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;

namespace Harper.Actors.Postgres;

/// <summary>
/// Where a snapshot lies among the commits of several databases. A node applies each database by itself, so the snapshot can have a commit
/// of one, and lack an earlier commit of another. The leader's timestamps tell their order.
/// </summary>
internal sealed class SnapshotBounds
{
    private const int MaxLogBytes = 64 << 10;

    /// <summary>The commits of one millisecond are ordered only within their database.</summary>
    private const double ResolutionMs = 1;

    private readonly Dictionary<DatabaseName, (IDatabaseHandle Database, double Head)> _before;
    private readonly Dictionary<DatabaseName, double> _newest = [];

    /// <summary>Comes before the snapshot is taken.</summary>
    public SnapshotBounds(IEnumerable<IDatabaseHandle> databases) =>
        _before = databases.ToDictionary(one => one.Name, one => (one, one.Engine.Positions.Head));

    /// <summary>Comes after it.</summary>
    public void Close()
    {
        foreach (var (name, (database, _)) in _before) _newest[name] = AgreedOrigin.LatestIn(database.Engine.Readable.Through);
    }

    /// <summary>Whether the snapshot may lack a commit of a database that precedes one that it has of the others. The node must have caught up.</summary>
    public bool MayLackEarlierCommit(DatabaseName name, IEnumerable<DatabaseName> others)
    {
        if (!_before.TryGetValue(name, out var before)) return true;
        var next = before.Database.Engine.ReadLog(before.Head, MaxLogBytes).Transactions.FirstOrDefault(one => AgreedOrigin.Is(one.Stamp.Origin));

        // After a gap in the log, the first missing commit is unknown.
        if (next is null || next.Previous > _newest[name]) return true;
        return others.Any(other => next.Stamp.Version < _newest.GetValueOrDefault(other) + ResolutionMs);
    }
}
