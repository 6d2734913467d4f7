using Harper.Core.Commit;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>
/// Tells without a read when a row of a table with locks was last written. Rows share slots by their hash, so an answer may be
/// too late, but never too early. The writer notes a batch before storing it, and any thread may ask.
/// </summary>
internal sealed class RecentWrites
{
    private const int Slots = 4096;

    private volatile Slot[]? _slots;

    /// <summary>Any row may have changed up to here. The version is infinite until the next row is written.</summary>
    private Slot _floor = new() { Version = double.PositiveInfinity };
    private long _lastCommit;

    public void Note(CommitGroup group, List<PendingRow> rows)
    {
        var commit = group.State.Commits + 1;
        Volatile.Write(ref _lastCommit, commit);
        if (group.SchemaChanged || group.Removes || group.Positions is not { Copy: null, Rest: null })
        {
            _floor.Raise(commit, double.PositiveInfinity);
            return;
        }

        double? applied = null;
        foreach (var row in rows)
        {
            if (!row.Table.Definition.HasLocks) continue;
            applied ??= AgreedOrigin.LatestIn(group.Positions.Through);
            var version = row.Table.Definition.IsAgreed ? Math.Max(applied.Value, row.Current?.Latest.Version ?? 0) : 0;
            (_slots ??= new Slot[Slots])[IndexOf(row.Table.Definition, StableHash.Of(row.Key.Span))].Raise(commit, version);
        }

        if (applied > 0 && double.IsInfinity(_floor.Version)) Volatile.Write(ref _floor.Version, applied.Value);
    }

    /// <summary>Whether anything may have been written after so many local commits.</summary>
    public bool HasChanged(long commits) => Volatile.Read(ref _lastCommit) > commits;

    /// <summary>The same for one row and the schema.</summary>
    public bool HasChanged(long commits, TableDefinition table, LockName row) => Volatile.Read(ref _floor.Commit) > commits
        || (_slots is { } slots && Volatile.Read(ref slots[IndexOf(table, row.Item)].Commit) > commits);

    /// <summary>A replica that has applied this version has the row and the schema as this node has them.</summary>
    public double VersionOf(TableDefinition table, LockName row) =>
        Math.Max(Volatile.Read(ref _floor.Version), _slots is { } slots ? Volatile.Read(ref slots[IndexOf(table, row.Item)].Version) : 0);

    private static int IndexOf(TableDefinition table, ulong keyHash) => (int)((keyHash + (ulong)table.Id) % Slots);

    private struct Slot
    {
        public long Commit;
        public double Version;

        public void Raise(long commit, double version)
        {
            Volatile.Write(ref Version, Math.Max(Version, version));
            Volatile.Write(ref Commit, commit);
        }
    }
}
