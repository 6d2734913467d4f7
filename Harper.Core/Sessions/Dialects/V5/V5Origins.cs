using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Decides whose changes a node of v5 relays (rule 18). v5 sends the changes of every node that the request neither names nor excludes, each from the beginning
/// of what it has of them. So this node excludes all members, as v5 does itself. It includes a member again when that member is removed, or has not sent directly
/// for some time. An exclusion goes as an edit (147). An inclusion takes a new socket, because v5 accepts that edit without opening the member's log.
/// </summary>
internal static class V5Origins
{
    /// <summary>
    /// How long a member may be away, in milliseconds, before its changes are asked for. Asking is costly: every peer of v5 then sends all that its log has of
    /// that member.
    /// </summary>
    public const double Patience = 30_000;

    /// <summary>The nodes whose changes should not come from this peer. The peer and this node are not considered here.</summary>
    public static ImmutableHashSet<NodeName> Excluded(ReceivingState state, double now) =>
        state.Direct.Union(state.Distrusted).Union(state.Members.Except(Lost(state, now)));

    /// <summary>Excludes nodes that send directly now, or have just become members.</summary>
    public static void Follow(ReceivingSteps step)
    {
        var state = step.State;
        if (state is not { Kind: PeerKind.Original5, Phase: ReceivingPhase.Streaming }) return;
        var come = Excluded(state, step.Moment.Now).Remove(step.Context.Peer).Except(state.Excluded);
        if (come.IsEmpty) return;
        step.Send(new ControlFrame.SubscriptionUpdate([.. come.Order()], []));

        // Changes of these nodes that are on their way are no lie, so they are not reported.
        step.State = state with { Excluded = state.Excluded.Union(come), Reported = state.Reported.Union(come) };
    }

    public static void OnTick(ReceivingSteps step)
    {
        var (state, now) = (step.State, step.Moment.Now);
        if (state.Kind != PeerKind.Original5) return;
        var away = state.Members.Except(state.Direct).Except(state.Distrusted).Remove(step.Context.Peer).Remove(step.Context.Self);
        var since = state.AwaySince.RemoveRange(state.AwaySince.Keys.Where(name => !away.Contains(name)));
        step.State = state = state with { AwaySince = since.AddRange(away.Where(name => !since.ContainsKey(name)).Select(name => KeyValuePair.Create(name, now))) };
        if (state.Phase == ReceivingPhase.Streaming && !state.Excluded.Remove(step.Context.Self).IsSubsetOf(Excluded(state, now)))
            V5Redial.Leaves(step, "the changes of a node that is away are wanted");
    }

    private static IEnumerable<NodeName> Lost(ReceivingState state, double now) => state.AwaySince.Where(away => now - away.Value >= Patience).Select(away => away.Key);
}
