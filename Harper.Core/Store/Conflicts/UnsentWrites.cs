using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Conflicts;

/// <summary>
/// Records the writes of this node that lose to a node which will never receive them (rule 38). That node is below the log's floor, and its full copy
/// brings only the merged row. If it has copied the row earlier, both nodes record the conflict under the same id.
/// </summary>
internal static class UnsentWrites
{
    /// <param name="changes">Changes of the row that are about to be merged.</param>
    /// <param name="copy">Null unless they come in a full copy.</param>
    public static void BeforeMerge(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes, CopyCursor? copy)
    {
        if (!row.Table.Definition.HasLocalConstraints || row.Current is not { } here) return;
        var self = group.State.Self;
        var floor = group.Positions.Floor.GetValueOrDefault(self);
        if (floor <= group.Positions.SettledTo) return;

        // For each change whose origin needs a full copy: the version up to which it may have known the writes of this node.
        Dictionary<Stamp, double>? seenTo = null;
        foreach (var (_, stamp) in changes)
        {
            if (stamp.Origin == self || AgreedOrigin.Is(stamp.Origin)) continue;
            var seen = SeenBy(group, stamp.Origin, copy);

            // Judging the conflict takes a merge of its own, which most rows do not need.
            if (seen < floor && HasWriteAfter(here, self, seen)) (seenTo ??= [])[stamp] = seen;
        }

        if (seenTo is not null) Record(group, row, here, Merged(row.Table, here, changes), seenTo);
    }

    private static bool HasWriteAfter(Row row, NodeName origin, double version) =>
        row.Stamps.Any(stamp => stamp.Origin == origin && stamp.Version > version);

    private static double SeenBy(CommitGroup group, NodeName origin, CopyCursor? copy)
    {
        var positions = group.Positions;

        // A node that is no peer gets its changes through one.
        var confirmed = positions.Confirmed.TryGetValue(origin, out var direct) ? direct : positions.Confirmed.Values.DefaultIfEmpty().Max();
        var copied = copy?.Vector.GetValueOrDefault(group.State.Self) ?? 0;
        var elsewhere = Math.Max(positions.SettledTo, group.State.ConflictWatch.GivenBackTo);
        return Math.Max(elsewhere, Math.Max(confirmed, copied));
    }

    private static Row Merged(TableState table, Row row, ReadOnlySpan<CopiedChange> changes)
    {
        foreach (var copied in changes)
            if (!CounterWatermarks.IsWatermark(copied)) row = RowMerge.Apply(row, table.Present(copied.Change), copied.Stamp, table.Expiry).Row;
        return row;
    }

    private static void Record(CommitGroup group, PendingRow row, Row here, Row merged, Dictionary<Stamp, double> seenTo)
    {
        var table = row.Table.Definition;
        foreach (var (change, stamp) in RowChanges.Of(table.Name, row.Key, here))
        {
            // An update does not conflict with the insert below it.
            if (stamp.Origin != group.State.Self || stamp == merged.Base) continue;

            // An insert is recorded together with its updates, as the whole row.
            var isInsert = change.Kind == ChangeKind.Put;
            var own = isInsert ? change with { Value = Counter.Visible(here) } : change;
            if (ConflictRule.Of(table, merged, own, stamp, winner => seenTo.TryGetValue(winner, out var seen) && seen < stamp.Version) is not { } loss)
                continue;

            var lost = new ConflictSide(stamp, own.Kind, own.Kind == ChangeKind.Delete ? null : ConflictWatch.Kept(own.Value, group.Shapes));
            var won = new ConflictSide(loss.Winner, loss.WinnerKind, merged.Exists ? ConflictWatch.Kept(Counter.Visible(merged), group.Shapes) : null);
            group.Conflicts.Add(table.Id, new Conflict(group.State.Name, table.Name, row.Key, loss.Attributes, lost, won)
            {
                NoticedAt = group.Now,
                EndsAt = here.ExpiresAt is null || merged.ExpiresAt < here.ExpiresAt ? merged.ExpiresAt : here.ExpiresAt,
            });
            if (isInsert) return;
        }
    }
}
