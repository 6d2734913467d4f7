using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>How far the peer's log is durable here, and whether the peer knows it.</summary>
[WrittenBy(typeof(ReceivingConfirmations))]
internal sealed record ConfirmingState
{
    /// <summary>The highest position of the peer's log that is durable here. It never falls.</summary>
    public double? Durable { get; init; }

    /// <summary>How long the sender lets this node wait between confirmations.</summary>
    public int PatienceMs { get; init; }

    /// <summary>When the peer was told last. Kept only while it is patient.</summary>
    public double ToldAt { get; init; }

    /// <summary>More is durable than the peer was told.</summary>
    public bool IsOwed { get; init; }
}

/// <summary>Decides when a durable position is confirmed: at once, unless the sender has said that nothing waits for it.</summary>
internal static class ReceivingConfirmations
{
    /// <summary>Returns true when more is durable than before.</summary>
    public static bool OnDurable(ReceivingSteps step, double? position)
    {
        if (!(position > (step.Confirming.Durable ?? 0))) return false;
        step.Confirming = step.Confirming with { Durable = position };
        return true;
    }

    public static void TellWhenDue(ReceivingSteps step)
    {
        if (step.Dialect.ForbidsConfirming(step.State)) return;
        var confirming = step.Confirming;
        if (step.State.Phase != ReceivingPhase.Streaming || Math.Abs(step.Moment.Now - confirming.ToldAt) >= confirming.PatienceMs) Tell(step);
        else if (!confirming.IsOwed) step.Confirming = confirming with { IsOwed = true };
    }

    public static void OnPatience(ReceivingSteps step, ControlFrame.Patience patience)
    {
        step.Confirming = step.Confirming with { PatienceMs = patience.Milliseconds };
        TellOwed(step);
    }

    public static void TellOwed(ReceivingSteps step)
    {
        if (step.State.Owed is not null) Tell(step);
    }

    public static void Tell(ReceivingSteps step)
    {
        if (step.Confirming.Durable is not { } position) return;
        step.Send(new ControlFrame.CommittedUpdate(position));
        if (step.Confirming is { PatienceMs: > 0 } or { IsOwed: true }) step.Confirming = step.Confirming with { ToldAt = step.Moment.Now, IsOwed = false };
    }
}
