namespace Harper.Core.Sessions;

/// <summary>
/// Ends a socket to v5 where another peer would get a second request. v5 opens its logs once for each socket. It goes on from there whatever start a later
/// request names, and drops what it had read and not sent.
/// </summary>
internal static class V5Redial
{
    /// <summary>Returns true when the socket has had its one request. From then on only contents of blobs are taken.</summary>
    public static bool Leaves(ReceivingSteps step, string reason)
    {
        if (!step.Asked.WasSent) return false;
        step.Withdrawn();
        step.V5 = step.V5 with { Stage = V5Stage.Leaving, LeavesBecause = reason };
        return true;
    }

    /// <summary>A copy has no position until its last contents are stored. Two sources that cut each other off before that would copy in turns for ever.</summary>
    public static void CloseWhenDue(ReceivingSteps step)
    {
        if (step.V5.Stage != V5Stage.Leaving || step.State.Phase != ReceivingPhase.Waiting) return;
        if (step.State.HasUnconfirmedCopy && !(step.Blobs.Awaiting.IsEmpty && step.State.Pending == 0)) return;
        step.Close(SessionClose.Resume(step.V5.LeavesBecause));
    }
}
