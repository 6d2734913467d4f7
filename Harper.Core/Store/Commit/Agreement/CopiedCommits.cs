using Harper.Core.Agreement;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps an edge from applying a Raft commit whose result it has already received, by a stream or by a copy (rules 49, 50). A hub that is slower than
/// another, or that repeats its log after a reconnect, could otherwise bring back a row that has left the filter since.
/// </summary>
internal static class CopiedCommits
{
    /// <summary>The edge's vector may stay behind the copy for some time, so the position is stored with the copied rows.</summary>
    public static void OnRange(CommitGroup group, TableState table, NodeName hub, RowSweep sweep)
    {
        var (range, commit) = (sweep.Range, AgreedOrigin.LatestIn(sweep.Vector));
        if (commit <= 0 || range is { UpTo: null, Ends: false }) return;

        var known = group.Positions.CopiedCommits;
        var dropped = known.Keys.Where(id => group.State.ById.GetValueOrDefault(id) is null or { IsDropped: true });
        var reached = new CopiedCommit(hub, commit, range.Ends ? null : range.UpTo);
        group.Positions = group.Positions with { CopiedCommits = known.RemoveRange(dropped).SetItem(table.Id, reached) };
    }

    /// <summary>Whether the edge already has the result of these changes to one row.</summary>
    public static bool AreSuperseded(ReplicationPositions positions, TableState table, NodeName hub, List<CopiedChange> changes)
    {
        if (!changes.TrueForAll(each => AgreedOrigin.Is(each.Stamp.Origin) && each.Change.Kind is ChangeKind.Put or ChangeKind.Patch)) return false;
        return AreInVector(positions, changes) || AreInCopy(positions, table, hub, changes);
    }

    /// <summary>Commits have one order, so the stream that has raised the vector has reported all their effects.</summary>
    private static bool AreInVector(ReplicationPositions positions, List<CopiedChange> changes) =>
        positions.Copy is null
        && changes.TrueForAll(each => each.Stamp.Version <= positions.Through.GetValueOrDefault(each.Stamp.Origin))
        && positions.RowFilters.Keys.All(hub => positions.Taken.GetValueOrDefault(hub)?.Allows(changes[0].Change.Table) != false);

    private static bool AreInCopy(ReplicationPositions positions, TableState table, NodeName hub, List<CopiedChange> changes)
    {
        if (!positions.CopiedCommits.TryGetValue(table.Id, out var copied) || copied.Hub == hub || positions.Copy?.Source == hub) return false;
        if (copied.LastKey?.CompareTo(changes[0].Change.Key) < 0) return false;
        return changes.TrueForAll(each => each.Stamp.Version <= copied.Commit);
    }
}
