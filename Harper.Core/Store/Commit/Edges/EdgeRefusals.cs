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

    /// <summary>A change of a row enters the quarantine at the end of the group, because the rest of the group may yet end its refusal.</summary>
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
        if (request.Rows is not null || group.Positions.FilterOfEdge(stamp.Origin) is not { } filter) return false;
        if (RepeatedChanges.IsSetAside(group, stamp))
        {
            QuarantineResolution.AddToDeferred(group, transaction);
            return false;
        }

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
        if (group.Logged.Count > 0 && group.QuarantineBefore.Transactions > 0) ReviseStored(group);
        foreach (var (filter, copied) in group.Refused?.DistinctBy(each => (each.Copied.Stamp, each.Copied.Change.Table, each.Copied.Change.Key)) ?? [])
            if (!Ends(group, filter, copied, mayBeSettled: false)) SetAside(group, filter, copied);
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

        return group.State.Quarantine.Transactions > 0 && group.Quarantine.Find(stamp, change.Table, change.Key) is (var key, { ReleaseAt: null })
            && group.Quarantine.Remove(key.Span);

        bool IsSame(Change other) => other.Table == change.Table && other.Key == change.Key;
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
            if (!changed.Contains(QuarantineCodec.RowOf(cursor.Key)) || group.Quarantine.IsChanged(cursor.Key)) continue;
            if (QuarantineCodec.Read(cursor.Value).Entry is not { ReleaseAt: null, Transaction: { Changes: [var change], Stamp: var stamp } } entry) continue;
            if (!entry.Reason.Contains(Because, StringComparison.Ordinal) || group.Positions.FilterOfEdge(stamp.Origin) is not { } filter) continue;
            if (Ends(group, filter, new CopiedChange(change, stamp), MayBeSettled(group, stamp))) group.Quarantine.Remove(cursor.Key);
        }
    }

    /// <summary>A repaired or restored database does not know how far its peers have settled until it has copied from one of them.</summary>
    private static bool MayBeSettled(CommitGroup group, Stamp stamp)
    {
        var settledHere = group.Positions.Settled.GetValueOrDefault(stamp.Origin).Through;
        var settledAtSource = group.Positions.Copy?.Purges?.PurgedTo.GetValueOrDefault(stamp.Origin) ?? 0;
        return group.State.Positions.SetBackAt is not null || stamp.Version <= Math.Max(settledHere, settledAtSource);
    }

    /// <summary>The contents of blobs are not kept with a refused change, so only another hub can bring such a one.</summary>
    /// <param name="mayBeSettled">
    /// This hub must not judge the change again. Its peers would take a settled increment in a copy for one that they have already folded (rule 33).
    /// </param>
    private static bool Ends(CommitGroup group, RowFilter filter, CopiedChange copied, bool mayBeSettled)
    {
        var (change, stamp) = copied;
        if (EdgeResolution.IsOfSpreadTable(group, change)) return false;
        if (!group.State.Tables.TryGetValue(change.Table, out var table) || group.Find(table, change.Key) is not { Changed: true, Current: { } row })
            return false;
        if (row.Has(stamp)) return true;
        if (mayBeSettled) return false;
        if (filter.ConditionOf(change.Table, toEdge: false) is not { } condition || condition.DecidedBy(row) > stamp) return false;
        if (BlobValue.Files(change.Value) is not null || !EdgeResolution.HubTakes(condition, table, row, [copied], group.Now)) return false;
        return RemoteResolution.Apply(group, new Transaction(stamp, null, [change]), RemoteResolution.Unordered);
    }

    private static void SetAside(CommitGroup group, RowFilter filter, in CopiedChange copied) => QuarantineResolution.SetRefusedAside(
        group, copied, filter.Edge, $"{filter.Edge} {Because} '{copied.Change.Table}' whose {filter.ConditionOf(copied.Change.Table, toEdge: false)}");
}
