using Harper.Core.Identity;
using Harper.Core.Wire.Control;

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

    public static void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        step.State = step.State with { Mapped = [.. map.Ids.Keys] };
        if (MayAsk(step) && Missing(step.State).Any(step.State.Mapped.Contains)) ReceivingTurns.Request(step, copy: false);
    }

    public static void OnTick(ReceivingSteps step)
    {
        if (!MayAsk(step) || !Missing(step.State).Any())
        {
            step.State = step.State with { RelayWantedSince = null };
            return;
        }

        var since = step.State.RelayWantedSince ?? step.Moment.Now;
        step.State = step.State with { RelayWantedSince = since };
        if (step.Moment.Now - since >= Patience) ReceivingTurns.Request(step, copy: false);
    }

    /// <summary>Asks only once the original's copy is complete, because a request before that would be for the log alone.</summary>
    private static bool MayAsk(ReceivingSteps step) =>
        step.State is { Kind: PeerKind.Original4, Phase: ReceivingPhase.Streaming } && step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer);

    private static IEnumerable<NodeName> Missing(ReceivingState state) => Of(state).Where(origin => !state.Origins.Contains(origin));

    /// <summary>The nodes whose changes the peer is asked for besides its own.</summary>
    public static IEnumerable<NodeName> Of(ReceivingState state) => state.Mapped.Concat(state.Members.Where(member => !state.Mapped.Contains(member)))
        .Where(origin => origin != state.Context.Self && origin != state.Context.Peer && !state.Direct.Contains(origin) && !state.Distrusted.Contains(origin));
}
