using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.TransactionLog;

namespace Harper.Core.Edges;

/// <summary>
/// Once an edge has removed a row, its unsent writes to that row are only in its log. A full copy cannot send them after a trim, so the edge keeps them in
/// its own quarantine (rule 49).
/// </summary>
internal static class TrimmedWrites
{
    private const string Reason = "the row left this edge's filter, and the log was trimmed before a hub confirmed this write";

    /// <summary>The version above which this node's writes may have reached no hub. Infinite unless the node is an edge.</summary>
    public static double UnconfirmedAfter(CommitGroup group)
    {
        var positions = group.Positions;
        if (!positions.ReceivesFilteredRows) return double.PositiveInfinity;
        var confirmed = GivenMarks.ConfirmedByAnyHub(positions);

        // A repair forgets the confirmations, and raises the floor above the entries that they covered.
        var floor = positions.Floor.GetValueOrDefault(group.State.Self);
        return Math.Max(confirmed, Math.Max(floor, positions.SettledTo));
    }

    /// <param name="entry">An unconfirmed transaction of this edge that is being trimmed.</param>
    public static void QuarantineLost(CommitGroup group, LoggedTransaction entry)
    {
        // A write that was logged out of order has come back from a hub.
        if (double.IsNaN(entry.Previous)) return;
        foreach (var logged in entry.Changes)
        {
            var isWithheld = logged.Note is { } note && !note.Kind.HasFlag(RowNoteKind.Given);
            if (!logged.IsApplied || isWithheld || !group.Positions.HasOnlySomeRows(logged.Change.Table)) continue;
            if (group.State.FindRows(logged.Change.Table, entry.Stamp.Version) is not { } table) continue;

            // An increment that was summed early has left no stamp, so it would seem to be missing.
            var row = group.Find(table, logged.Change.Key);
            if (row.Current is { } current && Counter.IsFull(current)) continue;

            // The private tombstone of a row that the edge has moved out has the stamp of that write, but not its values.
            // Any other row may have entered the filter again, without the write.
            var copied = new CopiedChange(logged.Change, entry.Stamp);
            var isMovedOut = row.Current is { IsGoneHere: true } gone && gone.Base >= entry.Stamp && !table.Definition.IsThinned;
            if (isMovedOut) QuarantineResolution.SetDoubtedAside(group, copied, group.State.Self, Reason);
            else DoubtedChanges.SetAsideIfMissing(group, row, copied, group.State.Self, Reason);
        }
    }
}
