using Harper.Actors.Routing.Keeping;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Cases of fully sharded tables that need an exact order of events (rules 45, 47 and 53).</summary>
[Slow]
public sealed class ShardScenarioSpecs
{
    private const string TwoReplicas = """{"copies":2}""", ThreeReplicas = """{"copies":3}""";

    private SimulatedCluster _cluster = null!;

    private List<SimulatedNode> Nodes => _cluster.Nodes;

    private ShardReplicas Replicas => _cluster.Get<ShardReplicas>();

    [Fact]
    public void A_cluster_should_keep_its_rows_until_no_first_node_is_left() => Run(Feature.SingleReplica | Feature.Partitions, history =>
    {
        while (Nodes.Count < 7)
        {
            _cluster.AddOurs();
            history.Run(5);
        }

        while (Nodes.Count > 2)
        {
            Nodes[0].IsDraining = true;
            history.Run(10);
            Recovery.Run(_cluster);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_drain_should_keep_the_number_of_copies_of_a_tombstone(bool isGeoPinned) => Run(Feature.None, _ =>
    {
        var key = KeyCodec.FromNumber(0);
        var everyNode = string.Join(',', Nodes.Select(node => $"\"{node.Self}\""));
        ChangeRule(isGeoPinned ? $$"""{"strict":true,"nodes":[{{everyNode}}],"copies":2,"by":"x"}""" : """{"copies":2,"by":"x"}""");
        Write(Nodes[0], Put(0));
        Recovery.Run(_cluster);
        var replica = Nodes.FindLast(HasKey)!;
        Write(replica, ClientWrite.Of(0, WriteMode.Delete));
        Recovery.Run(_cluster);
        Assert.Equal(2, Nodes.Count(HasKey));

        replica.IsDraining = true;
        Recovery.Run(_cluster);
        Assert.DoesNotContain(replica, Nodes);
        Assert.Equal(2, Nodes.Count(HasKey));

        bool HasKey(SimulatedNode node) => RowText.Stored(node, FullyShardedWorkload.Table, key) is not null;
    });

    [Fact]
    public void A_geo_pinned_record_without_a_place_should_outlast_the_nodes_that_have_it() => Run(Feature.None, _ =>
    {
        var key = KeyCodec.FromNumber(0);
        Write(Nodes[0], ClientWrite.Of(0, WriteMode.Patch, ("y", 4)));
        Recovery.Run(_cluster);
        var everyNode = string.Join(',', Nodes.Select(node => $"\"{node.Self}\""));
        ChangeRule($$"""{"strict":true,"nodes":[{{everyNode}}],"copies":2,"by":"x"}""");
        foreach (var node in Nodes.FindAll(HasRecord))
        {
            node.IsDraining = true;
            Recovery.Run(_cluster);
            Assert.DoesNotContain(node, Nodes);
        }

        Assert.Equal(2, Nodes.Count(HasRecord));

        bool HasRecord(SimulatedNode node) => RowText.Of(RowText.Stored(node, FullyShardedWorkload.Table, key)) == "y=4";
    });

    [Fact]
    public void A_node_that_missed_the_end_of_full_sharding_should_revive_no_row_and_raise_no_alarm() => Run(Feature.Purge, _ =>
    {
        var (lost, others, keys) = (Nodes[^1], Nodes[..^1], Enumerable.Range(0, FullyShardedWorkload.FirstPermanent));
        Write(others[0], [.. keys.Select(Put)]);
        Recovery.Run(_cluster);
        _cluster.Isolate(lost);
        Until(() => others.TrueForAll(node => Replicas.TableOn(node) is { IsProven: true, Layout.Lost: [_] }));
        Write(others[0], [.. keys.Select(key => ClientWrite.Of(key, WriteMode.Delete))]);
        others[0].Commit(FullyShardedWorkload.Sharding("""{"replicateTo":0}"""));
        Until(() => others.TrueForAll(node => Replicas.TableOn(node).Routing is not { IsRouted: true }));
        _cluster.Pass(15 * SimulatedCluster.Second);

        // The lost node may confirm the logs, which have no share for it, before anybody has polled it.
        others.ForEach(node => node.Commit(new CommitRequest.Settle(node.Now - 1000)));
        _cluster.Heal();
        Assert.False(_cluster.MoveUntil(() => Replicas.ReportsLoss, events: 1000));
        ChangeRule(TwoReplicas);
    });

    [Fact]
    public void A_node_should_not_count_on_the_deliveries_of_an_origin_that_takes_it_for_lost() => Run(Feature.None, _ =>
    {
        var (origin, lost) = (Nodes[0], Nodes[^1]);
        _cluster.Isolate(lost);
        Until(() => Replicas.TableOn(origin) is { IsProven: true, Layout.Lost: [_] });
        Write(origin, Put(0));
        Until(() => Replicas.TableOn(Nodes[1]).HasDelivered(origin.Self, origin.VersionOf(origin.Self)));
        Replicas.TableOn(lost).Hear(origin.Self, Replicas.TableOn(origin).Steering.Report());
        Assert.False(Replicas.TableOn(lost).HasDelivered(origin.Self, origin.VersionOf(origin.Self)));
    });

    [Fact]
    public void A_node_should_not_count_on_deliveries_to_replicas_that_it_takes_for_lost() => Run(Feature.None, _ =>
    {
        var (origin, alone) = (Nodes[0], Nodes[^1]);
        var earlier = Replicas.TableOn(origin).Steering.Report();
        foreach (var node in Nodes[..^1])
        {
            _cluster.Isolate(node);
            Until(() => Replicas.TableOn(alone) is { Relied: [var layout] } && layout.IndexOf(node.Self) < 0);
        }

        var version = origin.VersionOf(origin.Self);
        Assert.True(Replicas.TableOn(alone).HasDelivered(origin.Self, version));

        // The origin's layout still names all nodes, so this report could be of writes that it has made during the partition.
        Replicas.TableOn(alone).Hear(origin.Self, earlier);
        Assert.False(Replicas.TableOn(alone).HasDelivered(origin.Self, version));
    });

    [Fact]
    public void A_write_that_is_trimmed_during_a_rebalancing_step_should_not_count_as_delivered() => Run(Feature.None, _ =>
    {
        var (writer, table) = (Nodes[0], Replicas.TableOn(Nodes[0]));
        var (routing, peers) = (table.Routing!, Nodes[1..].Select(node => node.Self).ToHashSet());
        var shift = new KeeperShift(table, routing, new KeeperCursor(routing.Layout.Id, routing.Since, writer.Engine.Positions.Head, []));
        _cluster.Sessions.ForEach(session => session.StalledUntil = double.MaxValue);
        Write(writer, [.. Enumerable.Range(100, 20).Select(Put)]);

        shift.Meet(peers);
        writer.Commit(new CommitRequest.TrimLog(writer.Engine.Positions.Head));
        _cluster.Calls.Watch(shift.StepAsync(new SlowPath(table, routing, peers, default), table.Table.Database.Engine.NotesOf(table.Table.Definition!)!));
        Assert.All(table.Delivered.Values, delivered => Assert.True(delivered < writer.VersionOf(writer.Self)));
    });

    [Fact]
    public void An_edge_should_count_an_increment_of_the_same_amount_as_one_that_it_has_folded() => Run(Feature.Edges, _ =>
    {
        var (edge, increment) = (Nodes[^1], ClientWrite.Of(0, WriteMode.Patch, ("+c", 1)));
        Write(Nodes[0], ClientWrite.Of(0, WriteMode.Put, ("x", 1)));
        Write(Nodes[0], increment);
        Recovery.Run(_cluster);
        edge.Commit(new CommitRequest.Settle(edge.Engine.Positions.Head));
        _cluster.Pass(SimulatedCluster.Second);
        Write(Nodes[0], increment);
        Recovery.Run(_cluster);
        Assert.Equal("c=2 x=1", RowText.Of(RowText.Stored(edge, FullyShardedWorkload.Table, increment.Key)));
    });

    [Fact]
    public void An_edge_should_return_a_write_that_its_replicas_have_lost() => Run(Feature.Edges, _ =>
    {
        var edge = Nodes.Find(node => node.Role == NodeRole.Edge)!;
        var replicas = _cluster.Cores.FindAll(node => !edge.Hubs.Contains(node))[..2];
        var layout = Replicas.TableOn(replicas[0]).Layout;
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number))
            .First(each => replicas.TrueForAll(node => layout.Holds(node.Self, each, null)));
        Write(Nodes[0], new ClientWrite(key, WriteMode.Put, ("x", 1)));
        Recovery.Run(_cluster);
        var backups = replicas.ToDictionary(node => node, node => node.Backup());
        Write(edge, new ClientWrite(key, WriteMode.Patch, ("y", 2)));
        Recovery.Run(_cluster);

        // Without the logs, the replicas take full copies, which omit the sharded table.
        Nodes.ForEach(node => node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head)));
        Replicas.SetBackNodes.UnionWith(replicas.Select(node => node.Self));
        foreach (var (node, backup) in backups) _cluster.Restart(node, () => node.SetBack(backup));
        Until(() => replicas.TrueForAll(node => RowText.Of(RowText.Stored(node, FullyShardedWorkload.Table, key)) == "x=1 y=2"));
    });

    [Fact]
    public void An_edge_should_return_a_write_that_only_a_removed_replica_had() => Run(Feature.Edges, _ =>
    {
        var edge = Nodes.Find(node => node.Role == NodeRole.Edge)!;
        var replicas = _cluster.Cores.FindAll(node => !edge.Hubs.Contains(node))[..2];
        var (behind, lost, layout) = (replicas[0], replicas[1], Replicas.TableOn(replicas[0]).Layout);
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number))
            .First(each => replicas.TrueForAll(node => layout.Holds(node.Self, each, null)));
        Write(Nodes[0], new ClientWrite(key, WriteMode.Put, ("x", 1)));
        Recovery.Run(_cluster);
        _cluster.Isolate(behind);
        Write(edge, new ClientWrite(key, WriteMode.Patch, ("y", 2)));
        Until(() => HasAll(lost, edge));

        // Without the logs, the other replica takes a full copy, which omits the sharded table.
        Nodes.ForEach(node => node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head)));
        _cluster.Stop(lost);
        _cluster.Heal();
        Until(() => Replicas.TableOn(Nodes[0]).Relied is [{ Lost: [_] }]);
        _cluster.Remove(lost);
        Until(() => RowText.Of(RowText.Stored(behind, FullyShardedWorkload.Table, key)) == "x=1 y=2");
    });

    /// <summary>No hub is a replica of the row, so their logs never show the hidden write.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_edge_should_get_a_write_that_was_out_of_reach_when_its_row_entered_the_filter(bool restartsHubs) => Run(Feature.Edges, _ =>
    {
        if (_cluster.Cores.Count < 4) _cluster.AddOurs();
        var (writer, other, edge) = (_cluster.Cores[2], _cluster.Cores[3], Nodes.Find(node => node.Role == NodeRole.Edge)!);
        Until(() => Replicas.TableOn(writer).Layout.Names(other.Self));
        Recovery.Run(_cluster);
        var layout = Replicas.TableOn(writer).Layout;
        var key = Enumerable.Range(100, 1000).Select(number => KeyCodec.FromNumber(number))
            .First(each => layout.Holds(writer.Self, each, null) && layout.Holds(other.Self, each, null));
        Write(writer, new ClientWrite(key, WriteMode.Put, ("x", 2)));
        Recovery.Run(_cluster);
        _cluster.Part(writer, other);
        Write(writer, new ClientWrite(key, WriteMode.Patch, ("hidden", 1)));
        Until(() => HasAll(edge, writer));
        _cluster.Isolate(writer);
        Write(other, new ClientWrite(key, WriteMode.Patch, ("x", 1)));
        Until(() => RowText.Of(RowText.Stored(edge, FullyShardedWorkload.Table, key)) == "x=1");
        if (restartsHubs) Array.ForEach(edge.Hubs, hub => _cluster.Restart(hub));
    });

    [Theory]
    [InlineData(SetBackCourse.MeetsWriter)]
    [InlineData(SetBackCourse.LogIsTrimmedFirst)]
    [InlineData(SetBackCourse.WriterRestarts)]
    [InlineData(SetBackCourse.CopiesFirst)]
    [InlineData(SetBackCourse.IsRelayedFirst)]
    [InlineData(SetBackCourse.WereHandedOver)]
    [InlineData(SetBackCourse.WriterIsGone)]
    public void A_replica_that_has_lost_what_it_confirmed_should_get_its_share_again(SetBackCourse course) => Run(Feature.None, _ =>
    {
        var (writer, other, replica) = (Nodes[0], Nodes[1], Nodes[^1]);
        if (course == SetBackCourse.WriterIsGone) ChangeRule(ThreeReplicas);
        RollBack(course, writer, [replica]);
        var isWriterLate = course is SetBackCourse.CopiesFirst or SetBackCourse.IsRelayedFirst or SetBackCourse.WriterIsGone;
        LinkOnly(replica, isWriterLate ? other : writer);
        Until(() => HasAll(replica, writer));
        if (course is SetBackCourse.WriterRestarts or SetBackCourse.CopiesFirst) _cluster.Restart(isWriterLate ? replica : writer);
    });

    [Theory]
    [InlineData(Feature.None)]
    [InlineData(Feature.Leaves)]
    public void Replicas_that_have_all_lost_what_they_confirmed_should_report_the_loss(Feature witness) => Run(witness, _ =>
    {
        var (writer, replicas) = (Nodes[^1], Nodes[..^1]);
        RollBack(SetBackCourse.AllHaveLost, writer, replicas);
        LinkOnly(replicas[0], writer);
        Until(() => HasAll(replicas[0], writer));
        LinkOnly([.. replicas]);
        _cluster.Pass(30 * SimulatedCluster.Second);
        _cluster.Heal();
        Until(() => Replicas.TableOn(Nodes[0]).Routing!.Loss is not null);

        Replicas.MayReportLoss = true;
        _cluster.Workloads.Remove(_cluster.Get<FullyShardedWorkload>());
    });

    private static ClientWrite Put(int key) => ClientWrite.Of(key, WriteMode.Put, ("x", 1));

    private static bool HasAll(SimulatedNode node, SimulatedNode writer) => node.VersionOf(writer.Self) >= writer.VersionOf(writer.Self);

    private void Run(Feature features, Action<History> script) => Scenario.Run(Feature.FullySharded | features, 1, (history, cluster) =>
    {
        _cluster = cluster;
        ChangeRule(TwoReplicas);
        script(history);
    });

    private void RollBack(SetBackCourse course, SimulatedNode writer, List<SimulatedNode> replicas)
    {
        var isHandedOver = course == SetBackCourse.WereHandedOver;
        if (isHandedOver) WriteMany();
        var disks = replicas.ToDictionary(node => node, node => node.Backup());
        Replicas.ArePollsLate = writer.Role == NodeRole.Core;
        if (isHandedOver) ChangeRule(ThreeReplicas);
        else WriteMany();
        Until(() => replicas.TrueForAll(node => HasAll(node, writer) && (isHandedOver || IsWitnessed(node))));
        if (course == SetBackCourse.WriterIsGone)
        {
            _cluster.Pass(3 * SimulatedCluster.Second);
            _cluster.Remove(writer);
            Until(() => Nodes.TrueForAll(node => !Replicas.TableOn(node).Layout.Names(writer.Self)));
            Recovery.Run(_cluster);
        }

        _cluster.Isolate(replicas[0]);
        if (course == SetBackCourse.LogIsTrimmedFirst)
        {
            Write(writer, Put(0));
            Until(() => Nodes.Except(replicas).All(node => HasAll(node, writer)));
        }

        if (course != SetBackCourse.IsRelayedFirst) Nodes.ForEach(node => node.Commit(new CommitRequest.TrimLog(node.Engine.Positions.Head)));
        if (course == SetBackCourse.WriterRestarts) _cluster.Restart(writer);
        Replicas.SetBackNodes.UnionWith(replicas.Select(node => node.Self));
        foreach (var (node, disk) in disks) _cluster.Restart(node, () => node.SetBack(disk));

        void WriteMany()
        {
            Write(writer, [.. Enumerable.Range(100, 56).Select(Put)]);
            Recovery.Run(_cluster);
        }

        bool IsWitnessed(SimulatedNode node) => writer.Engine.Positions.SeenRuns.GetValueOrDefault(node.Self, []).Contains(node.Engine.Positions.Run!);
    }

    private void Write(SimulatedNode node, params List<ClientWrite> writes) => _cluster.Get<FullyShardedWorkload>().WriteNow(node, writes);

    private void Until(Func<bool> condition, [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(condition))] string text = "") =>
        _cluster.Until(text, condition);

    private void ChangeRule(string rule)
    {
        Nodes[0].Commit(FullyShardedWorkload.Sharding(rule));
        var wanted = ResidencyRule.Parse(rule).Json;
        Until(() => _cluster.Cores.TrueForAll(node => Replicas.TableOn(node).Routing?.Layout.Rule.Json == wanted));
        Recovery.Run(_cluster);
    }

    private void LinkOnly(params SimulatedNode[] linked)
    {
        _cluster.Heal();
        foreach (var outside in Nodes.Except(linked)) _cluster.Isolate(outside);
    }
}
