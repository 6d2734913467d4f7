using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Alarms;

[Slow]
public sealed class ShardingAlarmSpecs
{
    private static readonly ResidencySettings NotFullySharded = RoutedCluster.Quick with { RouteToHolders = false };

    [Fact]
    [RaisesAlarm("takes no writes: ...", "This node cannot store where records belong")]
    public async Task A_disk_that_cannot_store_a_new_layout_should_be_reported_until_it_recovers()
    {
        var disk = new FailingDisk();
        await using var cluster = await RoutedCluster.StartAsync(2, null, RoutedCluster.Quick with { RepairAfter = TimeSpan.FromSeconds(1) });
        var node = await cluster.AddAsync(options => options with { WrapStore = disk.Wrap });
        await cluster.CreateAsync("dog", new { copies = 2 });

        disk.Fails = true;
        await cluster.StopAsync(cluster[1]);
        await node.UntilRaisedAsync("cannot store where records belong");
        await node.UntilRaisedAsync("Database data takes no writes");
        disk.Fails = false;
        await node.UntilClearedAsync("cannot store where records belong");
        await node.UntilClearedAsync("takes no writes");
    }

    [Fact]
    [RaisesAlarm("Some records have fewer copies than were asked for", "Records have not moved for a minute")]
    public async Task A_repair_whose_requests_are_lost_should_be_reported()
    {
        var (faults, settings) = (new TransportFaults(), RoutedCluster.Quick with { RepairAfter = TimeSpan.FromSeconds(1) });
        await using var cluster = await RoutedCluster.StartAsync(3, new { copies = 2 }, settings, options => options with { Faults = faults });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 40).Select(id => new { id }) });

        faults.Loses = question => question.Topic == HolderTopic.Routed;
        await cluster.StopAsync(cluster[2]);
        await cluster[0].UntilRaisedAsync("fewer copies than were asked for");
        await cluster[0].UntilRaisedAsync("have not moved for a minute", () => cluster.Nodes.ForEach(node => node.MoveClock(5000)));
    }

    [Fact]
    [RaisesAlarm("This node moves no records")]
    public async Task A_node_without_the_function_that_places_records_should_report_it()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, null, NotFullySharded);
        await cluster[0].InsertAsync("dog", 1, "rex");
        var function = new ResidencyFunction((_, _) => new(new Placement { Shard = 1 }), ByKey: false);
        await cluster[0].Data.SetResidencyAsync(DatabaseName.Data, new("dog"), function);
        await cluster[1].UntilRaisedAsync("moves no records, because the application");
        await cluster[1].Data.SetResidencyAsync(DatabaseName.Data, new("dog"), function);
        await cluster[1].UntilClearedAsync("moves no records");
    }

    [Fact]
    [RaisesAlarm("This node holds every record, because")]
    public async Task Nodes_that_disagree_about_the_replicas_should_report_it()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, null, NotFullySharded with { ObstacleAfter = TimeSpan.Zero });
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Spread.All.Any()), "all nodes have the table");
        var old = cluster[2];
        await cluster.StopAsync(old);

        // Only one node learns that the third cannot be a replica.
        await cluster[0].UntilRaisedAsync("holds every record, because", () => Announce(cluster[0], old));
    }

    [Fact]
    [RaisesAlarm("Every node must first get every record")]
    public async Task A_replica_that_is_too_old_for_attached_nodes_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        var old = cluster[1];
        await cluster.AddAsync(options => options with { Hubs = [cluster[0].Name], KeepsAll = true });
        await cluster.StopAsync(old);
        await cluster[0].UntilRaisedAsync(
            $"must first get every record, because {old.Name} runs an earlier version",
            () => Announce(cluster[0], old, WireCapabilities.Holders, WireCapabilities.Routed));
    }

    [Fact]
    [RaisesAlarm("The rule is strict and ... gets nothing of the table")]
    public async Task One_way_replication_of_a_geo_pinned_table_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { strict = true, shard = 1 });
        object[] system = [new { database = "system" }], all = [.. system, new { database = "data" }];
        await cluster[1].CallAsync(new { operation = "update_node", hostname = cluster[0].Name, sendsTo = system, receivesFrom = all });
        await cluster[0].UntilRaisedAsync("The rule is strict and the table flows only one way");
    }

    [Fact]
    [RaisesAlarm("is named as a holder but cannot be one")]
    public async Task A_rule_that_names_a_removed_node_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { nodes = (string[])["127.0.0.2", "127.0.0.3"] });
        var gone = cluster[2];
        await cluster.StopAsync(gone);
        await cluster[0].CallAsync(new { operation = "remove_node", hostname = gone.Name, force = true });
        await cluster[0].UntilRaisedAsync($"{gone.Name} is named as a holder");
    }

    [Fact]
    [RaisesAlarm("This node is attached and can read no record")]
    public async Task An_attached_node_should_report_that_its_hub_is_down()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        var leaf = await cluster.AddAsync(options => options with { Hubs = [cluster[0].Name] });
        await Wait.UntilAsync(
            () => leaf.Spread.All.Any(table => table is { IsAttached: true, Definition.IsRouted: true, Attachment.Trouble: null }),
            "the leaf is attached");
        await cluster.StopAsync(cluster[0]);
        await leaf.UntilRaisedAsync("can read no record, because no hub answers");
    }

    /// <summary>Delivers the handshake of an older release, which has only these capabilities.</summary>
    private static void Announce(ClusterNode to, ClusterNode from, params string[] capabilities)
    {
        var (peer, announcement) = (new NodeName(from.Name), new PeerAnnouncement([.. capabilities], Guid.Empty, Guid.Empty, 0));
        to.Spread.Peers.Met(peer, new ControlFrame.PeerName(peer, DatabaseName.Data, [], null, announcement));
    }
}
