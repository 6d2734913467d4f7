using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Repeats a copy that v5 did not ask for until v5 confirms it (rule 15). Its next request may be the same whether the copy has arrived or not.
/// </summary>
internal static class V5OwedCopy
{
    /// <summary>A database that takes no writes cannot move its head, and its rows must leave it all the same.</summary>
    private const double NewHeadWithinMs = 10_000;

    /// <summary>Why this request is answered with a copy from the beginning; null when none is owed, or v5 goes on with it.</summary>
    public static string? Reason(SendingState state, ControlFrame.SubscriptionRequest request) =>
        state.Given.OwesCopy && !state.IsRelay && AsksForLog(request) ? "it did not confirm the last copy" : null;

    public static void OnCopy(SendingSteps step, ControlFrame.SubscriptionRequest request, CopyPlan plan, TableFilter offered)
    {
        if (step.State.IsRelay) step.Remember(new PositionUpdate.CopyDue(step.State.Named));
        if (step.State.IsRelay || plan.Only is not null) return;
        if (plan.Start == CopyPlace.Beginning) GivenTables.NoticeDue(step);
        if (!step.Given.OwesCopy && !AsksForLog(request)) return;
        GivenTables.Owe(step, plan.StartPosition, offered);
        step.V5 = step.V5 with { OwedTicks = 0 };
    }

    /// <summary>
    /// Whether a copy still waits for a start of its own. A confirmation does not say what it answers. So if one of the stream before may be on its way, the
    /// copy must begin beyond every position that this stream has stated.
    /// </summary>
    public static bool AwaitsNewHead(SendingSteps step)
    {
        var (state, positions) = (step.State, step.Moment!.Value.Positions);
        var since = state.WaitingSince ?? step.Now;
        if (step.V5.StreamEnded is { } ended && ended.Since == since) return positions.Head <= ended.Head && step.Now - since < NewHeadWithinMs;
        var hadRounds = positions.CopiedTo.GetValueOrDefault(state.Named).Open is not null;
        if (state.Serving is null || (state.Confirmations.Position >= positions.Head && !hadRounds)) return false;
        step.V5 = step.V5 with { StreamEnded = (since, positions.Head) };
        step.Remember(new PositionUpdate.NewHead());
        return true;
    }

    /// <summary>v5 confirms less than it has while it saves blobs, and never makes up for it. So it is asked again, in pauses that double.</summary>
    public static void OnTick(SendingSteps step)
    {
        if (step.State is not { IsRelay: false, Phase: SendingPhase.Streaming or SendingPhase.Confirming, Given.Giving: { } giving }) return;
        step.V5 = step.V5 with { OwedTicks = step.V5.OwedTicks + 1 };
        if (int.IsPow2(step.V5.OwedTicks)) step.Add(new SendingEffect.AskConfirmation(giving.Position));
    }

    private static bool AsksForLog(ControlFrame.SubscriptionRequest request) => (V5Copies.BeforeCutRound(request) ?? request).Entries[0].StartTime > 0;
}
