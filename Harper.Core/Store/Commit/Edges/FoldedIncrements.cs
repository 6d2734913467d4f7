using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// The two nodes settle in their own time, so a row may bring an addition that the value here holds already (rule 33). That is not so if the row also
/// brings a newer value to add to. A row without a base knows what it holds by its stamps.
/// </summary>
internal static class FoldedIncrements
{
    /// <returns>Whether any were left out. Among the rest, a new increment of the same amount would pass for the folded one.</returns>
    public static bool LeaveOut(CommitGroup group, List<CopiedChange> changes)
    {
        if (!changes.Exists(IsSettled)) return false;
        var table = group.State.FindRows(changes[0].Change.Table)!;
        if (group.Find(table, changes[0].Change.Key) is not { Current: { Alive: true } own } row || CounterWatermarks.Has(own)) return false;
        var theirs = EdgeResolution.Merged(table, null, changes);
        var summed = SettledSums.SummedHere(row, [.. changes]) ?? [];
        return changes.RemoveAll(copied => summed.Contains(copied.Stamp) || IsFolded(copied)) > 0;

        bool IsFolded(CopiedChange copied) => IsSettled(copied) && AddsToOwnValue(copied.Change) && !ListsOlder(copied)
            && !LateWrites.WatermarksDecide(group, row, copied.Stamp);

        // Increments are folded oldest first.
        bool ListsOlder(CopiedChange copied) => own.OpenAdds.Any(add => add.Stamp < copied.Stamp && copied.Change.Value.Shape.IndexOf(add.Name) >= 0);

        bool IsSettled(CopiedChange copied) => LateWrites.IsSettledIncrement(group, copied) && !CounterRuns.AreIn(copied.Change.Value);

        bool AddsToOwnValue(in Change patch)
        {
            for (var reader = new Values.RecordReader(patch.Value); reader.MoveNext();)
            {
                if (!Counter.TryReadAdd(reader.Value, out _)) continue;
                var (here, there) = (new AttributeStamps(own, 1).Of(reader.Name), new AttributeStamps(theirs, 1).Of(reader.Name));

                // An edge also settles without the increments that it misses while a row is outside its filter, or that a hub has rejected.
                var value = RowOverlay.Find(own.Value, reader.Name).Span;
                var isUnchanged = value.IsEmpty || (here == there && value.SequenceEqual(RowOverlay.Find(theirs.Value, reader.Name).Span));
                if (here >= there && !(isUnchanged && group.Positions.HasOnlySomeRows(table.Name))) return true;
            }

            return false;
        }
    }
}
