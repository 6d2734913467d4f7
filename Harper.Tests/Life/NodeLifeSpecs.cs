using System.Collections.Concurrent;
using Harper.Core.Mqtt;
using Harper.Tests.Components;
using Harper.Tests.Consensus;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Life;

/// <summary>The life of whole nodes, as their clients and a load balancer see it.</summary>
[Slow]
public sealed class NodeLifeSpecs : IAsyncDisposable
{
    private const string Schema = "type Dog @table @export { id: Int @primaryKey, name: String }";

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly List<LocalNode> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Enumerable.Reverse(_nodes)) await node.DisposeAsync();
    }

    [Fact]
    public async Task A_node_that_is_removed_under_writes_should_lose_none_move_its_clients_and_refuse_every_road_from_then_on()
    {
        var (a, b) = await PairAsync();
        var (at, acknowledged, next) = (new NodeAt(b.Address), new ConcurrentBag<int>(), 0);
        await a.CallAsync(new { operation = "create_table", table = "seat", primary_key = "id", consistency = "cluster" });
        await Wait.UntilAsync(async () => (await b.RunAsync(Upsert(1, "seat"))).Status == 200, "the cluster decides");
        await Wait.UntilAsync(async () => (await at.AskAsync("/ok-to-stop", user: null, port: 9925)) is ['5', ..], "the quorum needs both voters");
        using var device = await MqttProbe.ConnectAsync(b.Address, MqttProbe.Hello("device", expiry: 600));
        await device.SubscribeAsync("Dog/0");
        var events = at.AskAsync("/Dog/0", headers: ("Accept", "text/event-stream"));
        var writers = Task.WhenAll(WriteAsync(), WriteAsync());
        await Wait.UntilAsync(() => acknowledged.Count > 20, "clients write");

        await a.CallAsync(new { operation = "remove_node", hostname = b.Address });
        await Task.WhenAll(writers, events).WaitAsync(Wait.Deadline);
        Assert.Equal(acknowledged.Order(), await IdsAsync(a));
        await Wait.UntilAsync(async () => (await a.RunAsync(Upsert(2, "seat"))).Status == 200, "the other voter decides alone");
        Assert.Equal(MqttReason.ShuttingDown, await device.EndAsync());
        await a.CallAsync(Upsert(0));
        using var moved = await MqttProbe.ConnectAsync(a.Address, MqttProbe.Hello("device", expiry: 600));
        Assert.Equal("Dog/0", (await moved.HearAsync()).Topic);

        await Wait.UntilAsync(async () => (await ReadyAsync(b)).Contains("was removed", StringComparison.Ordinal), "the node knows");
        await b.StopAsync();
        await b.StartAgainAsync();
        object[] writes =
        [
            Upsert(1), Upsert(3, "seat"), new { operation = "sql", sql = "INSERT INTO data.Dog (id) VALUES (-1)" },
            new { operation = "csv_data_load", table = "Dog", data = "id\n-2" }, new { operation = "create_table", table = "cat", primary_key = "id" },
            new { operation = "add_role", role = "late", permission = new { super_user = true }, replicated = true },
        ];
        foreach (var write in writes) await at.RefusesAsync(write, 503, "was removed from its cluster");
        Assert.Matches("^503 .*was removed", await at.AskAsync("/Dog/1", "PUT", "{}"));
        Assert.Matches("^503 .*was removed", await ReadyAsync(b));
        Assert.StartsWith("503", await at.AskAsync("/Dog/0", headers: ("Accept", "text/event-stream")));
        using var refused = await MqttProbe.ConnectAsync(b.Address);
        Assert.Equal(MqttReason.ServerBusy, (MqttReason)refused.Welcome.ReasonCode);

        await b.CallAsync(new { operation = "run_alone" });
        await b.StopAsync();
        await b.StartAgainAsync();
        await b.CallAsync(Upsert(1));
        await UntilReadyAsync(b);

        async Task WriteAsync()
        {
            for (int id; (await b.RunAsync(Upsert(id = Interlocked.Increment(ref next)))).Status == 200;) acknowledged.Add(id);
        }
    }

    [Fact]
    public async Task A_node_should_stop_behind_a_balancer_come_back_at_other_addresses_and_be_replaced_when_it_dies()
    {
        var (a, b) = await PairAsync();
        var member = new NodeAt(a.Address);
        await member.RefusesAsync(new { operation = "replace_node", hostname = b.Address }, 409, "still answers");
        await UntilReadyAsync(b);
        await Wait.PassAsync(TimeSpan.FromMilliseconds(50));
        await UntilReadyAsync(b);
        var draining = b.DrainAsync();
        Assert.Matches("^503 .*draining", await ReadyAsync(b));
        using (var last = await new NodeAt(b.Address).SendAsync("PUT", "/Dog/1", "{}"))
            Assert.Equal((true, true), (last.IsSuccessStatusCode, last.Headers.ConnectionClose));
        await draining;
        await b.StopAsync();

        b.Start("--REPLICATION_PORT=9934");
        await b.WaitUntilAnsweringAsync();
        await b.CallAsync(Upsert(2));
        await a.CallAsync(new { operation = "move_node", hostname = b.Address, url = $"ws://{b.Address}:9934" });
        await UntilHasAsync(a, 2);

        await a.CallAsync(new { operation = "pause_link", hostname = b.Address });
        await b.CallAsync(Upsert(3));
        await b.StopAsync();
        var renamed = await Add(("ROOTPATH", b.Root)).StartAndWaitAsync();
        await a.CallAsync(new { operation = "move_node", hostname = b.Address, to = renamed.Address });
        await renamed.CallAsync(Upsert(4));
        await UntilHasAsync(a, 4);

        await renamed.StopAsync();
        var replace = new { operation = "replace_node", hostname = renamed.Address };
        await Wait.UntilAsync(async () => (await a.RunAsync(replace)).Status == 200, "the node is seen to be dead");
        var successor = Add();
        successor.Start("--join", (await a.CallAsync(replace)).GetProperty("token").GetString()!);
        await UntilReadyAsync(successor);
        await UntilHasAsync(successor, 4);
        await member.UntilInStepAsync(1);
    }

    [Fact]
    public async Task A_session_of_a_spread_table_should_go_on_at_a_new_node_and_get_the_records_that_a_removed_node_wrote()
    {
        var (a, b) = await PairAsync();
        await a.CallAsync(new { operation = "set_residency", table = "Dog", residency = new { copies = 1 } });
        await UntilPlacedAsync(a);
        using var device = await MqttProbe.ConnectAsync(a.Address, MqttProbe.Hello("device", expiry: 600));
        await device.SubscribeAsync("Dog/#");
        await a.CallAsync(Upsert(0));
        while ((await device.HearAsync()).Retain) await a.CallAsync(Upsert(0));
        await device.LeaveAsync();
        using var sleeper = await MqttProbe.ConnectAsync(a.Address, MqttProbe.Hello("sleeper", expiry: 600));
        await sleeper.SubscribeAsync("Dog/#");
        await sleeper.LeaveAsync();
        var missed = Enumerable.Range(1, 12).ToList();
        foreach (var id in missed) await a.CallAsync(Upsert(id));

        var c = await Add().StartAndWaitAsync();
        await new NodeAt(c.Address).JoinAsync(new NodeAt(b.Address));
        await UntilPlacedAsync(c);
        await b.CallAsync(new { operation = "remove_node", hostname = a.Address });
        using var back = await MqttProbe.ConnectAsync(c.Address, MqttProbe.Hello("device", expiry: 600));
        Assert.True(back.Welcome.IsSessionPresent);
        while (missed.Count > 0 && await back.HearAsync() is var heard) missed.RemoveAll(id => heard.Topic == $"Dog/{id}");

        // Once the last log of its time is gone, a session is told so.
        await c.CallAsync(new { operation = "remove_node", hostname = b.Address });
        using var late = await MqttProbe.ConnectAsync(c.Address, MqttProbe.Hello("sleeper", expiry: 600));
        Assert.Equal((0, false), ((int)late.Welcome.ReasonCode, late.Welcome.IsSessionPresent));

        static Task UntilPlacedAsync(LocalNode node) => Wait.UntilAsync(
            async () => $"{await node.CallAsync(new { operation = "residency_status" })}".Contains("\"in place\",\"routed\":true"), "the table is routed");
    }

    [LongRunFact]
    public async Task A_delayed_will_should_not_leave_with_its_node()
    {
        var (a, b) = await PairAsync();
        var hello = MqttProbe.Hello("testator", expiry: 3600);
        (hello.WillFlag, hello.WillTopic, hello.WillMessage, hello.WillRetain, hello.WillDelayInterval) = (true, "Dog/1", "{}"u8.ToArray(), true, 3000);
        using var device = await MqttProbe.ConnectAsync(b.Address, hello);

        await a.CallAsync(new { operation = "remove_node", hostname = b.Address });

        Assert.Equal([1], await IdsAsync(a));
    }

    [LongRunFact]
    public async Task Over_TLS_a_voter_should_move_and_be_renamed_and_a_removed_node_hand_in_its_writes()
    {
        var (secure, authorization) = (("REPLICATION_PORT", ""), new { username = "admin", password = SecuredNode.Password });
        var (a, b, c) = (Add(secure), Add(secure), Add(secure));
        foreach (var node in _nodes)
        {
            node.GiveKey();
            node.Start(node == a ? [] : ["--join", $"{(await a.CallAsync(new { operation = "create_join_token" })).GetProperty("token")}"]);
            await UntilReadyAsync(node);
        }

        var held = await VoterCluster.GrantAsync(a);
        await VoterCluster.UntilVotersAsync(a, b, c);
        await b.StopAsync();
        b.Start("--REPLICATION_SECUREPORT=9934");
        await b.WaitUntilAnsweringAsync();
        await a.CallAsync(new { operation = "move_node", hostname = b.Address, url = $"wss://{b.Address}:9934" });
        await VoterCluster.UntilVotersAsync(a, b, c);

        await c.StopAsync();
        var renamed = await Add(secure, ("ROOTPATH", c.Root)).StartAndWaitAsync();
        await renamed.CallAsync(Upsert(1));
        await renamed.CallAsync(new { operation = "move_node", hostname = c.Address, to = renamed.Address, member = a.Address, authorization });
        await VoterCluster.UntilVotersAsync(a, b, renamed);
        await VoterCluster.AssertHeldAsync(renamed, held);
        await UntilHasAsync(b, 1);

        await renamed.CallAsync(new { operation = "pause_link", hostname = "*" });
        await renamed.CallAsync(Upsert(2));
        await a.CallAsync(new { operation = "remove_node", hostname = renamed.Address, force = true });
        await renamed.StopAsync();
        await renamed.StartAgainAsync();
        await VoterCluster.UntilAnsweredAsync(renamed, new { operation = "node_state" }, "\"removed\"");
        await renamed.CallAsync(new { operation = "hand_in_writes", hostname = b.Address, authorization });
        await UntilHasAsync(a, 2);
    }

    private static object Upsert(int id, string table = "Dog") => new { operation = "upsert", table, records = new[] { new { id } } };

    private static Task<string> ReadyAsync(LocalNode node) => new NodeAt(node.Address).AskAsync("/ready", user: null, port: 9925);

    private static Task UntilReadyAsync(LocalNode node) => Wait.UntilAsync(async () => await ReadyAsync(node) is ['2', ..], $"{node.Address} is ready");

    private static Task UntilHasAsync(LocalNode node, int rows) =>
        Wait.UntilAsync(async () => (await IdsAsync(node)).Count() == rows, $"{node.Address} has {rows} records");

    private static async Task<IEnumerable<int>> IdsAsync(LocalNode node) =>
        (await node.CallAsync(new { operation = "sql", sql = "SELECT id FROM data.Dog ORDER BY id" })).EnumerateArray()
            .Select(record => record.GetProperty("id").GetInt32());

    private LocalNode Add(params (string, string)[] environment)
    {
        _nodes.Add(new LocalNode($"{_prefix}.{_nodes.Count + 1}", [("MQTT_NETWORK_PORT", "1883"), .. environment]));
        BrokerNode.GiveSchema(_nodes[^1], Schema);
        return _nodes[^1];
    }

    private async Task<(LocalNode, LocalNode)> PairAsync()
    {
        var nodes = await Task.WhenAll(Add().StartAndWaitAsync(), Add().StartAndWaitAsync());
        await new NodeAt(nodes[1].Address).JoinAsync(new NodeAt(nodes[0].Address));
        foreach (var node in nodes) await new NodeAt(node.Address).UntilInStepAsync(1);
        return (nodes[0], nodes[1]);
    }
}
