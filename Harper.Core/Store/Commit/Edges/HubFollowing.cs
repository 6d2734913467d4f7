using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Keeps an edge's record of how far its rows follow each hub's log (rule 49).</summary>
internal static class HubFollowing
{
    /// <summary>The position is stored with the rows, so it goes back with them when the disk is rolled back.</summary>
    public static void OnApplied(CommitGroup group, HubPosition applied)
    {
        var known = group.Positions.Hubs.GetValueOrDefault(applied.Hub);
        if (!known.IsReplacedBy(applied.Position, group.Now)) return;
        group.Positions = With(group.Positions, applied.Hub, known with { Position = applied.Position });
    }

    /// <summary>While a change waited in the quarantine, its row may have left the filter, or had changes that found no row to apply to.</summary>
    public static void OnReleased(CommitGroup group, Transaction transaction)
    {
        var positions = group.Positions;
        if (!transaction.Changes.Any(change => change.Kind != ChangeKind.Message && positions.HasOnlySomeRows(change.Table))) return;
        group.Positions = positions.RowFilters.Keys.Aggregate(positions, (marked, hub) => SetNeedsCopy(marked, hub, true));
    }

    /// <summary>
    /// An edge whose clock is behind refuses its hub's Raft commits, but still gets their rows, once. Those of a table that such a commit creates are lost.
    /// </summary>
    public static void OnStreamedRow(CommitGroup group, NodeName hub, in CopiedChange row)
    {
        var (origin, positions) = (row.Stamp.Origin, group.Positions);
        var isEarly = AgreedOrigin.Is(origin) && row.Stamp.Version > positions.Through.GetValueOrDefault(origin);
        if (isEarly && group.State.FindRows(row.Change.Table) is null) group.Positions = SetNeedsCopy(positions, hub, true);
    }

    /// <summary>A resumed copy has already passed some of the rows.</summary>
    public static void OnCopyStart(CommitGroup group, CopyCursor copy)
    {
        if (copy.Table is null) group.Positions = SetNeedsCopy(group.Positions, copy.Source, false);
    }

    /// <summary>A row may be absent because of any Raft commit that the hub had when the copy ended, so reads wait for those commits.</summary>
    public static void OnCopyEnd(CommitGroup group, CommitRequest.CopyComplete request)
    {
        group.State.LostHubWrites.OnCopyEnd(group, request.Cursor);
        if (!group.Positions.ReceivesFilteredRows) return;

        if (RepairedRows.ChecksAllRows(group.Positions, request.Cursor)) group.Positions = group.Positions with { AcceptedDamageUpTo = 0 };
        if (RepairedRows.LossCheckedBy(group.Positions, request.Cursor) is > 0 and var loss)
        {
            var hub = request.Cursor.Source;
            group.Positions = With(group.Positions, hub, group.Positions.Hubs.GetValueOrDefault(hub) with { CheckedLossUpTo = loss });
        }

        // A hub that lacks rows removes none, and its stream begins after the deletes that the copy has passed over.
        if (!request.Cursor.ShowsDeletes) group.Positions = SetNeedsCopy(group.Positions, request.Cursor.Source, true);

        // For position 0, which means unknown, the hub would trust its stored acknowledgement. Position 1 is before everything.
        if (request.Cursor.StartPosition == 0) OnApplied(group, new HubPosition(request.Cursor.Source, 1));
        foreach (var (origin, version) in request.Cursor.Vector.Concat(request.Rest?.Vector ?? []))
        {
            if (AgreedOrigin.Is(origin)) RemoteResolution.Saw(group, new Stamp(version, origin));
        }
    }

    public static ReplicationPositions SetNeedsCopy(ReplicationPositions positions, NodeName hub, bool needsCopy)
    {
        var known = positions.Hubs.GetValueOrDefault(hub);
        return known.NeedsCopy == needsCopy ? positions : With(positions, hub, known with { NeedsCopy = needsCopy });
    }

    private static ReplicationPositions With(ReplicationPositions positions, NodeName hub, HubProgress progress) =>
        positions with { Hubs = positions.Hubs.SetItem(hub, progress) };
}

/// <summary>A position in the log of a hub.</summary>
internal sealed record HubPosition(NodeName Hub, double Position);
