using System.Buffers.Binary;
using Harper.Core.Conflicts;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>The steps by which a node removes what it had of a strict table before its records left, in their order.</summary>
internal enum ScrubStep
{
    /// <summary>Takes their changes out of a stretch of the log.</summary>
    Log,

    /// <summary>Removes conflicts, receipts and contents of blobs.</summary>
    Traces,

    /// <summary>Opens the store anew, which ends all snapshots and replaces the list of its files, in which keys stand.</summary>
    Reopen,

    /// <summary>Notes that the files are clean.</summary>
    Mark,

    /// <summary>Takes that note back.</summary>
    Unmark,
}

/// <summary>Carries out <see cref="CommitRequest.Scrub"/>, and keeps the mark that says that no old bytes of records outside are left in the store.</summary>
internal static class Scrubbing
{
    /// <summary>No table has this id.</summary>
    private const int Owner = int.MaxValue - 60;

    private const int StretchBytes = 2 << 20;

    public static CommitResult Resolve(CommitGroup group, CommitRequest.Scrub request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table) || table.Definition.Residency != request.Under)
            return new CommitResult.Rejected(CommitRejection.InvalidSchema, "the rule of the table has changed");
        switch (request.Step)
        {
            case ScrubStep.Log: return ScrubLog(group, table, request.After, request.UpTo);
            case ScrubStep.Traces when group.State.Blobs.References.AwaitsRows(table.TracesAskedAt ??= group.Now, group.Now):
                return new CommitResult.Rejected(CommitRejection.Overloaded, "the content of a blob waits for its record");
            case ScrubStep.Traces: RemoveTraces(group, table); break;
            case ScrubStep.Mark: Mark(group, table, group.Now); break;
            case ScrubStep.Unmark: group.Batch.Delete(Family.Index, KeyOf(table.Id)); break;
            case ScrubStep.Reopen when !group.State.IsReopened:
                return new CommitResult.Rejected(CommitRejection.Overloaded, "a long read keeps the store open");
        }

        return new CommitResult.Scrubbed(request.UpTo);
    }

    /// <summary>Follows a new rule. A table that begins with it has no old bytes but those of a dropped table of its name.</summary>
    public static void Follow(CommitGroup group, TableState table, TableDefinition? before)
    {
        var (state, signature) = (group.State, SignatureOf(group.State, table.Definition));
        if (before is not null)
        {
            if (SignatureOf(state, before) != signature) group.Batch.Delete(Family.Index, KeyOf(table.Id));
        }
        else if (signature != 0)
        {
            var earlier = state.ById.Values.Where(other => other.IsDropped && other.Name == table.Name).MaxBy(other => other.Id);
            if (earlier is null) Mark(group, table, 0);
            else if (MarkOf(state, earlier.Id) is { } mark && mark.Signature == signature) Mark(group, table, mark.Time);
        }
    }

    /// <summary>Since when the store has nothing of the table that belongs outside. 0: it never had; null: it may have.</summary>
    public static double? CleanSince(DatabaseState state, TableDefinition table)
    {
        var signature = SignatureOf(state, table);
        if (signature == 0) return 0;
        return MarkOf(state, table.Id) is { } mark && mark.Signature == signature ? mark.Time : null;
    }

    /// <summary>What a start under another shard or name must commit, or the marks would count again when the node gets the former one back.</summary>
    public static List<CommitRequest> AtStart(DatabaseState state) =>
    [
        .. state.Tables.Values.Select(table => table.Definition)
            .Where(table => table.IsStrict && MarkOf(state, table.Id) is { } mark && mark.Signature != SignatureOf(state, table))
            .Select(table => new CommitRequest.Scrub(table.Name, table.Residency!, ScrubStep.Unmark)),
    ];

    private static (ulong Signature, double Time)? MarkOf(DatabaseState state, int table)
    {
        var value = new ByteBuilder(16);
        if (!state.Store.TryGet(Family.Index, KeyOf(table), value)) return null;
        return (BinaryPrimitives.ReadUInt64BigEndian(value.Written), BinaryPrimitives.ReadDoubleBigEndian(value.Written[sizeof(ulong)..]));
    }

    private static ulong SignatureOf(DatabaseState state, TableDefinition table) => table.Residency?.Rule.OutsideOf(state.Self, state.Settings.Shard) ?? 0;

    private static byte[] KeyOf(int table) => [.. StoreKeys.Table(Owner), .. StoreKeys.Table(table)];

    private static void Mark(CommitGroup group, TableState table, double time)
    {
        Span<byte> value = stackalloc byte[sizeof(ulong) + sizeof(double)];
        BinaryPrimitives.WriteUInt64BigEndian(value, SignatureOf(group.State, table.Definition));
        BinaryPrimitives.WriteDoubleBigEndian(value[sizeof(ulong)..], time);
        group.Batch.Put(Family.Index, KeyOf(table.Id), value);
    }

    /// <summary>Entries keep their stamps and places, so that no origin gets a gap.</summary>
    private static CommitResult.Scrubbed ScrubLog(CommitGroup group, TableState table, double after, double upTo)
    {
        var state = group.State;

        // The store still shows the entries that this group has trimmed.
        if (group.Trimmed > 0) return new CommitResult.Scrubbed(after);
        using var cursor = state.Store.Cursor(Family.Log);
        var (start, read) = (new ByteBuilder(16), 0L);
        StoreKeys.Log(start, Math.BitIncrement(after), 0);
        for (cursor.Seek(start.Written); cursor.Valid && StoreKeys.PositionOf(cursor.Key) <= upTo; cursor.Next())
        {
            if (read >= StretchBytes) return new CommitResult.Scrubbed(after);
            after = StoreKeys.PositionOf(cursor.Key);
            var entry = LogEntryCodec.Read(after, LogEntries.Read(cursor), state.LogTable, state.Origins);
            read += entry.Bytes;
            var kept = entry.Changes.RemoveAll(logged => logged.Change.Table == table.Name && IsOutside(state, table, logged.Change));
            if (kept.Length < entry.Changes.Length) group.Relog(entry with { Changes = kept });
        }

        return new CommitResult.Scrubbed(upTo);
    }

    private static void RemoveTraces(CommitGroup group, TableState table)
    {
        var state = group.State;
        group.Conflicts.Forget([.. KeptConflicts.IdsOf(state.Store, table.Id)]);
        foreach (var life in state.ById.Values.Where(each => each.Name == table.Name))
            Receipts.RemoveOf(group, life.Id, key => IsOutside(state, table, new Change(table.Name, key, ChangeKind.Delete, default)));
        group.RemoveRange(Family.Index, Edges.GivenMarks.PrefixOf(table.Id));
        state.Blobs.References.Clean(state.Positions.Head);
        state.Blobs.DropAbandoned(group, idleMs: 60_000);
        table.TracesAskedAt = null;
    }

    /// <summary>Where an attribute decides, the rows tell: by now only those that belong here are left.</summary>
    private static bool IsOutside(DatabaseState state, TableState table, in Change change)
    {
        var rule = table.Definition.Residency!.Rule;
        if (rule.By is null) return !Border.PlaceOf(rule, change)!.Admits(state.Self, state.Settings.Shard);
        var key = new ByteBuilder(64);
        StoreKeys.Row(key, table.Id, change.Key.Span);
        return !state.Store.TryGet(Family.Rows, key.Written, new ByteBuilder(256));
    }
}
