using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Decides where a row from another node of ours and the row here contradict each other (rule 34). Version 0.1.0 evicted a row by a tombstone with the row's
/// stamp, which later passed for a delete, and gave a row the time that each node's own schema said.
/// </summary>
internal static class RowHealing
{
    /// <summary>For each origin: the version up to which the rows of the table have taken all of its changes.</summary>
    public static ImmutableDictionary<NodeName, double> Taken(ReplicationPositions positions, long quarantined, TableName table) =>
        positions.Through.RemoveRange(positions.Through.Keys.Where(origin => !IsWhole(positions, quarantined, table, origin)));

    /// <summary>Clears away what would keep the first change from healing the row. False: that change is wrong, or was counted already.</summary>
    /// <param name="rest">The change, and those behind it.</param>
    /// <param name="theirs">What the other node had <see cref="Taken"/> before it read its row; null: it is not known.</param>
    public static bool Admit(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> rest, ImmutableDictionary<NodeName, double>? theirs)
    {
        var (change, stamp) = rest[0];
        if (change is { Kind: ChangeKind.Delete, ExpiresAt: not null }) return false;
        if (row.Current is not { } current) return true;
        if (current.IsGoneHere)
        {
            var last = LastWrite(OfOneRow(rest));
            if (!row.Table.Definition.IsThinned && (last.Stamp > current.Base || (last.Stamp == current.Base && !(last.Change.ExpiresAt <= group.Now))))
                group.Replace(row, null);
            return true;
        }

        var expires = row.Table.Expiry != default || current.ExpiresAt is not null;
        if (change.Kind == ChangeKind.Delete)
        {
            // A delete that this node had taken would be the base of the row, so the change with this stamp was none.
            var wouldBeBase = expires && current.Latest > stamp && HasTaken(group, row, stamp) && !MayRecoverLostWrites(group.Positions);
            return !current.Alive || !(current.Has(stamp) || wouldBeBase);
        }

        if (change.Kind == ChangeKind.Put && !current.Alive && stamp <= current.Base)
        {
            var wasNoDelete = expires && current.HasValues && theirs?.GetValueOrDefault(current.Base.Origin) >= current.Base.Version;
            foreach (ref readonly var copied in OfOneRow(rest)) wasNoDelete |= copied.Stamp == current.Base;
            if (wasNoDelete) group.Replace(row, current with { Base = default });
        }

        return true;
    }

    /// <summary>Whether the change has an addition that the value here holds already, because this node has settled before the other one (rule 33).</summary>
    /// <param name="own">The row before the other node's changes of it were merged.</param>
    public static bool IsAddedUp(CommitGroup group, PendingRow row, Row? own, in CopiedChange copied)
    {
        var stamp = copied.Stamp;
        if (IsBelowWatermarks(row, copied)) return true;
        if (copied.Change.Kind != ChangeKind.Patch || own is not { Alive: true } || own.Base != row.Current?.Base) return false;
        if (stamp.Version > Math.Min(group.Positions.SettledTo, group.Positions.Settled.GetValueOrDefault(stamp.Origin).Through)) return false;
        if (group.State.TakenSums.Contains((row.Table.Id, row.Key)) || CounterRuns.AreIn(copied.Change.Value)) return false;
        if (Edges.LateWrites.WatermarksDecide(group, row, stamp)) return false;

        // What edges may not write lies in the quarantine for long, so only this change counts here, and not whether anything lies there.
        return HasTaken(group, row, stamp, quarantined: 0) && !RepeatedChanges.IsSetAside(group, stamp) && !RepeatedChanges.IsSetAside(group, stamp, row)
            && MayHaveFolded(own, row.Table.Present(copied.Change), stamp);
    }

    /// <summary>Takes the other node's time for the same latest change if it is better founded, or else later. Returns whether the time moved.</summary>
    public static bool TakeTime(CommitGroup group, PendingRow row, in CopiedChange copied)
    {
        var change = copied.Change;
        if (change.Kind == ChangeKind.Delete || row.Current is not { HasValues: true } current) return false;
        var (here, there) = ((current.ExpirySource, current.ExpiresAt ?? ExpiryRule.Never), (change.ExpirySource, change.ExpiresAt ?? ExpiryRule.Never));
        if (there.CompareTo(here) <= 0 || current.Latest != copied.Stamp) return false;
        var healed = row.Table.Expiry.Follow(current.Expiring(change.ExpiresAt, change.ExpirySource));
        if (healed.ExpiresAt == current.ExpiresAt && healed.ExpirySource == current.ExpirySource) return false;
        group.Replace(row, DeviceEdit.KeepDeleted(healed with { IsEvicted = false }));
        return healed.ExpiresAt != current.ExpiresAt;
    }

    /// <summary>
    /// The vector also passes over increments that their origin had lost. A folded one leaves a value, and has moved its origin's watermark if there is one.
    /// </summary>
    private static bool MayHaveFolded(Row row, in Change patch, Stamp stamp)
    {
        var hasWatermark = CounterWatermarks.Covers(row, stamp with { Version = 0 });
        if (hasWatermark && !CounterWatermarks.Covers(row, stamp)) return false;
        for (var reader = new RecordReader(patch.Value); reader.MoveNext();)
        {
            if (Counter.TryReadAdd(reader.Value, out _) && !RowOverlay.Find(row.Value, reader.Name).IsEmpty) return true;
        }

        return false;
    }

    /// <summary>Watermarks follow the writes of a row, and have older stamps.</summary>
    private static CopiedChange LastWrite(ReadOnlySpan<CopiedChange> ofRow)
    {
        while (ofRow.Length > 1 && CounterWatermarks.IsWatermark(ofRow[^1])) ofRow = ofRow[..^1];
        return ofRow[^1];
    }

    private static bool IsBelowWatermarks(PendingRow row, in CopiedChange copied)
    {
        if (copied.Change.Kind != ChangeKind.Patch || !CounterWatermarks.Has(row.Current)) return false;
        var isCovered = false;
        for (var reader = new RecordReader(row.Table.Present(copied.Change).Value); reader.MoveNext();)
        {
            if (!Counter.TryReadAdd(reader.Value, out _)) continue;

            // A later assignment has replaced the increment of that counter, and its watermark too.
            if (CounterWatermarks.Covers(row.Current, copied.Stamp, reader.Name)) isCovered = true;
            else if (new AttributeStamps(row.Current!, 1).Of(reader.Name) <= copied.Stamp) return false;
        }

        return isCovered;
    }

    /// <summary>Whether the running copy follows a rollback, here or at its source. It may then bring writes that the vector has passed over.</summary>
    private static bool MayRecoverLostWrites(ReplicationPositions positions) =>
        positions.Copy is { } copy && PeerMarks.HasNewIncarnation(positions, copy.Source, copy.SourceIncarnation);

    private static bool HasTaken(CommitGroup group, PendingRow row, Stamp stamp, long? quarantined = null) =>
        group.Positions.Through.GetValueOrDefault(stamp.Origin) >= stamp.Version
        && IsWhole(group.Positions, quarantined ?? group.State.Quarantine.Transactions, SchemaRow.SubjectOf(row.Table.Name, row.Key), stamp.Origin);

    private static bool IsWhole(ReplicationPositions positions, long quarantined, TableName table, NodeName origin) =>
        quarantined == 0 && positions.Since is null && positions.CoveredOf(origin).Allows(table);

    /// <summary>The first changes, as far as they belong to one row.</summary>
    public static ReadOnlySpan<CopiedChange> OfOneRow(ReadOnlySpan<CopiedChange> changes)
    {
        var count = 1;
        while (count < changes.Length && changes[count].Change.Key == changes[0].Change.Key && changes[count].Change.Table == changes[0].Change.Table) count++;
        return changes[..count];
    }
}
