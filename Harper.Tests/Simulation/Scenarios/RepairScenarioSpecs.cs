using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>File repairs on leaves, edges and their hubs (rules 22 and 50).</summary>
[Slow]
public sealed class RepairScenarioSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leaf_that_is_repaired_while_its_database_is_empty_should_serve_again(bool hubsAreRepaired) =>
        Scenario.Run(Feature.Leaves | Feature.Corruption, 4, (_, cluster) =>
        {
            var leaf = cluster.Nodes[^1];
            Repair(cluster, leaf);
            if (hubsAreRepaired) cluster.Cores.ForEach(hub => Repair(cluster, hub));
            Assert.False(leaf.Replica.ServesAllReads);

            cluster.Until("the leaf serves reads", () => leaf.Replica.ServesAllReads);
            Assert.False(leaf.Engine.Positions.MayHaveLostRows);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_node_without_hubs_should_stop_waiting_when_all_its_sources_are_incomplete(bool isEdge) =>
        Scenario.Run(Feature.Edges | Feature.Corruption, 1, (_, cluster) =>
        {
            var node = isEdge ? cluster.Nodes[^1] : cluster.Nodes[0];
            var source = cluster.Nodes[1].Self;
            var missing = new MissingRows(MissingCause.Repair, TableFilter.All, 0) { Merged = [source] };
            var positions = node.Engine.Positions with { Missing = missing, Copy = null };

            Assert.Equal(!isEdge, ReplicaTransitions.HasExhaustedSources(positions, [source], isLeaf: false));
        });

    /// <summary>If the edge does not restore the row, only its log has it, and its copy sends the writes from there.</summary>
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, true)]
    [InlineData(false, false, false)]
    [InlineData(false, true, false)]
    public void A_deleted_row_should_be_quarantined_if_a_repaired_edge_has_it_and_no_hub_is_intact(bool edgeMovesRow, bool edgeIsLate, bool edgeRestoresRow) =>
        Scenario.Run(Feature.Edges | Feature.Purge | Feature.Corruption, 4, (history, cluster) =>
        {
            var (hub, edge) = (cluster.Nodes[0], cluster.Nodes[^1]);
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores));
            ledger.Send(edge, [put]);
            cluster.Pass(3000);
            ledger.Send(edgeMovesRow ? edge : hub, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, EdgeWorkload.Stores))]);
            cluster.Until("the row has left the edge", () => !HasRow(edge));
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            for (var round = 0; round < 20 && cluster.Cores.Exists(node => RowText.Stored(node, ledger.Table, put.Key) is not null); round++)
                history.Run(new Step(StepKind.Purge, round));
            Assert.All(cluster.Cores, node => Assert.Null(RowText.Stored(node, ledger.Table, put.Key)));
            cluster.Cores.ForEach(node => node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head)));

            cluster.Isolate(edge);
            if (edgeRestoresRow)
            {
                while (!HasRow(edge)) Repair(cluster, edge);
            }
            else
            {
                cluster.Restart(edge, () => Scenario.RepairWithoutLoss(edge));
            }

            cluster.Cores.ForEach(node => Repair(cluster, node));
            if (edgeIsLate) cluster.Until("the hubs serve reads", () => cluster.Cores.TrueForAll(node => node.Replica.ServesAllReads));
            Recovery.Run(cluster);

            Assert.DoesNotContain(cluster.Nodes, HasRow);
            var quarantined = cluster.Nodes.SelectMany(node => node.Engine.ReadQuarantine(10));
            Assert.Contains(quarantined, entry => entry.Reason.Contains("either deleted or lost", StringComparison.Ordinal));

            bool HasRow(SimulatedNode node) => RowText.Stored(node, ledger.Table, put.Key) is { HasValues: true };
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_intact_edge_should_quarantine_the_last_copy_of_a_row_that_all_hubs_have_lost(bool operatorAccepts) =>
        Scenario.Run(Feature.Edges | Feature.Corruption, 4, (_, cluster) =>
        {
            var edge = cluster.Nodes[^1];
            var hub = (SimulatedNode)edge.Hubs[0];
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores));
            ledger.Send(hub, [put]);
            cluster.Until("the row has spread", () => HasRow(edge) && cluster.Cores.TrueForAll(HasRow));
            cluster.Nodes.Except(cluster.Cores).ToList().ForEach(cluster.Isolate);
            foreach (var node in cluster.Cores)
            {
                node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head));
                for (var round = 0; round < 100 && HasRow(node); round++) Repair(cluster, node);
                if (operatorAccepts) node.Commit(new CommitRequest.Positions([new PositionUpdate.AcceptRows(null)]));
            }

            cluster.Until("the hubs serve reads", () => cluster.Cores.TrueForAll(node => node.Replica.ServesAllReads));
            Assert.DoesNotContain(cluster.Cores, HasRow);

            // Only one direction is up, because a copy from the edge would give the row back.
            cluster.Mend(edge, hub);
            cluster.Until("the hub's copy has removed the row", () => !HasRow(edge));
            Assert.Contains(edge.Engine.ReadQuarantine(10), entry => entry.Transaction.Changes.Any(change => change.Key == put.Key));

            bool HasRow(SimulatedNode node) => RowText.Stored(node, ledger.Table, put.Key) is { HasValues: true };
        });

    private static void Repair(SimulatedCluster cluster, SimulatedNode node) => cluster.Restart(node, () => node.Corrupt(crashes: false));
}
