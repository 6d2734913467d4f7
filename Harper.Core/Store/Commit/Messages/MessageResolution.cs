using System.Collections.Immutable;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Lets each message of another node into the log once, although no row remembers it (rule 36).</summary>
internal static class MessageResolution
{
    /// <summary>
    /// Commits a transaction of 4.7 that has messages. They bear the version of their record, which says nothing of their order. So the changes are merged as
    /// usual, and the messages follow as an entry out of order.
    /// </summary>
    public static CommitResult Unversioned(CommitGroup group, CommitRequest.Remote request)
    {
        var (transaction, (version, origin)) = (request.Transaction, request.Transaction.Stamp);
        var cursor = group.Positions.Cursors.GetValueOrDefault(request.Via);
        var changes = transaction with { Changes = transaction.Changes.RemoveAll(static change => change.Kind == ChangeKind.Message) };
        CommitResult result = new CommitResult.Applied(false);
        var raisesVector = version > group.Positions.Through.GetValueOrDefault(origin) && version <= group.Now + group.State.Settings.MaxClockAheadMs;
        if (!changes.Changes.IsEmpty || (raisesVector && RemoteResolution.IsComplete(group, request)))
            result = RemoteResolution.Merge(group, request with { Transaction = changes });
        else RemoteResolution.MoveCursor(group, request.Via, request.IssuerPosition);
        if (result is CommitResult.Rejected || origin == group.State.Self) return result;

        var way = group.State.Heard.WayOf(origin, request.Via, request.Run!);

        // A relay may get a message long after this node, so its positions do not say how old the message is.
        var isDirect = request.Via == origin;
        var asked = isDirect ? way.After(cursor) : request.Run!.StartOf(origin);
        var window = new MessageWindow(isDirect ? (uint)StableHash.Of(group.State.Self.Value) | 1 : 0, asked, request.IssuerPosition ?? 0);

        // What is new stood behind the cursor, even where the run began before it.
        var stored = isDirect ? window with { After = Math.Max(asked, cursor) } : window;
        var fresh = ImmutableArray.CreateBuilder<LoggedChange>();
        foreach (var change in transaction.Changes.Where(static change => change.Kind == ChangeKind.Message))
        {
            TableChanges.FindOrMake(group, change.Table);
            if (way.Repeats(group, new HeardMessage(Message.FingerprintOf(change), version, window, 0), inOrder: false)) continue;
            var marked = change with { Value = (Message.Of(change.Value) with { Window = stored }).ToValue() };
            fresh.Add(new LoggedChange(marked, false, TransactionChanges.HeldOf(group, marked)));
        }

        if (fresh.Count == 0) return result;

        // The record's version may be another node's. Above the vector it would pass for a change that the origin has lost, or raise the floor beyond reach.
        var known = group.Positions.Through.GetValueOrDefault(origin);
        var stamp = new Stamp(Math.Clamp(version, double.Epsilon, known > 0 ? Math.Min(known, group.NextVersion) : group.Now), origin);
        group.Log(stamp, RemoteResolution.Unordered, transaction.User, fresh.DrainToImmutable());
        Logged(group, origin, request, inOrder: false);
        Reach(group, origin, stored);
        return new CommitResult.Applied(true);
    }

    /// <summary>Makes stubs of the messages that are in the log already. Returns whether any is new.</summary>
    /// <param name="request">Null, or without a run: the transaction comes out of the quarantine or a backup, where it stands once.</param>
    public static bool Sift(CommitGroup group, Stamp stamp, CommitRequest.Remote? request, bool inOrder, ref ImmutableArray<LoggedChange> logged)
    {
        if (request?.Run is not { } run || (inOrder && !group.State.Heard.MayHaveEarlyCopies(stamp))) return true;
        var way = group.State.Heard.WayOf(stamp.Origin, request.Via, run);
        var (sifted, isAnyNew) = (logged.ToBuilder(), false);
        for (var i = 0; i < sifted.Count; i++)
        {
            if (sifted[i].Change is not { Kind: ChangeKind.Message } change) continue;
            var heard = HeardMessage.Of(change, stamp.Version, 0);
            if ((!inOrder && IsBehind(group, stamp, change, heard.Window)) || way.Repeats(group, heard, inOrder)) sifted[i] = TransactionChanges.Stub(change);
            else isAnyNew = true;
            if (heard.Window is { } window) Reach(group, stamp.Origin, window);
        }

        logged = sifted.DrainToImmutable();
        return isAnyNew;
    }

    /// <summary>Comes after an entry with messages was logged.</summary>
    public static void Logged(CommitGroup group, Identity.NodeName origin, CommitRequest.Remote? request, bool inOrder)
    {
        group.HasMessages = true;
        group.State.Heard.Note(origin, request?.Via, group.Head, inOrder);
    }

    private static void Reach(CommitGroup group, Identity.NodeName origin, MessageWindow window)
    {
        var positions = group.Positions;
        var before = positions.MessagesTo.GetValueOrDefault(origin);
        var (after, until) = window.Until > 0 ? (window.Until, window.Until) : (window.After, group.NextVersion);

        // Requests state this position, and a peer refuses one with a position that is no time.
        if (!(after >= 0 && after <= group.NextVersion + MessageWay.ClocksMs)) return;
        var reached = (Math.Max(before.After, after), Math.Max(before.Until, until));
        if (reached != before) group.Positions = positions with { MessagesTo = positions.MessagesTo.SetItem(origin, reached) };
    }

    /// <summary>Whether positions show that a message was here, or is older than this log. The log itself might not show it any more.</summary>
    private static bool IsBehind(CommitGroup group, Stamp stamp, in Change change, MessageWindow? window)
    {
        var positions = group.Positions;
        if (stamp.Origin == group.State.Self) return true;
        if (window is not { } read) return stamp.Version <= positions.Floor.GetValueOrDefault(stamp.Origin);
        return read is { Reader: not 0, Until: > 0 } && read.Until <= positions.Cursors.GetValueOrDefault(stamp.Origin)
            && positions.CoveredOf(stamp.Origin).Allows(change.Table);
    }
}
