using System.Text.Json;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Residency;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>How a table becomes routed and stops being so, and how its layout follows the nodes.</summary>
[Slow]
public sealed class RoutingLifeSpecs
{
    private const int Rows = 120;

    private static readonly ResidencySettings Unwilling = RoutedCluster.Quick with { RouteToHolders = false };

    [Fact]
    public async Task A_stored_spread_table_should_become_routed_with_the_last_upgraded_node_and_go_back_when_one_refuses()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, null, Unwilling);
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", replicateTo = 1 });
        await InsertAsync(cluster[0]);
        await cluster[0].CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 0 } }, replicateTo = "*" });
        await UntilAsync(cluster, rows: 3 * Rows, whole: (2 * Rows) + 1);
        var held = cluster.Nodes.ConvertAll(Held);

        foreach (var node in cluster.Nodes.ToList()) await cluster.StartAgainAsync(node, options => options with { Residency = RoutedCluster.Quick });
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, rows: (2 * Rows) + 1, whole: (2 * Rows) + 1);
        Assert.Equal(held, cluster.Nodes.ConvertAll(Held));
        Assert.True(RoutedCluster.Routed(cluster[1]).Layout.IsScattered);
        await AllAnswerAsync(cluster);

        await cluster.StartAgainAsync(cluster[2], options => options with { Residency = Unwilling });
        await UntilAsync(cluster, rows: 3 * Rows, whole: (2 * Rows) + 1);
        Assert.Contains("'replication.routeToHolders' is false on 127.0.0.3", (await StatusAsync(cluster[0])).GetProperty("not_routed_because").GetString());
        await AllAnswerAsync(cluster);
    }

    [Fact]
    [RaisesAlarm("This node has only its share of the records")]
    public async Task Only_the_share_of_a_node_should_move_when_it_joins_is_lost_returns_or_is_removed()
    {
        await using var cluster =
            await RoutedCluster.StartAsync(3, new { replicateTo = 1 }, RoutedCluster.Quick with { RepairAfter = TimeSpan.FromSeconds(2) });
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, 2 * Rows);
        var before = cluster.Nodes.ConvertAll(Held);

        var joined = await cluster.AddAsync();
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, 2 * Rows);
        Assert.All(before.Zip(cluster.Nodes), pair => Assert.Empty(Held(pair.Second).Except(pair.First)));
        var share = Held(joined);
        Assert.InRange(share.Count, Rows / 3, Rows * 2 / 3);

        await cluster.StopAsync(joined);
        await UntilAsync(cluster, 2 * Rows);
        Assert.Equal("lost", (await StatusAsync(cluster[0])).GetProperty("nodes").GetProperty(joined.Name).GetString());
        await cluster[0].CallAsync(new { operation = "update", table = "dog", records = share.Select(id => new { id, age = 99 }) });

        joined = await cluster.StartAgainAsync(joined);
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, 2 * Rows);
        Assert.Equal(share, Held(joined));
        Assert.Equal(share.Count,
            (await joined.CallAsync(new { operation = "search_by_value", table = "dog", attribute = "age", value = 99 })).GetArrayLength());

        await joined.CallAsync(new { operation = "ok_to_stop", wait = Wait.Seconds });
        await cluster[0].CallAsync(new { operation = "remove_node", hostname = joined.Name, force = true });
        await UntilAlarmAsync(joined, "This node has only its share");
        var all = new { operation = "sql", sql = "SELECT id FROM data.dog" };
        await Assert.ThrowsAnyAsync<Exception>(() => joined.CallAsync(all));
        await joined.CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
        await Wait.UntilAsync(() => RoutedCluster.Routed(joined) is { IsProven: true, Relied: [{ Nodes: [_] }] }, "it goes on alone");
        Assert.Equal(share.Count, (await joined.CallAsync(all)).GetArrayLength());
        await cluster.StopAsync(joined);
        await UntilAsync(cluster, 2 * Rows);
        await Wait.UntilAsync(async () => (await StatusAsync(cluster[1])).GetProperty("records").GetInt32() == Rows, "each record is counted once");
        await AllAnswerAsync(cluster);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_was_lost_while_the_routing_ended_should_bring_back_no_deleted_record(bool isEverywhere)
    {
        var settings = RoutedCluster.Quick with { RepairAfter = TimeSpan.FromMilliseconds(500) };
        await using var cluster = await RoutedCluster.StartAsync(3, new { replicateTo = 1 }, settings);
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, 2 * Rows);
        var (lost, deleted) = (cluster[2], Held(cluster[2]).Take(10).ToList());
        await cluster.StopAsync(lost);
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => Held(node).Count == Rows), "the others have taken over");
        await cluster[0].CallAsync(new { operation = "delete", table = "dog", ids = deleted });
        if (isEverywhere) await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 0 });
        else await cluster.StartAgainAsync(cluster[1], options => options with { Residency = settings with { RouteToHolders = false } });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => RoutedCluster.Routed(node).Routing is not { IsRouted: true }), "the routing has ended");
        cluster.Nodes.ForEach(node => node.MoveClock(11_000));
        await cluster.StartAgainAsync(lost);

        // A node that raises an alarm keeps its routing.
        await Wait.UntilAsync(HasEnded, "it has ended on all nodes");
        await UntilAsync(cluster, 3 * Rows, (isEverywhere ? 3 : 2) * (Rows - deleted.Count));
        foreach (var node in cluster.Nodes)
        {
            var found = await node.CallAsync(new { operation = "sql", sql = "SELECT id FROM data.dog ORDER BY id" });
            Assert.Equal(Enumerable.Range(0, Rows).Except(deleted), found.EnumerateArray().Select(record => record.GetProperty("id").GetInt32()));
        }

        // The clocks skip the time for which nodes still answer routed questions.
        bool HasEnded()
        {
            var routings = cluster.Nodes.ConvertAll(node => RoutedCluster.Routed(node).Routing);
            if (!routings.Exists(routing => routing is { IsRouted: true })) cluster.Nodes.ForEach(node => node.MoveClock(200));
            return routings.TrueForAll(routing => routing is null);
        }
    }

    /// <summary>Nodes are behind for some seconds whenever a peer has gone, which is when an operator removes it.</summary>
    [Fact]
    public async Task A_removal_should_wait_for_holders_that_are_catching_up()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { copies = 2 });
        var (asked, gone) = (cluster[0], cluster[2]);
        await cluster.StopAsync(gone);
        RoutedCluster.Routed(asked).IsBehind = true;
        var removal = asked.TryCallAsync(new { operation = "remove_node", hostname = gone.Name });
        await Wait.PassAsync(TimeSpan.FromMilliseconds(300), removal);
        RoutedCluster.Routed(asked).IsBehind = false;
        Assert.Equal(200, (await removal).Status);
    }

    [Fact]
    [RaisesAlarm("All holders of some records are away", "Records may be gone for good")]
    public async Task Last_copies_should_be_missed_aloud_and_given_up_only_by_force()
    {
        await using var cluster =
            await RoutedCluster.StartAsync(3, new { copies = 1 }, RoutedCluster.Quick with { RepairAfter = TimeSpan.FromMilliseconds(300) });
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, Rows);
        var (a, gone, share) = (cluster[0], cluster[2], Held(cluster[2]));
        Assert.Equal(409, (await gone.TryCallAsync(new { operation = "ok_to_stop" })).Status);

        await cluster.StopAsync(gone);
        await UntilAlarmAsync(a, "All holders of some records are away");
        await Wait.UntilAsync(async () => (await StatusAsync(a)).GetProperty("nodes").GetProperty(gone.Name).GetString() == "lost", "the node is lost");
        var read = new { operation = "search_by_id", table = "dog", ids = new[] { share[0] }, get_attributes = new[] { "*" } };
        Assert.Contains(gone.Name, (await Assert.ThrowsAnyAsync<Exception>(() => a.CallAsync(read))).Message, StringComparison.Ordinal);
        Assert.Equal("degraded", (await StatusAsync(a)).GetProperty("state").GetString());
        Assert.Equal((1, true), (Gauge(a, MetricCatalogue.CopiesShort), Gauge(a, MetricCatalogue.RecordsMissing) > 0));
        Assert.Equal(409, (await a.TryCallAsync(new { operation = "remove_node", hostname = gone.Name })).Status);

        await a.CallAsync(new { operation = "remove_node", hostname = gone.Name, force = true });
        await Wait.UntilAsync(() => new[] { a, cluster[1] }.All(node => RoutedCluster.Routed(node).Routing?.Loss is not null), "the loss is stored");
        await UntilAlarmAsync(await cluster.StartAgainAsync(cluster[1]), $"Records may be gone for good, because {gone.Name} has left");
        await a.CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
        await UntilAsync(cluster, Rows - share.Count);
    }

    [Fact]
    [RaisesAlarm("The copies on X do not count now")]
    public async Task Last_copies_that_one_node_drops_should_be_missed_aloud()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, Rows);

        await cluster[1].CallAsync(new { operation = "drop_table", table = "dog" });
        var count = new { operation = "sql", sql = "SELECT COUNT(*) FROM data.dog" };
        Assert.Contains(cluster[1].Name, (await Assert.ThrowsAnyAsync<Exception>(() => cluster[0].CallAsync(count))).Message, StringComparison.Ordinal);
        await UntilAlarmAsync(cluster[0], "it does not share the table");
        await cluster[1].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await UntilAlarmAsync(cluster[0], "Records may be gone for good");
    }

    [Fact]
    public async Task A_table_that_all_nodes_drop_and_create_again_should_raise_no_alarm()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { replicateTo = 1 });
        for (var round = 0; round < 3; round++)
        {
            await InsertAsync(cluster[0]);
            await UntilAsync(cluster, 2 * Rows);

            await cluster[0].CallAsync(new { operation = "drop_table", table = "dog", replicated = true });
            await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", replicateTo = 1 });

            await cluster.UntilProvenAsync();
            await UntilAsync(cluster, rows: 0);
            Assert.All(cluster.Nodes, node => Assert.Null(RoutedCluster.Routed(node).Routing!.Loss));
        }
    }

    [Fact]
    [RaisesAlarm("Some records of T lie only on")]
    public async Task Last_copies_behind_a_closed_direction_should_be_missed_aloud()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { copies = 1 }, options: given => given with { Faults = new TransportFaults() });
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, Rows);

        // Between the two closings the third node could hand its share over through the second, so that one must not reach the first meanwhile.
        await Task.WhenAll(cluster[0].Faulty!.CutAsync(cluster[1].Name), cluster[1].Faulty!.CutAsync(cluster[0].Name));
        object[] system = [new { database = "system" }], all = [.. system, new { database = "data" }];
        foreach (var other in cluster.Nodes[..2])
            await cluster[2].CallAsync(new { operation = "update_node", hostname = other.Name, sendsTo = system, receivesFrom = all });
        await Wait.UntilAsync(
            () => cluster.Nodes[..2].TrueForAll(node => !RoutedCluster.Routed(node).Members.Contains(new NodeName(cluster[2].Name))), "it is no member");
        cluster[0].Faulty!.Mend(cluster[1].Name);
        cluster[1].Faulty!.Mend(cluster[0].Name);
        await Wait.UntilAsync(
            async () => (await StatusAsync(cluster[0])).GetProperty("missing").GetInt64() > 0, "records are missed",
            ask: async () => $"{Held(cluster[0]).Count} {Held(cluster[1]).Count} {await StatusAsync(cluster[0])}");
        Assert.NotEmpty((await StatusAsync(cluster[0])).GetProperty("alarms").EnumerateArray());

        await Wait.UntilAsync(() => cluster.Nodes[..2].TrueForAll(node => RoutedCluster.Routed(node).Routing?.Loss is not null), "the loss is stored");
        await UntilAlarmAsync(cluster[0], $"lie only on {cluster[2].Name}");
        object[] reads =
        [
            new { operation = "sql", sql = "SELECT COUNT(*) FROM data.dog" },
            new { operation = "search_by_value", table = "dog", attribute = "name", value = "dog*" },
            new { operation = "search_by_id", table = "dog", ids = Enumerable.Range(0, Rows), get_attributes = (string[])["id"] },
        ];
        bool IsWithOthers(int id) => cluster.Nodes[..2].Exists(node => RoutedCluster.Stored(node, id) is not null);
        foreach (var (node, read) in cluster.Nodes.SelectMany(node => reads.Select(read => (node, read))))
        {
            // The node that no longer sends may still ask the others.
            JsonElement answer = default;
            var refusal = await Record.ExceptionAsync(async () => answer = await node.CallAsync(read));

            // Now and then the third node has handed its rows to the second between the two closings. A read by keys then finds them all.
            var mayAnswer = node == cluster[2] || (read == reads[2] && refusal is null && Enumerable.Range(0, Rows).All(IsWithOthers));
            if (!mayAnswer) Assert.Contains($"lie only on {cluster[2].Name}", refusal?.Message, StringComparison.Ordinal);
            else if (refusal is null) Assert.Equal(Rows, read == reads[0] ? answer[0].EnumerateObject().Single().Value.GetInt32() : answer.GetArrayLength());
        }

        foreach (var other in cluster.Nodes[..2])
            await cluster[2].CallAsync(new { operation = "update_node", hostname = other.Name, sendsTo = all, receivesFrom = all });
        await cluster.UntilProvenAsync();
        await AllAnswerAsync(cluster);
    }

    [Fact]
    public async Task A_node_that_drops_the_table_or_is_restored_should_get_its_share_again()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { replicateTo = 1 });
        await InsertAsync(cluster[0]);
        await UntilAsync(cluster, 2 * Rows);
        var (node, share) = (cluster[2], Held(cluster[2]));

        await node.CallAsync(new { operation = "drop_table", table = "dog" });
        await UntilAlarmAsync(cluster[0], "it does not share the table");
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", replicateTo = 1 });
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, 2 * Rows);
        Assert.Equal(share, Held(node));

        var life = RoutedCluster.Routed(node).Table.Life;
        await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        Assert.NotEqual(life, RoutedCluster.Routed(node = await cluster.StartAgainAsync(node)).Table.Life);
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, 2 * Rows);
        Assert.Equal(share, Held(node));
    }

    [Fact]
    public async Task An_original_that_joins_should_get_every_record_and_a_rule_of_all_nodes_should_end_the_routing()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        var (a, name) = (cluster[0], new NodeName("127.0.0.9"));
        await InsertAsync(a);
        await UntilAsync(cluster, Rows);
        await a.CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 0 });
        await UntilAsync(cluster, 2 * Rows);
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => RoutedCluster.Routed(node).Routing is null), "no node routes the table");
        await a.CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
        await cluster.UntilProvenAsync();
        await UntilAsync(cluster, Rows);

        await a.WriteNodeRecordAsync($$"""{"name":"{{name}}","url":"ws://{{name}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => a.Board.Find(name) is not null, "the original is a member");
        await using var original = new ScriptedSubscriber(await cluster.Network.DialAsync(name.Value, a.Name), isAsked: true);
        await original.SendAsync(new ControlFrame.PeerName(name, DatabaseName.Data, []));
        await original.AskAsync(a.Name, 0);
        await original.UntilAsync(() => original.Rows.Count == Rows);
        Assert.All(original.Values, value => Assert.True(PartialRow.IsWhole(value)));
        Assert.True(RoutedCluster.Routed(a).Routing is { Filters: true });
        Assert.Equal(Rows, cluster.Nodes.Sum(node => Held(node).Count));
    }

    private static Task<JsonElement> InsertAsync(ClusterNode node) =>
        node.CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, Rows).Select(id => new { id, name = $"dog {id}", age = 1 }) });

    /// <summary>Passing rows do not count, because right after an insert its node has them all.</summary>
    private static List<int> Held(ClusterNode node) =>
        [.. Enumerable.Range(0, Rows).Where(id => RoutedCluster.Stored(node, id) is { Exists: true, IsPassing: false } row && PartialRow.IsWhole(row.Value))];

    private static async Task<JsonElement> StatusAsync(ClusterNode node) =>
        (await node.CallAsync(new { operation = "residency_status" })).GetProperty("tables").EnumerateArray().FirstOrDefault();

    private static double Gauge(ClusterNode node, Metric metric)
    {
        var reading = new MetricReading(0);
        ResidencyReport.AddTo(reading, node.Spread.All.Single());
        return reading.Of(metric).Single().Value;
    }

    private static Task UntilAlarmAsync(ClusterNode node, string words) => Wait.UntilAsync(
        async () => (await node.CallAsync(new { operation = "cluster_status" })).ToString().Contains(words, StringComparison.Ordinal), words,
        ask: async () => (await StatusAsync(node)).ToString());

    /// <summary>All nodes say that the records are in place, and together store so many rows.</summary>
    private static Task UntilAsync(RoutedCluster cluster, int rows, int? whole = null)
    {
        return Wait.UntilAsync(
            async () =>
                (await StatusesAsync()).All(status => status.ToString().Contains("in place", StringComparison.Ordinal)) && Count() == (rows, whole ?? rows),
            $"{rows} rows are in place", ask: async () => $"{Count()}\n{string.Join('\n', await StatusesAsync())}");

        Task<JsonElement[]> StatusesAsync() => Task.WhenAll(cluster.Nodes.Select(StatusAsync));

        (int, int) Count() => (
            cluster.Nodes.Sum(node => Enumerable.Range(0, Rows).Count(id => RoutedCluster.Stored(node, id) is not null)),
                cluster.Nodes.Sum(node => Held(node).Count));
    }

    private static async Task AllAnswerAsync(RoutedCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            var found = await node.CallAsync(new { operation = "search_by_value", table = "dog", attribute = "name", value = "dog*" });
            Assert.Equal(Enumerable.Range(0, Rows), found.EnumerateArray().Select(record => record.GetProperty("id").GetInt32()).Order());
        }
    }
}
