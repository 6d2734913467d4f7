using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Edges;

/// <summary>
/// Keeps and revises what a hub has refused of its edges (rule 51). Each hub judges by its own rows, which may be behind those of another. So a refusal ends
/// when another hub has taken the change, or when an older change arrives after which it would have been taken.
/// </summary>
internal static class EdgeRefusals
{
    /// <summary>Stored entries of the quarantine have no kind, so these words tell a refusal from a change that cannot be read.</summary>
    private const string Because = "may write only records of";

    /// <summary>A change of a row enters the quarantine at the end of the group, because the rest of the group could not find it there.</summary>
    public static void Add(CommitGroup group, RowFilter filter, in CopiedChange copied)
    {
        if (copied.Change.Kind == ChangeKind.Message)
        {
            SetAside(group, filter, copied);
            return;
        }

        var refused = group.Refused ??= [];
        refused.Add((filter, copied));
        group.OnUndo(() => refused.RemoveAt(refused.Count - 1));
    }

    /// <summary>Merges what a peer has taken of a transaction of an edge that is here already. Returns whether a row has changed.</summary>
    public static bool TakeFromPeer(CommitGroup group, CommitRequest.Remote request)
    {
        var (transaction, stamp) = (request.Transaction, request.Transaction.Stamp);
        if (request.Rows is not null || group.Positions.FilterOfEdge(stamp.Origin) is not { } filter || RepeatedChanges.IsSetAside(group, stamp)) return false;
        var lacking = transaction.Changes.RemoveAll(change => change.Kind == ChangeKind.Message || !filter.Limits(change.Table, toEdge: false)
            || !group.State.Tables.TryGetValue(change.Table, out var table)
            || (Routing.SpreadFilter.Applies(table.Definition) ? !Withdraw(group, change, stamp) : group.Find(table, change.Key).Current?.Has(stamp) == true));
        if (lacking.IsEmpty) return false;

        // A keeper may have brought the row first, but the peers that have read past the refusal hear of the change only from this log.
        var isSpread = lacking.Any(change => EdgeResolution.IsOfSpreadTable(group, change));
        if (RemoteResolution.Apply(group, transaction with { Changes = lacking }, RemoteResolution.Unordered, isSpread ? null : request)) return true;
        if (isSpread) group.Log(stamp, RemoteResolution.Unordered, transaction.User, [.. lacking.Select(Logged)]);
        return isSpread;

        LoggedChange Logged(Change change) => new(change, IsStub: false, TransactionChanges.HeldOf(group, change));
    }

    /// <summary>Comes after the last request of a group.</summary>
    public static void Revise(CommitGroup group)
    {
        // The store still shows the entries that this group has removed.
        if (group.Logged.Count > 0 && group.QuarantineBefore.Transactions is > 0 and var kept && group.State.Quarantine.Transactions >= kept)
            ReviseStored(group);
        foreach (var (filter, copied) in group.Refused?.DistinctBy(each => (each.Copied.Stamp, each.Copied.Change.Table, each.Copied.Change.Key)) ?? [])
            if (!Ends(group, filter, copied)) SetAside(group, filter, copied);
    }

    /// <summary>Ends the refusal of a change. A hub may lack the row of a spread table, so only that refusal tells that it lacks the change.</summary>
    /// <returns>False: there is no such refusal.</returns>
    private static bool Withdraw(CommitGroup group, Change change, Stamp stamp)
    {
        if (group.Refused is { } refused && refused.FindIndex(each => IsSame(each.Copied.Change) && each.Copied.Stamp == stamp) is >= 0 and var at)
        {
            var withdrawn = refused[at];
            refused.RemoveAt(at);
            group.OnUndo(() => refused.Insert(at, withdrawn));
            return true;
        }

        if (group.State.Quarantine.Transactions == 0) return false;
        var (key, value) = (new ByteBuilder(32), new ByteBuilder(256));
        QuarantineCodec.WriteKey(key, stamp, group.State.Origins, change.Key);

        // The store still shows the entry when the change comes from two peers in one group.
        if (!group.State.Store.TryGet(Family.Quarantine, key.Written, value) || group.Logged.Any(HasTaken)
            || QuarantineCodec.Read(value.Written).Entry is not { ReleaseAt: null } entry || !entry.Transaction.Changes.All(IsSame))
            return false;
        group.Batch.Delete(Family.Quarantine, key.Written);
        QuarantineResolution.Count(group, -1, -value.Length);
        return true;

        bool IsSame(Change other) => other.Table == change.Table && other.Key == change.Key;

        bool HasTaken(LoggedTransaction logged) => logged.Stamp == stamp && logged.Changes.Any(each => IsSame(each.Change));
    }

    /// <summary>Only a change that is not newer than a refused one can end its refusal, so most groups read no entry.</summary>
    private static void ReviseStored(CommitGroup group)
    {
        using var cursor = group.State.Store.Cursor(Family.Quarantine);
        var oldest = new ByteBuilder(8).Double(group.Logged.Min(entry => entry.Stamp.Version));
        HashSet<Keys.RecordKey>? changed = null;
        for (cursor.Seek(oldest.Written); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
        {
            changed ??= [.. group.Touched.Where(row => row.Changed).Select(row => row.Key)];
            if (!changed.Contains(QuarantineCodec.RowOf(cursor.Key))) continue;
            if (QuarantineCodec.Read(cursor.Value).Entry is not { ReleaseAt: null, Transaction: { Changes: [var change], Stamp: var stamp } } entry) continue;
            if (!entry.Reason.Contains(Because, StringComparison.Ordinal) || group.Positions.FilterOfEdge(stamp.Origin) is not { } filter) continue;
            if (!Ends(group, filter, new CopiedChange(change, stamp))) continue;
            group.Batch.Delete(Family.Quarantine, cursor.Key);
            QuarantineResolution.Count(group, -1, -cursor.Value.Length);
        }
    }

    /// <summary>The contents of blobs are not kept with a refused change, so only another hub can bring such a one.</summary>
    private static bool Ends(CommitGroup group, RowFilter filter, CopiedChange copied)
    {
        var (change, stamp) = copied;
        if (EdgeResolution.IsOfSpreadTable(group, change)) return false;
        if (!group.State.Tables.TryGetValue(change.Table, out var table) || group.Find(table, change.Key) is not { Changed: true, Current: { } row })
            return false;
        if (row.Has(stamp)) return true;
        if (filter.ConditionOf(change.Table, toEdge: false) is not { } condition || condition.DecidedBy(row) > stamp) return false;
        if (BlobValue.Files(change.Value) is not null || !EdgeResolution.HubTakes(condition, table, row, [copied], group.Now)) return false;
        return RemoteResolution.Apply(group, new Transaction(stamp, null, [change]), RemoteResolution.Unordered);
    }

    private static void SetAside(CommitGroup group, RowFilter filter, in CopiedChange copied) => QuarantineResolution.SetRefusedAside(
        group, copied, filter.Edge, $"{filter.Edge} {Because} '{copied.Change.Table}' whose {filter.ConditionOf(copied.Change.Table, toEdge: false)}");
}
