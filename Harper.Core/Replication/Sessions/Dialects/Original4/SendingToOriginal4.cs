using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Serves 4.7, which names each origin that it wants, and whose sockets are better kept than closed.</summary>
internal sealed class SendingToOriginal4 : SendingToOriginal
{
    /// <summary>When the log is longer than this, a copy of the rows may be shorter.</summary>
    private const long MaxRestBytes = 64 << 20;

    /// <summary>
    /// 4.7 asks for listed tables only, though it may have more. Its list has ended, but it goes on asking by the list until it is restarted.
    /// </summary>
    public static bool AsksByEndedList(SendingState state) =>
        state.Asked.Request is { Entries: [{ ReplicateByDefault: false }, ..] } request
        && !SendingRequests.Agreed(state.Context, request).Includes(state.Context.Filter);

    /// <summary>
    /// Streams from the beginning of the log what the peer asks for. The stream lasts, and other nodes send their later changes themselves. If it had those
    /// too, 4.7 might count an addition twice.
    /// </summary>
    public static SendAnswer Rest(SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request)
    {
        var starts = request.Entries.ToImmutableDictionary(entry => entry.Name, _ => 0.0);
        var plan = new SendPlan(0, starts, ByVersion: false, OnlyStarts: true, [peer], Ends: [], SendingRequests.Agreed(context, request));
        return new SendAnswer.Stream(plan with { Carrier = context.Self, Carries = context.IsFirstHubOf });
    }

    /// <summary>Before 5.2.1 v5 announces no capabilities. It shows by its list of exclusions, which 4.7 never sends.</summary>
    public override void OnRequest(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        if (step.Asked.Request is not null || request.ExcludedNodes.IsDefault) return;
        step.Speaks(Dialect.V5);
        step.Dialect.OnRequest(step, request);
    }

    /// <summary>4.7 would dial again twice a second, for ever, if its socket were closed. So its socket is kept and gets no data.</summary>
    public override void Refuse(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        step.Note($"{step.State.Named} asks for {step.Context.Database}, of which nothing may be sent to it: it is answered with nothing");
        SendingTurns.AnswerWithNothing(step, request);
    }

    public override SendAnswer? AnswerAtOnce(SendingSteps step, ControlFrame.SubscriptionRequest request) =>
        LogHasRest(step) ? Rest(step.Context, step.State.Named, request) : null;

    public override void OnConfirmed(SendingSteps step) => CarriedOrigins.Remember(step);

    public override void OnTick(SendingSteps step) => CarriedOrigins.OnTick(step);

    public override void OnServing(SendingSteps step)
    {
        if (!AsksByEndedList(step.State)) return;
        step.Note(
            $"{step.State.Named} asks for listed tables of {step.Context.Database} alone, though more may go to it: "
            + "should its list be over, restart it, since it asks as before until then", isAlarm: true);
    }

    /// <summary>
    /// The stream goes on when 4.7 takes only what this node wrote, because that is in the log. If the socket closed even for a moment, 4.7 would not find
    /// another way to a node that it just lost.
    /// </summary>
    public override void OnOwnCopy(SendingSteps step, bool copying)
    {
        if (step.State.Serving is { OnlyStarts: true } serving && serving.Starts.Keys.All(origin => origin == step.Context.Self)) return;
        base.OnOwnCopy(step, copying);
    }

    /// <summary>
    /// Whether the log is enough for an original that asks for everything. It is when all that is not in the log came from that original. A copy would bring
    /// its own rows back to it. In them, the original's patches and those made here would be merged into one change, and the original might keep only one or
    /// the other.
    /// </summary>
    private static bool LogHasRest(SendingSteps step)
    {
        var (state, named, self) = (step.State, step.State.Named, step.Context.Self);
        return state is { IsRelay: false, Asked.IsCopyAsked: false } && IsSource(step) && SendingRequests.AsksForCopy(state)
            && step.Moment is { LogBytes: < MaxRestBytes, Positions: var positions } && !positions.Confirmed.ContainsKey(named) && positions.Since is null
            && (positions.Copy is not { } copy || copy.Source == named) && !PeerMarks.RecoversOwn(positions, self)
            && positions.Cursors.Keys.Concat(positions.Through.Keys).Concat(positions.Floor.Keys).All(origin => origin == named || origin == self)
            && positions.Floor.GetValueOrDefault(self) == 0;
    }

    private static bool IsSource(SendingSteps step) => !step.Context.Database.IsSystem && step.Supply.Sources.Contains(step.State.Named);
}
