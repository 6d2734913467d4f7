using Harper.Core.Commit;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Lets the writer judge a peer's word that it has changes of this node which are lost here (rule 16).</summary>
internal static class LostWriteClaims
{
    /// <summary>Nothing is served until the writer has judged.</summary>
    public static void Claim(SendingSteps step, double seen, string reason)
    {
        step.AwaitJudgement();
        step.Add(new SendingEffect.Claim(new CommitRequest.OwnWritesAhead(seen, step.State.Named), reason));
    }

    /// <summary>
    /// Checks how far the peer has changes of this node, which the peer says at every beginning. Nothing waits for the result, because nearly always this node
    /// has them all.
    /// </summary>
    public static void Ask(SendingSteps step, double seen) => step.Add(
        new SendingEffect.Claim(new CommitRequest.OwnWritesAhead(seen, step.State.Named), $"it has writes of this node up to {seen:R}, which are not here"));

    /// <summary>The vector of a full copy passes over the writes that are still lost, so a peer that lacks them would never ask for them.</summary>
    public static void OnCopy(SendingSteps step, ControlFrame.SubscriptionRequest request, CopyPlan copy)
    {
        if (!step.Dialect.AsksForItsCopies || step.Moment is not { } moment) return;
        var self = step.Context.Self;
        var copiedTo = copy.Vector.GetValueOrDefault(self);
        var peerHasThem = request.Entries.Any(entry => entry.Name == self && entry.StartTime >= copiedTo);
        if (copiedTo > moment.Positions.Through.GetValueOrDefault(self) && !peerHasThem) step.Remember(new PositionUpdate.LostWritesSkipped());
    }

    public static void OnJudged(SendingSteps step, SendingEvent.ClaimJudged judged)
    {
        if (judged.Refusal is { } refusal)
        {
            step.Dialect.OnDisbelieved(step, judged.Reason, refusal);
            return;
        }

        var isAwaited = step.State.Phase == SendingPhase.Judging;
        if (!isAwaited && !judged.Changed) return;
        if (!isAwaited) step.Note($"{step.State.Named}: {judged.Reason}; they are fetched back", isAlarm: true);
        step.Dialect.OnBelieved(step, judged.Reason);
    }
}
