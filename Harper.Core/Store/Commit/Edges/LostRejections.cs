using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// A restored hub has lost its rejections, while the vectors of its peers still cover the rejected writes. If the row has since entered the edge's filter,
/// a merge with the copied row would keep such a write on the edge forever (rule 51).
/// </summary>
internal static class LostRejections
{
    private const string Reason = "a restored hub had received this write, but its row lacks it, so the write was either rejected or lost";

    /// <summary>Comes before the copied rows are merged, which brings back all that is still valid. Returns the number of changed rows.</summary>
    public static long Quarantine(CommitGroup group, TableState table, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var (positions, self, hub) = (group.Positions, group.State.Self, request.Via);
        if (positions.Copy is not { Purges.IsStale: false } copy || !PeerMarks.HasNewIncarnation(positions, hub, copy.SourceIncarnation)) return 0;
        var sentUpTo = EdgeSweep.SentUpTo(group, request, sweep);
        if (sentUpTo <= 0) return 0;
        var changed = 0L;
        foreach (var copied in EdgeSweep.CopiedRows(request))
        {
            if (group.Find(table, copied.Key) is not { Current: { IsGoneHere: false } current } row) continue;

            // A row with blobs comes in several parts.
            if (copied.Select(each => each.Change.Value).Append(current.Value).Any(value => Values.BlobValue.Files(value) is not null)) continue;
            if (current.LastWriteOf(self).Version <= 0 || ReusedVersions.HasWriteBelowLostOnes(group, hub, current, receipt: 0)) continue;

            // The hub's vector also passes over the writes to a row outside the filter, which have no mark.
            var ownUpTo = Math.Min(sentUpTo, GivenMarks.Of(group.State.Store, table.Id, row.Key));
            var changes = RowChanges.Of(table.Name, row.Key, current).ToLookup(each => IsCovered(each.Stamp));
            var ofHub = EdgeResolution.Merged(table, null, [.. copied]);
            var missing = changes[true].Where(each => each.Stamp.Origin == self && IsMissing(each)).ToList();
            if (missing is []) continue;

            foreach (var each in missing) QuarantineResolution.SetDoubtedAside(group, each, hub, Reason, staysWhole: true);
            group.Replace(row, EdgeResolution.Merged(table, null, [.. changes[false]]));
            group.State.NoteUnlogged(table.Name);
            changed++;

            // The edge may have the last copy of a change that the hub has lost in a repair.
            bool IsCovered(Stamp stamp) => stamp.Version > request.SourceDamagedUpTo
                && stamp.Version <= (stamp.Origin == self ? ownUpTo : sweep.Vector.GetValueOrDefault(stamp.Origin));

            bool IsMissing(CopiedChange own)
            {
                // The hub may have folded an increment, or purged a delete.
                var isAssignment = own.Stamp == current.Base || current.Patched.Any(patched => patched.Stamp == own.Stamp);
                if (!isAssignment || ofHub.Has(own.Stamp) || !ofHub.Stamps.Any(stamp => stamp != default && stamp < own.Stamp)) return false;
                return RowMerge.Apply(ofHub, own.Change, own.Stamp, table.Expiry).Changed;
            }
        }

        return changed;
    }
}
