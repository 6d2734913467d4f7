using Harper.Core.Keys;

namespace Harper.Core.Routing;

/// <summary>
/// Remembers which rows of routed tables this node has given up lately. A loan from before may lack what such a row had, because its holders got that later.
/// Only the committer uses it.
/// </summary>
/// <param name="forgottenTo">Nothing is known of the commits up to this one.</param>
internal sealed class DroppedKeys(long forgottenTo)
{
    private const int MostInGeneration = 1 << 17;

    private Dictionary<int, long> _newer = [], _older = [];
    private long _forgottenTo = forgottenTo, _olderTo = forgottenTo, _last = forgottenTo;
    private double _newerSince, _latestVersion;

    public void Note(int table, RecordKey key, long commit, double now, double version = 0)
    {
        Age(now);
        _latestVersion = Math.Max(_latestVersion, Math.Max(now, version));
        _newer[HashCode.Combine(table, key)] = _last = commit;
    }

    /// <summary>Whether any row has gone after so many commits.</summary>
    public bool HasAnyAfter(long commits) => _last > commits;

    /// <summary>False: the row has not gone after so many commits. True: it may have.</summary>
    public bool MayHaveGone(int table, RecordKey key, long commits)
    {
        var hash = HashCode.Combine(table, key);
        return _forgottenTo > commits || _newer.GetValueOrDefault(hash) > commits || (_olderTo > commits && _older.GetValueOrDefault(hash) > commits);
    }

    /// <summary>Whether the row has gone lately, and may have had this version or a newer one.</summary>
    public bool MayHaveHad(int table, RecordKey key, double version) =>
        version <= _latestVersion && HashCode.Combine(table, key) is var hash && (_newer.ContainsKey(hash) || _older.ContainsKey(hash));

    private void Age(double now)
    {
        if (_newer.Count < MostInGeneration && now - _newerSince < TableLoan.LifeMs) return;
        (_forgottenTo, _olderTo, _newerSince) = (_olderTo, _last, now);
        (_older, _newer) = (_newer, new Dictionary<int, long>(_newer.Count));
    }
}
