using System.Collections.Immutable;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Commits transactions that arrive in streams. Merges them by their own stamps and logs them once, in the same batch as the position that they move.
/// </summary>
internal static class RemoteResolution
{
    /// <summary>Stands in the log for the previous version when the origin's changes came by a way that may leave some out.</summary>
    public const double Unordered = double.NaN;

    public static CommitResult Resolve(CommitGroup group, CommitRequest.Remote request)
    {
        if (request.Rows is { } rows) request = request with { Transaction = Edges.EdgeResolution.Guard(group, rows, request) };
        if (request.HasBlobs) request = request with { Transaction = WithContents(group, request) };
        return request.Run is { IsUnversioned: true } ? MessageResolution.Unversioned(group, request) : Merge(group, request);
    }

    public static CommitResult Merge(CommitGroup group, CommitRequest.Remote request)
    {
        var transaction = request.Transaction;
        var (version, origin) = transaction.Stamp;
        if (!double.IsFinite(version) || version <= 0)
            return SetAside(group, request, "the version is not a time", null);
        var through = group.Positions.Through.GetValueOrDefault(origin);
        var complete = IsComplete(group, request);
        if (version <= through && complete && !request.FromOriginal && !MayBeLost(group, transaction.Stamp) && !MayBeLacking(group, transaction)
            && !ShareTracking.MayLack(group, transaction)) return Known(group, request);
        if (request.Via != origin && complete) ShareTracking.OnRelayed(group.State, transaction.Stamp);

        if (complete && GapBefore(group, request) is { } gap) return gap;
        if (DeferredTables.RefuseEarly(group.State, request) is { } early) return early;

        // A decided version has the time of the majority, and the next decision builds on it, also on a node whose clock is behind.
        if (version > group.Now + group.State.Settings.MaxClockAheadMs && !Agreement.AgreedOrigin.Is(origin)) return TooEarly(group, request);

        if (version > through) DeferredRows.OnStubs(group, request);
        if (complete && version > through && (request.Previous < through || !group.Positions.ForkedAt.IsEmpty)) NoteFork(group, request, through);
        var changed = Apply(group, transaction, complete && version > through ? through : Unordered, request);
        MoveCursor(group, request.Via, request.IssuerPosition);
        return new CommitResult.Applied(changed);
    }

    /// <summary>A transaction from the origin itself shows that a handshake has taken place.</summary>
    private static void NoteFork(CommitGroup group, CommitRequest.Remote request, double through)
    {
        var (origin, forks) = (request.Transaction.Stamp.Origin, group.Positions.ForkedAt);
        if (request.Via == origin) forks = forks.Remove(origin);
        else if (request.Previous < through && !forks.ContainsKey(origin) && group.Positions.PeerIncarnations.ContainsKey(origin))
            forks = forks.Add(origin, through);
        if (forks != group.Positions.ForkedAt) group.Positions = group.Positions with { ForkedAt = forks };
    }

    private static Transaction WithContents(CommitGroup group, CommitRequest.Remote request)
    {
        var changes = ImmutableArray.CreateBuilder<Change>(request.Transaction.Changes.Length);
        foreach (ref readonly var change in request.Transaction.Changes.AsSpan()) changes.Add(group.State.Blobs.Adopt(group, request.Via, change));
        return request.Transaction with { Changes = changes.MoveToImmutable() };
    }

    /// <summary>
    /// Merges and logs a transaction. When an origin's changes come in order, every transaction is logged, so that the log has no gap (rule 9). Otherwise only
    /// a transaction that changed something is logged.
    /// </summary>
    /// <param name="request">How the transaction came; null: out of the quarantine.</param>
    public static bool Apply(CommitGroup group, Transaction transaction, double previous, CommitRequest.Remote? request = null)
    {
        var schema = group.State.Schema;
        if (transaction.Changes is [var first, ..] && first.Table == HiddenTables.Schema)
            SchemaFollowing.Precede(group, transaction.Changes, transaction.Stamp);
        var changes = Collect(group, transaction, request, out var guards);
        DynamicAttributes.Add(group, changes, transaction.Stamp);
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { Table.Definition.HasLocalConstraints: true } row) continue;
            DroppedColumnValues.Save(group, row.Table, changes[i], transaction.Stamp);
            Conflicts.RepeatedKeys.OnStreamed(group, row, changes[i], transaction.Stamp);
        }

        var inOrder = !double.IsNaN(previous);
        var logged = changes.ApplyAll(transaction.Stamp, out var changed, inOrder, schema);
        foreach (var guard in changed ? guards : []) guard.OnMerged(group, changes, transaction.Stamp);
        if (changed && transaction.Stamp.Origin == group.State.Self) group.State.ConflictWatch.OnGivenBack(transaction.Stamp.Version);
        RepeatedChanges.OnApplied(group, changes, transaction.Stamp, request, inOrder, changed);
        var isHeard = changes.HasMessages && MessageResolution.Sift(group, transaction.Stamp, request, inOrder, ref logged);
        changes.KeepMessages(transaction.Stamp);
        var isPassedOn = !inOrder && request is not null && ShareTracking.EndsHere(group, request, ref logged);
        if (inOrder || changed || isHeard || isPassedOn) group.Log(transaction.Stamp, previous, transaction.User, logged);
        if (isHeard) MessageResolution.Logged(group, transaction.Stamp.Origin, request, inOrder);
        if (inOrder) AdvanceThrough(group, transaction.Stamp, request?.Under);
        else if (changed) Saw(group, transaction.Stamp);
        return changed || inOrder || isHeard;
    }

    /// <summary>Raises the origin's version. Tables whose changes a filter kept out on the way no longer count as complete up to it.</summary>
    public static void AdvanceThrough(CommitGroup group, Stamp stamp, TableFilter? under)
    {
        var positions = group.Positions;
        var through = positions.Through.GetValueOrDefault(stamp.Origin);
        if (through >= stamp.Version) return;
        group.Positions = positions = positions with { Through = positions.Through.SetItem(stamp.Origin, stamp.Version) };
        if (under is null || stamp.Origin == group.State.Self) return;
        var covered = positions.CoveredOf(stamp.Origin);
        if (ReferenceEquals(under, covered) || under.Includes(covered)) return;
        var both = covered.And(under);
        group.Positions = CoverResolution.Whole(group, positions, stamp.Origin, both == under ? under : both, through);
    }

    /// <summary>Notes a change that came by a way that does not advance <c>through</c>.</summary>
    public static void Saw(CommitGroup group, Stamp stamp)
    {
        var positions = group.Positions;
        if (stamp.Origin == group.State.Self || stamp.Version <= positions.Through.GetValueOrDefault(stamp.Origin)) return;
        if (positions.Seen.GetValueOrDefault(stamp.Origin) <= positions.Through.GetValueOrDefault(stamp.Origin))
            group.State.ConflictWatch.OnAheadOfVector(stamp.Origin, group.Head);
        if (stamp.Version > positions.Seen.GetValueOrDefault(stamp.Origin))
            group.Positions = positions with { Seen = positions.Seen.SetItem(stamp.Origin, stamp.Version) };
    }

    public static void MoveCursor(CommitGroup group, Identity.NodeName issuer, double? position) => group.Positions = WithCursor(group.Positions, issuer, position);

    public static ReplicationPositions WithCursor(ReplicationPositions positions, Identity.NodeName issuer, double? position)
    {
        // No cursor until the sender states a position above 0 (rule 14).
        if (position is not > 0) return positions;
        if (position < positions.Cursors.GetValueOrDefault(issuer)) positions = RepeatedChanges.WentBack(positions, issuer);
        return positions with { Cursors = positions.Cursors.SetItem(issuer, position.Value) };
    }

    /// <summary>
    /// Collects one change per key. Creates tables that were never heard of. Does not apply changes to a table that was dropped here, nor changes that were
    /// written before such a table was created again (R-NRP-05), nor those that their rows have taken and forgotten (rule 33).
    /// </summary>
    private static TransactionChanges Collect(CommitGroup group, Transaction transaction, CommitRequest.Remote? request, out ImmutableArray<WriteGuard> guards)
    {
        guards = [];
        var changes = new TransactionChanges(group, group.BeginTransaction()) { Received = transaction };
        using var sequence = SequenceOf(group.State, transaction.Changes);
        foreach (ref readonly var change in transaction.Changes.AsSpan())
        {
            var renamed = TableRenames.RenamedFrom(group.State, change.Table, transaction.Stamp.Version);
            var table = renamed is { IsDropped: false } ? renamed : TableChanges.FindOrMake(group, change.Table);
            if (change.Kind == ChangeKind.Message)
            {
                changes.AddMessage(change);
                continue;
            }

            if (request is not null && table?.Rules.OnlyRelays(group, table, change.Key, request) == true) table = null;
            var applies = table is not null && (table == renamed || transaction.Stamp.Version >= table.Definition.Began);
            var row = applies ? group.Find(table!, change.Key, sequence) : null;
            foreach (var guard in row?.Table.Guards ?? [])
            {
                if (!guards.Contains(guard)) guards = guards.Add(guard);
                guard.OnReceived(group, row!, transaction.Stamp);
            }

            if (row is not null && UndecidedWrite.LeavesOut(group, row, transaction.Stamp)) continue;
            if (row is null || RepeatedChanges.WasTaken(group, row, change.Kind, transaction.Stamp, request)
                || DoubtedChanges.SetAside(group, row, change, transaction.Stamp, request)) changes.AddUnapplied(change);
            else if (!RepeatedChanges.IsEcho(group, changes, row, change, request)) changes.Add(row, change);
        }

        return changes;
    }

    /// <summary>A large SQL statement mostly changes neighboring rows, in key order.</summary>
    private static SequentialRows? SequenceOf(DatabaseState state, ImmutableArray<Change> changes) =>
        changes.Length >= SequentialRows.MinRows && state.Tables.GetValueOrDefault(changes[^1].Table) is { Definition.Declaration: not null } table
            ? new SequentialRows(state.Store, table, changes[^1].Key) : null;

    /// <summary>Returns a refusal when the origin's transaction before this one is missing here (rule 17).</summary>
    public static CommitResult.Rejected? GapBefore(CommitGroup group, CommitRequest.Remote request)
    {
        var (version, origin) = request.Transaction.Stamp;
        var through = group.Positions.Through.GetValueOrDefault(origin);

        // A relay has brought a write that the origin passes over, and so may have lost. Only a new request tells it that (rule 16).
        if (request.Previous <= request.AskedAfter && request.AskedAfter < through && through < version)
            return new CommitResult.Rejected(CommitRejection.Gap, $"{origin}'s stream passes over its transaction {through:R}, which is here");
        return !request.FromOriginal && request.Previous > through && version > through && origin != group.State.Self
            ? new CommitResult.Rejected(CommitRejection.Gap, $"{origin}'s transaction {request.Previous:R} is not here; it is known through {through:R}")
            : null;
    }

    /// <summary>Whether the stream promises all of the origin's changes in order, so that <c>through</c> may follow it.</summary>
    public static bool IsComplete(CommitGroup group, CommitRequest.Remote request)
    {
        var origin = request.Transaction.Stamp.Origin;
        if (request.IsPiece) return false;
        if (!request.FromOriginal) return request.Previous is not { } previous || !double.IsNaN(previous);

        // An original's own changes are complete once it has stated a position. Changes that it relays may have gaps (rule 18).
        return request.Via == origin && (request.IssuerPosition > 0 || group.Positions.Cursors.ContainsKey(origin));
    }

    /// <summary>
    /// Whether a change may be missing although its version is not above <c>through</c>. This holds for changes of this node that a power loss took (rule 16),
    /// and for those of an original, whose log may show a commit after later ones. The stamps of the rows then decide.
    /// </summary>
    private static bool MayBeLost(CommitGroup group, Stamp stamp) =>
        stamp.Origin == group.State.Self
            ? stamp.Version <= group.Positions.Floor.GetValueOrDefault(stamp.Origin)
            : group.Positions.Cursors.ContainsKey(stamp.Origin);

    /// <summary>Whether the version came before through a narrower filter, which may have kept some of its changes out.</summary>
    private static bool MayBeLacking(CommitGroup group, Transaction transaction) =>
        group.Positions.Covers.TryGetValue(transaction.Stamp.Origin, out var covered)
        && transaction.Changes.Any(change => !covered.Allows(SchemaRow.SubjectOf(change.Table, change.Key)));

    private static CommitResult.Applied Known(CommitGroup group, CommitRequest.Remote request)
    {
        MoveCursor(group, request.Via, request.IssuerPosition);
        return new CommitResult.Applied(Edges.EdgeRefusals.TakeFromPeer(group, request));
    }

    /// <summary>Keeps a transaction until its time. It stays with its sender while the quarantine is full.</summary>
    private static CommitResult TooEarly(CommitGroup group, CommitRequest.Remote request)
    {
        var (version, settings) = (request.Transaction.Stamp.Version, group.State.Settings);
        var reason = $"the version is {version - group.Now:0} ms ahead of this node's clock";
        return QuarantineResolution.IsFull(group)
            ? QuarantineResolution.NoRoomToWait(group, version)
            : SetAside(group, request, reason, version - settings.MaxClockAheadMs);
    }

    private static CommitResult.Applied SetAside(CommitGroup group, CommitRequest.Remote request, string reason, double? releaseAt)
    {
        if (request.IsPiece)
        {
            // All pieces of a transaction have the same stamp, so each row gets an entry of its own.
            foreach (var change in request.Transaction.Changes)
                QuarantineResolution.SetCopiedAside(group, new CopiedChange(change, request.Transaction.Stamp), request.Via, reason, releaseAt);
            return new CommitResult.Applied(true);
        }

        QuarantineResolution.SetAside(group, request.Transaction, request.Via, reason, releaseAt, IsComplete(group, request), request.Under);
        MoveCursor(group, request.Via, request.IssuerPosition);
        return new CommitResult.Applied(true);
    }
}
