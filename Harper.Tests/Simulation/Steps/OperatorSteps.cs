using Harper.Actors.Operations.Verification;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Verification;
using Harper.Tests.V5;

namespace Harper.Tests.Simulation;

/// <summary>The maintenance that operators and timers start: log trimming, purging, full copies and anti-entropy repair.</summary>
internal sealed class OperatorSteps(SimulatedCluster cluster) : Workload(cluster)
{
    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.Trim, 4, () => CauseCopy(Trim), Feature.Trim),
        new(StepKind.Resync, 3, () => CauseCopy(Resync), Feature.Resync),
        new(StepKind.Purge, 3, Purge, Feature.Purge),
        new(StepKind.Verify, 2, Verify, Feature.Verify),
    ];

    /// <summary>Purges tombstones and folds counters as far as the real policy allows.</summary>
    public static void Purge(SimulatedCluster cluster, SimulatedNode node)
    {
        var (mark, at) = node.Marked;
        var members = cluster.All.Where(member => SimulatedCluster.AreNeighbours(node, member)).Select(member => new SettlementMember(
            node.Role == NodeRole.Receiver ? mark.Head : node.Engine.Positions.Confirmed.TryGetValue(member.Self, out var to) ? to : null,
            member.Role == NodeRole.Receiver || IsCaughtUp(cluster.Between(node, member))));
        if (SettlementPolicy.SettleTo(mark, members) is not { } upTo) return;
        if (cluster.Setup.Has(Feature.Swarm)) cluster.Find<EventualWorkload>()?.CheckPurge(node, upTo);

        // A copy moves the head beyond the end of the log, which is all that peers can confirm.
        var logEnd = node.Engine.ReadLogBackwards(double.MaxValue, 1).Transactions is [var last, ..] ? last.Position : mark.Head;
        node.Marked = (SettlementMark.At(cluster.Setup.Has(Combinations.HarperNodes) ? node.Engine.Positions.Head : logEnd), node.Now);
        var leaves = cluster.All.Where(member => member.Role == NodeRole.Leaf && member.Hubs.Contains(node)).Select(member => member.Self);
        var request = new CommitRequest.Settle(upTo) { QuietTo = mark.QuietTo(at), Leaves = [.. leaves] };
        while (upTo > 0 && node.Commit(request) is CommitResult.Maintained { Count: > 0 }) cluster.Reach(Branch.Settled);
    }

    /// <summary>Merges the tables of two connected replicas in both directions (rule 28).</summary>
    public static bool Verify(SimulatedCluster cluster, SimulatedNode one, SimulatedNode other)
    {
        if (cluster.Between(one, other) is not { IsIdle: true } link || cluster.Between(other, one) is not { IsIdle: true }) return false;
        foreach (var name in one.Engine.Catalog.Tables.Keys.OrderBy(name => name.Value, StringComparer.Ordinal))
        {
            if (link.Rows?.Limits(name, toEdge: false) == true) continue;
            if (RowsOf(one, name) is not { Compared: { } here } ours || RowsOf(other, name) is not { Compared: { } there } theirs) continue;
            if (here.Declaration is not null && here.Began != there.Began) continue;
            other.Commit(ours with { Compared = there });
            one.Commit(theirs with { Compared = here });
        }

        return true;
    }

    /// <summary>Runs a step after which a full copy may begin, and often interrupts that copy.</summary>
    public string? CauseCopy(Func<string?> step)
    {
        var isAtRest = Setup.Has(Feature.CopiesAtRest);
        if (isAtRest) Recovery.Run(Cluster);
        var text = step();
        if (text is not null && Setup.Has(Feature.Partitions) && Chance.Next(2) == 0) text += InterruptCopy();
        if (!isAtRest) return text;
        Recovery.Run(Cluster);
        Cluster.Get<MixedWorkload>().BeginLogs();
        return text;
    }

    /// <summary>A sender pauses for seconds while it waits for the confirmation of a copy, which never outlasts the real interval between purges.</summary>
    private static bool IsCaughtUp(SimulatedSession? link) =>
        link is { Receiving: OurReceivingEnd { State: { IsFlowing: true, Pending: 0 } }, Sending: not OurSendingEnd { State.Phase: SendingPhase.Confirming } };

    private static CommitRequest.MergeRows? RowsOf(SimulatedNode node, TableName name)
    {
        using var view = node.OpenView();
        if (view.Catalog.Find(name) is not { IsRouted: false, Replicate: not false } table) return null;
        if (name == FullyShardedWorkload.Table || !node.Replica.Allows(ReplicaUse.Count, table)) return null;
        var rows = RowExchangeCodec.Read(name, RowExchangeCodec.Write(view, table, null, null, int.MaxValue));
        return ExchangeVectors.Of(node.Engine, name).Merge(rows, node.Self) with { IsAsked = false, Compared = table };
    }

    private string InterruptCopy()
    {
        var waitsForHarper = Setup.Has(Combinations.HarperNodes);
        for (var rounds = waitsForHarper ? 80 : 20; rounds > 0; rounds--)
        {
            if (!Cluster.Advance() && waitsForHarper) Cluster.Tick(500);
            if (Cluster.Sessions.Find(session => session.Receiving.IsWithinCopy) is not { } copy || Chance.Next(4) > 0) continue;
            var victim = Any([null, null, copy.Receiver, copy.Sender]);
            if (waitsForHarper && Chance.Next(3) == 0) copy.MutedUntil = Cluster.Time + (10 * SimulatedCluster.Second);
            else if (victim is null or SimulatedNode { Syncs: false }) copy.Close("cut");
            else Cluster.Restart(victim);
            return $", and the copy {copy.Receiver}<-{copy.Sender} is interrupted";
        }

        return "";
    }

    /// <summary>Harper 4.7 is left alone, because nothing shows that its log has lost entries.</summary>
    private string? Trim()
    {
        var member = Any(Cluster.All);
        if (member is SimulatedOriginal { Node: V5Node v5 } && v5.Read(v5.Name, 0, int.MaxValue) is [.., var last])
        {
            Cluster.Restart(member);
            v5.Purge(last.Version);
            return $"{member} trims its log";
        }

        if (member is not SimulatedNode node || (node.Role == NodeRole.Edge && Setup.Has(Feature.FullySharded))) return null;

        // Writes to a table of which the node has not heard yet are not trimmed within days.
        if (Setup.Has(Feature.RecreatedTables) && node.Engine.Catalog.Find(RecreationWorkload.Table) is null) return null;
        var keptMs = Any([0, 0, 100, 3000]);
        var upTo = node.Engine.Positions.Head - keptMs;

        // Nor is a write from a fast clock, which a table that is created within the next minutes takes from the log.
        if (Setup.Features.HasFlag(Feature.EventualDdl | Feature.ClockJumps)) upTo = Math.Min(upTo, AgreedOrigin.LatestIn(node.Engine.Positions.Through));
        node.Trim(upTo);
        return $"{node} trims its log to the last {keptMs} ms";
    }

    private string Resync()
    {
        var (receiver, sender) = Any(Cluster.Links);
        Cluster.Resync(receiver, sender);
        return $"{receiver} resyncs from {sender}";
    }

    /// <summary>The first round marks the log, and the second purges up to the mark. No stall outlasts the real interval.</summary>
    private string? Purge()
    {
        var nodes = Nodes.FindAll(_ => Chance.Next(4) > 0);
        var isLong = Setup.Has(Feature.FullySharded | Feature.Expiry | Feature.ClockJumps);
        Cluster.EndStalls();
        for (var round = 0; round < 2; round++)
        {
            if (Cluster.Find<MixedWorkload>() is { } mixed) mixed.PassAndEvict();
            else Cluster.Pass((isLong ? 100 : 3) * SimulatedCluster.Second);

            // Stands for the hubs' answers about distant members.
            var hasDistantMembers = Setup.Has(Feature.Leaves | Feature.Chains | Feature.Receivers);
            if (hasDistantMembers && (Cluster.IsPartitioned || Recovery.FindUnrest(Cluster) is not null)) return "a purge has to wait";
            var hubsConfirm = !Setup.Has(Feature.Edges) || Cluster.Links.TrueForAll(link => IsCaughtUp(Cluster.Between(link.Receiver, link.Sender)));
            foreach (var node in nodes.Intersect(Nodes))
                if (hubsConfirm || Nodes.TrueForAll(other => other == node || SimulatedCluster.AreNeighbours(node, other))) Purge(Cluster, node);
        }

        return $"{string.Join(", ", nodes)} purge what all members have confirmed";
    }

    private string? Verify() =>
        Any(Cluster.Links) is (SimulatedNode one, SimulatedNode other) && Verify(Cluster, one, other) ? $"{one} verifies with {other}" : null;
}
