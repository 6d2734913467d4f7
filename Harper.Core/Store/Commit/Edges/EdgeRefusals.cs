using Harper.Core.Commit;
using Harper.Core.Positions;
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

    /// <summary>Ends the reason of a change that came as part of a row. It lacks the values that the row's later changes had overwritten.</summary>
    private const string PartOfRow = " (sent as part of a row)";

    /// <summary>A change of a row enters the quarantine at the end of the group, because the rest of the group may yet end its refusal.</summary>
    public static void Add(CommitGroup group, Refusal refusal)
    {
        if (refusal.Copied.Change.Kind == ChangeKind.Message)
        {
            SetAside(group, refusal);
            return;
        }

        var refused = group.Refused ??= [];

        // Peers pass over the change as they read this log, so only this hub knows that the edge must lose the row.
        if (refused.Count == 0 && group.Positions.PeerIncarnations.Count > 1) PositionResolution.MarkAgainstRollback(group);
        refused.Add(refusal);
        group.OnUndo(() => refused.RemoveAt(refused.Count - 1));
    }

    /// <summary>Whether a hub that is being repaired has rejected one of these changes. It may since have lost the row that was the reason.</summary>
    public static bool StandsDuringRepair(CommitGroup group, List<CopiedChange> changes)
    {
        if (group.Positions.Missing?.Cause != MissingCause.Repair || group.State.Quarantine.Transactions == 0) return false;
        return changes.Exists(copied => group.Quarantine.Find(copied.Stamp, copied.Change.Table, copied.Change.Key) is var (_, entry)
            && entry.Reason.Contains(Because, StringComparison.Ordinal));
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
        var stored = group.Logged.Count > 0 && group.QuarantineBefore.Transactions > 0 ? ReadStored(group) : [];
        if (stored.Count == 0 && group.Refused is null) return;
        var fresh = group.Refused?.DistinctBy(each => (each.Copied.Stamp, each.Row)).ToList() ?? [];
        var byRow = stored.Select(each => each.Refusal).Concat(fresh).ToLookup(each => each.Row, each => each.Copied);
        foreach (var (key, refusal) in stored)
            if (Ends(group, refusal, byRow[refusal.Row], MayBeSettled(group, refusal.Copied.Stamp))) group.Quarantine.Remove(key);
        foreach (var refusal in fresh)
            if (!Ends(group, refusal, byRow[refusal.Row], mayBeSettled: false)) SetAside(group, refusal);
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
    private static List<(byte[] Key, Refusal Refusal)> ReadStored(CommitGroup group)
    {
        List<(byte[], Refusal)> stored = [];
        using var cursor = group.State.Store.Cursor(Family.Quarantine);
        var oldest = new ByteBuilder(8).Double(group.Logged.Min(entry => entry.Stamp.Version));
        HashSet<Keys.RecordKey>? changed = null;
        for (cursor.Seek(oldest.Written); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
        {
            changed ??= [.. group.Touched.Where(row => row.Changed).Select(row => row.Key)];
            if (!changed.Contains(QuarantineCodec.RowOf(cursor.Key)) || group.Quarantine.IsChanged(cursor.Key)) continue;
            if (QuarantineCodec.Read(cursor.Value).Entry is not { ReleaseAt: null, Transaction: { Changes: [var change], Stamp: var stamp } } entry) continue;
            if (!entry.Reason.Contains(Because, StringComparison.Ordinal) || group.Positions.FilterOfEdge(stamp.Origin) is not { } filter) continue;
            var isPartOfRow = entry.Reason.EndsWith(PartOfRow, StringComparison.Ordinal);
            stored.Add((cursor.Key.ToArray(), new Refusal(filter, new CopiedChange(change, stamp), isPartOfRow)));
        }

        return stored;
    }

    /// <summary>A repaired or restored database does not know how far its peers have settled until it has copied from one of them.</summary>
    private static bool MayBeSettled(CommitGroup group, Stamp stamp)
    {
        var settledHere = group.Positions.Settled.GetValueOrDefault(stamp.Origin).Through;
        var settledAtSource = group.Positions.Copy?.Purges?.PurgedTo.GetValueOrDefault(stamp.Origin) ?? 0;
        return group.State.Positions.SetBackAt is not null || stamp.Version <= Math.Max(settledHere, settledAtSource);
    }

    /// <summary>The contents of blobs are not kept with a refused change, so only another hub can bring such a one.</summary>
    /// <param name="ofRow">All refused changes of the same edge to the same row.</param>
    /// <param name="mayBeSettled">
    /// This hub must not judge the change again. Its peers would take a settled increment in a copy for one that they have already folded (rule 33).
    /// </param>
    private static bool Ends(CommitGroup group, Refusal refusal, IEnumerable<CopiedChange> ofRow, bool mayBeSettled)
    {
        var (change, stamp) = refusal.Copied;
        if (EdgeResolution.IsOfSpreadTable(group, change)) return false;
        if (!group.State.Tables.TryGetValue(change.Table, out var table) || group.Find(table, change.Key) is not { Changed: true, Current: { } row })
            return false;
        if (row.Has(stamp)) return true;
        if (mayBeSettled) return false;
        if (refusal.Filter.ConditionOf(change.Table, toEdge: false) is not { } condition || condition.DecidedBy(row) > stamp) return false;

        // The changes of a row are judged together, as when they arrived. Alone, the first could make the row another's, and lack values.
        List<CopiedChange> changes = [refusal.Copied];
        if (refusal.IsPartOfRow) changes.AddRange(ofRow.Where(each => each.Stamp > stamp).DistinctBy(each => each.Stamp).OrderBy(each => each.Stamp));
        if (changes.Exists(each => BlobValue.Files(each.Change.Value) is not null)) return false;
        if (!EdgeResolution.HubTakes(condition, table, row, changes, group.Now) || !Apply(group, refusal.Copied)) return false;
        foreach (var later in changes.Skip(1)) Apply(group, later);
        return true;
    }

    private static bool Apply(CommitGroup group, CopiedChange copied) =>
        RemoteResolution.Apply(group, new Transaction(copied.Stamp, null, [copied.Change]), RemoteResolution.Unordered);

    private static void SetAside(CommitGroup group, Refusal refusal)
    {
        var (filter, table) = (refusal.Filter, refusal.Copied.Change.Table);
        var reason = $"{filter.Edge} {Because} '{table}' whose {filter.ConditionOf(table, toEdge: false)}";
        QuarantineResolution.SetRefusedAside(group, refusal.Copied, filter.Edge, refusal.IsPartOfRow ? reason + PartOfRow : reason);
    }

    /// <summary>A change of an edge that this hub has not accepted.</summary>
    /// <param name="IsPartOfRow">It came together with other changes of its row.</param>
    internal sealed record Refusal(RowFilter Filter, CopiedChange Copied, bool IsPartOfRow)
    {
        public (Identity.NodeName Edge, Identity.TableName Table, Keys.RecordKey Key) Row => (Filter.Edge, Copied.Change.Table, Copied.Change.Key);
    }
}
