using System.Collections.Immutable;
using Harper.Core.Agreement;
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

    /// <summary>The nodes whose changes should not come from this peer, and what the cluster has decided. The peer and this node are not considered here.</summary>
    public static ImmutableHashSet<NodeName> Excluded(ReceivingSteps step) =>
        step.Relay.Unwanted.Union(step.Relay.Members.Except(Lost(step))).Union(step.Moment.Positions.Through.Keys.Where(AgreedOrigin.Is));

    /// <summary>Excludes nodes that send directly now, or have just become members.</summary>
    public static void Follow(ReceivingSteps step)
    {
        if (step.State.Phase != ReceivingPhase.Streaming) return;
        var come = Excluded(step).Remove(step.Context.Peer).Except(step.Asked.Excluded);
        if (come.IsEmpty) return;
        step.Send(new ControlFrame.SubscriptionUpdate([.. come.Order()], []));
        ReceivingRequests.OnExcluded(step, come);
        ReceivingRelay.Excuse(step, come);
    }

    public static void OnTick(ReceivingSteps step)
    {
        var (before, now) = (step.V5.AwaySince, step.Moment.Now);
        var away = step.Relay.Members.Except(step.Relay.Unwanted).Remove(step.Context.Peer).Remove(step.Context.Self);
        var since = before.RemoveRange(before.Keys.Where(name => !away.Contains(name)));
        step.V5 = step.V5 with { AwaySince = since.AddRange(away.Where(name => !since.ContainsKey(name)).Select(name => KeyValuePair.Create(name, now))) };
        if (step.State.Phase == ReceivingPhase.Streaming && !step.Asked.Excluded.Remove(step.Context.Self).IsSubsetOf(Excluded(step)))
            V5Redial.Leaves(step, "the changes of a node that is away are wanted");
    }

    private static IEnumerable<NodeName> Lost(ReceivingSteps step) =>
        step.V5.AwaySince.Where(away => step.Moment.Now - away.Value >= Patience).Select(away => away.Key);
}
