using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides when a receiving session asks, waits and asks again.</summary>
internal static class ReceivingTurns
{
    private const int MaxRepeats = 5;

    /// <summary>The id of the one request on a socket to v5, as a text in MessagePack.</summary>
    private static readonly byte[] SetupId = [0xA1, (byte)'1'];

    public static void AskTurn(ReceivingSteps step)
    {
        var state = step.State;
        if (state.IsAbsentThere || state.Leaving is not null || state.AwaitsVersion) return;
        var copy = state.CopyWanted || RecoversFromV5(step) || (!state.HasCopied && RequestPlanner.NeedsCopy(
            state.Context.Self, state.Context.Peer, state.Theirs, step.Moment.Positions, state.Context.Filter, state.Context.StartTime, step.Moment.Now));
        if (copy && V5Probe.Begins(step)) return;
        step.Add(new ReceivingEffect.AskTurn(copy));
    }

    /// <summary>
    /// Changes of this node that are lost here are fetched back from v5 by a copy, which brings the changes of all origins. From its log v5 would send them
    /// from the very beginning.
    /// </summary>
    public static bool RecoversFromV5(ReceivingSteps step) =>
        step.State.Kind == PeerKind.Original5 && (PeerMarks.RecoversOwn(step.Moment.Positions, step.Context.Self) || PeerMarks.HasLostOf(step.Moment.Positions, step.Context.Peer));

    public static void OnTurn(ReceivingSteps step, bool copy)
    {
        // A session may have asked twice, for different things. The coordinator goes by the second wish, and stops all others for a copy.
        if (step.State.Phase == ReceivingPhase.Waiting && (copy || !step.State.CopyWanted)) Request(step, copy);
        else if (copy && !step.State.CopyTurn) OnYield(step);
    }

    /// <summary>Stops, because another session copies. Data that is on its way still counts; an empty request stops the rest.</summary>
    public static void OnYield(ReceivingSteps step)
    {
        if (step.State.Phase is not (ReceivingPhase.Requested or ReceivingPhase.Streaming) || V5Redial.Leaves(step, "another node is copied from")) return;
        step.Send(new ControlFrame.SubscriptionRequest([]));
        step.State = step.State with { Phase = ReceivingPhase.Waiting, Origins = [] };
        AskTurn(step);
    }

    public static void OnAskAgain(ReceivingSteps step)
    {
        if (step.State.Phase == ReceivingPhase.Waiting) AskTurn(step);
    }

    public static void OnDirect(ReceivingSteps step, ImmutableHashSet<NodeName> others)
    {
        step.State = step.State with { Direct = others };
        FollowDirect(step);
    }

    /// <summary>Asks again when other nodes than before send directly.</summary>
    public static void FollowDirect(ReceivingSteps step)
    {
        if (step.State.Phase != ReceivingPhase.Streaming) return;
        if (step.State.Kind == PeerKind.Original5)
        {
            V5Origins.Follow(step);
            return;
        }

        var excluded = RequestPlanner.Excluded(step.Context.Self, step.Context.Peer, step.State.Direct.Union(step.State.Distrusted));
        if (!excluded.SetEquals(step.State.Excluded)) Request(step, copy: false);
    }

    /// <summary>Tables that are no longer asked for need no copy. Tables that are added do (rule 20).</summary>
    public static void OnFilter(ReceivingSteps step, TableFilter filter)
    {
        var old = step.Context.Filter;
        if (old == filter) return;
        var wider = old.And(filter) != filter;
        step.State = step.State with { Context = step.Context with { Filter = filter }, Passing = step.State.Passing.Taking(filter) };
        if (step.State.Phase is ReceivingPhase.Naming) return;

        if (!wider && step.State.Phase == ReceivingPhase.Streaming)
        {
            Request(step, copy: false);
            return;
        }

        // From here on the new filter applies to everything that comes, even to data that was asked for before.
        Narrow(step);

        // The copy that runs brings only the tables that both filters let pass.
        if (step.State.Copy is { } copy) step.State = step.State with { Copy = copy with { Filter = copy.Filter.And(filter) } };
        if (wider) AskForCopy(step, widenedFrom: old);
    }

    public static void Resync(ReceivingSteps step)
    {
        step.State = step.State with { ResyncWanted = true };
        AskForCopy(step);
    }

    /// <summary>Stops what runs and asks for a turn to copy.</summary>
    /// <param name="widenedFrom">The tables that were taken before. Only tables that are not among them are wanted. Null: all are.</param>
    public static void AskForCopy(ReceivingSteps step, TableFilter? widenedFrom = null)
    {
        var state = step.State;
        var onlyWidens = widenedFrom is not null && (!state.CopyWanted || state.WidenedFrom is not null);
        step.State = state with { CopyWanted = true, WidenedFrom = onlyWidens ? widenedFrom!.And(state.WidenedFrom ?? TableFilter.All) : null };
        if (step.State.Phase is ReceivingPhase.Naming or ReceivingPhase.Copying || V5Redial.Leaves(step, "a copy is wanted")) return;
        if (step.State.Phase != ReceivingPhase.Waiting) step.Send(new ControlFrame.SubscriptionRequest([]));
        step.State = step.State with { Phase = ReceivingPhase.Waiting };
        AskTurn(step);
    }

    /// <summary>
    /// Handles a message that could not be read. When it only had a name that no message 141 or 132 explained, this node asks again from what is durable, on
    /// the same socket unless the peer is of v5 (rule 19). Nothing of the message was taken.
    /// </summary>
    public static void OnUndecodable(ReceivingSteps step, ReceivingEvent.Undecodable undecodable)
    {
        var state = step.State;
        var isName = state.Kind != PeerKind.Original5 && undecodable.Code is FrameErrorCode.UnknownOrigin or FrameErrorCode.UnknownTable;
        // Data that was under way before the last request may need the same name.
        if (isName && state.Phase is ReceivingPhase.Waiting or ReceivingPhase.Requested) return;
        if (!isName || state.Repeats >= MaxRepeats || state.Phase is ReceivingPhase.Naming)
        {
            step.Alarm($"cannot read what {step.Context.Peer} sends: {undecodable.Message}");
            step.Close(SessionClose.Resume($"{undecodable.Code}: {undecodable.Message}"));
            return;
        }

        step.State = state with { Repeats = state.Repeats + 1 };
        Request(step, state.CopyTurn && (state.Phase != ReceivingPhase.Streaming));
    }

    /// <summary>Asks for what is not durable here. Positions may be behind what is being committed: a change that comes twice is a duplicate.</summary>
    /// <param name="from">An original is asked for its own changes alone, from this position instead of the stored one.</param>
    public static void Request(ReceivingSteps step, bool copy, double? from = null)
    {
        if (V5Redial.Leaves(step, "the request has changed")) return;
        var (state, context, moment) = (step.State, step.Context, step.Moment);
        // 4.7 copies no rows when a request lists tables. So a copy of listed tables is asked for by excluding all others, and rows that are not wanted are
        // dropped here.
        var isByName = copy && state.Kind == PeerKind.Original4 && !context.Filter.ByDefault;
        var stated = LocalTables.Stated(moment.Catalog, isByName ? TableFilter.AllBut(state.TheirTables.Except(context.Filter.Tables)) : context.Filter);
        var resumed = copy && state.IsOurs
            ? RequestPlanner.ResumableFrom(state.ResyncWanted ? null : moment.Positions.Copy, context.Peer, state.Theirs!.Incarnation, context.Filter) : null;
        var only = copy && resumed is null && !state.ResyncWanted && (state.WidenedFrom is not null || !state.CopyWanted)
            ? RequestPlanner.OnlyAdded(context.Self, context.Peer, state.Theirs, moment.Positions, context.Filter, state.WidenedFrom) : null;
        var since = copy && !state.ResyncWanted ? resumed?.Since ?? RequestPlanner.CopySince(context, moment.Positions, state.IsOurs) : null;
        var number = copy ? state.CopyNumber + 1 : state.CopyNumber;
        if (!copy) Narrow(step);
        var direct = state.Kind == PeerKind.Original5 ? V5Origins.Excluded(state, moment.Now) : state.Direct.Union(state.Distrusted);
        var request = state.IsOurs
            ? RequestPlanner.ForOurs(context.Self, context.Peer, moment.Positions, stated, direct, resumed, copy, since, only, number)
            : RequestPlanner.ForOriginal(
                context.Self, context.Peer, moment.Positions, stated, direct, state.Kind == PeerKind.Original5 ? null : RelayedOrigins.Of(state), copy, context.StartTime, moment.Now);
        if (from is { } start) request = request with { Entries = [request.Entries[0] with { StartTime = start }] };
        if (state.V5 is { SubscriptionSetupAck: true }) request = request with { SetupRequestId = SetupId };

        if (copy && state.Kind == PeerKind.Original4) OriginalClock.Ask(step);
        var asksV5 = state.Kind == PeerKind.Original5 && !copy;
        if (asksV5) V5OwnWrites.Ask(step);
        step.Send(request);
        step.State = step.State with
        {
            AwaitedSetup = request.SetupRequestId,
            Setups = request.SetupRequestId.IsEmpty ? 0 : 1,
            Phase = ReceivingPhase.Requested,
            Origins = [.. request.Entries.Select(entry => entry.Name)],
            Excluded = [.. request.ExcludedNodes],
            OwnTables = LocalTables.Declared(moment.Catalog),
            HasRequested = true,
            Run = state.Run,
            AskedRun = new Messages.MessageRun(state.Kind == PeerKind.Original4, request.Entries),
            OwnWritesAskedAt = state.Kind == PeerKind.Original4 && (!state.HasRequested || state.OwnWritesAskedAt is not null)
                && request.Entries.Any(entry => entry.Name == context.Self) || asksV5 ? moment.Now : null,
            CopyWanted = false,
            WidenedFrom = null,
            CopyTurn = copy,
            CopyNumber = number,
            CopyEnding = false,
            Copy = null,
            ResumedFrom = resumed,
            Since = since,
            ResyncWanted = false,
            ResyncAsked = state.ResyncWanted,
            ProgressAt = moment.Now,
            Drained = false,
        };

        ReceivingData.FollowRest(step);

        // 4.7 sends no marker: what follows a request from 0 is the copy.
        if (copy && state.Kind == PeerKind.Original4) ReceivingData.BeginCopy(step, null);
    }

    /// <summary>
    /// Stores that fewer tables are taken from now on, before anything comes under the new filter. The other tables then lack data, and must be copied when
    /// they are wanted again (rule 20).
    /// </summary>
    private static void Narrow(ReceivingSteps step)
    {
        var (context, taken) = (step.Context, step.Moment.Positions.Taken.GetValueOrDefault(step.Context.Peer, TableFilter.All));
        // The end of a copy that is being stored may add tables to those that count as taken.
        if (context.Filter.Includes(taken) && !step.State.CopyEnding) return;
        step.Apply(new CommitRequest.Positions(ImmutableArray.Create<PositionUpdate>(new PositionUpdate.TakesLess(context.Peer, context.Filter))), null);
    }
}
