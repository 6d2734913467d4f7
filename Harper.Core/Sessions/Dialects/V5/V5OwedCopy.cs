using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Repeats a copy that v5 did not ask for until v5 confirms it (rule 15). Its next request may be the same whether the copy has arrived or not.</summary>
internal static class V5OwedCopy
{
    /// <summary>Why this request is answered with a copy from the beginning; null when none is owed, or v5 goes on with it.</summary>
    public static string? Reason(SendingState state, ControlFrame.SubscriptionRequest request) =>
        state.OwesCopy && Applies(state) && AsksForLog(request) ? "it did not confirm the last copy" : null;

    public static void OnCopy(SendingSteps step, ControlFrame.SubscriptionRequest request, CopyPlan plan, TableFilter offered)
    {
        if (!Applies(step.State) || plan.Only is not null || !(step.State.OwesCopy || AsksForLog(request))) return;
        step.Remember(new PositionUpdate.OwesCopy(step.State.Named, true));
        step.State = step.State with { OwesCopy = true, OwedTicks = 0, Giving = (plan.StartPosition, offered) };
    }

    /// <summary>v5 confirms less than it has while it saves blobs, and never makes up for it. So it is asked again, in pauses that double.</summary>
    public static void OnTick(SendingSteps step)
    {
        if (step.State is not { Kind: PeerKind.Original5, IsRelay: false, Phase: SendingPhase.Streaming or SendingPhase.Confirming, Giving: { } giving }) return;
        step.State = step.State with { OwedTicks = step.State.OwedTicks + 1 };
        if (int.IsPow2(step.State.OwedTicks)) step.Add(new SendingEffect.AskConfirmation(giving.Position));
    }

    public static void OnConfirmed(SendingSteps step)
    {
        if (!step.State.OwesCopy) return;
        step.Remember(new PositionUpdate.OwesCopy(step.State.Named, false));
        step.State = step.State with { OwesCopy = false };
    }

    private static bool Applies(SendingState state) => state is { Kind: PeerKind.Original5, IsRelay: false };

    private static bool AsksForLog(ControlFrame.SubscriptionRequest request) => (V5Copies.BeforeCutRound(request) ?? request).Entries[0].StartTime > 0;
}
