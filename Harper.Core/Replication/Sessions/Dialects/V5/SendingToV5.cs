using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Serves v5, and keeps the sockets that it dialled. After six closes, such a node waits 30 s before each further dial, for as long as it runs. So where a
/// session with another peer would end, this node only stops the stream and serves the request anew on the same socket: v5 takes a copy, tables and origins at
/// any time.
/// </summary>
internal sealed class SendingToV5 : SendingToOriginal
{
    /// <summary>How many gaps in the log may follow each other without a confirmation. After that, something else must be wrong.</summary>
    private const int MaxGaps = 3;

    public override bool WatchesRemovals => true;

    /// <summary>v5 asks by position, and would add an addition that it has from a copy once more.</summary>
    protected override double OwnOverlapMs => 0;

    /// <summary>v5 asks from below its confirmations when it has lost data. What it confirmed before then counts no more on this socket.</summary>
    public override void OnRequest(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        foreach (var entry in request.Entries)
            if (entry.Name == step.Context.Self && entry.EndTime is null && entry.StartTime > 0) SendingConfirmations.Lower(step, entry.StartTime);
    }

    public override void OnCreated(SendingSteps step)
    {
        if (step.Moment is null)
        {
            base.OnCreated(step);
            return;
        }

        step.Created();
        if (step.Asked.Request is { } request) SendingRequests.On(step, request);
    }

    public override string? ReasonToCopy(SendingState state, ControlFrame.SubscriptionRequest request) => V5OwedCopy.Reason(state, request);

    public override SendAnswer Plan(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy, TableFilter? added)
    {
        if (V5Copies.BeforeCutRound(request) is { } uncut) return AtLeastAnEnd(Plan(context, peer, uncut, positions, copy, null), positions);
        var (self, mayResume, byExclusion) = (context.Self, copy is null, !request.ExcludedNodes.IsDefault);
        if (copy is null && !context.Database.IsSystem && AheadOfLog(self, request, positions) is { } seen) return new SendAnswer.OwnWritesAhead(seen);
        var plan = PlanOf(context, peer, request, positions, byExclusion, ref copy);
        if (byExclusion) copy ??= CameWithRows(context, peer, request, plan.Excluded, positions);

        // Only the socket for this node's changes has rounds, so the rows go there (V5OwedCopy.OnCopy).
        if (copy is not null && request.Entries.All(entry => entry.Name != self))
            return WithoutRows(From(plan, positions.Head), positions, $"{copy}; the rows go on its other connection");

        // Only a copy that began here can go on. v5 walks in another order, and likewise ignores a copy that began in ours.
        if (request.Entries[0].CopyResume is { Table: not null, OrderVersion: CopyWalk.OrderVersion } resume
            && mayResume && resume.StartTime >= positions.Floor.GetValueOrDefault(self)
            && (plan.OnlyStarts || CameWithRows(context, peer, request, plan.Excluded, positions, resume.StartTime) is null))
        {
            var place = new CopyPlace(resume.Table, resume.After);
            return new SendAnswer.Copy(
                new CopyPlan(place, positions.CopyVector, resume.StartTime, From(plan, resume.StartTime), resume.StartTime), "it goes on where it was cut");
        }

        return Answer(copy is null ? PastOwnCopies(plan, self, positions) : plan, self, peer, request, positions, copy);
    }

    public override bool DefersCopy(SendingSteps step) => V5OwedCopy.AwaitsNewHead(step) | V5Copies.AwaitsItsChanges(step);

    /// <summary>v5 serves its copy without waiting, and needs rows in which its own are merged already.</summary>
    public override bool AwaitsMerge(CopyCursor own) => own.Merging;

    public override void OnCopy(SendingSteps step, ControlFrame.SubscriptionRequest request, CopyPlan plan, TableFilter offered) =>
        V5OwedCopy.OnCopy(step, request, plan, offered);

    /// <summary>v5 is copied to when the log does not have the changes of a node that it includes now.</summary>
    public override SendPlan? Continue(SendingSteps step, SendPlan serving, ImmutableHashSet<NodeName> excluded, bool isMore, bool anew)
    {
        if (isMore && CameWithRows(step.Context, step.State.Named, FromConfirmed(step.State)!, excluded, step.Moment!.Value.Positions) is not null)
        {
            Pause(step);
            SendingTurns.Serve(step);
            return null;
        }

        var plan = WithoutConfirmed(step.State, serving) with { Excluded = excluded };
        return anew ? PastOwnCopies(plan, step.Context.Self, step.Moment!.Value.Positions) : plan;
    }

    public override void OnConfirmed(SendingSteps step)
    {
        if (step.V5.Gaps > 0) step.V5 = step.V5 with { Gaps = 0 };
    }

    /// <summary>What the peer takes may have come with the copied rows, which are in no log.</summary>
    public override void OnOwnCopy(SendingSteps step, bool copying)
    {
        if (copying && TakesOnlyOwn(step)) return;
        Pause(step);
        if (!copying) SendingTurns.Serve(step);
    }

    public override void EndConfirming(SendingSteps step) => Pause(step);

    public override void OnGap(SendingSteps step, string reason)
    {
        if (step.V5.Gaps >= MaxGaps)
        {
            base.OnGap(step, reason);
            return;
        }

        step.Note($"{step.State.Named} is served anew: {reason}");
        step.V5 = step.V5 with { Gaps = step.V5.Gaps + 1 };
        Pause(step);
        SendingTurns.Serve(step);
    }

    public override void OnBelieved(SendingSteps step, string claim)
    {
        step.Idle();
        SendingTurns.Serve(step);
    }

    /// <summary>v5 gets a copy, because from its position nothing would come until this node's clock has passed it.</summary>
    public override void OnDisbelieved(SendingSteps step, string claim, string refusal)
    {
        step.Note($"{step.State.Named} is copied to, since its position is not one of this log: {refusal}", isAlarm: true);
        var request = step.Asked.Request!;
        var entries = request.Entries.Select(entry => entry.Name == step.Context.Self ? entry with { StartTime = 0, CopyResume = null } : entry);
        SendingRequests.Replace(step, request with { Entries = [.. entries] });
        step.Idle();
        SendingTurns.Serve(step);
    }

    public override void OnTick(SendingSteps step)
    {
        V5OwedCopy.OnTick(step);
        if (step.State is { IsRelay: false, Phase: SendingPhase.Streaming } && GivenTables.NoticeDue(step)) Pause(step);
    }

    /// <summary>v5 learns the start of a copy as a position only at its end, so asking from there confirms the copy too.</summary>
    protected override double ConfirmedBy(NodeName peer, double asked, ReplicationPositions positions)
    {
        var confirmed = base.ConfirmedBy(peer, asked, positions);
        return positions.CopiedTo.TryGetValue(peer, out var given) && asked >= given.Start ? Math.Max(confirmed, given.Start) : confirmed;
    }

    /// <summary>Stops what runs. From now on, the request asks for what follows the last confirmation.</summary>
    private static void Pause(SendingSteps step)
    {
        step.BeginWaiting();
        GivenTables.Give(step, null);
        SendingRequests.Replace(step, FromConfirmed(step.State));
    }

    /// <summary>v5 asks to resume a round until it has seen the end of a copy, so it gets one without rows.</summary>
    private static SendAnswer AtLeastAnEnd(SendAnswer answer, ReplicationPositions positions) =>
        answer is SendAnswer.Stream { Plan: var then } ? WithoutRows(then, positions, "only the end of the last copy is missing") : answer;

    private static SendAnswer.Copy WithoutRows(SendPlan then, ReplicationPositions positions, string reason) =>
        new(new CopyPlan(CopyPlace.Beginning, positions.CopyVector, then.After, then, then.After) { Only = TableFilter.None }, reason);

    /// <summary>A copy to this node moved its clock without an entry. v5 is told so, or it would seem to have been away during that copy.</summary>
    private static SendPlan PastOwnCopies(SendPlan plan, NodeName self, ReplicationPositions positions) =>
        plan.Starts.ContainsKey(self) ? plan with { Reaches = positions.CopiedAt.Values.DefaultIfEmpty().Max() } : plan;

    /// <summary>
    /// v5 asks from where it was told that this log stands. When this log never stood there, it was told so by a log that is lost here (rule 16). But
    /// a whole second is the <c>start_time</c> of its operator, as only one in four million positions is one.
    /// </summary>
    private static double? AheadOfLog(NodeName self, ControlFrame.SubscriptionRequest request, ReplicationPositions positions)
    {
        foreach (var entry in request.Entries)
            if (entry.Name == self && entry.EndTime is null && entry.StartTime % 1000 != 0 && PeerMarks.IsOfLostLog(positions, self, entry.StartTime))
                return entry.StartTime;
        return null;
    }

    /// <summary>
    /// Why v5 needs a copy because of other origins; null when it does not. Origins that v5 neither names nor excludes come with this node's log. But changes
    /// that came to this node by a copy are in no log, so v5 has them from here only if it was copied to since. A removed node is
    /// no longer excluded although v5 had its changes directly, so it counts only if v5 has not read on since those rows came.
    /// </summary>
    /// <param name="resumed">Where a copy began that v5 wants to go on with; null: the request says where v5 stands.</param>
    private static string? CameWithRows(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ImmutableHashSet<NodeName> excluded, ReplicationPositions positions,
        double? resumed = null)
    {
        var self = context.Self;
        var own = request.Entries.Where(entry => entry.Name == self && entry.EndTime is null);
        var start = resumed ?? own.Select(entry => entry.StartTime).DefaultIfEmpty(double.PositiveInfinity).Min();
        if (double.IsPositiveInfinity(start)) return null;
        var copied = resumed ?? Math.Min(start, positions.CopiedTo.GetValueOrDefault(peer).Start);
        foreach (var (origin, floor) in positions.Floor)
            if (origin != self && origin != peer && !excluded.Contains(origin) && request.Entries.All(entry => entry.Name != origin)
                && (start < floor || (context.Removed.Contains(origin) ? start : copied) < positions.CopiedAt.GetValueOrDefault(origin)))
                return $"it relies on this node for changes of {origin} that are not in the log";
        return null;
    }

    /// <summary>The plan without the changes of this node that the peer has confirmed, which the log may not have any more.</summary>
    private static SendPlan WithoutConfirmed(SendingState state, SendPlan plan) =>
        plan.Starts.TryGetValue(state.Context.Self, out var start) && state.Confirmations.Position is { } confirmed && confirmed > start
            ? plan with { Starts = plan.Starts.SetItem(state.Context.Self, confirmed) }
            : plan;

    /// <summary>Whether the peer takes only what this node wrote. The log has all of that, whatever this node copies meanwhile.</summary>
    private static bool TakesOnlyOwn(SendingSteps step)
    {
        if (step.State.Serving is not { } serving || step.Moment is not { Positions: var positions } || step.Context.Database.IsSystem) return false;
        var copied = positions.Copy is { } copy ? copy.Vector.Keys.Append(copy.Source) : [];
        return positions.Through.Keys.Concat(positions.Cursors.Keys).Concat(positions.Floor.Keys).Concat(copied)
            .All(origin => origin == step.Context.Self || !serving.Wants(origin));
    }

    private static ControlFrame.SubscriptionRequest? FromConfirmed(SendingState state)
    {
        if (state.Asked.Request is not { } request || state.Confirmations.Position is not { } confirmed || state.IsRelay) return state.Asked.Request;
        var entries = request.Entries.Select(entry =>
            entry.Name == state.Context.Self && entry.StartTime > 0 && entry.StartTime < confirmed ? entry with { StartTime = confirmed } : entry);
        return request with { Entries = [.. entries] };
    }
}
