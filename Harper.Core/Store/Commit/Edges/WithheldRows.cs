using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Why this node lacks a copied row whose first change it has settled.</summary>
internal enum AbsenceCause
{
    /// <summary>The row was here, and its tombstone has been purged.</summary>
    Deleted,

    /// <summary>An edge has withheld the row until a write that is not settled here.</summary>
    Withheld,

    /// <summary>The row was deleted, or an edge has withheld it until its filter changed.</summary>
    Unknown,
}

/// <summary>All vectors pass over the writes that an edge withholds, so such a row looks deleted when a peer's copy brings it (rule 22).</summary>
internal static class WithheldRows
{
    public const string Reason = "a peer had this row of an edge, which was either deleted or withheld by that edge and sent late";

    /// <param name="changes">The changes of the row, from the first that looks purged.</param>
    public static AbsenceCause CauseOfAbsence(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        var (edge, table, positions) = (changes[0].Stamp.Origin, row.Table, group.Positions);

        // Only its hubs know an edge. A restored node has forgotten the incarnations of its peers, but not their names.
        var isStranger = edge != group.State.Self && !positions.PeerIncarnations.ContainsKey(edge);
        var mayBeEdge = (isStranger || LateWrites.IsFilteredEdge(group, row, edge)) && LateWrites.MayRelay(group, edge);
        if (!mayBeEdge || !table.Rules.StoresWholeRows) return AbsenceCause.Deleted;

        var settledUpTo = positions.Settled.GetValueOrDefault(edge).Through;
        var isLater = changes.ToArray().Where(each => !CounterWatermarks.IsWatermark(each))
            .ToLookup(each => each.Stamp.Origin == edge && each.Stamp.Version > settledUpTo);

        // Only a hub knows the filter, and a new one says nothing about what was sent before.
        var isCopiedFromEdge = positions.Taken.GetValueOrDefault(edge)?.Allows(table.Name) != false;
        var sent = isCopiedFromEdge ? positions.FilterOfEdge(edge)?.ConditionOf(table.Name, toEdge: false) : null;
        if (sent?.Matches(EdgeResolution.Merged(table, null, [.. isLater[false]])) == true) return AbsenceCause.Deleted;
        return isLater.Contains(true) ? AbsenceCause.Withheld : AbsenceCause.Unknown;
    }
}
