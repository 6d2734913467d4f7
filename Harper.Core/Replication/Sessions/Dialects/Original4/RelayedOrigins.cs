using Harper.Core.Agreement;
using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>
/// Which changes an original of 4.7 is asked to relay. It sends only changes of nodes that the request names. So this node names every node that does not send
/// directly, whether the original has heard of it or not (rule 18). The original makes an id for a name that is new to it.
/// </summary>
internal static class RelayedOrigins
{
    /// <summary>
    /// How long this node waits for another one to send directly, in milliseconds. It does not ask at once, because an original reads its whole log for a node
    /// of which nothing is known here.
    /// </summary>
    public const double Patience = 3_000;

    public static void OnMap(ReceivingSteps step)
    {
        if (MayAsk(step) && Missing(step).Any(step.Relay.Mapped.Contains)) ReceivingRequests.Send(step, copy: false);
    }

    public static void OnTick(ReceivingSteps step)
    {
        if (!MayAsk(step) || !Missing(step).Any())
        {
            step.Original4 = step.Original4 with { RelayWantedSince = null };
            return;
        }

        var since = step.Original4.RelayWantedSince ?? step.Moment.Now;
        step.Original4 = step.Original4 with { RelayWantedSince = since };
        if (step.Moment.Now - since >= Patience) ReceivingRequests.Send(step, copy: false);
    }

    /// <summary>Asks only once the original's copy is complete, because a request before that would be for the log alone.</summary>
    private static bool MayAsk(ReceivingSteps step) =>
        step.State.Phase == ReceivingPhase.Streaming && step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer);

    private static IEnumerable<NodeName> Missing(ReceivingSteps step) => Of(step).Where(origin => !step.Asked.Origins.Contains(origin));

    /// <summary>The nodes whose changes the peer is asked for besides its own. What the cluster has decided comes from our nodes.</summary>
    public static IEnumerable<NodeName> Of(ReceivingSteps step) => step.Relay.Mapped
        .Concat(step.Relay.Members.Where(member => !step.Relay.Mapped.Contains(member)))
        .Where(origin => origin != step.Context.Self && origin != step.Context.Peer && !step.Relay.Unwanted.Contains(origin) && !AgreedOrigin.Is(origin));
}
