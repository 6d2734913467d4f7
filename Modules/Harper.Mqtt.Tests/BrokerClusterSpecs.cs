using Harper.Core.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>Two nodes as one broker.</summary>
public sealed class BrokerClusterSpecs(BrokerClusterSpecs.Pair pair) : IClassFixture<BrokerClusterSpecs.Pair>
{
    [Fact]
    public async Task A_session_should_move_to_another_node_with_what_is_under_way_and_end_its_old_connection()
    {
        using var writer = await ConnectAsync(pair.A.Address);
        using var first = await ConnectAsync(pair.A.Address, Hello("mover", expiry: 100));
        await first.SubscribeAsync("move/#");
        await writer.PublishAllAsync([Message("move/a", "1"), Message("move/a", "2")]);
        await first.NextAsync<MqttPublishPacket>();

        using var second = await ConnectAsync(pair.B.Address, Hello("mover", expiry: 100));
        Assert.True(second.Welcome.IsSessionPresent);
        Assert.Equal(MqttReason.SessionTakenOver, await first.EndAsync());
        await writer.PublishAsync("move/a", "3");
        Assert.Equal(["move/a 1", "move/a 2", "move/a 3"], await second.HearAsync(3));
    }

    [Fact]
    public async Task Each_message_of_a_shared_subscription_should_reach_one_member_of_any_node()
    {
        using var a = await ConnectAsync(pair.A.Address);
        using var b = await ConnectAsync(pair.B.Address);
        foreach (var member in (MqttProbe[])[a, b])
        {
            await member.SubscribeAsync("$share/workers/jobs/+");
            await member.SubscribeAsync("jobs-end");
        }
        await Wait.UntilAsync(async () => await pair.CountAsync("hdb_mqtt.share") == (2, 2), "both nodes know both members");
        await a.PublishAllAsync([.. Enumerable.Range(0, 200).Select(number => Message("jobs/a", $"{number}")), Message("jobs-end", "")]);
        var (ofA, ofB) = (await ShareOfAsync(a), await ShareOfAsync(b));
        Assert.Equal(Enumerable.Range(0, 200), ofA.Concat(ofB).Order());
        Assert.InRange(ofA.Count, 40, 160);

        static async Task<List<int>> ShareOfAsync(MqttProbe member)
        {
            List<int> numbers = [];
            while (await member.HearAsync() is { Topic: "jobs/a" } job) numbers.Add(int.Parse(TextOf(job), provider: null));
            return numbers;
        }
    }

    [Fact]
    public async Task The_records_of_a_spread_table_should_reach_subscribers_on_a_node_that_does_not_hold_them()
    {
        await pair.A.CallAsync(new { operation = "set_residency", table = "Spread", residency = new { nodes = (string[])[pair.A.Address] } });
        await UntilRoutedAsync("Spread");
        using var writer = await ConnectAsync(pair.A.Address);
        await writer.PublishAsync("Spread/a", """{"text":"before"}""", retain: true);
        await Wait.UntilAsync(async () => await pair.CountAsync("data.Spread") == (1, 1), "both nodes know the record");
        using var reader = await ConnectAsync(pair.B.Address);
        await reader.SubscribeAsync("Spread/#");
        Assert.Equal(["""Spread/a {"id":"a","text":"before"}"""], await reader.HearAsync(1));
        await writer.PublishAllAsync([Message("Spread/b", """{"text":"after"}""", retain: true), Message("Spread/a", "message")]);
        Assert.Equal(["""Spread/b {"id":"b","text":"after"}""", "Spread/a message"], await reader.HearAsync(2));
    }

    [Fact]
    public async Task A_session_should_get_the_retained_records_of_a_routed_table_from_their_holder_and_miss_nothing_while_it_is_away()
    {
        await pair.A.CallAsync(new { operation = "set_residency", table = "Kept", residency = new { nodes = (string[])[pair.A.Address], strict = true } });
        await UntilRoutedAsync("Kept");
        using var writer = await ConnectAsync(pair.A.Address);
        string[] topics = [.. Enumerable.Range(100, 300).Select(number => $"Kept/k{number}")];
        var retained = topics.Select(topic => Message(topic, "{}", retain: true)).ToList();
        retained.ForEach(packet => packet.ResponseTopic = "answers");
        await writer.PublishAllAsync(retained);
        using var reader = await ConnectAsync(pair.B.Address, Hello("keeper", expiry: 100));
        await reader.SubscribeAsync("Kept/#");
        foreach (var topic in topics)
        {
            var heard = await reader.HearAsync();
            Assert.Equal((topic, "answers", true), (heard.Topic, heard.ResponseTopic, heard.Retain));
        }

        await reader.LeaveAsync();

        await writer.PublishAllAsync([Message("Kept/k100", """{"text":"1"}""", retain: true), Message("Kept/k100", """{"text":"2"}""", retain: true)]);
        using var back = await ConnectAsync(pair.B.Address, Hello("keeper", expiry: 100));
        await writer.PublishAsync("Kept/k101", "", retain: true);
        Assert.Equal(["""Kept/k100 {"id":"k100","text":"1"}""", """Kept/k100 {"id":"k100","text":"2"}""", "Kept/k101 null"], await back.HearAsync(3));
    }

    [Fact]
    public async Task A_client_without_credentials_should_have_the_rights_of_the_role_that_the_operator_names()
    {
        using var stranger = await ConnectAsync(pair.A.Address, Hello(user: null));
        Assert.Equal(MqttConnectReasonCode.NotAuthorized, stranger.Welcome.ReasonCode);
        using var early = await ConnectAsync(pair.B.Address, Hello(user: null));
        Assert.Equal((int)MqttReason.NotAuthorized, await early.SubscribeAsync("open/#"));
        var topic = new { read = true, insert = false, update = false, delete = false, attribute_permissions = Array.Empty<object>() };
        await pair.B.CallAsync(new { operation = "add_role", role = "guest", permission = new { data = new { tables = new { Topic = topic } } } });
        using var guest = await ConnectAsync(pair.B.Address, Hello(user: null));
        Assert.Equal(1, await guest.SubscribeAsync("open/#"));
        Assert.Equal(MqttReason.NotAuthorized, await guest.PublishAsync(Message("open/a", "1")));
    }

    private async Task UntilRoutedAsync(string table)
    {
        foreach (var node in (TestNode[])[pair.A, pair.B])
        {
            var status = new { operation = "residency_status", table };
            await Wait.UntilAsync(async () => $"{await node.RunAsync(status)}".Contains("in place", StringComparison.Ordinal), "the table is routed");
        }
    }

    public sealed class Pair : IAsyncLifetime
    {
        private const string Schema = """
            type Topic @table @export(name: "") { id: ID @primaryKey }
            type Spread @table @export { id: ID @primaryKey, text: String }
            type Decided @table(database: "decided", consistency: "cluster") @export { id: ID @primaryKey }
            type Kept @table @export { id: ID @primaryKey, text: String }
            """;

        public Pair()
        {
            var prefix = Loopback.TakePrefix();
            A = new($"{prefix}.1", ("MQTT_NETWORK_PORT", "1883"), ("REPLICATION_ROUTES", $"[\"ws://{prefix}.2:9933\"]"));
            B = new(
                $"{prefix}.2", ("MQTT_NETWORK_PORT", "1883"), ("REPLICATION_ROUTES", $"[\"ws://{prefix}.1:9933\"]"), ("MQTT_REQUIREAUTHENTICATION", "false"),
                ("MQTT_ANONYMOUSROLE", "guest"));
        }

        internal LocalNode A { get; }

        internal LocalNode B { get; }

        /// <summary>Starts the nodes, and waits until each has what the other writes, in the database of the sessions too.</summary>
        internal static async Task StartAsync(params TestNode[] nodes)
        {
            foreach (var node in nodes) BrokerNode.GiveSchema(node, Schema);
            await Task.WhenAll(nodes.Select(node => node.StartAgainAsync()));
            foreach (var node in nodes)
            {
                using var client = await ConnectAsync(node.Address, Hello(node.Address, expiry: 100_000));
                await client.PublishAsync($"hello/{node.Address}", "1", retain: true);
                await client.LeaveAsync();
            }
            foreach (var (node, table) in from node in nodes from table in (string[])["data.Topic", "hdb_mqtt.session"] select (node, table))
                await Wait.UntilAsync(async () => await RowsAsync(node, table) == nodes.Length, $"{node.Address} has all rows of {table}");
        }

        public async ValueTask InitializeAsync() => await StartAsync(A, B);

        public async ValueTask DisposeAsync() => await Task.WhenAll(A.DisposeAsync().AsTask(), B.DisposeAsync().AsTask());

        internal async Task<(int, int)> CountAsync(string table) => (await RowsAsync(A, table), await RowsAsync(B, table));

        private static async Task<int> RowsAsync(TestNode node, string table) =>
            await node.RunAsync(new { operation = "sql", sql = $"SELECT id FROM {table}" }) is (200, var rows) ? rows.GetArrayLength() : -1;
    }
}
