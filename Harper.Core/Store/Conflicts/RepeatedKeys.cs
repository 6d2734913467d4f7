using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Conflicts;

/// <summary>
/// Records the overwritten row when a node whose disk was rolled back has generated a key twice (ADR 71). <see cref="ConflictWatch"/> cannot,
/// because it assumes that a node knows its own earlier writes. Both methods run before the merge.
/// </summary>
internal static class RepeatedKeys
{
    /// <summary>The origin of an insert had no such row, although it has put the one that is here.</summary>
    public static void OnStreamed(CommitGroup group, PendingRow row, in Change change, Stamp stamp)
    {
        if (change.Operation != OriginatingOperation.Insert || !IsSecondPut(row, change, stamp) || stamp < row.Current!.Base) return;
        Record(group, row, [new CopiedChange(change, stamp)]);
    }

    /// <summary>A copy does not tell an insert from a replacement, so it counts only while the origin recovers from a rollback.</summary>
    /// <param name="changes">The changes of one row.</param>
    public static void OnCopied(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes, CopyCursor? copy)
    {
        var ((change, stamp), positions) = (changes[0], group.Positions);
        if (copy is null || !IsSecondPut(row, change, stamp)) return;
        var isAfterRollback = stamp < row.Current!.Base
            ? stamp.Origin == group.State.Self && PeerMarks.MissesOwn(positions, stamp.Origin) && !PositionResolution.Wrote(group, stamp.Version)
            : stamp.Origin == copy.Source && positions.PeerIncarnations.TryGetValue(copy.Source, out var known)
                && known != copy.SourceIncarnation && known != Incarnations.Void;
        if (isAfterRollback) Record(group, row, changes);
    }

    private static bool IsSecondPut(PendingRow row, in Change change, Stamp stamp) =>
        change.Kind == ChangeKind.Put && row is { Current: { Alive: true, ExpiresAt: null } here, Table.Definition: { HasLocalConstraints: true } table }
        && here.Base.Origin == stamp.Origin && here.Base != stamp && !AgreedOrigin.Is(stamp.Origin)
        && table.Declaration!.Find(table.PrimaryKey) is { MayDraw: true };

    /// <summary>Even rows with equal values are two rows, since nobody chose their key.</summary>
    private static void Record(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        var (table, here) = (row.Table.Definition, row.Current!);
        var received = new Row(changes[0].Stamp, Alive: true, row.Table.Present(changes[0].Change).Value, [], [], null);
        foreach (var later in changes[1..])
        {
            if (CounterWatermarks.IsWatermark(later)) continue;
            received = RowMerge.Apply(received, row.Table.Present(later.Change), later.Stamp, expirationMs: null).Row;
        }

        var (lost, won) = here.Base < received.Base ? (here, received) : (received, here);
        var columns = lost.Value.Shape.Names.RemoveAll(name => !ConflictRule.IsWritten(table, name));
        group.Conflicts.Add(table.Id, new Conflict(group.State.Name, table.Name, row.Key, columns, SideOf(lost), SideOf(won)) { NoticedAt = group.Now });

        ConflictSide SideOf(Row one) => new(one.Base, ChangeKind.Put, ConflictWatch.Kept(Counter.Visible(one), group.Shapes));
    }
}
