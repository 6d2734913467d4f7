using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Takes and drops whole rows of routed tables, and notes what their keepers must look at. No change is new, so none is logged.</summary>
internal static class HandOverResolution
{
    /// <summary>With more adds of its own, a node sums them. With more adds in all, it fetches the sums of the others.</summary>
    private const int OwnAdds = 32, AllAdds = Counter.MaxAdds;

    public static CommitResult Take(CommitGroup group, CommitRequest.TakeRows request)
    {
        var (done, changed, arrived) = (new bool[request.Rows.Length], 0, ImmutableHashSet.CreateBuilder<int>());
        if (request.AreNews) group.State.NoteUnlogged(request.Table);
        if (!group.State.Tables.TryGetValue(request.Table, out var table) || !request.Under.Equals(table.Definition.Routing?.Layout)) return Kept(done, 0);
        for (var i = 0; i < done.Length; i++)
        {
            var (key, given) = request.Rows[i];

            // A row from the future must not carry the clock along (rule 8). Its node offers it again.
            if (given.IsGoneHere || given.Latest.Version > group.Now + group.State.Settings.MaxClockAheadMs) continue;
            var row = group.Find(table, key);
            if (request.From is { } source) given = PurgedRows.WithoutPurged(group, source, row, given);
            if (given is null)
            {
                done[i] = true;
                continue;
            }

            var before = row.Current;
            var united = RowUnion.Of(before is null ? null : CounterSums.ToUnite(before, table.Definition), given, table.Expiry);

            // The sender chooses the replicas of a record or tombstone without a place.
            var isChosen = request.From is not null;
            done[i] = RowPlace.Includes(request.Under, group.State.Self, key, united, hasKey: before is not null || isChosen);
            if (!done[i] && before is { IsPassing: true } && request.Under.IsScattered && request.Under.Holds(group.State.Self, key, given))
            {
                // A write of this node has moved the row away. The sender would offer its older row forever unless it can see that write.
                group.Replace(row, before with { IsPassing = false });
            }
            else if (!done[i] && before is { IsPassing: true } && united.Latest == before.Latest && !request.Under.IsStrict)
            {
                // A passing row takes the sums of its counters, and stays a passing row.
                group.Replace(row, united);
                row.Current = united with { IsPassing = true };
            }

            if (!done[i] || (ReferenceEquals(united, before) && !before.IsPassing)) continue;
            Learn(group, table, key, united);
            NoteWish(table.Keeping, united);
            table.Keeping.Lists.Note(request.Under, group.State.Self, key, united);
            group.Replace(row, united);
            group.State.ConflictWatch.OnLent(table.Id, given);
            group.Head = Math.Max(group.Head, united.Latest.Version);
            if (request.From is { } sender && table.Definition.Routing.IsAttached(sender)) LogHandedOver(group, table, key, given.LastWriteOf(sender));
            changed++;
            if (request.Under.IsScattered && united.HasValues
                && (before is null or { IsPassing: true } || before.Base != united.Base || !request.Under.Holds(group.State.Self, key, before))) arrived.Add(i);
            if ((arrived.Contains(i) || RoutedShare.Moves(request.Under, key, before, united)) && request.Under.IndexOf(group.State.Self) >= 0)
                table.Keeping.Arrivals.NoteTaken(key);
        }

        ResidencyResolution.Sync(group);
        return Kept(done, changed) with { Arrived = arrived.ToImmutable() };
    }

    public static CommitResult Drop(CommitGroup group, CommitRequest.DropRows request)
    {
        var (done, dropped) = (new bool[request.Rows.Length], 0);
        if (!group.State.Tables.TryGetValue(request.Table, out var table) || table.Definition.Routing is not { Filters: true, Layout: var layout } routing
            || (layout.Id, routing.Since) != (request.Under.Layout.Id, request.Under.Since)) return Kept(done, 0);
        for (var i = 0; i < done.Length; i++)
        {
            var (key, fingerprint) = request.Rows[i];
            var row = group.Find(table, key);
            if (row.Current is not { } current) done[i] = true;
            else if (!layout.IsScattered && !request.WereDeleted && layout.Holds(group.State.Self, key, current)) continue;
            else if (RowUnion.Fingerprint(current) == fingerprint)
            {
                if (request.Withholds && !WithheldRecords.TryKeep(group, table, key, current)) continue;
                group.Replace(row, null);
                (done[i], dropped) = (true, dropped + 1);
            }
            else if (current.IsPassing) done[i] = true;

            // In a scattered table the log brings every row to the slow path again that changes where it is not held.
            else if (layout.IsScattered) done[i] = request.ReadAt is not null && current.HasValues && !layout.Holds(group.State.Self, key, current);
            else if (table.Keeping.StrayAt <= request.ReadAt && IsOwnWrite(current))
            {
                // A row that this node keeps writing is never unchanged. Only those writes are new in it, so it may go with them.
                group.Replace(row, current);
                row.Current = current with { IsPassing = true };
            }
        }

        return Kept(done, dropped);

        bool IsOwnWrite(Row row) => row.Latest.Origin == group.State.Self && row.Latest.Version > request.ReadAt && row.Latest.Version > routing.Since;
    }

    public static CommitResult Store(CommitGroup group, CommitRequest.StoreCursor request)
    {
        if (group.State.Tables.TryGetValue(request.Table, out var table) && table.Definition.Routing is { } routing && request.Cursor.IsOf(routing))
            group.Batch.Put(Family.Index, KeeperCursor.KeyOf(table.Id), request.Cursor.Write().Span);
        return new CommitResult.Maintained(0);
    }

    /// <summary>Called with each change that a row of a routed table has taken.</summary>
    public static void OnApplied(CommitGroup group, PendingRow row, Row next, Stamp stamp)
    {
        var (self, notes, own) = (group.State.Self, row.Table.Keeping, 0);
        if (stamp.Origin != self && !row.Table.Definition.Routing!.Layout.Holds(self, row.Key, next))
            notes.StrayAt = Math.Max(group.NextVersion, stamp.Version);
        if (Referral.Is(next.Value)) notes.HasReferrals = true;
        if (stamp.Origin != self) NoteWish(notes, next);
        notes.Lists.Note(row.Table.Definition.Routing!.Layout, self, row.Key, next);
        if (next.Adds.Length <= OwnAdds) return;
        for (var i = 0; i < next.Adds.Length && own <= OwnAdds && stamp.Origin == self; i++)
            if (next.Adds[i] is { IsSum: false } add && add.Stamp.Origin == self) own++;
        if (own > OwnAdds || next.Adds.Length > AllAdds) notes.NoteCrowded(row.Key);
    }

    /// <summary>Called when a table becomes routed. Only rows with open adds are looked at.</summary>
    public static void Begin(CommitGroup group, TableState table)
    {
        (table.Keeping.HasReferrals, table.Keeping.Wished) = (false, 0);

        // A backup from before may have records whose tombstones went while every node had every row (rule 47).
        if (group.Positions.SettledTo > 0) ForgottenRows.Raise(group.State.Store, group.Batch, table.Id, group.Positions.SettledTo);
        var stored = MaintenanceResolution.Due(group, table, StoreKeys.SettleAttribute, double.PositiveInfinity, int.MaxValue);
        foreach (var key in stored.Concat(group.Touched.Where(row => row.Table == table).Select(row => row.Key)).ToList())
        {
            var row = group.Find(table, key);
            if (row.Current is { } current && CounterSums.WithoutAddsToMarks(current) is var next && !ReferenceEquals(next, current)) group.Replace(row, next);
        }
    }

    /// <summary>The values of a dropped attribute stay in their rows, so a row that only moves must not bring the attribute back.</summary>
    public static void Learn(CommitGroup group, TableState table, RecordKey key, Row row)
    {
        ImmutableArray<string>.Builder? added = null;
        DynamicAttributes.Add(group, table, new Change(table.Name, key, ChangeKind.Put, row.Value), ref added, IsDropped);

        bool IsDropped(string name) => table.Stored.FindDropped(name) is { } dropped && new AttributeStamps(row, 1).Of(name).Version <= dropped.Life.At;
    }

    /// <summary>An attached node may be lost before its change reaches any log. This entry has the keeper give the row to the other replicas.</summary>
    private static void LogHandedOver(CommitGroup group, TableState table, RecordKey key, Stamp written)
    {
        if (written == default || written.Version <= group.Positions.Through.GetValueOrDefault(written.Origin)) return;
        var named = new Change(table.Name, key, ChangeKind.Patch, Values.EncodedRecord.Empty);
        group.Log(written, RemoteResolution.Unordered, null, [TransactionChanges.Stub(named)]);
    }

    private static CommitResult.Kept Kept(bool[] done, int changed) => new([.. done], changed);

    /// <summary>The wish of an attached node shows only in its row, which may be handed over before the change comes.</summary>
    private static void NoteWish(KeeperNotes notes, Row row)
    {
        if (Placement.WishedBy(row.Value) is { } wish) notes.Wished = TableRouting.Fewest(notes.Wished, wish.Fewest);
    }
}
