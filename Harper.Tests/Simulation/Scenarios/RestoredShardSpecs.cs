using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A restore or a repair must not bring back values of a fully sharded table whose tombstones were purged (rule 47).</summary>
[Slow]
public sealed class RestoredShardSpecs
{
    private static readonly int[] Keys = [.. Enumerable.Range(0, FullyShardedWorkload.FirstPermanent)];

    private SimulatedCluster _cluster = null!;

    private List<SimulatedNode> Nodes => _cluster.Nodes;

    private ShardReplicas Replicas => _cluster.Get<ShardReplicas>();

    [Fact]
    public void A_key_that_was_patched_after_its_delete_should_not_get_the_deleted_values_back() => Run(Feature.None, () =>
    {
        var restore = BackUpAndDelete(Nodes[^1]);
        WriteAll(Nodes[0], WriteMode.Patch, ("y", 2));
        restore();
        Assert.Equal(["y=2"], StoredRows());
    });

    [Fact]
    public void A_patch_during_the_recovery_of_a_replica_should_not_keep_the_deleted_values() => Run(Feature.None, () =>
    {
        var restore = BackUpAndDelete(Nodes[^1]);
        restore();
        WriteAll(Nodes[^1], WriteMode.Patch, ("y", 2));
        Assert.Equal(["y=2"], StoredRows());
    });

    [Fact]
    public void A_patch_during_a_partition_should_not_keep_the_deleted_values_of_a_restored_replica() => Run(Feature.None, () =>
    {
        RestoreDuringPartition();
        WriteAll(Nodes[0], WriteMode.Patch, ("y", 2));
        Assert.Equal(["y=2"], StoredRows());
    });

    [Fact]
    public void An_update_should_be_refused_if_only_a_restored_replica_has_the_record() => Run(Feature.None, () =>
    {
        RestoreDuringPartition();
        var refusal = Assert.Throws<OperationError>(() => WriteAll(Nodes[0], WriteMode.Update, ("y", 2)));
        Assert.Equal(502, refusal.Status);
        Assert.Contains($"{Nodes[1].Self}", refusal.Message);
        Assert.Empty(StoredRows());
    });

    [Fact]
    public void A_repaired_leaf_should_not_restore_the_rows_that_its_replicas_have_received() => Run(Feature.Leaves, () =>
    {
        var leaf = Nodes.Find(node => node.Role == NodeRole.Leaf)!;
        WriteAll(leaf, WriteMode.Put, ("x", 1));
        DeleteAndPurge();

        // Each repair loses another block of rows.
        for (var repair = 0; repair < Keys.Length; repair++)
        {
            _cluster.Restart(leaf, () => leaf.Corrupt(crashes: false));
            Assert.Empty(StoredRows());
        }
    });

    [Fact]
    public void A_restored_leaf_should_not_deliver_the_writes_in_its_backup_again() => Run(Feature.Leaves, () =>
    {
        var leaf = Nodes.Find(node => node.Role == NodeRole.Leaf)!;
        _cluster.Get<FullyShardedWorkload>().WriteNow(leaf, [.. Keys.Select(key => ClientWrite.Of(key, WriteMode.Put, ("x", 1)))]);
        var backup = leaf.Backup();
        Recovery.Run(_cluster);
        DeleteAndPurge();
        _cluster.Restart(leaf, () => leaf.Restore(backup));
        Assert.Empty(StoredRows());
    });

    [Fact]
    public void Rows_that_a_leaf_moves_should_keep_their_settled_values() => Run(Feature.Leaves, """{"copies":1,"by":"x"}""", () =>
    {
        var leaf = Nodes.Find(node => node.Role == NodeRole.Leaf)!;
        WriteAll(Nodes[0], WriteMode.Put, ("x", 0), ("y", 1));
        Purge();
        foreach (var x in Enumerable.Range(1, 5))
        {
            _cluster.Get<FullyShardedWorkload>().WriteNow(leaf, [.. Keys.Select(key => ClientWrite.Of(key, WriteMode.Patch, ("x", x)))]);

            // Only the leaf rebalances, so it hands the rows over before their replicas do.
            for (var step = 0; step < 10; step++)
            {
                _cluster.Deliver();
                Replicas.HolderOf(leaf)!.Work(job: 0);
            }

            Assert.Equal([$"x={x} y=1"], StoredRows());
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_edge_should_not_keep_a_write_that_only_it_has_received_before_a_rollback(bool isRestore) => Run(Feature.Edges, () =>
    {
        var (workload, edge) = (_cluster.Get<FullyShardedWorkload>(), Nodes.Find(node => node.Role == NodeRole.Edge)!);
        var writer = _cluster.Cores.Find(node => !edge.Hubs.Contains(node))!;
        var layout = Replicas.TableOn(writer).Layout;
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number)).First(each => !layout.Holds(writer.Self, each, null));
        workload.WriteNow(Nodes[0], [new ClientWrite(key, WriteMode.Put, ("x", 1))]);
        Recovery.Run(_cluster);
        var backup = writer.Backup();

        // The hub looks the row up because of the second write, and finds the first on its origin.
        foreach (var session in _cluster.Sessions.Where(each => each.Sender == writer)) session.StalledUntil = double.MaxValue;
        workload.WriteNow(writer, [new ClientWrite(key, WriteMode.Patch, ("lost", 1))]);
        workload.WriteNow(Nodes[0], [new ClientWrite(key, WriteMode.Patch, ("y", 2))]);
        _cluster.Deliver();
        Assert.Equal("lost=1 x=1 y=2", RowOn(edge));

        _cluster.Restart(writer, isRestore ? () => writer.Restore(backup) : () => writer.SetBack(backup));
        Replicas.OnSetBack(writer, isTold: isRestore);
        _cluster.Workloads.Remove(workload);
        _cluster.Until("the edge has the row of the replicas", () => RowOn(edge) == "x=1 y=2");

        string RowOn(SimulatedNode node) => RowText.Of(RowText.Stored(node, FullyShardedWorkload.Table, key));
    });

    [Fact]
    public void An_edge_should_not_keep_the_last_write_of_a_node_that_is_restored_after_a_long_outage() => Run(Feature.Edges, () =>
    {
        var (workload, edge) = (_cluster.Get<FullyShardedWorkload>(), Nodes.Find(node => node.Role == NodeRole.Edge)!);
        var replicas = _cluster.Cores.FindAll(node => !edge.Hubs.Contains(node))[..2];
        var (writer, layout) = (replicas[0], Replicas.TableOn(replicas[0]).Layout);
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number))
            .First(each => replicas.TrueForAll(node => layout.Holds(node.Self, each, null)));
        workload.WriteNow(Nodes[0], [new ClientWrite(key, WriteMode.Put, ("x", 1))]);
        Recovery.Run(_cluster);
        var backup = writer.Backup();

        // The hubs log only the key of this write.
        _cluster.Part(replicas[1], writer);
        workload.WriteNow(writer, [new ClientWrite(key, WriteMode.Patch, ("lost", 1))]);
        _cluster.Until("the edge has the write", () => RowOn(edge) == "lost=1 x=1");
        _cluster.Isolate(writer);
        _cluster.Until("the others go on without the writer", () => Replicas.TableOn(Nodes[0]).Relied is [{ Lost: [_] }]);

        _cluster.Restart(writer, () => writer.Restore(backup));
        Replicas.OnSetBack(writer, isTold: true);
        _cluster.Workloads.Remove(workload);
        _cluster.Heal();
        _cluster.Until("the edge has the row of the replicas", () => RowOn(edge) == "x=1");

        string RowOn(SimulatedNode node) => RowText.Of(RowText.Stored(node, FullyShardedWorkload.Table, key));
    });

    [Fact]
    public void A_repaired_edge_should_not_keep_a_write_whose_rejection_its_hub_has_forgotten() => Run(Feature.Edges | Feature.GuardedShards, () =>
    {
        var (workload, edge) = (_cluster.Get<FullyShardedWorkload>(), Nodes.Find(node => node.Role == NodeRole.Edge)!);
        var (hubs, key) = (_cluster.Cores.FindAll(edge.Hubs.Contains), KeyCodec.FromNumber(100));
        workload.WriteNow(Nodes[0], [new ClientWrite(key, WriteMode.Put, ("x", 2), ("y", 8))]);
        Recovery.Run(_cluster);
        _cluster.Workloads.Remove(workload);

        // The row is not the edge's yet, so the hubs reject the put.
        workload.WriteNow(edge, [new ClientWrite(key, WriteMode.Put, ("x", 1))]);
        Recovery.Run(_cluster);
        workload.WriteNow(Nodes[0], [new ClientWrite(key, WriteMode.Patch, ("x", 9))]);
        Purge();
        Assert.Contains(hubs, hub => hub.Engine.Counts.QuarantinedTransactions > 0);
        foreach (var hub in hubs) hub.Commit(new CommitRequest.ClearQuarantine(Version: null));

        // Each repair loses another block of rows.
        for (var repair = 0; repair < 8; repair++)
        {
            _cluster.Restart(edge, () => edge.Corrupt(crashes: false));
            Recovery.Run(_cluster);
            Assert.Equal("x=9 y=8", RowText.Of(RowText.Stored(edge, FullyShardedWorkload.Table, key)));
        }
    });

    [Fact]
    public void A_restored_hub_should_not_accept_the_deleted_rows_in_the_log_of_a_restored_edge() => Run(Feature.Edges, () =>
    {
        // The hub's backup does not know the edge, so the hub cannot notice the edge's restore.
        var (hub, ofHub) = (Nodes[0], Nodes[0].Backup());
        var edge = _cluster.AddOurs(NodeRole.Edge, [hub]);
        Recovery.Run(_cluster);
        WriteAll(edge, WriteMode.Put, ("x", 1));
        var ofEdge = edge.Backup();
        WriteAll(edge, WriteMode.Patch, ("y", 1));
        DeleteAndPurge();

        _cluster.Restart(edge, () => edge.Restore(ofEdge));
        Assert.Empty(StoredRows());
        _cluster.Restart(hub, () => hub.Restore(ofHub));
        Replicas.OnSetBack(hub, isTold: true);

        _cluster.Until("the hub has the edge's copy", () => hub.Engine.Positions.PeerIncarnations.GetValueOrDefault(edge.Self) != Guid.Empty);
        Assert.All(Keys, key => Assert.Null(RowText.Stored(hub, FullyShardedWorkload.Table, KeyCodec.FromNumber(key))));
        Assert.Empty(StoredRows());
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restored_hub_that_copies_from_its_edge_first_should_not_get_deleted_rows_from_its_log(bool hasEdgePurged) =>
        Run(Feature.Edges | Feature.GuardedShards, () =>
        {
            var edge = Nodes.Find(node => node.Role == NodeRole.Edge)!;
            var hub = (SimulatedNode)edge.Hubs[0];
            var backup = hub.Backup();
            WriteAll(edge, WriteMode.Put, ("x", 1));
            WriteAll(hub, WriteMode.Delete);
            Purge(hasEdgePurged ? Nodes : _cluster.Cores);

            _cluster.Restart(hub, () => hub.Restore(backup));
            Replicas.OnSetBack(hub, isTold: true);
            _cluster.Until("the hub has the edge's copy", () =>
            {
                // The hub can still look up the replicas' rows.
                foreach (var session in _cluster.Sessions.Where(each => each.Receiver == hub && each.Sender != edge))
                    session.StalledUntil = _cluster.Time + SimulatedCluster.Second;
                return hub.Engine.Positions.PeerIncarnations.GetValueOrDefault(edge.Self) != Guid.Empty;
            });

            Assert.All(Keys, key => Assert.Null(RowText.Stored(hub, FullyShardedWorkload.Table, KeyCodec.FromNumber(key))));
            _cluster.Heal();
            Assert.Empty(StoredRows());
        });

    [Fact]
    public void A_restored_edge_should_not_keep_its_deleted_values_below_a_later_patch() => Run(Feature.Edges, () =>
    {
        var edge = Nodes.Find(node => node.Role == NodeRole.Edge)!;
        WriteAll(edge, WriteMode.Put, ("x", 1), ("y", 1));
        var backup = edge.Backup();
        DeleteAndPurge();
        WriteAll(Nodes[0], WriteMode.Patch, ("x", 3));

        _cluster.Restart(edge, () => edge.Restore(backup));
        Assert.Equal(["x=3"], StoredRows());
    });

    [Fact]
    public void A_restored_replica_should_wait_for_the_nodes_that_may_have_purged_its_rows() => Run(Feature.Restore, """{"copies":2,"by":"x"}""", () =>
    {
        var (restored, purgers) = (Nodes[^1], Nodes[..2]);
        WriteEach(WriteMode.Put, key => [("x", key), ("y", 1)]);
        var backup = restored.Backup();

        // The rows move, so that some have their tombstones only on the nodes that purge.
        WriteEach(WriteMode.Patch, key => [("x", key + 100)]);
        WriteAll(Nodes[0], WriteMode.Delete);
        Purge(purgers);
        WriteEach(WriteMode.Patch, key => [("x", key + 200)]);

        purgers.ForEach(_cluster.Isolate);
        _cluster.Restart(restored, () => restored.Restore(backup));
        Replicas.OnSetBack(restored, isTold: true);
        _cluster.Pass(5 * SimulatedCluster.Second);
        var ofPeer = Keys.Select(key => RowText.Of(RowText.Stored(Nodes[2], FullyShardedWorkload.Table, KeyCodec.FromNumber(key))));
        Assert.DoesNotContain(ofPeer, row => row.Contains("y=1", StringComparison.Ordinal));

        // The oracle now allows a deleted value only with its alarm.
        _cluster.Heal();
        Recovery.Run(_cluster);

        void WriteEach(WriteMode mode, Func<int, (string, int)[]> values)
        {
            _cluster.Get<FullyShardedWorkload>().WriteNow(Nodes[0], [.. Keys.Select(key => ClientWrite.Of(key, mode, values(key)))]);
            Recovery.Run(_cluster);
        }
    });

    private void Run(Feature features, Action script) => Run(features, """{"copies":2}""", script);

    private void Run(Feature features, string sharding, Action script) => Scenario.Run(Feature.FullySharded | Feature.Purge | features, 1, (_, cluster) =>
    {
        _cluster = cluster;
        var rule = ResidencyRule.Parse(sharding).Json;
        Nodes[0].Commit(FullyShardedWorkload.Sharding(rule));
        cluster.Until("the rule has arrived", () => cluster.Cores.TrueForAll(node => Replicas.TableOn(node).Routing?.Layout.Rule.Json == rule));
        Recovery.Run(cluster);
        script();
    });

    /// <summary>Returns the action that restores the node.</summary>
    private Action BackUpAndDelete(SimulatedNode node)
    {
        WriteAll(Nodes[0], WriteMode.Put, ("x", 1));
        var backup = node.Backup();
        DeleteAndPurge();
        return () =>
        {
            _cluster.Restart(node, () => node.Restore(backup));
            Replicas.OnSetBack(node, isTold: true);
        };
    }

    /// <summary>The isolated node is the other replica of some keys of the restored one.</summary>
    private void RestoreDuringPartition()
    {
        var restore = BackUpAndDelete(Nodes[^1]);
        _cluster.Isolate(Nodes[1]);
        restore();
        _cluster.Pass(3 * SimulatedCluster.Second);
    }

    private void DeleteAndPurge()
    {
        WriteAll(Nodes[0], WriteMode.Delete);
        Purge();
        Assert.All(Nodes, node => Assert.DoesNotContain(Keys, key => RowText.Stored(node, FullyShardedWorkload.Table, KeyCodec.FromNumber(key)) is not null));
    }

    private void Purge(List<SimulatedNode>? nodes = null) => Scenario.Purge(_cluster, nodes ?? Nodes);

    private void WriteAll(SimulatedNode node, WriteMode mode, params (string Name, int Value)[] values)
    {
        _cluster.Get<FullyShardedWorkload>().WriteNow(node, [.. Keys.Select(key => ClientWrite.Of(key, mode, values))]);
        Recovery.Run(_cluster);
    }

    /// <summary>The different rows that any node has once the cluster has recovered.</summary>
    private List<string> StoredRows()
    {
        Recovery.Run(_cluster);
        var rows = from node in Nodes from key in Keys select RowText.Of(RowText.Stored(node, FullyShardedWorkload.Table, KeyCodec.FromNumber(key)));
        return [.. rows.Where(row => row != "").Distinct()];
    }
}
