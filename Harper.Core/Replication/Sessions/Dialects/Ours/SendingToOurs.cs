using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Serves a node of this system, which asks by vector and numbers its requests for copies.</summary>
internal sealed class SendingToOurs : SendingDialect
{
    public override bool KnowsOptions => true;

    public override bool AsksForItsCopies => true;

    public override bool ConfirmsAll => true;

    public override bool Narrows => true;

    public override bool WaitsForFirstCopy => true;

    public override bool Rests => true;

    /// <summary>
    /// The floor for a peer that asks by vector. A trimmed entry that was out of order may have put the floor above the vector here, which no copy could reach.
    /// </summary>
    public static ImmutableDictionary<NodeName, double> Floor(ReplicationPositions positions, NodeName self)
    {
        var floors = positions.Floor;
        foreach (var (origin, floor) in positions.Floor)
            if (origin != self && positions.Through.GetValueOrDefault(origin) is var through && floor > through) floors = floors.SetItem(origin, through);
        return floors;
    }

    /// <summary>When the database was set back, the vector that the peer has of it is void, and the peer must hear so.</summary>
    public override bool ClosesOutdated(SendingSteps step)
    {
        if (step.Moment is not { } here || here.Positions.Incarnation == step.State.Incarnation) return false;
        step.Close(SessionClose.Resume("the database was set back"));
        return true;
    }

    /// <summary>A needless close would make the peer start its streams from all other nodes anew.</summary>
    public override void OnOwnCopy(SendingSteps step, bool copying)
    {
        if (copying || !OwnSupply.FollowsOnlyCopy(step)) base.OnOwnCopy(step, copying);
    }

    /// <summary>The peer itself remembers which tables it did not ask for.</summary>
    public override TableFilter Offered(SendingContext context, ControlFrame.SubscriptionRequest request) => context.Filter;

    public override SendAnswer Plan(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy, TableFilter? added)
    {
        var (self, filter) = (context.Self, SendingRequests.Agreed(context, request));
        positions = positions with { Floor = Floor(positions, self) };

        // An edge whose disk was rolled back has less than it has confirmed, and no vector shows that for its rows (rule 49).
        if (context.Rows is not null && request.Entries[0].RowsTo is { } applied && applied < positions.Confirmed.GetValueOrDefault(peer))
            positions = positions with { Confirmed = positions.Confirmed.SetItem(peer, applied) };
        var starts = request.Entries.ToImmutableDictionary(entry => entry.Name, entry => entry.StartTime);
        var resume = request.Entries[0].CopyResume;
        if (resume is null && starts.GetValueOrDefault(self) > PeerMarks.Known(positions, self)) return new SendAnswer.OwnWritesAhead(starts[self]);

        var plan = new SendPlan(0, starts, ByVersion: true, OnlyStarts: false, SendingRequests.Excluded(request), Ends: [], filter);
        var since = resume?.Since ?? 0;
        var confirmed = positions.Confirmed.TryGetValue(peer, out var stored) ? stored : BeforeLackedChanges(plan, positions);
        plan = plan with { Rows = context.Rows, RowsAfter = positions.Head, Passed = positions.Confirmed.GetValueOrDefault(peer) };
        plan = plan with { AppliedByEdge = request.Entries[0].RowsTo ?? 0 };

        // The vector of a copy that goes on passes over what the rest of that copy must bring.
        var ownStart = Math.Min(starts.GetValueOrDefault(self), resume?.StartTime > 0 ? positions.Confirmed.GetValueOrDefault(peer) : double.MaxValue);

        // So does a vector that comes from lost writes, if the edge has written below their versions since its rollback.
        var ownAtPeer = (After: positions.Floor.GetValueOrDefault(self), UpTo: ownStart);
        if (ownAtPeer.After > positions.TrimmedTo) ownStart = Math.Min(ownStart, positions.TrimmedTo);

        // A settled change has reached every hub. To send it again could bring back a row whose tombstone is purged.
        ownStart = Math.Max(ownStart, positions.SettledTo);
        if (context.Rows?.Edge == self) plan = plan with { OnlyOrigin = self, OwnStart = ownStart, OwnAtPeer = ownAtPeer };
        else if (context.Rows is not null) confirmed = positions.Confirmed.GetValueOrDefault(peer);
        else plan = plan with { RecoveredAt = positions.RecoveredAt };

        // A peer that follows this log by position misses what was trimmed, and what lies before a copy that it confirms (rule 49).
        if (plan.ByPosition(positions) is { IsNone: false } followed && (added is not null || resume is not null || HasMissed(plan, positions, peer)))
            added = followed.Or(added ?? TableFilter.None);

        if ((resume is null ? added : resume.Only?.Or(added ?? TableFilter.None)) is { } only && !BelowFloor(plan, positions, out _))
        {
            // A new peer has confirmed nothing. A late change that is settled here could bring back a row whose tombstone is purged.
            var then = GoingOn(plan with { Passed = Math.Max(plan.Passed, positions.SettledTo) });
            return new SendAnswer.Copy(
                new CopyPlan(CopyPlace.Beginning, positions.CopyVector, positions.Head, then, then.After) { Since = since, Only = only.And(filter) },
                copy ?? "it takes more tables than before");
        }

        if (copy is not null) return FullCopy(plan, positions, copy, self, since, resume);
        if (resume is { Table: not null } && resume.OrderVersion == CopyWalk.OrderVersion && !positions.OwesRowsAfter(peer, resume.StartTime)
            && !positions.HasCopiedFromEdge(peer, resume.StartTime))
        {
            // What was copied so far is as of the request's vector, and the rest will be as of this node's vector. So the stream goes on from the smaller of
            // the two.
            var onwards = plan with { Starts = ReceivingCopy.Smaller(starts, positions.CopyVector) };
            var hasMissedPositions = positions.TrimmedTo > resume.StartTime && !plan.ByPosition(positions).IsNone;
            if (!BelowFloor(onwards, positions, out _) && !hasMissedPositions)
            {
                onwards = onwards with { After = ScanStart(onwards, positions, resume.StartTime), RowsAfter = resume.StartTime, Passed = resume.StartTime };
                var place = new CopyPlace(resume.Table, resume.After);
                return new SendAnswer.Copy(
                    new CopyPlan(place, positions.CopyVector, resume.StartTime, onwards, onwards.After) { Since = since },
                    place.IsAfterSnapshot ? "the peer has installed a snapshot, and needs only the log" : "it goes on where it was cut");
            }
        }

        if (resume is not null)
        {
            var asked = FullCopy(plan, positions, "the peer asked for it", self, since, resume);
            var takesAllRows = context is { Rows: null, Database.IsSystem: false } && since == 0;
            return takesAllRows ? asked with { Plan = asked.Plan with { Snapshot = resume.Snapshot } } : asked;
        }

        if (BelowFloor(plan, positions, out var origin))
        {
            var whole = FullCopy(plan, positions, $"the log of {origin} does not reach back to {starts.GetValueOrDefault(origin):R}", self, since: 0);
            return whole with { IsForDecided = positions.Floor.Any(at => Agreement.AgreedOrigin.Is(at.Key) && starts.GetValueOrDefault(at.Key) < at.Value) };
        }

        // A restored hub has forgotten the edge's incarnation, so it does not ask for the writes that the edge has made below its lost ones.
        if (context.Rows?.Edge == self && ownAtPeer.After > Math.Max(positions.TrimmedTo, positions.Confirmed.GetValueOrDefault(peer)))
            return FullCopy(plan, positions, "it has not confirmed a copy since this node lost writes", self, since: 0);

        // A peer that has this node's trimmed writes must still confirm them, or a drain would never end.
        var ownFloor = context.Rows is null ? Math.Min(positions.Floor.GetValueOrDefault(self), positions.Head) : 0;
        return new SendAnswer.Stream(GoingOn(plan with { RowsAfter = confirmed, Reaches = ownFloor }));

        SendPlan GoingOn(SendPlan asked) =>
            RelayedMessages.Including(asked with { After = ScanStart(asked, positions, confirmed) }, request.Entries[0].MessagesTo, positions);
    }

    /// <summary>Stands for the position of a peer that has confirmed none. Its vector shows which of the changes that came out of order it must lack.</summary>
    private static double BeforeLackedChanges(SendPlan plan, ReplicationPositions positions) => positions.Seen
        .Where(seen => plan.Wants(seen.Key) && plan.Starts.GetValueOrDefault(seen.Key) < seen.Value)
        .Select(seen => plan.Starts.GetValueOrDefault(seen.Key)).Append(positions.Head).Min();

    /// <summary>An edge keeps a row that a copy lacks if the hub's vector was behind it. So when a copy has raised that vector, the edge gets another.</summary>
    private static bool HasMissed(SendPlan plan, ReplicationPositions positions, NodeName peer) =>
        positions.Confirmed.GetValueOrDefault(peer) is var confirmed && (positions.TrimmedTo > confirmed || (plan.Rows is null
            ? confirmed == 0 && positions.FiltersOfEdges.Any(rows => plan.Starts.GetValueOrDefault(rows.Edge) > 0)
            : positions.OwesRowsAfter(peer, confirmed)
                || positions.Floor.Values.Concat(positions.CopiedAt.Values).Any(floor => Math.Min(floor, positions.Head) > confirmed)));

    private static SendAnswer.Copy FullCopy(
        SendPlan plan, ReplicationPositions positions, string reason, NodeName self, double since, CopyResume? resume = null)
    {
        // What waits in quarantine is not in the rows. It lies before the head in the log, so the stream must begin early enough to bring it.
        var vector = CopyPlan.VectorOfAll(positions, self);
        var then = plan with { Starts = vector, Passed = positions.Head };
        then = then with { After = ScanStart(then, positions, positions.Head) };

        // The peer takes a copy with the start position of its interrupted one for a continuation, and would keep the older vector.
        var start = resume is { Table: not null, StartTime: > 0 } && resume.StartTime == positions.Head ? Math.BitDecrement(positions.Head) : positions.Head;
        return new SendAnswer.Copy(new CopyPlan(CopyPlace.Beginning, vector, start, then, then.After) { Since = since }, reason);
    }

    /// <summary>Whether the plan starts below the floor of an origin. Then what is left of the log is no answer (rule 13).</summary>
    private static bool BelowFloor(SendPlan plan, ReplicationPositions positions, out NodeName origin)
    {
        foreach (var (candidate, floor) in positions.Floor)
        {
            origin = candidate;
            if (plan.Wants(candidate) && plan.Starts.GetValueOrDefault(candidate) < floor) return true;
        }

        origin = default;
        return false;
    }

    /// <summary>
    /// The position after which the log is read. No entry's version is above its position (rule 11), so what an origin wrote after a version lies after that
    /// position. An origin does not set the start back when the peer has all of it that is here.
    /// </summary>
    /// <param name="passed">The position up to which the peer has the entries that were logged out of order, which no vector shows.</param>
    private static double ScanStart(SendPlan plan, ReplicationPositions positions, double passed)
    {
        // The peer has confirmed past the entries of an original that it then read itself, and may have lost that original since.
        if (positions.Cursors.Keys.Any(plan.Wants)) passed = Math.Max(0, passed - OriginalRequests.RelayOverlapMs);
        var after = passed < positions.UnorderedTo || !plan.ByPosition(positions).IsNone ? Math.Min(passed, positions.Head) : positions.Head;
        foreach (var (origin, through) in positions.Through)
        {
            if (!plan.Wants(origin)) continue;
            var start = plan.Starts.GetValueOrDefault(origin);
            if (start < through) after = Math.Min(after, start);
        }

        return after;
    }
}
