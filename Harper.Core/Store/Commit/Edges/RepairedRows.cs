using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// A file repair can bring back rows that had left an edge. If the hub lacks such a row, and cannot show that it was deleted, the row may also have been
/// lost or never sent. Whichever of the two nodes finds it first quarantines it. An intact edge does the same with a row that a repair may have lost on
/// its hub (rule 50).
/// </summary>
internal static class RepairedRows
{
    private const string Reason = "a repaired edge had this row and its hub did not, so it was either deleted or lost";
    private const string LostByHubReason = "this edge had this row and its hub did not after a loss of data, so it was either deleted, moved or lost";

    /// <summary>The rows may exist nowhere else, so a copy waits while the quarantine has no room for them.</summary>
    public static CommitResult.Rejected? RefuseIfFull(CommitGroup group, CommitRequest.FilteredRows request)
    {
        var isRepaired = request.Filter.Edge == group.State.Self
            ? request.Sweep is not null && (group.Positions.DamagedUpTo > 0 || UncheckedLoss(group, request) > 0)
            : request.Changes.Any(each => each.Copied.Stamp.Version <= request.SourceDamagedUpTo);
        return isRepaired && QuarantineResolution.IsFull(group)
            ? new(CommitRejection.Overloaded, "an edge's rows cannot be checked after a repair, because the quarantine is full: see 'clear_quarantine'")
            : null;
    }

    /// <summary>Moves the doubtful ones among the changes of one row, which an edge's copy has brought, to the hub's quarantine.</summary>
    /// <param name="purged">Null: this hub knows of no purge.</param>
    public static void QuarantineOnHub(CommitGroup group, CommitRequest.FilteredRows request, List<CopiedChange> changes, PurgedRows? purged)
    {
        if (request.SourceDamagedUpTo <= 0 || changes is not [{ Change: var first }, ..]) return;
        if (group.State.FindRows(first.Table) is not { Rules.HasEveryKey: true } table) return;
        var row = group.Find(table, first.Key);
        if (row.Current is { Alive: true }) return;

        // The hub's clock may be damaged too, so the loss has no upper bound until the repair ends.
        var positions = group.Positions;
        var lostUpTo = positions.Missing?.Cause == MissingCause.Repair ? double.PositiveInfinity : positions.AnyLossUpTo;
        var doubtful = changes.FindAll(IsDoubtful);
        changes.RemoveAll(IsDoubtful);
        foreach (var copied in doubtful) QuarantineResolution.SetDoubtedAside(group, copied, request.Via, Reason, staysWhole: true);

        bool IsDoubtful(CopiedChange copied)
        {
            if (copied.Change.Kind == ChangeKind.Delete || copied.Stamp.Version > request.SourceDamagedUpTo) return false;
            if (row.Current is { } current && (current.Base >= copied.Stamp || current.Has(copied.Stamp))) return false;
            return copied.Stamp.Version <= lostUpTo || purged?.WouldResurrect(row, copied) == true;
        }
    }

    /// <summary>Moves the doubtful changes of a row that the hub's copy lacks to the edge's quarantine. Returns whether there were any.</summary>
    /// <param name="isKnown">The hub had all of the row's changes.</param>
    public static bool QuarantineOnEdge(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep, PendingRow row, bool isKnown)
    {
        var (self, table, damagedUpTo) = (group.State.Self, row.Table, group.Positions.DamagedUpTo);
        if (damagedUpTo <= 0 || row.Current is not { } current) return false;
        if (sweep.Receipts.ContainsKey(row.Key) || GivenMarks.HasLocalWrite(group, row, request, receipt: 0)) return false;

        // No copy sends any other row to a hub.
        var isMarked = current.Latest.Origin == self && GivenMarks.Reaches(group, row, current.Latest);
        if (!isMarked && !request.Filter.Down[sweep.Range.Table].Matches(current)) return false;

        // The hub's vector also passes over writes that were never sent, and the edge may have no record of which those are.
        var passedUpTo = Math.Min(sweep.TakenUpTo, sweep.Vector.GetValueOrDefault(self));
        var mayBeUnsent = !isKnown && !sweep.IsGiven;

        // A write since the repair would take the restored values to the hub with it.
        var isPatchedSince = !isKnown && current.Latest.Version > damagedUpTo && current.Stamps.All(stamp => stamp.Version > damagedUpTo || IsPassed(stamp));
        var changes = RowChanges.Of(table.Name, row.Key, current);
        var newest = changes.Select(each => each.Stamp).Where(IsDoubtful).DefaultIfEmpty().Max();
        if (newest == default || EdgeResolution.IsOfSpreadTable(group, changes[0].Change)) return false;

        // The hub had the later changes too, so no stream would remove what is left of the row.
        if (isKnown) newest = current.Latest;
        Row? kept = null;
        foreach (var (change, stamp) in changes)
        {
            if (stamp > newest || change.Kind == ChangeKind.Delete) kept = RowMerge.Apply(kept, change, stamp, table.Expiry).Row;
            else QuarantineResolution.SetDoubtedAside(group, new CopiedChange(change, stamp), self, Reason, staysWhole: true);
        }

        group.Replace(row, kept);
        group.State.NoteUnlogged(table.Name);
        return true;

        bool IsPassed(Stamp stamp) => stamp.Version <= (stamp.Origin == self ? passedUpTo : sweep.Vector.GetValueOrDefault(stamp.Origin));

        bool IsDoubtful(Stamp stamp) => stamp.Version <= damagedUpTo
            && (isPatchedSince || stamp.Version <= request.SourceDamagedUpTo || (mayBeUnsent && stamp.Origin == self && IsPassed(stamp)));
    }

    /// <summary>Quarantines the changes that a hub's copy is about to remove from an edge's row, if the edge may have their last copy.</summary>
    public static void QuarantineIfLostByHub(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep, PendingRow row, Func<Stamp, bool> isRemoved)
    {
        var (self, lostUpTo) = (group.State.Self, UncheckedLoss(group, request));
        if (lostUpTo <= 0 || row.Current is not { } current || current.ExpiresAt <= group.Now) return;

        // A copy omits a row outside the filter even if the hub has it, and the filter may have excluded most of a table.
        if (!request.Filter.Down[sweep.Range.Table].Matches(current)) return;

        // Only a receipt for the put shows that the hub has moved the row. It may have received a patch after it had lost the rest.
        if (current.Base == new Stamp(sweep.Receipts.GetValueOrDefault(row.Key), self)) return;
        var removed = RowChanges.Of(row.Table.Name, row.Key, current).RemoveAll(each => each.Change.Kind == ChangeKind.Delete || !isRemoved(each.Stamp));
        if (!removed.Any(each => each.Stamp.Version <= lostUpTo)) return;
        foreach (var (change, stamp) in removed)
            QuarantineResolution.SetDoubtedAside(group, new CopiedChange(change, stamp), request.Via, LostByHubReason, staysWhole: true);
    }

    /// <summary>The hub's loss against which a finished copy has checked all rows of an edge. 0: there is none, or some rows are still unchecked.</summary>
    public static double LossCheckedBy(ReplicationPositions positions, CopyCursor copy)
    {
        if (copy is not { Purges.AnyLossUpTo: > 0 and var lostUpTo } || !ChecksAllRows(positions, copy)) return 0;

        // The edge has kept the rows that the hub's vector does not cover, and a later copy may remove them.
        var isCovered = positions.Through.Concat(positions.Seen).All(origin => Math.Min(origin.Value, lostUpTo) <= copy.Vector.GetValueOrDefault(origin.Key));
        return isCovered ? lostUpTo : 0;
    }

    /// <summary>Whether a hub's copy shows which rows it lacks, in all filtered tables of this edge.</summary>
    public static bool ChecksAllRows(ReplicationPositions positions, CopyCursor copy) => copy is { Since: null, ShowsDeletes: true }
        && positions.RowFilters.GetValueOrDefault(copy.Source) is { } filter && copy.Copied.Includes(TableFilter.Only(filter.Down.Keys));

    /// <summary>A change that another peer brings to a hub under repair was only lost.</summary>
    public static void OnCopied(CommitGroup group, in CopiedChange copied)
    {
        if (group.State.Quarantine.Transactions == 0 || group.Positions is not { Missing.Cause: MissingCause.Repair, RowFilters.IsEmpty: false }) return;
        var place = QuarantineCodec.DoubtedPlaceOf(copied.Change.Table, copied.Change.Key);
        group.Quarantine.Remove(group.Quarantine.KeyOf(copied.Stamp, place).Span);
    }

    /// <summary>A hub reports its loss forever. Without a limit, every copy would quarantine the old rows that were deleted since the last one.</summary>
    private static double UncheckedLoss(CommitGroup group, CommitRequest.FilteredRows request) =>
        request.SourceDamagedUpTo > group.Positions.Hubs.GetValueOrDefault(request.Via).CheckedLossUpTo ? request.SourceDamagedUpTo : 0;
}
