using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>
/// Finds the version that a Raft commit must exceed to win against the eventually consistent rows that it replaces (ADR 68). The session's node
/// has to tell, because the leader may lack those rows or still defer them (rule 8).
/// </summary>
internal static class SupersededVersion
{
    /// <summary>Returns 0 if the writes replace no such rows.</summary>
    public static double Of(WriteList writes, IReadView view, ReplicationPositions positions)
    {
        var (newest, purged) = (0.0, NewestPurged(positions));
        for (var index = 0; index < writes.Count; index++)
        {
            var write = writes[index];
            if (write.Mode is WriteMode.Check or WriteMode.Publish) continue;
            if (BeginsRewrite(write, view.Catalog)) newest = Math.Max(newest, ReceivedVersions.Of(positions).Newest);
            if (view.Catalog.Find(write.Table) is not { HasLocalConstraints: true } table) continue;
            if (view.ReadRow(table, write.Key) is not { } row)
            {
                newest = Math.Max(newest, purged);
                continue;
            }

            // Latest omits the increments that were folded into a counter.
            newest = Math.Max(newest, row.Latest.Version);
            foreach (var add in row.Adds) newest = Math.Max(newest, add.Stamp.Version);
        }

        return newest;
    }

    /// <summary>Peers acknowledge a delete that they still defer, so its tombstone may be gone here before they apply it.</summary>
    private static double NewestPurged(ReplicationPositions positions) =>
        positions.Confirmed.IsEmpty ? 0 : positions.Settled.Values.Select(origin => origin.Through).DefaultIfEmpty().Max();

    /// <summary>Whether a write creates the staging table of a rewrite. Changes that are newer than it would count for the rewritten table.</summary>
    private static bool BeginsRewrite(in LocalWrite write, DatabaseCatalog catalog)
    {
        if (write.Table != HiddenTables.Schema || write.Mode != WriteMode.Put) return false;
        var stage = SchemaRow.SubjectOf(write.Table, write.Key);
        if (!HiddenTables.IsStage(stage.Value) || HiddenTables.IsFence(stage.Value)) return false;
        return catalog.Schema.Table(HiddenTables.TargetOf(stage).Value) is { Placement.IsByCluster: false };
    }
}
