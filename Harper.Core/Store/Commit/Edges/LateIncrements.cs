using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// An edge with a narrower sending filter can send an increment after the hub has settled its version. The hub cannot tell it from one that it has already
/// added (rule 33), so it quarantines the change instead of dropping it.
/// </summary>
internal static class LateIncrements
{
    private const string Reason = "an edge sent this increment after its version was settled";

    /// <summary>The changes of one row that a hub may fail to merge for that reason.</summary>
    public static List<CopiedChange> Among(CommitGroup group, RowFilter filter, List<CopiedChange> changes)
    {
        if (filter.Edge == group.State.Self || changes is not [{ Change: var first }, ..]) return [];
        var received = filter.ConditionOf(first.Table, toEdge: true);
        var sent = filter.ConditionOf(first.Table, toEdge: false);
        if (sent is null || sent.IsSame(received) || EdgeResolution.IsOfSpreadTable(group, first)) return [];
        return changes.FindAll(copied => copied.Stamp.Origin == filter.Edge && copied.Stamp.Version <= group.Positions.SettledTo
            && copied.Change.Kind == ChangeKind.Patch && Counter.HasAdd(copied.Change.Value));
    }

    /// <summary>Runs after the merge, and keeps those changes that the row still lacks.</summary>
    public static void QuarantineMissing(CommitGroup group, RowFilter filter, List<CopiedChange> late)
    {
        foreach (var copied in late)
        {
            var (change, stamp) = copied;
            if (group.State.FindRows(change.Table) is not { } table) continue;
            if (group.Find(table, change.Key).Current is not { Alive: true } row || CounterWatermarks.Covers(row, stamp)) continue;
            if (RowMerge.Apply(row, table.Present(change), stamp, table.Expiry).Changed)
                QuarantineResolution.SetDoubtedAside(group, copied, filter.Edge, Reason);
        }
    }
}
