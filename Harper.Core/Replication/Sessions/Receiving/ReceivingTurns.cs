using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>A copy that is wanted for a reason that positions do not show. The next request ends the wish.</summary>
[WrittenBy(typeof(ReceivingTurns))]
internal sealed record CopyWish
{
    /// <summary>The reason is a resync, a wider filter, lost writes, or a log that does not reach back.</summary>
    public bool IsWanted { get; init; }

    /// <summary>The tables that were taken before, when only the others are wanted. Null unless <see cref="IsWanted"/>.</summary>
    public TableFilter? WidenedFrom { get; init; }

    /// <summary>An operator asked for the copy. It brings everything, even what earlier copies left out. Only with <see cref="IsWanted"/>.</summary>
    public bool IsResync { get; init; }
}

/// <summary>Decides what a receiving session wants of the coordinator, and when it waits for its turn (<see cref="CopyCoordination"/>).</summary>
internal static class ReceivingTurns
{
    public static void AskTurn(ReceivingSteps step)
    {
        if (!step.Dialect.MayAskTurn(step.State)) return;
        var copy = step.Wish.IsWanted || step.Dialect.NeedsCopy(step);
        if (copy && step.Dialect.DefersCopy(step)) return;
        step.Add(new ReceivingEffect.AskTurn(copy));
    }

    public static void OnTurn(ReceivingSteps step, bool copy)
    {
        // A session may have asked twice, for different things. The coordinator goes by the second wish, and stops all others for a copy.
        if (step.State.Phase == ReceivingPhase.Waiting && (copy || !step.Wish.IsWanted)) ReceivingRequests.Send(step, copy);
        else if (copy && !step.Copying.HasTurn) OnYield(step);
    }

    /// <summary>Stops, because another session copies. Data that is on its way still counts; an empty request stops the rest.</summary>
    public static void OnYield(ReceivingSteps step)
    {
        if (step.State.Phase is not (ReceivingPhase.Requested or ReceivingPhase.Streaming) || step.Dialect.Leaves(step, "another node is copied from")) return;
        step.Send(new ControlFrame.SubscriptionRequest([]));
        step.Withdrawn();
        AskTurn(step);
    }

    public static void OnAskAgain(ReceivingSteps step)
    {
        if (step.State.Phase == ReceivingPhase.Waiting) AskTurn(step);
    }

    /// <summary>Tables that are no longer asked for need no copy. Tables that are added do (rule 20).</summary>
    public static void OnFilter(ReceivingSteps step, TableFilter filter)
    {
        var old = step.Context.Filter;
        if (old == filter) return;
        var wider = old.And(filter) != filter;
        step.Takes(filter);
        if (step.State.Phase is ReceivingPhase.Naming) return;

        if (!wider && step.State.Phase == ReceivingPhase.Streaming)
        {
            ReceivingRequests.Send(step, copy: false);
            return;
        }

        // From here on the new filter applies to everything that comes, even to data that was asked for before.
        ReceivingRequests.Narrow(step);
        ReceivingCopy.OnFilter(step, filter);
        if (wider) AskForCopy(step, widenedFrom: old);
    }

    public static void Resync(ReceivingSteps step)
    {
        step.Wish = step.Wish with { IsResync = true };
        AskForCopy(step);
    }

    /// <summary>Stops what runs and asks for a turn to copy. A copy that runs is finished first.</summary>
    /// <param name="widenedFrom">The tables that were taken before. Only tables that are not among them are wanted. Null: all are.</param>
    public static void AskForCopy(ReceivingSteps step, TableFilter? widenedFrom = null)
    {
        var wish = step.Wish;
        var onlyWidens = widenedFrom is not null && (!wish.IsWanted || wish.WidenedFrom is not null);
        step.Wish = wish with { IsWanted = true, WidenedFrom = onlyWidens ? widenedFrom!.And(wish.WidenedFrom ?? TableFilter.All) : null };
        if (step.State.Phase is ReceivingPhase.Naming or ReceivingPhase.Copying || step.Dialect.Leaves(step, "a copy is wanted")) return;
        if (step.State.Phase != ReceivingPhase.Waiting) step.Send(new ControlFrame.SubscriptionRequest([]));
        step.WaitToCopy();
        AskTurn(step);
    }

    /// <summary>Lets the next turn be one to copy, and stops nothing for it.</summary>
    public static void WantCopy(ReceivingSteps step, bool isResync = false) =>
        step.Wish = step.Wish with { IsWanted = true, IsResync = step.Wish.IsResync || isResync };

    public static void OnRequested(ReceivingSteps step) => step.Wish = new CopyWish();
}
