using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Keeps a copy between an edge and its hub from bringing back a row that the receiver has deleted and purged, or may have (rules 22, 50).</summary>
internal static class PurgedEdgeRows
{
    private const string DeletedOrWithheld = "a restored edge had this row, which was either deleted or not sent under its filter";

    /// <summary>
    /// Whether an edge skips a row that a restored or repaired hub has from before the edge's purges. Such a row was probably deleted, but the edge may
    /// also never have received it. So the edge asks for another copy, until the hub has recovered.
    /// </summary>
    /// <param name="changes">The changes of one row.</param>
    public static bool WaitsForHub(CommitGroup group, NodeName hub, List<CopiedChange> changes)
    {
        var positions = group.Positions;
        if (changes is not [{ Change: var first }, ..] || positions.Copy?.Source != hub) return false;
        if (positions.Copy is not { Purges.IsStale: true, SourceLacks: >= MissingCause.Restore }) return false;

        // An edge that lacks rows itself, or has another filter now, cannot tell what was deleted.
        if (positions.Missing?.Cause > MissingCause.Behind || !positions.Taken.GetValueOrDefault(hub, TableFilter.All).Allows(first.Table)) return false;

        // A patch after the purge has made a row without a base, under which the deleted values would show again.
        var row = group.Find(group.State.FindRows(first.Table)!, first.Key).Current;
        var wouldResurrect = row is null ? changes.TrueForAll(IsPurged) : row.Base == default && first.Kind == ChangeKind.Put && IsPurged(changes[0]);
        if (!wouldResurrect) return false;
        group.Positions = HubFollowing.SetNeedsCopy(positions, hub, true);
        return true;

        bool IsPurged(CopiedChange copied) =>
            copied.Stamp.Version > positions.LostUpTo && copied.Stamp.Version <= positions.Settled.GetValueOrDefault(copied.Stamp.Origin).Through;
    }

    /// <summary>Takes out the empty patch by which an edge names the write that released a withheld row. Null: there is none.</summary>
    public static CopiedChange? RemoveReleaseMarker(List<CopiedChange> changes)
    {
        if (changes is not [_, .., { Change: { Kind: ChangeKind.Patch, Value.Shape.Count: 0 } } marker]) return null;
        changes.RemoveAt(changes.Count - 1);
        return marker;
    }

    /// <summary>Removes from an edge's copy what this hub has purged.</summary>
    /// <param name="changes">The changes of one row.</param>
    /// <param name="released">Names the write before which the edge had withheld the row. Null: unknown.</param>
    public static void LeaveOut(CommitGroup group, CommitRequest.FilteredRows request, List<CopiedChange> changes, CopiedChange? released)
    {
        var (positions, edge) = (group.Positions, request.Via);
        if (changes.Count == 0 || positions.Copy is not { Purges: { } purges } copy || copy.Source != edge) return;
        RemoveSettled(group, request, changes);
        if (changes.Count == 0) return;

        // A hub that was rolled back too has forgotten what the edge had acknowledged, so the edge's vector alone decides.
        var isStale = purges.IsStale || PeerMarks.HasNewIncarnation(positions, edge, copy.SourceIncarnation)
            || PurgeState.LacksPurged(positions, positions.Through.SetItem(group.State.Self, copy.Vector.GetValueOrDefault(group.State.Self)));

        // A resync also replays the log of an edge that was once restored, including writes to rows that were deleted since.
        isStale |= copy.IsResync;

        // An edge's rows may be older than any purge here, whatever its vector says.
        var purged = PurgedRows.In(group, edge, copy with { Purges = purges with { IsStale = true } }, compared: null);
        if (purged is not null) RemovePurged(group, request.Filter, changes, purged, isStale, released);
        RepairedRows.QuarantineOnHub(group, request, changes, purged);
    }

    /// <summary>
    /// A repaired or restored edge repeats old writes from its log. Those to a fully sharded table that are settled were either delivered or
    /// refused for good, and a hub cannot tell from its own rows what has become of them (rule 47). If the replicas lack one, the edge must lose it too.
    /// </summary>
    private static void RemoveSettled(CommitGroup group, CommitRequest.FilteredRows request, List<CopiedChange> changes)
    {
        var first = changes[0].Change;
        if (group.Positions.Missing is not null || group.State.FindRows(first.Table) is not { } table) return;

        // A restored hub does not know at first how far the table is settled, but its copy has told it how far the database is.
        var repeatedUpTo = table.Rules.HasEveryKey ? 0 : Math.Min(request.SourceDamagedUpTo, group.Positions.Settled.GetValueOrDefault(request.Via).Through);
        var settled = changes.FindAll(copied =>
            copied.Stamp.Origin == request.Via && (copied.Stamp.Version <= repeatedUpTo || table.Rules.IsSettledElsewhere(group, table, copied.Stamp)));
        changes.RemoveAll(each => settled.Exists(copied => copied.Stamp == each.Stamp));

        // A hub looks up the replicas' rows, and refuses writes, only for a table with a sending filter.
        if (settled.Count == 0 || !request.Filter.Up.ContainsKey(first.Table)) return;
        var ofReplicas = EdgeResolution.RowBefore(group, table, first, request.Lent);
        foreach (var copied in settled)
        {
            var isPurgedDelete = ofReplicas is null && copied.Change.Kind == ChangeKind.Delete;
            if (!isPurgedDelete && RowMerge.Apply(ofReplicas, copied.Change, copied.Stamp, table.Expiry, keepsAdds: true).Changed)
                EdgeResolution.LogRefusal(group, copied);
        }
    }

    private static void RemovePurged(CommitGroup group, RowFilter filter, List<CopiedChange> changes, PurgedRows purged, bool isStale, CopiedChange? released)
    {
        var (first, edge) = (changes[0].Change, filter.Edge);
        var row = group.Find(group.State.FindRows(first.Table)!, first.Key);
        var cameFromHub = changes[0] is { Change.Kind: ChangeKind.Put } put && put.Stamp.Origin != edge;
        changes.RemoveAll(copied => copied.Stamp.Origin != edge && purged.WouldResurrect(row, copied));

        // The edge's own old writes may be ones that it has kept to itself, under another filter or before the row became its own.
        if (!isStale || changes.FindAll(copied => purged.WouldResurrect(row, copied)) is not [_, ..] old) return;
        var isSameFilter = group.Positions.Taken.GetValueOrDefault(edge, TableFilter.All).Allows(first.Table);
        if (old.Count < changes.Count)
        {
            // The edge has written to the row since its rollback. Older writes that it has only just released were never here.
            if (!isSameFilter || (released is { } marker && !purged.WouldResurrect(row, marker))) return;

            // The older writes were sent if they had matched the filter by themselves. So were those to a row from a hub, unless the edge
            // sends less than it receives or had moved the row out.
            var condition = filter.ConditionOf(first.Table, toEdge: false);
            var standing = condition?.StandingOf(EdgeResolution.Merged(row.Table, null, old)) ?? Standing.Own;
            var wereSent = standing == Standing.Own || (standing == Standing.Unknown && cameFromHub && !filter.SendsLess(first.Table));
            foreach (var copied in wereSent ? [] : old) QuarantineResolution.SetDoubtedAside(group, copied, edge, DeletedOrWithheld);
            changes.RemoveAll(copied => purged.WouldResurrect(row, copied));

            // The edge must lose those writes too.
            EdgeResolution.LogRefusal(group, old[^1]);
            return;
        }

        foreach (var copied in isSameFilter ? [] : old) QuarantineResolution.SetDoubtedAside(group, copied, edge, DeletedOrWithheld);
        EdgeResolution.LogRefusal(group, changes[^1]);
        changes.Clear();
    }
}
