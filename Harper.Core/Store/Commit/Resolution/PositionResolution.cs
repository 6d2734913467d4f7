using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>Moves positions that come without data.</summary>
internal static class PositionResolution
{
    public static CommitResult Resolve(CommitGroup group, CommitRequest.Positions request)
    {
        var wasComplete = group.Positions.Missing is null;
        foreach (var update in request.Updates)
        {
            if (update is PositionUpdate.RunsLost lost) RoutingResolution.Lost(group, lost.Runs);
            else if (update is PositionUpdate.Saw saw) RemoteResolution.Saw(group, saw.Change);
            else if (update is PositionUpdate.LostWritesSkipped) OnLostWritesSkipped(group);
            else Apply(group, update);
        }

        if (request.Updates is [PositionUpdate.Restored]) RoutingResolution.Restored(group);
        if (request.Updates.Any(static update => update is PositionUpdate.RowsLost)) StoredRanges.DiscardAll(group);

        // With asynchronous durability, a power cut could otherwise make the replica pass for a complete one.
        group.MustSync |= wasComplete && group.Positions.Missing is not null;
        return new CommitResult.Applied(request.Updates.Length > 0);
    }

    /// <summary>Removes the positions of a node that left the cluster, so that they hold nothing back any more. Its changes stay.</summary>
    public static CommitResult Forget(CommitGroup group, NodeName peer)
    {
        var positions = group.Positions;

        // A relay may yet bring a record that waited for its blobs beyond the cursor (rule 33).
        if (positions.Cursors.TryGetValue(peer, out var cursor)) positions = RepeatedChanges.KeepCursor(positions, peer, cursor);
        group.Positions = positions with
        {
            Cursors = positions.Cursors.Remove(peer),
            Confirmed = positions.Confirmed.Remove(peer),
            SeenRuns = positions.SeenRuns.Remove(peer),
            ClosedFloors = positions.ClosedFloors.Remove(peer),
            PeerIncarnations = positions.PeerIncarnations.Remove(peer),
            Taken = positions.Taken.Remove(peer),
            Given = positions.Given.Remove(peer),
            RowFilters = positions.RowFilters.Remove(peer),
            GivenWhole = positions.GivenWhole.Remove(peer),
            CopiedTo = positions.CopiedTo.Remove(peer),
            LeftOut = positions.LeftOut.Remove(peer),
            RowsOwed = positions.RowsOwed.Remove(peer),
            Hubs = positions.Hubs.Remove(peer),
            OwnWritesAt = positions.OwnWritesAt.Remove(peer),
            ForkedAt = positions.ForkedAt.Remove(peer),

            // The source of the last copy is gone, and no other node can tell what its log had beyond the copied rows.
            Rest = positions.Rest?.Source == peer ? null : positions.Rest,
        };

        // The edges have kept their rows with this hub's writes while it waited for that peer. A new incarnation makes them copy again (rule 50).
        var self = group.State.Self;
        var endsRecovery = PeerMarks.MissesOwn(positions, self) && !PeerMarks.MissesOwn(group.Positions, self);
        if (endsRecovery && group.Positions is { RowFilters.IsEmpty: false, IsEdge: false })
            group.Positions = group.Positions with { Incarnation = group.State.NewGuid() };
        group.Positions = ReplicaTransitions.OnCaughtUp(group.Positions);
        return new CommitResult.Applied(true);
    }

    /// <summary>
    /// Handles writes of this node that peers have and that are lost here. This node must never again use a version that peers have seen (rule 16). Local
    /// writes may have continued above the lost ones before a peer could be asked. The log then has a gap below them, which the floor covers.
    /// </summary>
    public static CommitResult Raise(CommitGroup group, CommitRequest.OwnWritesAhead request)
    {
        if (group.Positions.SetBackAt is not null && request.At is { } holder)
            group.Positions = group.Positions with { OwnWritesAt = group.Positions.OwnWritesAt.SetItem(holder, request.Seen) };
        var self = group.State.Self;
        var positions = group.Positions;
        var (through, floor) = (positions.Through.GetValueOrDefault(self), positions.Floor.GetValueOrDefault(self));

        // The log was trimmed beyond the claim, but this node still knows that it skipped that version at a start.
        var wasSkipped = request.At is not null && positions.RestartGaps.ContainsTrimmed(request.Seen, floor);
        var isUnchecked = request.At is { } sender && positions.PeerIncarnations.GetValueOrDefault(sender) == Incarnations.Unchecked;
        var isKnown = !wasSkipped && request.Seen <= through && (request.Seen <= floor || Wrote(group, request.Seen));
        if (isKnown && !isUnchecked) return new CommitResult.Applied(false);

        // No node can have taken in a version that is further ahead (rule 8). Believing the claim would carry this clock away, and every later write with it.
        if (!(request.Seen <= group.Now + group.State.Settings.MaxClockAheadMs))
        {
            return request.At is { } claimant
                ? new CommitResult.Rejected(
                    CommitRejection.Malformed, $"{claimant} claims writes of this node up to {request.Seen:R}, {request.Seen - group.Now:0} ms ahead of this node's clock; compare the clocks of both")
                : new CommitResult.Applied(false);
        }

        var isBelowNewerWrites = false;
        if (!isKnown && (request.Seen > floor || wasSkipped))
        {
            // While lost writes come back no peer is served, so one new incarnation is enough.
            if (through >= floor)
            {
                if (!Believe(group, request.Claimant))
                {
                    return request.At is { } again
                        ? new CommitResult.Rejected(
                            CommitRejection.Malformed,
                            $"{again} claims once more to hold writes of this node that are lost here, up to {request.Seen:R}; it is believed {OwnWriteClaims.AtOnce:0} times, then once in {OwnWriteClaims.EveryMs / 60_000:0} minutes. If this node lost nothing, look at who runs {again}")
                        : new CommitResult.Applied(false);
                }

                positions = positions with { Incarnation = group.State.NewGuid() };
                isBelowNewerWrites = request.Seen < through;
                if (isBelowNewerWrites) positions = SetBack.AfterHiddenLoss(positions);
            }

            group.Head = Math.Max(group.Head, Math.BitIncrement(request.Seen));
            positions = SetBack.WithPurgesBefore(positions, self, request.Seen);
            positions = positions with { Floor = positions.Floor.SetItem(self, Math.Max(floor, request.Seen)) };
            if (positions.Skipped is { } skipped) positions = positions with { Skipped = (Math.Max(skipped.After, request.Seen), skipped.Before) };
            positions = positions with { RestartGaps = positions.RestartGaps.Above(request.Seen) };
            if (request.At is not null && positions.Copy is { } copy) positions = positions with { Copy = copy with { IsBehindClaim = true } };
        }

        // With an empty incarnation the next session with the peer begins with a copy.
        if (request.At is { } peer && !PeerMarks.HasLostOf(positions, peer)) positions = positions with { PeerIncarnations = positions.PeerIncarnations.SetItem(peer, Incarnations.Void) };
        var changed = !ReferenceEquals(positions, group.Positions);
        group.Positions = request.At is { } claiming ? positions with { OwnWritesAt = positions.OwnWritesAt.SetItem(claiming, request.Seen) } : positions;

        // A disk snapshot may have the newer writes, but not the lost ones below them.
        if (isBelowNewerWrites) MarkAgainstRollback(group);
        return new CommitResult.Applied(changed);
    }

    /// <summary>Logs an empty transaction. Once a peer has it, that peer's claim reveals a rollback to any earlier state (rule 16).</summary>
    public static void MarkAgainstRollback(CommitGroup group)
    {
        var stamp = new Stamp(group.NextVersion, group.State.Self);

        // A newer version would end the recovery, after which all peers copy from this node anyway.
        if (PeerMarks.RecoversOwn(group.Positions, stamp.Origin)) return;
        group.Log(stamp, group.Positions.Through.GetValueOrDefault(stamp.Origin), user: null, []);
        RemoteResolution.AdvanceThrough(group, stamp, under: null);
    }

    private static bool Believe(CommitGroup group, NodeName? claimant)
    {
        if (claimant is not { } name) return true;
        var before = group.State.OwnWriteClaims;
        if (before.Believe(name, group.Now) is not { } after) return false;
        group.State.OwnWriteClaims = after;
        group.OnUndo(() => group.State.OwnWriteClaims = before);
        return true;
    }

    /// <summary>Whether the log has a local write of this version, which is also its position (rule 11).</summary>
    public static bool Wrote(CommitGroup group, double version)
    {
        var (key, value) = (new ByteBuilder(16), new ByteBuilder(1024));
        StoreKeys.Log(key, version, 0);
        return group.State.Store.TryGet(Family.Log, key.Written, value)
            && LogEntryCodec.ReadStamp(LogEntries.Beginning(value.Written, out _), group.State.Origins) == new Stamp(version, group.State.Self);
    }

    public static CommitResult TakeBack(CommitGroup group)
    {
        var (self, positions) = (group.State.Self, group.Positions);
        if (!PeerMarks.RecoversOwn(positions, self)) return new CommitResult.Applied(false);
        positions = SetBack.BeforeEarlyEndOfRecovery(positions, self);
        group.Positions = positions with { Through = positions.Through.SetItem(self, positions.Floor[self]) };
        return new CommitResult.Applied(true);
    }

    /// <summary>Writes that return after the end of the recovery bring a new incarnation. They may also have returned since the copy was planned.</summary>
    private static void OnLostWritesSkipped(CommitGroup group)
    {
        if (PeerMarks.RecoversOwn(group.Positions, group.State.Self)) TakeBack(group);
        else group.Positions = group.Positions with { Incarnation = group.State.NewGuid() };
        group.MustSync = true;
    }

    /// <summary>Stores a peer's filter. A peer without restrictions needs no entry.</summary>
    public static ImmutableDictionary<NodeName, TableFilter> Restricted(ImmutableDictionary<NodeName, TableFilter> known, NodeName peer, TableFilter filter) =>
        filter == TableFilter.All ? known.Remove(peer) : known.SetItem(peer, filter);

    public static ImmutableDictionary<NodeName, TableFilter> Less(ImmutableDictionary<NodeName, TableFilter> known, NodeName peer, TableFilter filter) =>
        Restricted(known, peer, known.GetValueOrDefault(peer, TableFilter.All).And(filter));

    private static ReplicationPositions WithCopy(ReplicationPositions positions, NodeName peer, Func<GivenCopy, GivenCopy> change) =>
        positions with { CopiedTo = positions.CopiedTo.SetItem(peer, change(positions.CopiedTo.GetValueOrDefault(peer))) };

    private static void Apply(CommitGroup group, PositionUpdate update)
    {
        var positions = group.Positions;
        if (update is PositionUpdate.NewHead) group.Head = Math.BitIncrement(group.Head);
        group.Positions = update switch
        {
            PositionUpdate.Cursor cursor => RemoteResolution.WithCursor(positions, cursor.Issuer, cursor.Position),
            PositionUpdate.Confirmed confirmed => positions with
            {
                Confirmed = positions.Confirmed.SetItem(confirmed.Peer, Math.Max(confirmed.Position, positions.Confirmed.GetValueOrDefault(confirmed.Peer))),
            },
            PositionUpdate.RunsSeen(var runs) => positions with { SeenRuns = SetBackReplica.Unite(positions.SeenRuns, runs) },
            PositionUpdate.Closed(var origin, var floor) => positions with { ClosedFloors = positions.ClosedFloors.SetItem(origin, floor) },
            PositionUpdate.PeerIncarnation peer => positions.PeerIncarnations.ContainsKey(peer.Peer)
                ? positions : positions with { PeerIncarnations = positions.PeerIncarnations.Add(peer.Peer, peer.Incarnation) },
            // Uses the filter that is stored at this moment, not when the update was requested, because several updates may be under way.
            PositionUpdate.TakesLess less => positions with { Taken = Less(positions.Taken, less.Peer, less.Filter) },
            PositionUpdate.GivesLess less => positions with { Given = Less(positions.Given, less.Peer, less.Filter) },
            PositionUpdate.Given given => positions with { Given = Restricted(positions.Given, given.Peer, given.Filter) },
            PositionUpdate.CopiedTo copied => WithCopy(positions, copied.Peer, known => copied.Copy with { IsOwed = known.IsOwed, Dues = known.Dues }),
            PositionUpdate.CopyDue due => WithCopy(positions, due.Peer, known => known.Due()),
            PositionUpdate.NewHead => positions,
            PositionUpdate.OwesRows(var edge, var isDue) =>
                positions with { RowsOwed = positions.RowsOwed.SetItem(edge, isDue ? group.Head : double.PositiveInfinity) },
            PositionUpdate.LeftOut left when positions.LeftOut.GetValueOrDefault(left.Peer, []) is var origins =>
                positions with { LeftOut = positions.LeftOut.SetItem(left.Peer, left.Value ? origins.Add(left.Origin) : origins.Remove(left.Origin)) },
            PositionUpdate.Incomplete(var origin, var upTo) =>
                positions with { Floor = positions.Floor.SetItem(origin, Math.Max(upTo, positions.Floor.GetValueOrDefault(origin))) },
            PositionUpdate.NeedsHubCopy(var hub) => Edges.HubFollowing.SetNeedsCopy(positions, hub, true),
            PositionUpdate.FiltersRows rows => Edges.EdgeResolution.Agree(group, rows.Peer, rows.Filter),
            PositionUpdate.OwesCopy owes => WithCopy(positions, owes.Peer, known => known with { IsOwed = owes.IsOwed }),
            PositionUpdate.Doubted doubted => positions with
            {
                Through = positions.Through.Remove(doubted.Peer),
                Covers = positions.Covers.Remove(doubted.Peer),
                Parts = positions.Parts.Remove(doubted.Peer),
                Seen = positions.Seen.Remove(doubted.Peer),
                Settled = positions.Settled.Remove(doubted.Peer),
                Floor = positions.Floor.SetItem(doubted.Peer, Math.Min(doubted.UpTo, positions.Floor.GetValueOrDefault(doubted.Peer, doubted.UpTo))),
                PeerIncarnations = positions.PeerIncarnations.SetItem(doubted.Peer, Incarnations.Void),
            },
            PositionUpdate.DropCursor drop => positions with { Cursors = positions.Cursors.Remove(drop.Issuer) },
            PositionUpdate.CaughtUp caught => positions.Rest is { } rest && rest.Source == caught.Source && rest.Head <= caught.Head
                ? ReplicaTransitions.OnCaughtUp(positions with { Rest = null }) : positions,
            PositionUpdate.Restored when group.State.Name.IsSystem || positions.PeerIncarnations.IsEmpty => SetBack.Restored(positions),
            PositionUpdate.Restored => ReplicaTransitions.Mark(SetBack.Restored(positions), MissingCause.Restore),
            PositionUpdate.RowsElsewhere => ReplicaTransitions.OnRowsElsewhere(positions),
            PositionUpdate.BacklogFound => ReplicaTransitions.Mark(positions, MissingCause.Behind),
            PositionUpdate.BacklogApplied => ReplicaTransitions.OnCaughtUp(positions),
            PositionUpdate.RowsLost => ReplicaTransitions.Mark(positions, MissingCause.Repair),
            PositionUpdate.AcceptRows(null) => ReplicaTransitions.Accept(positions, isByOperator: true, group.Now),
            PositionUpdate.AcceptRows(var seen) => seen == positions.Missing
                ? ReplicaTransitions.Accept(positions, isByOperator: false, group.Now)
                : positions,
            PositionUpdate.MarkHistory => positions with { HasHistory = true },
            _ => throw new ArgumentOutOfRangeException(nameof(update), update, "no such position update"),
        };

        // Only an operator may have the replica serve without its deferred rows.
        if (update is PositionUpdate.AcceptRows(not null)) DeferredRows.KeepIncomplete(group, positions.Missing);
    }
}
