using Harper.Core.Commit;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Cases of edges that need an exact order of events (rules 25 and 50).</summary>
[Slow]
public sealed class EdgeScenarioSpecs
{
    [Fact]
    public void An_edge_should_return_a_delete_that_its_hub_has_lost() =>
        Scenario.Run(Feature.Edges | Feature.DiskRollback, 4, (_, cluster) =>
        {
            var (hub, edge) = (cluster.Nodes[0], cluster.Nodes[^1]);
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores));
            ledger.Send(hub, [put]);
            cluster.Pass(3000);
            var disk = hub.Backup();
            cluster.Isolate(hub);
            cluster.Mend(hub, edge);
            cluster.Mend(edge, hub);
            cluster.Pass(30_000);
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            cluster.Until("the edge has the delete", () => RowText.Stored(edge, ledger.Table, put.Key) is { Alive: false });

            cluster.Restart(hub, () => hub.SetBack(disk));

            Recovery.Run(cluster);
            Assert.All(cluster.Nodes, node => Assert.Null(ledger.FindDifference(node)));
        });

    [Fact]
    public void The_copy_of_an_edge_should_bring_a_sent_value_that_a_withheld_write_has_overwritten() =>
        Scenario.Run(Feature.Edges | Feature.WithheldWrites, 4, (_, cluster) =>
        {
            var edge = cluster.Nodes[^1];
            var hub = (SimulatedNode)edge.Hubs[0];
            var ledger = new RowLedger(WithheldWriteWorkload.Table);
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores), ("open", 1));
            ledger.Send(hub, [put]);
            cluster.Until("the edge has the row", () => RowText.Stored(edge, ledger.Table, put.Key) is not null);
            cluster.Pass(3000);

            cluster.Resync(hub, edge);
            foreach (var attribute in new[] { "sent", "withheld" })
            {
                ledger.Send(edge, [ClientWrite.Of(1, WriteMode.Update, (attribute, 1), ("open", 0))]);
                edge.CommitAll();
            }

            Recovery.Run(cluster);
            Assert.Equal("0", RowText.ValueOf(RowText.Of(RowText.Stored(hub, ledger.Table, put.Key)), "open"));
        });

    [Fact]
    public void An_edge_should_get_a_row_back_if_its_hub_has_lost_the_write_that_gave_it_away() =>
        Scenario.Run(Feature.Edges | Feature.DiskRollback | Feature.Trim, 4, (_, cluster) =>
        {
            var (hub, edge) = (cluster.Nodes[0], cluster.Nodes[^1]);
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores));
            ledger.Send(edge, [put]);
            cluster.Pass(3000);
            var disk = hub.Backup();
            cluster.Isolate(hub);
            cluster.Isolate(edge);
            cluster.Mend(hub, edge);
            cluster.Mend(edge, hub);
            cluster.Pass(30_000);
            ledger.Send(edge, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, EdgeWorkload.Stores))]);
            cluster.Until("the edge has removed the row", () => RowText.Stored(edge, ledger.Table, put.Key) is { IsGoneHere: true });
            edge.Commit(new CommitRequest.TrimLog(edge.Engine.Positions.Head));

            cluster.Restart(hub, () => hub.SetBack(disk));

            cluster.Until("the edge has the row again", () => RowText.Stored(edge, ledger.Table, put.Key) is { Alive: true });
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            Recovery.Run(cluster);
            Assert.All(cluster.Nodes, node => Assert.Null(ledger.FindDifference(node)));
        });

    [Fact]
    public void A_write_that_an_edge_has_trimmed_from_its_log_should_reach_a_hub_although_its_row_has_left() =>
        Scenario.Run(Feature.Edges | Feature.Trim, 8, (_, cluster) =>
        {
            var (hub, edge) = (cluster.Nodes[0], cluster.Nodes[^1]);
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, cluster.Get<EdgeWorkload>().FiltersOf(edge)[^1][0]));
            ledger.Send(hub, [put]);
            cluster.Until("the edge has the row", () => RowText.Stored(edge, ledger.Table, put.Key) is { Alive: true });
            cluster.Pass(3000);
            cluster.Isolate(edge);
            ledger.Send(edge, [ClientWrite.Of(1, WriteMode.Update, ("n", 7))]);
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, EdgeWorkload.Stores))]);
            cluster.Pass(3000);
            edge.Commit(new CommitRequest.TrimLog(edge.Engine.Positions.Head));

            // The edge hears that the row has left before its own copy can begin.
            cluster.Mend(edge, hub);
            cluster.Until("the edge has the hub's change", () => edge.VersionOf(hub.Self) >= hub.VersionOf(hub.Self));
            cluster.Heal();

            cluster.Until("the row has left the edge", () => RowText.Stored(edge, ledger.Table, put.Key) is not { HasValues: true });
            var quarantined = edge.Hubs.Cast<SimulatedNode>().SelectMany(node => node.Engine.ReadQuarantine(10));
            Assert.Contains(quarantined, entry => entry.Transaction.Stamp.Origin == edge.Self);

            // The workload's own oracle does not know this row.
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Delete)]);
        });

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public void A_rolled_back_edge_should_keep_a_withheld_write_below_the_version_of_a_lost_one(bool wasAccepted, bool isRepaired, bool isRepairedLater) =>
        Scenario.Run(Feature.Edges | Feature.WithheldWrites | Feature.DiskRollback | Feature.Corruption | Feature.ClockJumps, 2, (_, cluster) =>
        {
            var edge = cluster.Nodes[^1];
            var hub = (SimulatedNode)edge.Hubs[0];
            var ledger = new RowLedger(WithheldWriteWorkload.Table);
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores), ("open", 0));
            Write(hub, put);
            var disk = edge.Backup();
            if (wasAccepted) Write(hub, ClientWrite.Of(1, WriteMode.Update, ("open", 1)));
            Write(edge, ClientWrite.Of(1, WriteMode.Update, ("open", 1), ("lost", 1)));
            if (wasAccepted) Write(hub, ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, EdgeWorkload.Stores)));

            cluster.Isolate(edge);
            edge.Skew -= 90 * SimulatedCluster.Second;
            cluster.Restart(edge, () => edge.SetBack(disk));
            Write(edge, ClientWrite.Of(1, WriteMode.Update, ("withheld", 1)));
            if (isRepaired) cluster.Restart(edge, () => Scenario.RepairWithoutLoss(edge));
            cluster.Heal();
            for (var round = 0; round < 20; round++)
            {
                if (isRepairedLater && round == 10) cluster.Restart(edge, () => Scenario.RepairWithoutLoss(edge));
                cluster.Pass(3000);
            }

            Assert.Equal("1", RowText.ValueOf(RowText.Of(RowText.Stored(edge, ledger.Table, put.Key)), "withheld"));

            // The workload's own oracle does not know this row.
            edge.Skew += 90 * SimulatedCluster.Second;
            Write(edge, ClientWrite.Of(1, WriteMode.Delete));

            void Write(SimulatedNode node, ClientWrite write)
            {
                ledger.Send(node, [write]);
                cluster.Pass(3000);
                cluster.Pass(3000);
            }
        });

    /// <param name="movesAfter">The steps from the reconnection until the hub moves the row out of the edge's filter.</param>
    [Theory]
    [MemberData(nameof(Moves))]
    public void A_withheld_write_should_survive_the_return_of_a_lost_write_with_a_higher_version(bool isClosed, int movesAfter) =>
        Scenario.Run(Feature.Edges | Feature.WithheldWrites | Feature.DiskRollback | Feature.ClockJumps, 4, (_, cluster) =>
        {
            var edge = cluster.Nodes[^1];
            var hub = (SimulatedNode)edge.Hubs[0];
            var ledger = new RowLedger(WithheldWriteWorkload.Table);
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores), ("open", 0));
            Write(hub, put);
            var disk = edge.Backup();
            Write(hub, ClientWrite.Of(1, WriteMode.Update, ("open", 1)));
            Write(edge, ClientWrite.Of(1, WriteMode.Update, ("lost", 1)));
            if (isClosed) Write(hub, ClientWrite.Of(1, WriteMode.Update, ("open", 0)));

            cluster.Isolate(edge);
            edge.Skew -= 90 * SimulatedCluster.Second;
            cluster.Restart(edge, () => edge.SetBack(disk));
            Write(edge, ClientWrite.Of(1, WriteMode.Update, ("withheld", 1)));
            cluster.Heal();
            cluster.Until("the lost write has returned", () => Has(edge, "lost"));
            for (var step = 0; step < movesAfter; step++) cluster.Pass(3000);
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, EdgeWorkload.Stores))]);
            for (var round = 0; round < 40; round++) cluster.Pass(3000);

            var isQuarantined = cluster.Nodes.SelectMany(node => node.Engine.ReadQuarantine(10)).Any(entry => entry.Transaction.Stamp.Origin == edge.Self);
            Assert.True(Has(edge, "withheld") || Has(hub, "withheld") || isQuarantined);

            // The workload's own oracle does not know this row.
            edge.Skew += 90 * SimulatedCluster.Second;
            Write(hub, ClientWrite.Of(1, WriteMode.Delete));
            Write(edge, ClientWrite.Of(1, WriteMode.Delete));

            bool Has(SimulatedNode node, string name) => RowText.ValueOf(RowText.Of(RowText.Stored(node, ledger.Table, put.Key)), name) == "1";

            void Write(SimulatedNode node, ClientWrite write)
            {
                ledger.Send(node, [write]);
                cluster.Pass(3000);
                cluster.Pass(3000);
            }
        });

    [Theory]
    [InlineData(WriteMode.Put)]
    [InlineData(WriteMode.Patch)]
    public void An_edge_should_lose_a_write_whose_rejection_a_restored_hub_has_lost(WriteMode mode) =>
        Scenario.Run(Feature.Edges | Feature.Restore | Feature.Drain, 8, (_, cluster) =>
        {
            var (edge, peer) = (cluster.Nodes[^1], cluster.Cores[^1]);
            var hubs = edge.Hubs.Cast<SimulatedNode>().ToList();
            var (ledger, store) = (new RowLedger(new("stock")), edge.Index % EdgeWorkload.Stores);
            ledger.Send(peer, [ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, EdgeWorkload.Stores), ("x", 1))]);
            cluster.Pass(3000);
            var backups = hubs.ToDictionary(hub => hub, hub => hub.Backup());
            var rejected = ClientWrite.Of(1, mode, (EdgeWorkload.Column, store), ("rejected", 1));
            edge.Commit(new CommitRequest.Local([rejected.To(ledger.Table)], "client"));
            cluster.Until("a hub has rejected the write", () => hubs.Exists(hub => hub.Engine.Counts.QuarantinedTransactions > 0));
            cluster.Isolate(edge);
            cluster.Pass(3000);

            ledger.Send(peer, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, store))]);
            hubs.ForEach(hub => cluster.Restart(hub, () => hub.Restore(backups[hub])));
            cluster.Pass(SimulatedCluster.Minute);
            cluster.Heal();
            cluster.Pass(SimulatedCluster.Minute);

            Assert.Null(ledger.FindDifference(edge));
            Assert.Equal(rejected.Key, Assert.Single(edge.Engine.ReadQuarantine(10)).Transaction.Changes[0].Key);

            // The workload's own oracle does not know this row.
            ledger.Send(peer, [ClientWrite.Of(1, WriteMode.Delete)]);
        });

    [Fact]
    public void A_repaired_hub_should_not_accept_a_rejected_put_because_it_has_lost_the_row() =>
        Scenario.Run(Feature.Edges | Feature.Corruption | Feature.Drain, 16, (_, cluster) =>
        {
            var (edge, peer) = (cluster.Nodes[^1], cluster.Cores[^1]);
            var hub = (SimulatedNode)edge.Hubs[0];
            var ledger = new RowLedger(new("stock"));
            ledger.Send(peer, [ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, EdgeWorkload.Stores))]);
            cluster.Pass(3000);
            hub.Commit(new CommitRequest.TrimLog(hub.Engine.Positions.Head));
            var rejected = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores), ("rejected", 1));
            edge.Commit(new CommitRequest.Local([rejected.To(ledger.Table)], "client"));
            cluster.Until("the hub has rejected the put", () => hub.Engine.Counts.QuarantinedTransactions > 0);

            cluster.Isolate(edge);
            cluster.Isolate(hub);
            cluster.Restart(hub, () => hub.Corrupt(crashes: false));
            cluster.Mend(hub, edge);
            cluster.Mend(edge, hub);
            cluster.Pass(SimulatedCluster.Minute / 2);
            cluster.Heal();
            cluster.Pass(SimulatedCluster.Minute);

            Assert.Null(ledger.FindDifference(peer));

            // The workload's own oracle does not know this row.
            ledger.Send(peer, [ClientWrite.Of(1, WriteMode.Delete)]);
        });

    public static MatrixTheoryData<bool, int> Moves => new([false, true], [0, 1, 40]);

    /// <summary>No node purges the tombstone while the edge is behind, so the repair gets it back.</summary>
    [Fact]
    public void An_edge_that_has_missed_a_delete_should_not_bring_its_row_back_through_a_repaired_hub() =>
        Scenario.Run(Feature.Edges | Feature.Purge | Feature.Corruption, 8, (history, cluster) =>
        {
            var (hub, edge) = (cluster.Nodes[0], cluster.Nodes[^1]);
            var ledger = new RowLedger(new("stock"));
            var put = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, edge.Index % EdgeWorkload.Stores));
            ledger.Send(edge, [put]);
            cluster.Pass(3000);
            cluster.Isolate(edge);
            ledger.Send(hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            for (var round = 0; round < 3; round++) history.Run(new Step(StepKind.Purge, round));
            cluster.Nodes.ForEach(node => node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head)));
            while (RowText.Stored(hub, ledger.Table, put.Key) is not null) cluster.Restart(hub, () => hub.Corrupt(crashes: false));

            cluster.Isolate(hub);
            cluster.Mend(hub, edge);
            cluster.Mend(edge, hub);
            cluster.Until("the hub has the edge's row", () => RowText.Stored(hub, ledger.Table, put.Key) is { Alive: true });
            for (var round = 0; round < 3; round++) history.Run(new Step(StepKind.Purge, round));
            Recovery.Run(cluster);
            Assert.All(cluster.Nodes, node => Assert.Null(ledger.FindDifference(node)));
        });
}
