using Harper.Core.Agreement;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Remembers up to which Raft commit a hub's copy has brought an edge the rows of a filtered table (rule 50). The edge's vector may still be behind that
/// commit, so a slower hub could bring back a row that has left the filter since. The stream after the copy would not remove that row again.
/// </summary>
internal sealed class CopiedCommits
{
    private readonly Dictionary<int, Progress> _byTable = [];

    public void OnRange(TableState table, NodeName hub, RowSweep sweep)
    {
        var (range, commit) = (sweep.Range, AgreedOrigin.LatestIn(sweep.Vector));
        if (commit > 0 && range is not { UpTo: null, Ends: false }) _byTable[table.Id] = new(hub, commit, range.Ends ? null : range.UpTo);
    }

    /// <summary>Whether another hub's copy has already shown the result of these changes to one row.</summary>
    public bool Include(CommitGroup group, TableState table, NodeName hub, List<CopiedChange> changes)
    {
        if (!_byTable.TryGetValue(table.Id, out var copied) || copied.Hub == hub || group.Positions.Copy?.Source == hub) return false;
        if (copied.LastKey?.CompareTo(changes[0].Change.Key) < 0) return false;
        return changes.TrueForAll(each =>
            AgreedOrigin.Is(each.Stamp.Origin) && each.Stamp.Version <= copied.Commit && each.Change.Kind is ChangeKind.Put or ChangeKind.Patch);
    }

    /// <param name="LastKey">Null: the copy has passed the whole table.</param>
    private sealed record Progress(NodeName Hub, double Commit, RecordKey? LastKey);
}
