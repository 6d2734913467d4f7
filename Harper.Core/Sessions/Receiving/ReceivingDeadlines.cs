using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides what a receiving session does when time passes: one method for each deadline. A method that returns true has ended this tick.</summary>
internal static class ReceivingDeadlines
{
    public static void OnTick(ReceivingSteps step)
    {
        ReceivingConfirmations.TellOwed(step);
        OriginalVersion.OnTick(step);
        RelayedOrigins.OnTick(step);
        V5Origins.OnTick(step);
        V5Positions.OnTick(step);
        CoveredOrigins.OnTick(step);
        var idle = step.Moment.Now - step.State.ProgressAt;
        if (step.State.Phase == ReceivingPhase.Naming)
        {
            if (idle > step.Context.Deadlines.Name) step.Close(SessionClose.Resume("no NODE_NAME"));
            return;
        }

        ReceivingData.FollowRest(step);
        ReceivingBlobs.OnTick(step);
        if (V5BlobRetries.Redials(step)) return;
        if (GivesUpSetup(step, idle) || PassesTurn(step, idle) || AsksTurnAgain(step, idle) || EndsEmptyCopy(step, idle) || ClosesStalled(step, idle)) return;
        if (step.State is not { Phase: ReceivingPhase.Streaming, Pending: 0 } || CopiesLostWrites(step) || TakesOverCopy(step)) return;
        EndWaitForOwnWrites(step, idle);
    }

    /// <summary>v5 says how long it may take to set a subscription up, and promises to say when it has done so.</summary>
    private static bool GivesUpSetup(ReceivingSteps step, double idle)
    {
        if (step.State is not { Phase: ReceivingPhase.Requested, CopyTurn: false, AwaitedSetup.IsEmpty: false }) return false;
        if (idle <= (step.State.V5?.SubscriptionSetupBudgetMs ?? 0) + step.Context.Deadlines.Progress) return false;
        step.Close(SessionClose.Resume("the request was not acknowledged"));
        return true;
    }

    /// <summary>Nodes that copy from each other in a circle would wait for ever, so this session lets another one try.</summary>
    private static bool PassesTurn(ReceivingSteps step, double idle)
    {
        if (step.State is not { Phase: ReceivingPhase.Requested, CopyTurn: true } || idle <= step.Context.Deadlines.CopyAnswer * step.Context.Before.Patience) return false;
        if (step.State.ResyncAsked) step.State = step.State with { CopyWanted = true, ResyncWanted = true };
        if (step.State is { AwaitedSetup.IsEmpty: false } or { Kind: PeerKind.Original5, V5: null }) step.State = step.State with { Probe = ProbeState.Unanswered };
        if (V5Redial.Leaves(step, "the copy did not begin")) return true;
        step.Send(new ControlFrame.SubscriptionRequest([]));
        step.State = step.State with { Phase = ReceivingPhase.Waiting, ProgressAt = step.Moment.Now, Origins = [] };
        step.Add(ReceivingEffect.PassTurn.Instance);
        return true;
    }

    /// <summary>A session that let others try is asked again when another copy ends. There may be no other copy, so it also asks by itself.</summary>
    private static bool AsksTurnAgain(ReceivingSteps step, double idle)
    {
        if (step.State is not { Phase: ReceivingPhase.Waiting, Leaving: null } || idle <= step.Context.Deadlines.CopyAnswer) return false;
        step.State = step.State with { ProgressAt = step.Moment.Now };
        ReceivingTurns.AskTurn(step);
        return true;
    }

    /// <summary>4.7 says nothing when an empty copy ends.</summary>
    private static bool EndsEmptyCopy(ReceivingSteps step, double idle)
    {
        if (step.State is not { Phase: ReceivingPhase.Copying, Kind: PeerKind.Original4, CopyEnding: false, Pending: 0, Copy.Rows: 0 }) return false;
        if (idle <= step.Context.Deadlines.SilentCopy) return false;
        ReceivingData.EndCopy(step, null);
        return true;
    }

    private static bool ClosesStalled(ReceivingSteps step, double idle)
    {
        var (state, deadlines) = (step.State, step.Context.Deadlines);
        var isPending = state.Pending > 0 || state is { Phase: ReceivingPhase.Copying, CopyEnding: false };
        var deadline = state.IsOurs ? deadlines.Progress : deadlines.ProgressOfOriginals;
        if (state.Phase == ReceivingPhase.Copying) deadline = Math.Min(deadline, deadlines.Copy);
        if (!isPending || idle <= deadline) return false;
        step.Close(SessionClose.Resume("no progress although work is pending"));
        return true;
    }

    /// <summary>The session that the peer dialled, or a stream to another peer, found out that changes of this node are lost here.</summary>
    private static bool CopiesLostWrites(ReceivingSteps step)
    {
        var hasThem = step.State.IsOurs ? PeerMarks.HasLostOf(step.Moment.Positions, step.Context.Peer) : ReceivingTurns.RecoversFromV5(step);
        if (hasThem) ReceivingTurns.AskForCopy(step);
        return hasThem;
    }

    /// <summary>The session that began a copy is gone, and its last chunk was written only after this session got its turn. So this one asks again.</summary>
    private static bool TakesOverCopy(ReceivingSteps step)
    {
        if (step.State.HasCopied || step.Moment.Positions.Copy is null) return false;
        ReceivingTurns.OnYield(step);
        return true;
    }

    /// <summary>4.7 says neither that it has no changes of this node, nor when it has sent all of them.</summary>
    private static void EndWaitForOwnWrites(ReceivingSteps step, double idle)
    {
        var deadline = step.Context.Deadlines.OwnWritesOfOriginals;
        if (step.Moment.Now - step.State.OwnWritesAskedAt > deadline) step.State = step.State with { OwnWritesAskedAt = null };
        if (step.State.Kind == PeerKind.Original4 && idle > deadline && PeerMarks.RecoversOwn(step.Moment.Positions, step.Context.Self))
            step.Apply(new CommitRequest.OwnWritesBack(), null);
    }
}
