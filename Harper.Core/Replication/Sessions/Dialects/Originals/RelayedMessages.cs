using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.TransactionLog;

namespace Harper.Core.Sessions;

/// <summary>
/// Lets a relay go on with the messages of 4.7 where the asking node has lost them (rule 36). No vector counts such messages, and that node has confirmed
/// the relay's log past them while it read 4.7 itself.
/// </summary>
internal static class RelayedMessages
{
    /// <summary>For a request: the positions in the logs of originals up to which this node has their messages.</summary>
    public static ImmutableDictionary<NodeName, double> Had(ReplicationPositions positions) =>
        positions.MessagesTo.Aggregate(positions.Cursors, (had, each) => had.SetItem(each.Key, Math.Max(each.Value.After, had.GetValueOrDefault(each.Key))));

    /// <summary>Makes a stream begin early enough for the messages that the peer lacks. Nothing else is sent from the part of the log that this adds.</summary>
    /// <param name="had">Null: the peer is of a version that does not say.</param>
    public static SendPlan Including(SendPlan plan, ImmutableDictionary<NodeName, double>? had, ReplicationPositions positions)
    {
        if (had is null) return plan;
        plan = plan with { Passed = Math.Max(plan.Passed, plan.After) };
        foreach (var (origin, here) in positions.MessagesTo)
        {
            var there = Math.Max(had.GetValueOrDefault(origin), plan.Starts.GetValueOrDefault(origin));
            if (!plan.Wants(origin) || here.Until <= there) continue;
            plan = plan with { After = Math.Clamp(there - MessageWay.ClocksMs, 0, plan.After), MessagesAfter = plan.MessagesAfter.Add(origin, there) };
        }

        return plan;
    }

    public static bool AreLacked(SendPlan plan, LoggedTransaction entry) => plan.MessagesAfter.TryGetValue(entry.Stamp.Origin, out var had)
        && entry.Changes.Any(logged => logged.IsMessage && SentMessages.PlaceOf(logged, entry) > had);
}
