using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Keeps the store small: removes expired rows, settled tombstones and the old end of the log, and folds counters. None of this is logged.</summary>
internal static class MaintenanceResolution
{
    /// <summary>
    /// One request touches at most this much of the log or <see cref="MaxSettledRows"/> rows, because other requests wait meanwhile. Callers ask again until
    /// nothing is left.
    /// </summary>
    private const long MaxTrimBytes = 64L << 20;

    private const int MaxSettledRows = 10_000;

    /// <summary>Takes expired rows out of the count and the indexes. <see cref="Settle"/> removes what is left of them.</summary>
    public static CommitResult Evict(CommitGroup group, CommitRequest.Evict request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table)) return new CommitResult.Maintained(0);
        var (now, grace) = (Math.Min(group.Now, request.ClusterTime), Eviction.GraceMs(table));
        var evicted = 0L;
        foreach (var key in Due(group, table, StoreKeys.ExpiryAttribute, now - grace, request.MaxRows))
        {
            var row = group.Find(table, key);
            if (row.Current is not { Exists: true } current || !(current.ExpiresAt + grace <= now)) continue;
            group.Replace(row, Eviction.Evict(group, table, current));
            evicted++;
        }

        return new CommitResult.Maintained(evicted);
    }

    /// <summary>Deletes rows on this node only, and marks the table as thinned.</summary>
    public static CommitResult DeleteHere(CommitGroup group, CommitRequest.DeleteHere request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table)) return new CommitResult.Maintained(0);
        if (table.Definition.Refuses(TableFeature.LocalDelete) is { } refusal) return new CommitResult.Rejected(CommitRejection.InvalidSchema, refusal);
        var deleted = 0L;
        foreach (var (key, stamp) in request.Rows)
        {
            var row = group.Find(table, key);
            if (row.Current is not { Exists: true } current || current.Latest != stamp) continue;

            // The row is treated as if it had expired now. Its tombstone only stops the change that made the row from bringing it back; peers are not told of
            // it.
            group.Replace(row, new Row(stamp, false, EncodedRecord.Empty, [], [], group.Now));
            deleted++;
        }

        if (deleted > 0) UnloggedChange.Note(group, table.Name, isDelete: true);
        if (deleted > 0) group.State.NoteUnlogged(table.Name);
        if (deleted > 0 && !table.Definition.IsThinned)
            TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { IsThinned = true } });
        return new CommitResult.Maintained(deleted);
    }

    /// <summary>Removes tombstones and evicted rows, and folds counters, as far as every member has confirmed them (rules 4, 10, 25).</summary>
    public static CommitResult Settle(CommitGroup group, CommitRequest.Settle request)
    {
        // Peers claim only a node's own writes. Without one, a hub that is rolled back together with a leaf would not notice (rule 16).
        var (through, before) = (group.Positions.Through, group.Positions.Settled);
        var hasRelayed = request.Leaves.Any(leaf => through.GetValueOrDefault(leaf) > before.GetValueOrDefault(leaf).Through);
        RepeatedChanges.OnSettled(group, request.UpTo);
        if (hasRelayed && group.Positions is { SetBackAt: null, Copy: null }) PositionResolution.MarkAgainstRollback(group);
        if (group.Positions is { SeededAt: not null, Confirmed.IsEmpty: false, Copy: null }) group.Positions = group.Positions with { SeededAt = null };
        var settled = 0L;
        var quietTo = Math.Max(request.UpTo, request.QuietTo);
        foreach (var table in group.State.Tables.Values)
        {
            // Tombstones of node records stay, because a node that was away learns from them that it was removed.
            if (group.State.Name.IsSystem && table.Definition.Name == SystemTables.Nodes) continue;
            settled += table.Rules.Settle(group, table, request.UpTo, quietTo, (int)(MaxSettledRows - settled));
            if (settled >= MaxSettledRows) break;
        }

        return new CommitResult.Maintained(settled);
    }

    /// <summary>Removes the old end of the log, and raises the floor to cover what is no longer there (rule 13).</summary>
    public static CommitResult Trim(CommitGroup group, CommitRequest.TrimLog request)
    {
        group.State.Blobs.References.Clean(request.UpTo);
        group.State.Blobs.DropAbandoned(group);
        RepeatedChanges.OnTrimmed(group, request.UpTo);
        using var cursor = group.State.Store.Cursor(Family.Log);
        var floor = group.Positions.Floor;
        var trimmed = 0L;
        var bytes = 0L;
        var checkedRows = 0;
        var unconfirmedAfter = Edges.TrimmedWrites.UnconfirmedAfter(group);
        byte[]? end = null;
        var start = new ByteBuilder(8);
        StoreKeys.Log(start, group.Trimmed > 0 ? Math.BitIncrement(group.Trimmed) : 0, 0);
        for (cursor.Seek(start.Written); cursor.Valid && bytes < MaxTrimBytes && checkedRows < MaxSettledRows; cursor.Next())
        {
            if (!StoreKeys.IsFirstPart(cursor.Key)) continue;
            if (StoreKeys.PositionOf(cursor.Key) > request.UpTo) break;
            var stamp = LogEntryCodec.ReadStamp(LogEntries.Beginning(cursor.Value, out var length), group.State.Origins);
            if (floor.GetValueOrDefault(stamp.Origin) < stamp.Version) floor = floor.SetItem(stamp.Origin, stamp.Version);
            bytes += length;
            trimmed++;
            end = cursor.Key.ToArray();
            if (stamp.Origin != group.State.Self || stamp.Version <= unconfirmedAfter) continue;
            var entry = LogEntryCodec.Read(StoreKeys.PositionOf(end), LogEntries.Read(cursor), group.State.LogTable, group.State.Origins);
            Edges.TrimmedWrites.QuarantineLost(group, entry);
            checkedRows += entry.Changes.Length;
        }

        if (end is null) return new CommitResult.Maintained(0);
        group.Batch.DeleteRange(Family.Log, start.Written, StoreKeys.After(end));
        group.Trimmed = StoreKeys.PositionOf(end);
        group.State.LogBytes -= bytes;
        Journal.RowJournal.OnTrimmed(group, group.Trimmed);
        group.Positions = group.Positions with { Floor = floor, TrimmedTo = group.Positions.RowFilters.IsEmpty ? 0 : group.Trimmed };
        return new CommitResult.Maintained(trimmed);
    }

    public static List<RecordKey> Due(CommitGroup group, TableState table, ushort attribute, double upTo, int max, Predicate<RecordKey>? waits = null)
    {
        var due = new List<RecordKey>();
        var prefix = StoreKeys.Attribute(table.Id, attribute);
        using var cursor = group.State.Store.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix); due.Count < max && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (StoreKeys.TimeOf(cursor.Key) > upTo) break;
            var key = new RecordKey(StoreKeys.KeyOfTimed(cursor.Key).ToArray());
            if (waits?.Invoke(key) != true) due.Add(key);
        }

        return due;
    }
}
