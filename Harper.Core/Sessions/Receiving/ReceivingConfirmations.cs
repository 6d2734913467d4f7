using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>When a receiving session last confirmed, and how long the sender lets it wait with the next confirmation.</summary>
/// <param name="IsOwed">More is durable than the sender was told.</param>
internal readonly record struct ConfirmingPace(int PatienceMs, double ToldAt, bool IsOwed);

/// <summary>Decides when a durable position is confirmed: at once, unless the sender has said that nothing waits for it.</summary>
internal static class ReceivingConfirmations
{
    public static void OnDurable(ReceivingSteps step, double position, bool endsCopy)
    {
        var pace = step.State.Confirming;
        if (endsCopy || step.State.Phase != ReceivingPhase.Streaming || Math.Abs(step.Moment.Now - pace.ToldAt) >= pace.PatienceMs) Tell(step, position);
        else if (!pace.IsOwed) step.State = step.State with { Confirming = pace with { IsOwed = true } };
    }

    public static void OnPatience(ReceivingSteps step, ControlFrame.Patience patience)
    {
        step.State = step.State with { Confirming = step.State.Confirming with { PatienceMs = patience.Milliseconds } };
        TellOwed(step);
    }

    public static void TellOwed(ReceivingSteps step)
    {
        if (step.State.Owed is { } position) Tell(step, position);
    }

    private static void Tell(ReceivingSteps step, double position)
    {
        step.Send(new ControlFrame.CommittedUpdate(position));
        if (step.State.Confirming is { PatienceMs: > 0 } or { IsOwed: true })
            step.State = step.State with { Confirming = step.State.Confirming with { ToldAt = step.Moment.Now, IsOwed = false } };
    }
}
