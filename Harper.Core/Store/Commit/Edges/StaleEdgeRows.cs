using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// Removes from an edge's sharded rows the changes that the replicas no longer have: those before a purged delete, and those that a rollback
/// has lost. A merge with the copied row would keep them forever (rule 53).
/// </summary>
internal static class StaleEdgeRows
{
    /// <summary>Comes before the copied rows are merged, which brings back all that is still valid. Returns the number of changed rows.</summary>
    public static long RemoveLostChanges(CommitGroup group, TableState table, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var changed = 0L;
        foreach (var copied in EdgeSweep.CopiedRows(request))
        {
            if (group.Find(table, copied.Key) is not { Current: { IsGoneHere: false } current } row) continue;
            var ownUpTo = EdgeSweep.AllWritesSentUpTo(group, request, sweep, current);

            // A sum cannot be split into changes, and a row with blobs comes in several parts.
            if (current.Adds.Any(add => add.IsSum && !IsCovered(add.Stamp)) || Values.BlobValue.Files(current.Value) is not null) continue;
            var ofReplicas = SummedRows.RowOf([.. copied], table.Expiry) ?? EdgeResolution.Merged(table, null, [.. copied]);
            var changes = RowChanges.Of(table.Name, row.Key, current).ToLookup(each => IsCovered(each.Stamp));
            if (!changes[true].Any(each => IsMissing(ofReplicas, each))) continue;
            group.Replace(row, EdgeResolution.Merged(table, null, [.. changes[false]]));
            group.State.NoteUnlogged(table.Name);
            changed++;

            bool IsCovered(Stamp stamp) => stamp.Origin == group.State.Self
                ? stamp.Version <= ownUpTo
                : stamp.Version <= sweep.Vector.GetValueOrDefault(stamp.Origin) && !sweep.MayBeLostByHub(stamp);
        }

        return changed;

        bool IsMissing(Row ofReplicas, CopiedChange own) => RowMerge.Apply(ofReplicas, own.Change, own.Stamp, table.Expiry, keepsAdds: true).Changed;
    }
}
