using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Keeps out of the batch what this node may not store of a strict table, whatever a client, a peer or another part of this node asks for.</summary>
internal static class BorderGuard
{
    /// <summary>The request without the changes of peers that belong outside. Their senders stay responsible for them.</summary>
    public static CommitRequest Sift(CommitGroup group, CommitRequest request) => request switch
    {
        CommitRequest.Remote remote => remote with { Transaction = Sift(group, remote.Transaction) },
        CommitRequest.Quarantine { Kinds.IsDefault: false } held => held with
        {
            Transaction = Sift(group, held.Transaction),
            Kinds = [.. held.Kinds.Zip(held.Transaction.Changes).Where(each => Admits(group, each.Second)).Select(each => each.First)],
        },
        CommitRequest.Quarantine held => held with { Transaction = Sift(group, held.Transaction) },
        CommitRequest.Held { Transaction: var (entry, _) } held when Sift(group, entry.Transaction) is var kept && !ReferenceEquals(kept, entry.Transaction) =>
            held with { Transaction = new HeldTransaction(entry with { Transaction = kept }, false) },
        CommitRequest.CopyChunk chunk => chunk with { Changes = Sift(group, chunk.Changes) },
        CommitRequest.BlobRows rows => rows with { Changes = Sift(group, rows.Changes) },
        CommitRequest.MergeRows rows => rows with { Changes = Sift(group, rows.Changes) },
        _ => request,
    };

    public static Transaction Sift(CommitGroup group, Transaction transaction) =>
        transaction.Changes.RemoveAll(change => !Admits(group, change)) is var kept && kept.Length == transaction.Changes.Length
            ? transaction
            : transaction with { Changes = kept };

    /// <summary>Refuses what would travel past the border of a strict table, wherever it is taken.</summary>
    public static CommitResult.Rejected? Refuse(CommitGroup group, TableDefinition table, CommitRequest.Local request, in LocalWrite write)
    {
        if (Border.Refusal(table, request.Holders, write) is { } refusal) return new(CommitRejection.InvalidValue, refusal);

        // The streams follow the layout, which follows the rule a moment later.
        if (!Border.IsLaidOut(table)) return Outside(group, table);
        return write.Mode == WriteMode.Publish && !Admits(group, new Change(write.Table, write.Key, ChangeKind.Message, write.Value))
            ? Outside(group, table)
            : null;
    }

    /// <summary>Refuses a write of this node's own unless its record is inside afterwards. A delete counts by the record before it.</summary>
    public static CommitResult.Rejected? Refuse(CommitGroup group, PendingRow row, in Change change, TransactionChanges earlier)
    {
        var (table, state) = (row.Table.Definition, group.State);
        var rule = table.Residency!.Rule;
        var place = Border.PlaceOf(rule, change);
        if (place is null && earlier.Of(row) is { Kind: not ChangeKind.Delete }) return null;
        if (place is null && row.Current is { } current) place = Border.PlaceOf(rule, row.Key, current, out _);
        return !state.Settings.GuardsBorders || place?.Admits(state.Self, state.Settings.Shard) == true ? null : Outside(group, table);
    }

    /// <summary>
    /// Takes back the rows that the request has brought here although they belong outside, such as one that was borrowed for a skipped write.
    /// </summary>
    public static void TakeBack(CommitGroup group, CommitRequest request)
    {
        // These requests only take something away from what is stored already.
        if (request is CommitRequest.Evict or CommitRequest.Settle or CommitRequest.ReleaseValues or CommitRequest.Schema or CommitRequest.SweepPassing) return;

        // The sender answers for a row without a place.
        var (state, isSent) = (group.State, request is CommitRequest.Remote or CommitRequest.TakeRows { From: not null });
        group.UndoRows((row, before) => row.Table.Definition is { IsStrict: true, Residency.Rule: var rule } && row.Current is { } now
            && !Border.MayStore(rule, state.Self, state.Settings.Shard, row.Key, now, before is not null || isSent || row.Transaction != 0));
    }

    private static CommitResult.Rejected Outside(CommitGroup group, TableDefinition table) =>
        new(CommitRejection.Overloaded, Border.Outside(table.Name, group.State.Self)) { Case = Operations.WriteCase.Replan };

    private static ImmutableArray<CopiedChange> Sift(CommitGroup group, ImmutableArray<CopiedChange> rows)
    {
        // A patch does not tell its place, so it goes with the other changes of its row.
        HashSet<(TableName, RecordKey)> outside = [.. rows.Where(row => !Admits(group, row.Change)).Select(row => (row.Change.Table, row.Change.Key))];
        return outside.Count == 0 ? rows : rows.RemoveAll(row => outside.Contains((row.Change.Table, row.Change.Key)));
    }

    /// <summary>A change that does not tell its place may come before its record does, so it is taken by every node that is in some place.</summary>
    private static bool Admits(CommitGroup group, in Change change)
    {
        var state = group.State;
        if (DefinitionOf(state, change.Table) is not { IsStrict: true, Residency.Rule: var rule }) return true;
        if (change.Kind == ChangeKind.Message && !Message.Of(change.Value).IsNote) return false;
        return Border.PlaceOf(rule, change)?.Admits(state.Self, state.Settings.Shard) ?? Border.IsInAnyPlace(rule, state.Self, state.Settings.Shard);
    }

    private static TableDefinition? DefinitionOf(DatabaseState state, TableName name) =>
        (state.Tables.GetValueOrDefault(name) ?? state.Dropped.GetValueOrDefault(name))?.Definition;
}
