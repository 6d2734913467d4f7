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
        if (step.State is not { Kind: PeerKind.Original5, HasRequested: true }) return false;
        step.State = step.State with { Phase = ReceivingPhase.Waiting, Origins = [], Leaving = reason };
        return true;
    }

    /// <summary>A copy has no position until its last contents are stored. Two sources that cut each other off before that would copy in turns for ever.</summary>
    public static void CloseWhenDue(ReceivingSteps step)
    {
        if (step.State is not { Leaving: { } reason, Phase: ReceivingPhase.Waiting } state) return;
        if (state is { HasCopied: true, Confirmed: null } and not { Awaiting.IsEmpty: true, Pending: 0 }) return;
        step.Close(SessionClose.Resume(reason));
    }
}
