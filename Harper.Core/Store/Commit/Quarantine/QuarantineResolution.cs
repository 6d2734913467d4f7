using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Membership;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Sets aside transactions that cannot be applied. Applies those that came too early once their time has come (rule 24).</summary>
internal static class QuarantineResolution
{
    /// <summary>The most transactions that one commit releases, because other requests wait meanwhile.</summary>
    private const int MaxReleased = 1000;

    public static CommitResult Resolve(CommitGroup group, CommitRequest.Quarantine request)
    {
        var transaction = request.Transaction;
        var reason = request.Reason;

        // No copy would bring the share of a routed table, so it stays with its sender while the quarantine has no room.
        if (!request.Copied && !request.FromOriginal && IsFull(group) && ShareTracking.HasShare(group, transaction))
            return new CommitResult.Rejected(CommitRejection.Overloaded, $"{reason}, and the quarantine is full: see 'get_quarantine' and 'clear_quarantine'");
        if (request.BlobFiles is { Count: > 0 })
            transaction = transaction with { Changes = [.. transaction.Changes.Select(change => group.State.Blobs.Adopt(group, request.Via, change))] };

        if (request.Copied)
        {
            foreach (var change in transaction.Changes)
                SetCopiedAside(group, new CopiedChange(change, transaction.Stamp), request.Via, reason, request.ReleaseAt);
            return new CommitResult.Applied(true);
        }

        var remote = new CommitRequest.Remote(transaction, request.Previous, request.Via, request.FromOriginal, request.IssuerPosition);
        var complete = RemoteResolution.IsComplete(group, remote);
        if (complete && RemoteResolution.GapBefore(group, remote) is { } gap) return gap;
        SetAside(group, transaction, request.Via, reason, request.ReleaseAt, complete, request.Under, request.Kinds);
        RemoteResolution.MoveCursor(group, request.Via, request.IssuerPosition);
        return new CommitResult.Applied(true);
    }

    public static bool IsFull(CommitGroup group) => group.State.Quarantine.Bytes >= group.State.Settings.MaxQuarantineBytes;

    /// <summary>Refuses copied rows that would have to wait for their time in a full quarantine. The copy resumes at its cursor (rule 8).</summary>
    public static CommitResult.Rejected? RefuseEarlyRows(CommitGroup group, CommitRequest request)
    {
        if (!IsFull(group)) return null;
        IEnumerable<CopiedChange> rows = request switch
        {
            CommitRequest.CopyChunk chunk => chunk.Changes,
            CommitRequest.BlobRows blobs => blobs.Changes,

            // Rows that this node moves from its former files have no sender that could repeat them.
            CommitRequest.MergeRows compared when compared.From != group.State.Self => compared.Changes,
            CommitRequest.FilteredRows filtered => filtered.Changes.Where(each => !each.Leaves).Select(each => each.Copied),
            _ => [],
        };
        var newest = rows.Where(copied => !Agreement.AgreedOrigin.Is(copied.Stamp.Origin)).Select(copied => copied.Stamp.Version).DefaultIfEmpty().Max();
        return newest > group.Now + group.State.Settings.MaxClockAheadMs ? NoRoomToWait(group, newest) : null;
    }

    public static CommitResult.Rejected NoRoomToWait(CommitGroup group, double version) => new(
        CommitRejection.Overloaded,
        $"the version is {version - group.Now:0} ms ahead of this node's clock, and the quarantine is full; compare the clocks of both nodes");

    /// <summary>
    /// Sets aside here what was set aside at the source of a copy. A transaction that has come in a stream already is skipped, because this node has decided
    /// about it then.
    /// </summary>
    public static CommitResult Resolve(CommitGroup group, CommitRequest.Held request)
    {
        var (entry, isCopied) = request.Transaction;
        entry = entry with { Transaction = entry.Transaction with { Changes = [.. entry.Transaction.Changes.Select(change => group.State.Blobs.Adopt(group, request.Via, change))] } };
        var (version, origin) = entry.Transaction.Stamp;
        if (entry.ReleaseAt is not null) group.State.DeferredAtSource.Add(entry.Transaction.Stamp);
        if (version <= group.Positions.Through.GetValueOrDefault(origin) && version > group.Positions.Floor.GetValueOrDefault(origin))
            return new CommitResult.Applied(false);

        // The source still defers a write of this node, which matters only if this node has lost writes (rule 16).
        var isAskedForLost = group.Positions.PeerIncarnations.GetValueOrDefault(request.Via) == Incarnations.Unchecked;
        var mayLack = isAskedForLost || PeerMarks.MissesOwn(group.Positions, origin);
        if (origin == group.State.Self && entry.ReleaseAt is not null && !mayLack) return new CommitResult.Applied(false);

        // Every copy repeats all entries of its source. Those that are here already need no room, and would stop each further copy until they are due.
        var place = isCopied && entry.Transaction.Changes is [var row, ..] ? PlaceOf(row) : PlaceBesideOthers(group, entry.Transaction);
        var key = group.Quarantine.KeyOf(entry.Transaction.Stamp, place);
        if (entry.ReleaseAt > group.Now && IsFull(group) && group.Quarantine.Find(key) is null) return NoRoomToWait(group, version);
        Put(group, new StoredQuarantine(entry with { At = group.Now, Via = request.Via }, RemoteResolution.Unordered, isCopied), place);
        return new CommitResult.Applied(true);
    }

    /// <summary>A message that was set aside by itself comes like a whole transaction, so it must not replace another of the same stamp.</summary>
    private static Keys.RecordKey? PlaceBesideOthers(CommitGroup group, Transaction transaction) =>
        transaction.Changes is [{ Kind: ChangeKind.Message } message] && group.Quarantine.Find(group.Quarantine.KeyOf(transaction.Stamp, null)) is { } taken
        && !(QuarantineCodec.Read(taken).Entry.Transaction.Changes is [var other] && Message.FingerprintOf(other) == Message.FingerprintOf(message))
            ? PlaceOfMessage(message, 0) : null;

    private static Keys.RecordKey PlaceOfMessage(in Change message, long order) =>
        new(new ByteBuilder(24).Byte(byte.MaxValue).Double(order).Double(Message.FingerprintOf(message)).Written.ToArray());

    /// <summary>
    /// Keeps the transaction in the quarantine. One that waits for its time is logged when it is released. One that will never be applied is logged now, so
    /// that peers that read this log see no gap in the origin's changes. It is logged as it came if the kinds of its changes are known, and as stubs otherwise.
    /// </summary>
    public static void SetAside(
        CommitGroup group, Transaction transaction, NodeName via, string reason, double? releaseAt, bool complete, TableFilter? under, ImmutableArray<HeldKind> kinds = default)
    {
        var stamp = transaction.Stamp;
        var through = group.Positions.Through.GetValueOrDefault(stamp.Origin);
        var inOrder = complete && double.IsFinite(stamp.Version) && stamp.Version > through;
        var previous = inOrder ? through : RemoteResolution.Unordered;
        var isNew = Put(group, new StoredQuarantine(new QuarantinedTransaction(transaction, via, reason, group.Now, releaseAt), previous, false), null);
        var canBeTold = !kinds.IsDefault && transaction.Changes.All(change => IsKnown(group, change.Table));
        if (!inOrder)
        {
            // Without the order of versions, only an earlier entry in the quarantine shows that the transaction is in the log already.
            if (isNew && canBeTold && releaseAt is null) group.Log(stamp, previous, transaction.User, Held(transaction, kinds));
            return;
        }

        if (releaseAt is null) group.Log(stamp, previous, transaction.User, canBeTold ? Held(transaction, kinds) : Stubs(group, transaction));
        else HoldBack(group, stamp.Origin, through);
        RemoteResolution.AdvanceThrough(group, stamp, under);
    }

    public static void SetCopiedAside(CommitGroup group, in CopiedChange copied, NodeName source, string reason, double? releaseAt)
    {
        if (copied.Change.Kind == ChangeKind.Message)
        {
            // A message must not be merged as a row. Its key keeps it apart from the others of its transaction, and in their order.
            var message = new QuarantinedTransaction(new Transaction(copied.Stamp, null, [copied.Change]), source, reason, group.Now, releaseAt);
            Put(group, new StoredQuarantine(message, RemoteResolution.Unordered, false), PlaceOfMessage(copied.Change, group.State.Quarantine.Transactions));
            return;
        }

        var entry = new QuarantinedTransaction(
            new Transaction(copied.Stamp, null, [copied.Change]), source, $"a row of a copy: {reason}", group.Now, releaseAt);
        Put(group, new StoredQuarantine(entry, RemoteResolution.Unordered, true), PlaceOf(copied.Change));
        OriginalCopies.ChangedAny(group);
    }

    /// <summary>Keeps one change that its sender may not make. The rest of its transaction is applied (rule 51).</summary>
    public static void SetRefusedAside(CommitGroup group, in CopiedChange copied, NodeName source, string reason)
    {
        var entry = new QuarantinedTransaction(new Transaction(copied.Stamp, null, [copied.Change]), source, reason, group.Now, null);
        if (copied.Change.Kind == ChangeKind.Message) SetCopiedAside(group, copied, source, reason, null);
        else Put(group, new StoredQuarantine(entry, RemoteResolution.Unordered, true), PlaceOf(copied.Change));
    }

    /// <summary>Keeps one change that may have been applied before. Its key differs from that of a refused change, which counts as not applied.</summary>
    /// <param name="staysWhole">The change keeps its value in a full quarantine, because the caller refuses the next request instead.</param>
    public static void SetDoubtedAside(CommitGroup group, in CopiedChange copied, NodeName source, string reason, bool staysWhole = false)
    {
        var entry = new QuarantinedTransaction(new Transaction(copied.Stamp, null, [copied.Change]), source, reason, group.Now, null);
        Put(group, new StoredQuarantine(entry, RemoteResolution.Unordered, true), DoubtedKeyOf(copied.Change), staysWhole);
    }

    /// <summary>Takes back <see cref="SetDoubtedAside"/>, also where a copy has brought the entry.</summary>
    public static void RemoveDoubted(CommitGroup group, in CopiedChange copied)
    {
        var (entries, (change, stamp)) = (group.Quarantine, copied);
        if (!entries.Remove(entries.KeyOf(stamp, DoubtedKeyOf(change)).Span) && entries.Find(stamp, change.Table, change.Key) is var (key, _))
            entries.Remove(key.Span);
    }

    private static Keys.RecordKey PlaceOf(in Change change) => QuarantineCodec.PlaceOf(change.Table, change.Key);

    private static Keys.RecordKey DoubtedKeyOf(in Change change) => QuarantineCodec.DoubtedPlaceOf(change.Table, change.Key);

    /// <summary>
    /// Applies the transactions whose time has come, in version order. Runs once per group, because the store still holds those that this group has released.
    /// </summary>
    public static long Release(CommitGroup group)
    {
        var released = 0L;
        var next = double.PositiveInfinity;
        using var cursor = group.State.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
        {
            var releaseAt = QuarantineCodec.ReadReleaseAt(cursor.Value);
            if ((releaseAt > group.Now && !WaitsForBlobs(cursor.Value)) || released >= MaxReleased)
            {
                next = Math.Min(next, releaseAt);
                continue;
            }

            Release(group, cursor);
            released++;
        }

        group.State.Quarantine = group.State.Quarantine with { NextRelease = next };
        if (double.IsPositiveInfinity(next)) group.Positions = group.Positions with { HeldBack = [], DeferredCopies = [] };
        DeferredRows.OnReleased(group);
        return released;
    }

    /// <summary>Removes what will never be applied. A transaction that waits for its time stays: the changes of its origin are held back behind it.</summary>
    public static CommitResult Clear(CommitGroup group, CommitRequest.ClearQuarantine request)
    {
        var cleared = 0;
        using var cursor = group.State.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && cleared < MaxReleased && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
        {
            if (double.IsFinite(QuarantineCodec.ReadReleaseAt(cursor.Value)) || group.Quarantine.IsChanged(cursor.Key)) continue;
            var stamp = QuarantineCodec.Read(cursor.Value).Entry.Transaction.Stamp;
            if (request.Version is { } version && version != stamp.Version) continue;
            HeldBlobs.Drop(group, stamp);
            group.Quarantine.Remove(cursor.Key);
            cleared++;
        }

        return new CommitResult.Maintained(cleared);
    }

    private static void Release(CommitGroup group, IStoreCursor cursor)
    {
        var stored = QuarantineCodec.Read(cursor.Value);
        if (WaitsForBlobs(stored)) stored = WithContents(group, stored);
        var savepoint = group.Save();
        try
        {
            Apply(group, stored);
            group.Quarantine.Remove(cursor.Key);
        }
        catch (Exception malformed) when (MalformedChange.Is(malformed))
        {
            // The transaction still cannot be applied. It stays, and is not tried again.
            group.Restore(savepoint);
            var value = new ByteBuilder(1024);
            var reason = $"{stored.Entry.Reason}; then it could not be merged: {malformed.Message}";
            QuarantineCodec.Write(value, stored with { Entry = stored.Entry with { ReleaseAt = null, Reason = reason } });
            group.Quarantine.Set(new Keys.RecordKey(cursor.Key.ToArray()), value.Written.ToArray());
        }

        var request = new CommitRequest.ReleaseQuarantine();
        RowJournal.Note(group, request);

        // The rows of a copy are merged without a log entry, also when they were deferred.
        if (stored.Copied) DecodingGaps.Note(group, request);
        group.Keep();
    }

    /// <summary>True when an earlier version, which stored no contents, set the transaction aside only for its blobs. It can be applied now.</summary>
    public static bool WaitsForBlobs(ReadOnlySpan<byte> value) => double.IsPositiveInfinity(QuarantineCodec.ReadReleaseAt(value)) && WaitsForBlobs(QuarantineCodec.Read(value));

    private static bool WaitsForBlobs(StoredQuarantine stored) =>
        stored.Entry.Reason.Contains(BlobContents.NotKept, StringComparison.Ordinal) && !stored.Entry.Transaction.Changes.IsEmpty;

    private static StoredQuarantine WithContents(CommitGroup group, StoredQuarantine stored)
    {
        var (entry, via) = (stored.Entry, stored.Entry.Via);
        using (var snapshot = group.State.Store.Snapshot())
            foreach (var piece in HeldBlobs.Read(snapshot, entry.Transaction.Stamp, group.State.Origins)) group.State.Blobs.Take(group, via, piece);
        HeldBlobs.Drop(group, entry.Transaction.Stamp);
        var changes = entry.Transaction.Changes.Select(change => group.State.Blobs.Adopt(group, via, change));

        // The transaction is in the log already, followed by later changes of its origin, so it takes no place in their order any more.
        return stored with { Previous = RemoteResolution.Unordered, Entry = entry with { Transaction = entry.Transaction with { Changes = [.. changes] } } };
    }

    private static void Apply(CommitGroup group, StoredQuarantine stored)
    {
        var transaction = group.State.HasBorders ? BorderGuard.Sift(group, stored.Entry.Transaction) : stored.Entry.Transaction;
        Edges.HubFollowing.OnReleased(group, transaction);
        transaction = Edges.EdgeResolution.WithoutRemovedRows(group, stored.Entry.Via, transaction);
        if (!stored.Copied)
        {
            // The vector passed the transaction when it was deferred. If a repair has reset the vector since, the earlier changes may be missing.
            var isInVector = transaction.Stamp.Version <= group.Positions.Through.GetValueOrDefault(transaction.Stamp.Origin);
            RemoteResolution.Apply(group, transaction, isInVector ? stored.Previous : RemoteResolution.Unordered);
            return;
        }

        foreach (var change in transaction.Changes) CopyResolution.Merge(group, new CopiedChange(change, transaction.Stamp), stored.Entry.Via);
    }

    /// <summary>
    /// Stores the transaction. If the quarantine is full, stores only the names of the tables that must be copied. A deferred transaction and the
    /// share of a routed table stay whole, because the next one is refused instead. Returns false when there was an entry already.
    /// </summary>
    private static bool Put(CommitGroup group, StoredQuarantine stored, Keys.RecordKey? place, bool staysWhole = false)
    {
        if (place is null && stored.Entry.ReleaseAt is not null && FindDeferred(group, stored.Entry.Transaction.Stamp) is { } deferred)
            stored = Merged(deferred, stored);
        if (stored is { Previous: double.NaN, Entry.ReleaseAt: not null }) group.Positions = group.Positions.WithDeferredCopy(stored.Entry.Transaction.Stamp);
        group.HasMessages |= stored.Entry.Transaction.Changes.Any(static change => change.Kind == ChangeKind.Message);
        var value = new ByteBuilder(1024);
        QuarantineCodec.Write(value, stored);
        var isShare = ShareTracking.HasShare(group, stored.Entry.Transaction);
        staysWhole |= stored.Entry.ReleaseAt is not null || (isShare && !IsFull(group));
        group.MustSync |= isShare;
        if (group.State.Quarantine.Bytes + value.Length > group.State.Settings.MaxQuarantineBytes && !staysWhole)
            QuarantineCodec.Write(value.Clear(), stored = WithoutBytes(stored));
        var isNew = !group.Quarantine.Set(group.Quarantine.KeyOf(stored.Entry.Transaction.Stamp, place), value.Written.ToArray());
        foreach (ref readonly var change in stored.Entry.Transaction.Changes.AsSpan()) group.State.Blobs.References.Hold(change);
        if (stored.Entry.ReleaseAt < group.State.Quarantine.NextRelease)
            group.State.Quarantine = group.State.Quarantine with { NextRelease = stored.Entry.ReleaseAt.Value };
        return isNew;
    }

    /// <summary>Adds changes to the transaction of their stamp, if that waits for its time.</summary>
    public static void AddToDeferred(CommitGroup group, Transaction transaction)
    {
        if (FindDeferred(group, transaction.Stamp) is { } deferred)
            Put(group, deferred with { Entry = deferred.Entry with { Transaction = transaction } }, null);
    }

    private static StoredQuarantine? FindDeferred(CommitGroup group, Stamp stamp)
    {
        if (group.State.Quarantine.Transactions == 0 || group.Quarantine.Find(group.Quarantine.KeyOf(stamp, null)) is not { } value) return null;
        var stored = QuarantineCodec.Read(value);
        return stored.Entry.ReleaseAt is null ? null : stored;
    }

    /// <summary>Filters let different parts of one transaction arrive by different paths, and only the first has its place in the origin's order.</summary>
    private static StoredQuarantine Merged(StoredQuarantine first, StoredQuarantine second)
    {
        var transaction = first.Entry.Transaction;
        var known = transaction.Changes.Select(Identity).ToHashSet();
        var changes = transaction.Changes.AddRange(second.Entry.Transaction.Changes.Where(change => !known.Contains(Identity(change))));
        return first with
        {
            Previous = double.IsNaN(first.Previous) ? second.Previous : first.Previous,
            Entry = first.Entry with { Transaction = transaction with { Changes = changes } },
        };

        static (TableName, Keys.RecordKey, bool) Identity(Change change) => (change.Table, change.Key, change.Kind == ChangeKind.Message);
    }

    private static StoredQuarantine WithoutBytes(StoredQuarantine stored)
    {
        var tables = string.Join(", ", stored.Entry.Transaction.Changes.Select(change => change.Table.Value).Distinct());
        var reason = $"{stored.Entry.Reason}; the quarantine is full, its bytes were dropped: these tables must be copied: {tables}";
        return stored with { Entry = stored.Entry with { Reason = reason, Transaction = stored.Entry.Transaction with { Changes = [] } } };
    }

    private static void HoldBack(CommitGroup group, NodeName origin, double before)
    {
        if (!group.Positions.HeldBack.ContainsKey(origin))
            group.Positions = group.Positions with { HeldBack = group.Positions.HeldBack.SetItem(origin, before) };
    }

    private static ImmutableArray<LoggedChange> Stubs(CommitGroup group, Transaction transaction) =>
        [.. transaction.Changes.Where(change => IsKnown(group, change.Table)).Select(change => TransactionChanges.Stub(change))];

    private static ImmutableArray<LoggedChange> Held(Transaction transaction, ImmutableArray<HeldKind> kinds) =>
        [.. transaction.Changes.Zip(kinds, (change, kind) => kind == HeldKind.None ? TransactionChanges.Stub(change) : new LoggedChange(change, false, kind))];

    private static bool IsKnown(CommitGroup group, TableName table) => group.State.Tables.ContainsKey(table) || group.State.Dropped.ContainsKey(table);

    public static void Count(CommitGroup group, int transactions, long bytes)
    {
        var before = group.State.Quarantine;
        group.State.Quarantine = before with { Transactions = before.Transactions + transactions, Bytes = before.Bytes + bytes };
        group.OnUndo(() => group.State.Quarantine = before);
    }
}
