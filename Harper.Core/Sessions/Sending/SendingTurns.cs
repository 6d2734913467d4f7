using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides when a sending session serves, waits, serves anew and gives up.</summary>
internal static class SendingTurns
{
    /// <summary>After this long a copy is served in any case. Otherwise two nodes whose copies from each other were cut would wait for each other.</summary>
    private const double CopyAnywayAfterMs = 30_000;

    private const double ConfirmWithinMs = 10_000;

    /// <summary>When the log is longer than this, a copy of the rows may be shorter.</summary>
    private const long MaxRestBytes = 64 << 20;

    public const string Copied = "the database was copied";

    public static void OnRequest(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        var (state, context) = (step.State, step.Context);
        if (state.Phase is SendingPhase.Naming or SendingPhase.Judging || IsSetBack(step)) return;
        if (state.Phase is SendingPhase.Streaming or SendingPhase.Copying) step.Add(SendingEffect.StopStream.Instance);
        if (request.Entries.IsEmpty)
        {
            step.State = state with { Phase = SendingPhase.Idle, Request = null, Origins = [], Giving = null };
            return;
        }

        step.State = state with { Request = request, Origins = [.. request.Entries.Select(entry => entry.Name)], Phase = SendingPhase.Idle };
        if (!context.Exists) AnswerWithNothing(step, request);
        else if (context.Filter.IsNone) Refuse(step, request);
        else Serve(step);
    }

    public static void OnOwnCopy(SendingSteps step, bool copying)
    {
        switch (step.State.Phase)
        {
            // Without the peer's confirmation this node would copy to it again, and two nodes that copy from each other would never come to an end.
            case SendingPhase.Streaming when step.State.Giving is not null:
                step.Add(SendingEffect.StopStream.Instance);
                step.State = step.State with { Phase = SendingPhase.Confirming, WaitingSince = step.Now };
                break;
            case SendingPhase.Streaming when step.State.Kind == PeerKind.Original5:
                SendingToV5.OnOwnCopy(step, copying);
                break;
            // The stream goes on. The original takes only what this node wrote, or all but what this node copied from that very original, and both are in the
            // log. If the socket closed even for a moment, the original would not find another way to a node that it just lost.
            case SendingPhase.Streaming when step.State is { Kind: PeerKind.Original4, Serving: { } serving }
                && (serving.OnlyStarts ? serving.Starts.Keys.All(origin => origin == step.Context.Self) : IsSource(step)):
                break;
            // While this node copies, its log lacks some of what is merged here, and afterwards it begins higher. So the subscriber must ask anew.
            case SendingPhase.Streaming:
                step.Close(SessionClose.Resume(copying ? "the database is being copied" : Copied));
                break;
            case SendingPhase.Waiting when !copying:
                Serve(step);
                break;
            // The peer was served a copy in spite of this node's own copy, from before the rows that came here since.
            case SendingPhase.Copying when !copying:
                step.State = step.State with { GotMore = true };
                break;
        }
    }

    public static void OnSchema(SendingSteps step, DatabaseName database)
    {
        var context = step.Context;
        if (step.State.Phase == SendingPhase.Naming) return;
        if (!context.Exists && database == context.Database)
        {
            if (step.State.Kind == PeerKind.Original5 && step.Moment is not null)
            {
                SendingToV5.OnCreated(step);
                return;
            }

            // The database exists by now. The peer dials again and finds it.
            step.Close(SessionClose.Resume("the database exists now"));
            return;
        }

        if (context.Database.IsSystem && database != context.Database) OnOpened(step, database);
        else if (database == context.Database && step.State.Request is not null && step.Moment is not null) Announce(step, default);
    }

    /// <summary>Announces a database of which more may go to the peer. A peer that has not named itself yet hears of all of them then anyway.</summary>
    public static void OnOpened(SendingSteps step, DatabaseName database)
    {
        if (step.State.Phase != SendingPhase.Naming && step.Context.Database.IsSystem) step.Add(new SendingEffect.AnnounceDatabases(database));
    }

    public static void OnFilter(SendingSteps step, TableFilter filter)
    {
        if (step.Context.Filter == filter) return;
        step.State = step.State with { Context = step.Context with { Filter = filter } };
        if (step.State.Request is { } request && step.State.Phase is not (SendingPhase.Waiting or SendingPhase.Judging)) OnRequest(step, AsOfBefore(request));
    }

    /// <summary>Answers without data and keeps the socket. A peer dials for every database that it has, so after a close it would dial for ever.</summary>
    private static void AnswerWithNothing(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        step.Send(new ControlFrame.DbSchema([], step.Context.Database, request.SetupRequestId));
        step.Send(new ControlFrame.NodeNameToIdMap(ImmutableDictionary<NodeName, int>.Empty.Add(step.Context.Self, 0), step.State.Origins));
    }

    /// <summary>
    /// Refuses a request for what must not flow. 4.7 would dial again twice a second, for ever, if its socket were closed. So its socket is kept and gets no
    /// data. Other peers are told why.
    /// </summary>
    private static void Refuse(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        if (step.State.Kind == PeerKind.Original4)
        {
            step.Note($"{step.State.Named} asks for {step.Context.Database}, of which nothing may be sent to it: it is answered with nothing");
            AnswerWithNothing(step, request);
            return;
        }

        step.Close(new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, $"Unauthorized database subscription to {step.Context.Database}"));
    }

    public static void OnBroken(SendingSteps step, SendingEvent.StreamBroken broken)
    {
        if (broken.OwnSeen is { } seen)
        {
            step.Note($"{step.State.Named}: {broken.Reason}; they are fetched back", isAlarm: true);
            Claim(step, seen, broken.Reason);
            return;
        }

        if (broken.IsGap && step.State.Kind == PeerKind.Original5) SendingToV5.OnGap(step, broken.Reason);
        else step.Close(SessionClose.Resume(broken.Reason));
    }

    /// <summary>Lets the writer judge what the peer says about changes of this node. Nothing is served until it has.</summary>
    private static void Claim(SendingSteps step, double seen, string reason)
    {
        step.State = step.State with { Phase = SendingPhase.Judging };
        step.Add(new SendingEffect.Claim(new CommitRequest.OwnWritesAhead(seen, step.State.Named), reason));
    }

    /// <summary>
    /// Lets the writer check how far the peer has changes of this node, which the peer says at every beginning. Nothing waits for the result, because nearly
    /// always this node has them all.
    /// </summary>
    public static void Ask(SendingSteps step, double seen) =>
        step.Add(new SendingEffect.Claim(new CommitRequest.OwnWritesAhead(seen, step.State.Named), $"it has writes of this node up to {seen:R}, which are not here"));

    /// <summary>
    /// When the claim is believed, the peer asks anew, by the new incarnation. When it is not, the peer is told so and dials slowly. v5 is served on the same
    /// socket either way.
    /// </summary>
    public static void OnJudged(SendingSteps step, SendingEvent.ClaimJudged judged)
    {
        var isAwaited = step.State.Phase == SendingPhase.Judging;
        if (judged.Refusal is not { } refusal)
        {
            if (!isAwaited && !judged.Changed) return;
            if (!isAwaited) step.Note($"{step.State.Named}: {judged.Reason}; they are fetched back", isAlarm: true);
            if (step.State.Kind == PeerKind.Original5) ServeJudged(step, null);
            else step.Close(SessionClose.Resume(judged.Reason));
            return;
        }

        if (step.State.Kind == PeerKind.Original5)
        {
            step.Note($"{step.State.Named} is copied to, since its position is not one of this log: {refusal}", isAlarm: true);
            ServeJudged(step, judged.Reason);
            return;
        }

        step.Note($"{step.State.Named} is not served: {refusal}", isAlarm: true);
        step.Close(new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, Membership.Admission.Cut($"not believed: {judged.Reason}")));
    }

    /// <param name="copy">Why the peer claimed more, when it was not believed; null when it was. Then it gets a copy, because from its position nothing would
    /// come until this node's clock has passed it.</param>
    private static void ServeJudged(SendingSteps step, string? copy)
    {
        var request = step.State.Request!;
        if (copy is not null) request = request with { Entries = [.. request.Entries.Select(entry => entry.Name == step.Context.Self ? entry with { StartTime = 0, CopyResume = null } : entry)] };
        step.State = step.State with { Phase = SendingPhase.Idle, Request = request };
        Serve(step);
    }

    public static void OnCopySent(SendingSteps step)
    {
        if (step.State.Phase != SendingPhase.Copying) return;
        var anew = step.State.GotMore;
        step.State = step.State with { Phase = SendingPhase.Streaming, GotMore = false };
        if (step.State is { Request: { } request, Serving: { } serving }) step.State = step.State with { Request = Followed(request, serving) };
        FollowExclusions(step, anew);
    }

    /// <summary>The request as if it had asked for what follows the copy, so that serving it anew on this connection copies nothing twice.</summary>
    private static ControlFrame.SubscriptionRequest Followed(ControlFrame.SubscriptionRequest request, SendPlan plan)
    {
        var asked = request.Entries[0];
        var named = request.Entries.Select(entry => entry.Name).ToHashSet();
        var others = plan.ByVersion ? plan.Starts.Keys.Where(origin => !named.Contains(origin)).Order().Select(origin => asked with { Name = origin }) : [];
        return request with
        {
            Entries =
            [
                .. request.Entries.Concat(others).Select(entry => entry with
                {
                    StartTime = plan.Starts.GetValueOrDefault(entry.Name, entry.StartTime), CopyResume = null,
                    EndTime = plan.Ends.TryGetValue(entry.Name, out var end) ? end : null,
                }),
            ],
        };
    }

    /// <summary>
    /// Goes on with the stream after the excluded nodes have changed. Changes of a node that is included now may be missing since the subscription began. So
    /// the log is read again from there, since a change that comes twice is a duplicate. v5 is copied to if the log does not have them.
    /// </summary>
    /// <param name="anew">The stream begins anew in any case, so that the peer hears again what this node has.</param>
    public static void FollowExclusions(SendingSteps step, bool anew = false)
    {
        if (step.State is not { Phase: SendingPhase.Streaming, Serving: { } serving, Request: { } request } || request.ExcludedNodes.IsDefault) return;
        ImmutableHashSet<NodeName> excluded = [.. request.ExcludedNodes];
        if (excluded.SetEquals(serving.Excluded) && !anew) return;
        var (isV5, isMore) = (step.State.Kind == PeerKind.Original5, anew || !serving.Excluded.IsSubsetOf(excluded));
        if (isV5 && isMore && SendingToV5.LacksRows(step, excluded))
        {
            SendingToV5.Pause(step);
            Serve(step);
            return;
        }

        var plan = (isV5 ? SendingToV5.WithoutConfirmed(step.State, serving) : serving) with { Excluded = excluded };
        if (isV5 && anew) plan = SendPlanner.PastOwnCopies(plan, step.Context.Self, step.Moment!.Value.Positions);
        step.State = step.State with { Serving = plan, IncludedAt = isMore ? step.Moment!.Value.Positions.Head : step.State.IncludedAt };
        step.Add(SendingEffect.StopStream.Instance);
        // Messages that the stream had made may be lost, and with them a map of origins.
        step.Add(new SendingEffect.SendOriginMap(step.State.Origins, plan.Filter));
        step.Add(new SendingEffect.Stream(isMore || step.State.Confirmed <= step.State.IncludedAt ? plan : plan with { After = Math.Max(plan.After, step.State.Confirmed ?? 0) }));
    }

    public static void OnTick(SendingSteps step)
    {
        step.StoreConfirmed();
        if (IsSetBack(step)) return;
        V5OwedCopy.OnTick(step);
        if (step.State.Phase == SendingPhase.Confirming && step.Now - step.State.WaitingSince > ConfirmWithinMs) EndConfirming(step);
        if (step.State.Phase == SendingPhase.Waiting && (!IsBusy(step) || IsOverdue(step))) Serve(step);
    }

    /// <summary>The peer confirmed the copy, or had time enough. What came here since is served once this node's own copy is complete.</summary>
    public static void EndConfirming(SendingSteps step)
    {
        if (step.State.Kind == PeerKind.Original5) SendingToV5.Pause(step);
        else step.Close(SessionClose.Resume(Copied));
    }

    /// <summary>Closes the socket when the database was set back. The vector that the peer has of it is void, and the peer must hear so.</summary>
    private static bool IsSetBack(SendingSteps step)
    {
        if (step.State is not { Phase: not SendingPhase.Naming, Kind: PeerKind.Ours } || step.Moment is not { } here || here.Positions.Incarnation == step.State.Incarnation) return false;
        step.Close(SessionClose.Resume("the database was set back"));
        return true;
    }

    /// <summary>Copies the whole database to an original because an operator asked for it. Originals cannot ask for a copy; nodes of ours can.</summary>
    public static void OnCopyAsked(SendingSteps step)
    {
        if (step.State.Phase is not SendingPhase.Streaming || step.State.Kind == PeerKind.Ours || step.State.IsRelay) return;
        step.Add(SendingEffect.StopStream.Instance);
        step.State = step.State with { Phase = SendingPhase.Idle, IsCopyAsked = true };
        Serve(step);
    }

    /// <summary>The request without the peer's word that it has these tables in full: that does not hold for tables that were left out since.</summary>
    private static ControlFrame.SubscriptionRequest AsOfBefore(ControlFrame.SubscriptionRequest request) =>
        request is { Entries: [{ IsWhole: true } first, ..] } ? request with { Entries = request.Entries.SetItem(0, first with { IsWhole = false }) } : request;

    public static void Serve(SendingSteps step)
    {
        var (state, context) = (step.State, step.Context);
        if (step.Moment is not { } moment || state.Request is not { } request) return;
        if (context.Filter.IsNone)
        {
            Refuse(step, request);
            return;
        }

        var before = moment.Positions.Given.GetValueOrDefault(state.Named, TableFilter.All).And(state.Narrowed);
        // Nodes of ours remember which tables they did not ask for. An original does not, so it would lack data when it asks for them later.
        var offered = state.Kind != PeerKind.Ours ? SendPlanner.Agreed(context, request) : context.Filter;
        var more = !before.Includes(offered);

        // The peer says that it has these tables in full. Its confirmation of a copy may be lost with a connection, but the copy is not.
        if (more && request is { Entries: [{ IsWhole: true }, ..] })
        {
            step.Remember(new PositionUpdate.Given(state.Named, offered));
            step.State = state = state with { Narrowed = TableFilter.All };
            (before, more) = (offered, false);
        }

        var logHasRest = !more && LogHasRest(step);
        if (!logHasRest && IsBusy(step) && !IsOverdue(step))
        {
            Wait(step, request);
            return;
        }

        var why = state.IsCopyAsked ? "somebody asked for it here" : V5OwedCopy.Reason(state, request);
        var answer = logHasRest ? SendPlanner.Rest(context, state.Named, request) : SendPlanner.Plan(
            context, state.Named, state.Kind, request, WithConfirmed(moment.Positions, state), why ?? (more ? "it may have more tables than before" : null),
            more && why is null ? offered.Without(before) : null);
        if (answer is SendAnswer.OwnWritesAhead ahead)
        {
            step.Note($"{state.Named} has writes of this node up to {ahead.Seen:R}, which are not here", isAlarm: true);
            Claim(step, ahead.Seen, "position ahead of the log");
            return;
        }

        if (answer is SendAnswer.Copy { Plan.Only: null } && V5Copies.AwaitsItsChanges(step))
        {
            Wait(step, request);
            return;
        }

        if (state.Kind == PeerKind.Original4 && !request.Entries[0].ReplicateByDefault && !offered.Includes(context.Filter))
            step.Note($"{state.Named} asks for listed tables of {context.Database} alone, though more may go to it: should its list be over, restart it, since it asks as before until then", isAlarm: true);

        // Tables that are not offered from here on will lack data at the peer when they are offered again (rule 20).
        if (!offered.Includes(before))
        {
            step.Remember(new PositionUpdate.GivesLess(state.Named, offered));
            state = state with { Narrowed = state.Narrowed.And(offered) };
        }

        // A node of ours takes no copy that it did not ask for: it then asks for one.
        var answers = request.Entries[0].CopyResume?.Number;
        var isTaken = more && (answers is not null || state.Kind != PeerKind.Ours);
        step.State = state = state with { Request = AsOfBefore(request), IsCopyAsked = false, WaitingSince = null, GotMore = false, Giving = isTaken && answer is SendAnswer.Copy { Plan: var given } ? (given.StartPosition, offered) : null };
        Announce(step, request.SetupRequestId);
        step.Add(new SendingEffect.SendOriginMap(state.Origins, SendPlanner.Agreed(context, request)));
        switch (answer)
        {
            case SendAnswer.Stream stream:
                step.State = state with { Phase = SendingPhase.Streaming, Serving = stream.Plan };
                step.Add(new SendingEffect.Stream(stream.Plan));
                break;
            case SendAnswer.Copy copy:
                step.Note($"copies {context.Database} to {state.Named}: {copy.Reason}");
                step.State = state with { Phase = SendingPhase.Copying, Serving = copy.Plan.Then };
                V5OwedCopy.OnCopy(step, request, copy.Plan, offered);
                step.Add(new SendingEffect.Copy(copy.Plan with { Answers = answers }));
                break;
        }
    }

    /// <summary>A confirmation is stored with the next tick, but the peer may ask again at once.</summary>
    private static ReplicationPositions WithConfirmed(ReplicationPositions positions, SendingState state) =>
        state.Confirmed > positions.Confirmed.GetValueOrDefault(state.Named) ? positions with { Confirmed = positions.Confirmed.SetItem(state.Named, state.Confirmed.Value) } : positions;

    private static void Wait(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        step.State = step.State with { Phase = SendingPhase.Waiting, WaitingSince = step.State.WaitingSince ?? step.Now };

        // v5 waits two and a half minutes for this and then dials anew. For data it waits as long as pongs come.
        if (request.SetupRequestId.IsEmpty || step.State.Acknowledged.Span.SequenceEqual(request.SetupRequestId.Span)) return;
        step.State = step.State with { Acknowledged = request.SetupRequestId };
        Announce(step, request.SetupRequestId);
    }

    /// <summary>
    /// Whether the database is incomplete here, so that another node is the better source. That is so while this node copies it, while lost changes of this
    /// node are being fetched back, after it was set back, and for a copy also when this node's first copy left out old rows.
    /// </summary>
    private static bool IsBusy(SendingSteps step) =>
        step.Moment is { } moment && (moment.Positions.Copy is not null || PeerMarks.RecoversOwn(moment.Positions, step.Context.Self)
            || (moment.Positions.Since is not null && AsksForCopy(step.State))
            || (moment.Positions.SetBackAt is not null && moment.Positions.PeerIncarnations.ContainsValue(Incarnations.Void)));

    /// <summary>
    /// Whether the log is enough for an original that asks for everything. It is when all that is not in the log came from that original. A copy would bring
    /// its own rows back to it. In them, the original's patches and those made here would be merged into one change, and the original might keep only one or
    /// the other.
    /// </summary>
    private static bool LogHasRest(SendingSteps step)
    {
        var (state, named) = (step.State, step.State.Named);
        return state is { Kind: PeerKind.Original4, IsRelay: false, IsCopyAsked: false } && IsSource(step) && AsksForCopy(state)
            && step.Moment is { LogBytes: < MaxRestBytes } moment && !moment.Positions.Confirmed.ContainsKey(named) && moment.Positions.Since is null
            && (moment.Positions.Copy is not { } copy || copy.Source == named) && !PeerMarks.RecoversOwn(moment.Positions, step.Context.Self)
            && moment.Positions.Cursors.Keys.Concat(moment.Positions.Through.Keys).Concat(moment.Positions.Floor.Keys).All(origin => origin == named || origin == step.Context.Self)
            && moment.Positions.Floor.GetValueOrDefault(step.Context.Self) == 0;
    }

    private static bool IsSource(SendingSteps step) => !step.Context.Database.IsSystem && step.State.Sources.Contains(step.State.Named);

    private static bool AsksForCopy(SendingState state) =>
        state.Request is { Entries: [var first, ..] } && (first.CopyResume is not null || (state.Kind != PeerKind.Ours && first.StartTime <= 0));

    /// <summary>
    /// Whether a waiting peer is served although this node's own copy runs. A stream is not, but a copy is, because this node's copy may be waiting for that
    /// very peer.
    /// </summary>
    private static bool IsOverdue(SendingSteps step)
    {
        if (step.State.Phase != SendingPhase.Waiting || step.Moment is not { } moment) return false;
        var waited = step.Now - step.State.WaitingSince > CopyAnywayAfterMs;
        if (moment.Positions.Copy is not { } copy) return waited;

        // v5 serves its copy without waiting, and needs rows in which its own are merged already.
        return AsksForCopy(step.State) && ((copy.Source == step.State.Named && !(step.State.Kind == PeerKind.Original5 && copy.Merging)) || waited);
    }

    private static void Announce(SendingSteps step, ReadOnlyMemory<byte> echo)
    {
        if (step.Moment is not { } moment) return;
        var tables = SchemaAnnouncement.Of(moment.Catalog, step.Context.Filter, withOptions: step.State.Kind == PeerKind.Ours);
        step.Send(new ControlFrame.DbSchema(tables, step.Context.Database, echo));
    }
}
