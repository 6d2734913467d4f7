using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides how a subscription request is served: by the log or by a copy, from where, and what of it (rules 12, 13, 15, 21).</summary>
public static class SendPlanner
{
    /// <summary>How far before its confirmed position an original is served, in milliseconds, because it asks by its own clock (rule 15).</summary>
    public const double ConfirmedOverlapMs = 60_000;

    /// <param name="copy">Why the peer must get a copy from the beginning, whatever it asks for; null when it need not.</param>
    /// <param name="added">The tables that must be copied, when the peer can follow the others from where it stands; null: all.</param>
    public static SendAnswer Plan(
        SendingContext context, NodeName peer, PeerKind kind, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy = null,
        TableFilter? added = null)
    {
        if (kind == PeerKind.Original5 && V5Copies.BeforeCutRound(request) is { } uncut)
        {
            // v5 asks like this until it has seen the end of a copy, so it gets one without rows.
            var answer = Plan(context, peer, kind, uncut, positions, copy);
            return answer is not SendAnswer.Stream { Plan: var then } ? answer : new SendAnswer.Copy(
                new CopyPlan(CopyPlace.Beginning, positions.CopyVector, then.After, then, then.After) { Only = TableFilter.None }, "only the end of the last copy is missing");
        }

        var self = context.Self;
        var agreed = Agreed(context, request);
        ImmutableHashSet<NodeName> excluded = request.ExcludedNodes.IsDefault ? [] : [.. request.ExcludedNodes];
        return kind == PeerKind.Ours
            ? ForOurs(self, peer, request, agreed, excluded, positions, copy, added)
            : ForOriginal(context, peer, kind, request, agreed, excluded, positions, copy);
    }

    /// <summary>Streams all that is in the log except for the peer's own changes.</summary>
    public static SendAnswer Rest(SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request) => new SendAnswer.Stream(
        new SendPlan(0, request.Entries.ToImmutableDictionary(entry => entry.Name, _ => 0.0), ByVersion: false, OnlyStarts: false, [peer], NoEnds, Agreed(context, request)));

    /// <summary>The tables that may be sent, of those that the peer asked for.</summary>
    public static TableFilter Agreed(SendingContext context, ControlFrame.SubscriptionRequest request)
    {
        var asked = request.Entries[0];
        return context.Filter.And(new TableFilter(asked.ReplicateByDefault, [.. asked.Tables]));
    }

    /// <summary>
    /// The floor for a peer that asks by vector. A trimmed entry that was out of order may have put the floor above the vector here, which no copy could reach.
    /// </summary>
    public static ImmutableDictionary<NodeName, double> FloorForOurs(ReplicationPositions positions, NodeName self)
    {
        var floors = positions.Floor;
        foreach (var (origin, floor) in positions.Floor)
            if (origin != self && positions.Through.GetValueOrDefault(origin) is var through && floor > through) floors = floors.SetItem(origin, through);
        return floors;
    }

    private static SendAnswer ForOurs(
        NodeName self, NodeName peer, ControlFrame.SubscriptionRequest request, TableFilter filter, ImmutableHashSet<NodeName> excluded, ReplicationPositions positions,
        string? copy, TableFilter? added)
    {
        positions = positions with { Floor = FloorForOurs(positions, self) };
        var starts = request.Entries.ToImmutableDictionary(entry => entry.Name, entry => entry.StartTime);
        var resume = request.Entries[0].CopyResume;
        if (resume is null && starts.GetValueOrDefault(self) > PeerMarks.Known(positions, self))
            return new SendAnswer.OwnWritesAhead(starts[self]);

        var plan = new SendPlan(0, starts, ByVersion: true, OnlyStarts: false, excluded, NoEnds, filter);
        var since = resume?.Since ?? 0;
        var confirmed = positions.Confirmed.GetValueOrDefault(peer, positions.Head);
        if ((resume is null ? added : resume.Only?.Or(added ?? TableFilter.None)) is { } only && !BelowFloor(plan, positions, out _))
        {
            var then = plan with { After = ScanStart(plan, positions, confirmed) };
            return new SendAnswer.Copy(
                new CopyPlan(CopyPlace.Beginning, positions.CopyVector, positions.Head, then, then.After) { Since = since, Only = only.And(filter) },
                copy ?? "it takes more tables than before");
        }

        if (copy is not null) return FullCopy(plan, positions, copy, self, since);
        if (resume is { Table: not null } && resume.OrderVersion == CopyWalk.OrderVersion)
        {
            // What was copied so far is as of the request's vector, and the rest will be as of this node's vector. So the stream goes on from the smaller of
            // the two.
            var onwards = plan with { Starts = RequestPlanner.Smaller(starts, positions.CopyVector) };
            if (!BelowFloor(onwards, positions, out _))
            {
                onwards = onwards with { After = ScanStart(onwards, positions, resume.StartTime) };
                var place = new CopyPlace(resume.Table, resume.After);
                return new SendAnswer.Copy(
                    new CopyPlan(place, positions.CopyVector, resume.StartTime, onwards, onwards.After) { Since = since }, "it goes on where it was cut");
            }
        }

        if (resume is not null) return FullCopy(plan, positions, "the peer asked for it", self, since);
        if (BelowFloor(plan, positions, out var origin))
            return FullCopy(plan, positions, $"the log of {origin} does not reach back to {starts.GetValueOrDefault(origin):R}", self);
        return new SendAnswer.Stream(plan with { After = ScanStart(plan, positions, confirmed) });
    }

    private static SendAnswer ForOriginal(
        SendingContext context, NodeName peer, PeerKind kind, ControlFrame.SubscriptionRequest request, TableFilter filter,
        ImmutableHashSet<NodeName> excluded, ReplicationPositions positions, string? copy)
    {
        var self = context.Self;
        var mayResume = copy is null;
        var byExclusion = kind == PeerKind.Original5 && !request.ExcludedNodes.IsDefault;
        if (kind == PeerKind.Original5 && copy is null && !context.Database.IsSystem && AheadOfLog(self, request, positions) is { } seen) return new SendAnswer.OwnWritesAhead(seen);
        var starts = ImmutableDictionary.CreateBuilder<NodeName, double>();
        var ends = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var entry in request.Entries)
        {
            var start = entry.StartTime;
            if (start <= 0) copy ??= "the peer asked for it";
            else if (entry.Name == self && entry.EndTime is null)
            {
                // An original asks by its clock, not by what it has. What it has is what it confirmed.
                // v5 learns the start of a copy as a position only at its end, so asking from there confirms the copy too.
                var confirmed = positions.Confirmed.GetValueOrDefault(peer);
                if (kind == PeerKind.Original5 && positions.CopiedTo.TryGetValue(peer, out var given) && start >= given.Start) confirmed = Math.Max(confirmed, given.Start);
                if (confirmed == 0) copy ??= "it never confirmed anything";

                // v5 asks by position, and would add an addition that it has from a copy once more.
                var overlap = kind == PeerKind.Original5 ? 0 : ConfirmedOverlapMs;
                start = Math.Max(1, Math.Min(start, confirmed) - overlap);
                if (start + overlap < positions.Floor.GetValueOrDefault(self)) copy ??= "the log does not reach back to what it confirmed";
            }
            else if (entry.Name != self && entry.EndTime is null)
            {
                // This is a position in the log of a node that the peer cannot reach, or a time of the peer's own clock.
                start = Math.Max(1, start - ConfirmedOverlapMs);
                if (start + ConfirmedOverlapMs < positions.Floor.GetValueOrDefault(entry.Name)) copy ??= $"the log of {entry.Name} does not reach back to what it has";
            }

            starts[entry.Name] = starts.TryGetValue(entry.Name, out var other) ? Math.Min(start, other) : start;
            if (entry.EndTime is { } end) ends[entry.Name] = end;
        }

        if (byExclusion) copy ??= CameWithRows(context, peer, request, excluded, positions);

        // 4.7 asks for this node's own changes alone. But it gets the node records of all nodes, or it would never hear of members that only this node knows
        // (R-GOS-01).
        if (context.Database.IsSystem && !byExclusion) (byExclusion, excluded) = (true, [peer]);
        var plan = new SendPlan(
            0, starts.ToImmutable(), ByVersion: false, OnlyStarts: !byExclusion, byExclusion ? excluded : [], ends.ToImmutable(), filter);
        // Only a copy that began here can go on. v5 walks in another order, and likewise ignores a copy that began in ours.
        if (request.Entries[0].CopyResume is { Table: not null, OrderVersion: CopyWalk.OrderVersion } resume && kind == PeerKind.Original5
            && mayResume && resume.StartTime >= positions.Floor.GetValueOrDefault(self)
            && (!byExclusion || CameWithRows(context, peer, request, excluded, positions, resume.StartTime) is null))
        {
            var onwards = plan with { Starts = plan.Starts.ToImmutableDictionary(start => start.Key, _ => resume.StartTime), Ends = NoEnds, After = resume.StartTime };
            return new SendAnswer.Copy(
                new CopyPlan(new CopyPlace(resume.Table, resume.After), positions.CopyVector, resume.StartTime, onwards, resume.StartTime), "it goes on where it was cut");
        }

        if (copy is not null)
        {
            // The stream must not repeat what the copy brings: an add to a counter that comes twice may be added twice.
            var from = plan.Starts.ToImmutableDictionary(start => start.Key, _ => positions.Head);
            return FullCopy(plan with { Starts = from, Ends = NoEnds }, positions, copy, self);
        }

        if (kind == PeerKind.Original5) plan = PastOwnCopies(plan, self, positions);
        plan = plan with { HeardTo = SentMessages.HeardTo(self, peer, request, positions) };
        return new SendAnswer.Stream(plan with { After = plan.Starts.IsEmpty ? positions.Head : plan.Starts.Values.Min() });
    }

    /// <inheritdoc cref="SendPlan.Reaches"/>
    internal static SendPlan PastOwnCopies(SendPlan plan, NodeName self, ReplicationPositions positions) =>
        plan.Starts.ContainsKey(self) ? plan with { Reaches = positions.CopiedAt.Values.DefaultIfEmpty().Max() } : plan;

    /// <summary>
    /// v5 asks from where it was told that this log stands. When this log never stood there, it was told so by a log that is lost here (rule 16). But
    /// a whole second is the <c>start_time</c> of its operator, as only one in four million positions is one.
    /// </summary>
    private static double? AheadOfLog(NodeName self, ControlFrame.SubscriptionRequest request, ReplicationPositions positions)
    {
        foreach (var entry in request.Entries)
            if (entry.Name == self && entry.EndTime is null && entry.StartTime % 1000 != 0 && PeerMarks.IsOfLostLog(positions, self, entry.StartTime)) return entry.StartTime;
        return null;
    }

    /// <summary>
    /// Why v5 needs a copy because of other origins; null when it does not. Origins that v5 neither names nor excludes come with this node's log. But changes
    /// that came to this node by a copy are in no log, so v5 has them from here only if it was copied to since. A removed node is
    /// no longer excluded although v5 had its changes directly, so it counts only if v5 has not read on since those rows came.
    /// </summary>
    /// <param name="resumed">Where a copy began that v5 wants to go on with; null: the request says where v5 stands.</param>
    internal static string? CameWithRows(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ImmutableHashSet<NodeName> excluded, ReplicationPositions positions,
        double? resumed = null)
    {
        var self = context.Self;
        var start = resumed ?? request.Entries.Where(entry => entry.Name == self && entry.EndTime is null).Select(entry => entry.StartTime).DefaultIfEmpty(double.PositiveInfinity).Min();
        if (double.IsPositiveInfinity(start)) return null;
        var copied = resumed ?? Math.Min(start, positions.CopiedTo.GetValueOrDefault(peer).Start);
        foreach (var (origin, floor) in positions.Floor)
            if (origin != self && origin != peer && !excluded.Contains(origin) && request.Entries.All(entry => entry.Name != origin)
                && (start < floor || (context.Removed.Contains(origin) ? start : copied) < positions.CopiedAt.GetValueOrDefault(origin)))
                return $"it relies on this node for changes of {origin} that are not in the log";
        return null;
    }

    private static SendAnswer.Copy FullCopy(SendPlan plan, ReplicationPositions positions, string reason, NodeName self, double since = 0)
    {
        // Changes of this node that no peer gave back are gone. The vector passes over their versions, or the copy would never be enough for the peer.
        var vector = positions.CopyVector;
        if (PeerMarks.RecoversOwn(positions, self)) vector = vector.SetItem(self, positions.Floor[self]);
        var then = plan with { After = positions.Head };
        if (plan.ByVersion)
        {
            // What waits in quarantine is not in the rows. It lies before the head in the log, so the stream must begin early enough to bring it.
            then = plan with { Starts = vector };
            then = then with { After = ScanStart(then, positions, positions.Head) };
        }

        return new SendAnswer.Copy(new CopyPlan(CopyPlace.Beginning, vector, positions.Head, then, then.After) { Since = since }, reason);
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
        if (positions.Cursors.Keys.Any(plan.Wants)) passed = Math.Max(0, passed - RequestPlanner.RelayOverlapMs);
        var after = passed < positions.UnorderedTo ? passed : positions.Head;
        foreach (var (origin, through) in positions.Through)
        {
            if (!plan.Wants(origin)) continue;
            var start = plan.Starts.GetValueOrDefault(origin);
            if (start < through) after = Math.Min(after, start);
        }

        return after;
    }

    private static readonly ImmutableDictionary<NodeName, double> NoEnds = ImmutableDictionary<NodeName, double>.Empty;
}
