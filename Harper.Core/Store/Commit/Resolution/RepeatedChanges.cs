using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Knows a change that comes again after its row has forgotten it, because a tombstone was removed or a counter added up (rule 33). What came in order is known
/// by the vector of the last settlement. Other changes are known only by their receipts. In doubt a change is applied: a loss is worse.
/// </summary>
internal static class RepeatedChanges
{
    /// <summary>Originals keep their logs this long, so no relay should fill a gap that is older.</summary>
    public const double ReceiptMs = 3 * 86_400_000.0;

    /// <param name="request">Null: the change comes out of the quarantine, so the vector has counted it although no row has.</param>
    public static bool WasTaken(CommitGroup group, PendingRow row, ChangeKind kind, Stamp stamp, CommitRequest.Remote? request)
    {
        // A copied counter can be ahead of the vector. A change that comes out of order was here if another of its values still has its stamp.
        var isFolded = request is { FromOriginal: false } && CounterWatermarks.Covers(row.Current, stamp);
        if (isFolded && (RemoteResolution.IsComplete(group, request!) || row.Current!.Has(stamp))) return true;
        if (request is { FromOriginal: false } && WasDelivered(group, request, row.Table)) return true;
        if (!isFolded && stamp.Version > group.Positions.SettledTo && !(row.Current?.Adds.Length >= Counter.MaxAdds)) return false;

        // A base decides exactly about puts and deletes. Node records come in any order, and keep their tombstones.
        if ((kind != ChangeKind.Patch && row.Current is { } current && current.Base != default) || group.State.Name.IsSystem) return false;

        if (Edges.LateWrites.IsRelayed(group, row, request)) return CounterWatermarks.Covers(row.Current, stamp) || group.Receipts.Has(stamp, row);

        // The vector also passes over a change of an edge that this hub has refused. Without a row, a delete has beaten it since.
        var wasSettled = request is not null && WasSettled(group, request, row.Table.Name) && (row.Current is null || !IsSetAside(group, stamp, row));
        return wasSettled || group.Receipts.Has(stamp, row);
    }

    /// <summary>Gives receipts for changes that the vector will not vouch for, also for those that lost: the tombstone that beat them will go.</summary>
    public static void OnApplied(CommitGroup group, TransactionChanges changes, Stamp stamp, CommitRequest.Remote? request, bool inOrder, bool changed)
    {
        var mayWait = request is { HasBlobs: true } && (request.FromOriginal || group.Positions.Cursors.ContainsKey(stamp.Origin));
        if (group.State.Name.IsSystem) return;
        if (!IsOurs(group, stamp.Origin)) ExpectRepeats(group, changes, stamp, request, inOrder);
        if (inOrder && !mayWait) return;
        var isPassed = stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin);
        var isLate = isPassed && changed;
        if (isLate && request is { FromOriginal: true, HasBlobs: false } && request.Via == stamp.Origin) group.Positions = WentBack(group.Positions, stamp.Origin);
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { } row) continue;
            var isVouched = isPassed && request is not null && VectorVouches(group, request, row.Table.Name)
                && !Edges.LateWrites.IsRelayed(group, row, request);
            if (request is null || mayWait || isLate || (MayHaveGaps(request) && !isVouched)) group.Receipts.Add(stamp, row);
        }
    }

    /// <summary>
    /// Whether a patch only repeats what this transaction holds already. 4.7 logs a change again each time that it gets it, and relays neighbours of one version
    /// in one message. Folded into one change, an addition would count twice.
    /// </summary>
    public static bool IsEcho(CommitGroup group, TransactionChanges changes, PendingRow row, in Change change, CommitRequest.Remote? request)
    {
        if (change.Kind != ChangeKind.Patch || request is not { FromOriginal: true } || changes.Of(row) is not { } earlier) return false;
        var origin = request.Transaction.Stamp.Origin;

        // A transaction of ours has one change for each key (rule 5).
        return request.Via != origin && (IsOurs(group, origin)
            || (earlier.Value.Shape.Names.SequenceEqual(change.Value.Shape.Names) && earlier.Value.Values.Span.SequenceEqual(change.Value.Values.Span)));
    }

    /// <summary>Notes that the changes which a table has had so far got no receipts for echoes. A new table has had none.</summary>
    public static void OnSpread(CommitGroup group, TableState table)
    {
        if (group.State.Published.Find(table.Name)?.Id == table.Id) group.Positions = group.Positions with { ReceiptsFrom = group.Positions.Through };
    }

    /// <summary>Notes that an original's clock may have been set back, so that new changes of it may lie below the vector.</summary>
    public static ReplicationPositions WentBack(ReplicationPositions positions, NodeName origin) => KeepCursor(positions, origin, positions.Through.GetValueOrDefault(origin));

    public static ReplicationPositions KeepCursor(ReplicationPositions positions, NodeName origin, double cursor) =>
        positions with { Settled = positions.Settled.SetItem(origin, positions.Settled.GetValueOrDefault(origin).WithCursor(cursor)) };

    /// <summary>Stores what is here as the rows begin to forget it, and removes the receipts that this makes needless.</summary>
    public static void OnSettled(CommitGroup group, double upTo)
    {
        var positions = group.Positions;
        var (settled, settledTo) = (positions.Settled, Math.Max(positions.SettledTo, upTo));
        foreach (var (origin, through) in Reached(positions))
        {
            var before = settled.GetValueOrDefault(origin).WithCursor(positions.Cursors.GetValueOrDefault(origin));
            settled = settled.SetItem(origin, before with { Through = Math.Min(through, Math.Max(before.Through, upTo)) });
        }

        foreach (var origin in group.Receipts.Origins())
        {
            var known = settled.GetValueOrDefault(origin);
            var mayBeLate = !IsOurs(group, origin) || positions.FilterOfEdge(origin) is not null;
            var needless = positions.Covers.ContainsKey(origin) || mayBeLate ? 0 : known.Through;
            var removed = group.Receipts.Remove(origin, Math.Max(needless, Math.Min(upTo, group.Now - ReceiptMs)));
            if (removed > Math.Max(needless, known.Aged)) settled = settled.SetItem(origin, known with { Aged = removed });
        }

        if (group.State.Format >= Storage.Layout.MetaKeys.CounterFormat) group.Receipts.Increments.RemoveSettled(upTo);
        var watermarksAfter = WholeRowRules.IsInMixedCluster(group) ? settledTo : positions.WatermarksAfter;
        group.Positions = positions with { Settled = settled, SettledTo = settledTo, WatermarksAfter = watermarksAfter };
    }

    /// <summary>Removes old receipts with the log, because nothing is settled while a member does not confirm.</summary>
    public static void OnTrimmed(CommitGroup group, double upTo)
    {
        var old = Math.Min(upTo, group.Now - ReceiptMs);
        foreach (var origin in group.Receipts.Origins())
        {
            var positions = group.Positions;
            var known = positions.Settled.GetValueOrDefault(origin);
            var aged = group.Receipts.Remove(origin, Math.Min(old, positions.SettledTo));
            if (aged > known.Aged) group.Positions = positions with { Settled = positions.Settled.SetItem(origin, known with { Aged = aged }) };

            // The newest version keeps its receipts, so that a later settlement learns from them how far the others have aged.
            group.Receipts.Remove(origin, Math.BitDecrement(group.Receipts.Newest(origin, old)));
        }
    }

    /// <summary>
    /// One of ours may pass a change of an original or an edge on again, out of order: an addition, or any change of a spread table. That looks like a late
    /// change, so only a receipt tells the two apart.
    /// </summary>
    private static void ExpectRepeats(CommitGroup group, TransactionChanges changes, Stamp stamp, CommitRequest.Remote? request, bool inOrder)
    {
        var ofAdditions = (!group.Positions.Cursors.IsEmpty || request is { FromOriginal: true }) && !group.Positions.PeerIncarnations.IsEmpty;
        var ofSpread = inOrder && request is not null && (request.FromOriginal || request.Via != stamp.Origin);
        if (!ofAdditions && !ofSpread) return;
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { } row) continue;
            if ((ofSpread && row.Table.Rules.GetsEchoes) || (ofAdditions && row.Current is { Adds.IsEmpty: false } current && current.Has(stamp)))
                group.Receipts.Add(stamp, row);
        }
    }

    /// <summary>A copy from 4.7 brings no vector, so the cursor stands in for it until the node's first change comes, if all tables were taken.</summary>
    private static IEnumerable<KeyValuePair<NodeName, double>> Reached(ReplicationPositions positions) => positions.CopyVector.Concat(positions.Cursors
        .Where(cursor => positions.Copy is null && !positions.Through.ContainsKey(cursor.Key) && !positions.Taken.ContainsKey(cursor.Key))
        .Select(cursor => KeyValuePair.Create(cursor.Key, Math.BitDecrement(cursor.Value))));

    /// <summary>An origin repeats its changes of a fully sharded table if a copy may have passed over them, even those of rows that were deleted.</summary>
    private static bool WasDelivered(CommitGroup group, CommitRequest.Remote request, TableState table) =>
        group.Positions.Missing is null && table.Rules.IsSettledElsewhere(group, table, request.Transaction.Stamp)
        && VectorVouches(group, request, table.Name);

    private static bool WasSettled(CommitGroup group, CommitRequest.Remote request, TableName table)
    {
        var stamp = request.Transaction.Stamp;
        var settled = group.Positions.Settled.GetValueOrDefault(stamp.Origin);
        var isBeyondCursor = stamp.Version >= settled.Cursor;

        // The vector passes a record that waits for its blobs, but the cursor does not.
        var wasHere = stamp.Version <= settled.Through && !(request.HasBlobs && isBeyondCursor) && VectorVouches(group, request, table);

        // A core node logs its own change out of order only when it gets that change back from a peer. It is then a relay like any other.
        var isReturned = !request.FromOriginal && MayHaveGaps(request) && group.Positions.FilterOfEdge(stamp.Origin) is null;

        // What the origin itself sends from below its cursor is new: its clock was set back, or its commit took long.
        if (request.Via == stamp.Origin && !isReturned) return wasHere && isBeyondCursor;
        return wasHere || (stamp.Version <= settled.Aged && MayHaveGaps(request) && !MayBeLate(group, request) && IsCovered(group.Positions, stamp, table));
    }

    /// <summary>Whether a version below the vector shows that the change was applied here.</summary>
    private static bool VectorVouches(CommitGroup group, CommitRequest.Remote request, TableName table) =>
        !MayBeLate(group, request) && IsCovered(group.Positions, request.Transaction.Stamp, table) && !IsSetAside(group, request.Transaction.Stamp);

    /// <summary>One of ours logs a change of an original or an edge without order when it found it to be new, perhaps long after later ones.</summary>
    public static bool MayBeLate(CommitGroup group, CommitRequest.Remote request) =>
        !request.FromOriginal && MayHaveGaps(request) && !IsOurs(group, request.Transaction.Stamp.Origin);

    public static bool IsOurs(CommitGroup group, NodeName origin) =>
        origin == group.State.Self || group.Positions.PeerIncarnations.GetValueOrDefault(origin) != Incarnations.OfOriginal;

    /// <summary>Whether the whole transaction lies in the quarantine.</summary>
    public static bool IsSetAside(CommitGroup group, Stamp stamp) =>
        group.State.Quarantine.Transactions > 0 && group.Quarantine.Find(group.Quarantine.KeyOf(stamp, null)) is not null;

    /// <summary>Whether the change of this row lies there by itself.</summary>
    public static bool IsSetAside(CommitGroup group, Stamp stamp, PendingRow row) =>
        group.State.Quarantine.Transactions > 0 && group.Quarantine.Find(stamp, row.Table.Name, row.Key) is not null;

    private static bool MayHaveGaps(CommitRequest.Remote request) =>
        request.FromOriginal ? request.Via != request.Transaction.Stamp.Origin : request.Previous is RemoteResolution.Unordered;

    public static bool IsCovered(ReplicationPositions positions, Stamp stamp, TableName table) =>
        positions.CoveredOf(stamp.Origin).Allows(table) || stamp.Version <= positions.Parts.Of(stamp.Origin, table);
}
