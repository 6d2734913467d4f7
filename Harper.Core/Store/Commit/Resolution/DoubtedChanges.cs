using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Sets a change aside of which neither its row nor a receipt can tell whether it was here before (rule 33). Applying it might count it twice or bring a
/// record back, and dropping it might lose it.
/// </summary>
internal static class DoubtedChanges
{
    /// <summary>False: the change is not in doubt.</summary>
    public static bool SetAside(CommitGroup group, PendingRow row, in Change change, Stamp stamp, CommitRequest.Remote? request)
    {
        if (request is null) return false;
        var reason = MayBeAddedUp(group, row, change, stamp) ? "an addition came more than three days late, and its counter may have counted it before"
            : MayBeForgotten(group, row, change, request) ? "a change came after later ones were settled, and this node may have had it before"
            : Edges.LateWrites.MayBeFolded(group, row, change, request) ? Edges.LateWrites.Reason
            : null;
        if (reason is not null) QuarantineResolution.SetDoubtedAside(group, new CopiedChange(change, stamp), request.Via, reason);
        return reason is not null;
    }

    /// <summary>Quarantines a change unless its row has it already, or has newer values.</summary>
    public static void SetAsideIfMissing(CommitGroup group, PendingRow row, in CopiedChange copied, NodeName source, string reason)
    {
        if (RowMerge.Apply(row.Current, row.Table.Present(copied.Change), copied.Stamp, row.Table.Expiry).Changed)
            QuarantineResolution.SetDoubtedAside(group, copied, source, reason);
    }

    /// <summary>A full counter may have added the change up long ago, and its receipt has gone with the log.</summary>
    private static bool MayBeAddedUp(CommitGroup group, PendingRow row, in Change change, Stamp stamp)
    {
        if (row.Current is not { Adds.Length: >= Counter.MaxAdds } current || change.Kind != ChangeKind.Patch) return false;
        if (stamp.Version > group.Positions.Floor.GetValueOrDefault(stamp.Origin) || current.Has(stamp) || !Counter.HasAdd(change.Value)) return false;

        // Trimming leaves the newest of the old receipts, and none before it.
        return group.Receipts.Newest(stamp.Origin, stamp.Version) == 0 && group.Receipts.Newest(stamp.Origin, group.Now - RepeatedChanges.ReceiptMs) > 0;
    }

    /// <summary>The change is late or an echo, and it would have no receipt if it were an echo.</summary>
    private static bool MayBeForgotten(CommitGroup group, PendingRow row, in Change change, CommitRequest.Remote request)
    {
        if (change.Kind == ChangeKind.Delete || !RepeatedChanges.MayBeLate(group, request)) return false;
        var stamp = request.Transaction.Stamp;
        if (stamp.Version > WithoutReceipts(group.Positions, stamp.Origin, row.Table.Rules)) return false;
        if (!RepeatedChanges.IsCovered(group.Positions, stamp, row.Table.Name)) return false;
        return row.Current is not { } current
            || (!current.Has(stamp) && (current.Base == default || (current.Base < stamp && change.Kind == ChangeKind.Patch && Counter.HasAdd(change.Value))));
    }

    /// <summary>The version up to which settled changes may have no receipts. Receipts age, and neither a copy nor an earlier version gives any.</summary>
    private static double WithoutReceipts(ReplicationPositions positions, NodeName origin, RowRules rules)
    {
        var settled = positions.Settled.GetValueOrDefault(origin);
        if (!rules.GetsEchoes) return settled.Aged;
        var neverGiven = Math.Max(positions.Floor.GetValueOrDefault(origin), (positions.ReceiptsFrom ?? positions.Through).GetValueOrDefault(origin));
        return Math.Max(settled.Aged, Math.Min(settled.Through, neverGiven));
    }
}
