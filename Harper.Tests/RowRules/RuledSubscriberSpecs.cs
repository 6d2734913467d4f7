using System.Text.Json.Nodes;
using Harper.Core.Mqtt;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.RowRules;

/// <summary>A row that leaves a rule is a delete for those who had seen it, and nothing for others.</summary>
[Collection(nameof(RuledShop))]
[Slow]
public sealed class RuledSubscriberSpecs(RuledShop shop)
{
    [Theory]
    [InlineData("Live", "/Live/a/", "a")]
    [InlineData("Live", "/Open/b/", "b")]
    [InlineData("Live", "/Live/c/?sort(id)&limit(5)", "c")]
    [InlineData("Far", "/Far/d/", "d")]
    [InlineData("Far", "/Far/e/?sort(id)&limit(5)", "e")]
    public async Task A_subscriber_should_hear_only_of_its_own_rows(string table, string path, string below)
    {
        await shop.PutAsync(table, Row(1, "ann"), Row(2, "bob"), Row(3, "bob"));
        using var ann = await Events.OpenAsync(shop.Node, path);
        Assert.Equal($"put {below}/1", await ann.NextAsync());
        await shop.DeleteAsync(table, $"{below}/2");
        await shop.PutAsync(table, Row(4, "bob"), Row(1, "bob"));
        Assert.Equal($"delete {below}/1", await ann.NextAsync());
        await shop.DeleteAsync(table, $"{below}/1");
        await shop.PutAsync(table, Row(3, "ann"), Row(5, "bob"));
        Assert.Equal($"put {below}/3", await ann.NextAsync());
        await shop.DeleteAsync(table, $"{below}/4", $"{below}/3");
        Assert.Equal($"delete {below}/3", await ann.NextAsync());

        object Row(int number, string owner) => new { id = $"{below}/{number}", owner };
    }

    [Theory]
    [InlineData("Live", "")]
    [InlineData("Far", "")]
    [InlineData("Live", "?sort(-n)&limit(20)")]
    public async Task Subscribers_should_end_with_their_rows_while_these_change_hands_quickly(string table, string query)
    {
        var (dice, below, owners) = (new Random(7), $"hands{query.Length}", new[] { "ann", "bob", "cy" });
        using Events ann = await Events.OpenAsync(shop.Node, $"/{table}/{below}/{query}"), bob = await Events.OpenAsync(shop.Peer, $"/{table}/{below}/", "bob");
        var rows = new SortedDictionary<string, (string Owner, int N)>(StringComparer.Ordinal);
        for (var n = 0; n < LongRun.Amount(60, 1500); n++)
        {
            var keys = Enumerable.Range(0, 3).Select(_ => $"{below}/{dice.Next(10)}").Distinct().ToArray();
            if (n % 7 == 3) await shop.DeleteAsync(table, [.. keys.Where(key => rows.Remove(key)), "none"]);
            else await shop.PutAsync(table, [.. keys.Select(id => new { id, owner = (rows[id] = (owners[dice.Next(3)], n)).Owner, n })]);
        }
        foreach (var (events, owner) in new[] { (ann, "ann"), (bob, "bob") })
        {
            var own = rows.Where(row => row.Value.Owner == owner).Select(row => KeyValuePair.Create(row.Key, (int?)row.Value.N)).ToList();
            Assert.NotEmpty(own);
            while (!events.Held.SequenceEqual(own)) await events.NextAsync();
        }
    }

    [Fact]
    public async Task A_subscriber_should_go_on_at_another_node_and_begin_anew_only_if_it_has_lost_a_row()
    {
        await shop.PutAsync("Live", new { id = "r/1", owner = "ann" }, new { id = "r/2", owner = "bob" });
        using var first = await Events.OpenAsync(shop.Node, "/Live/r/");
        Assert.Equal("put r/1", await first.NextAsync());
        await shop.DeleteAsync("Live", "r/2");
        await shop.PutAsync("Live", new { id = "r/3", owner = "ann" });
        await shop.Peer.UntilAsync("/Live/r/3.owner", "200 \"ann\"");
        using var second = await Events.OpenAsync(shop.Peer, "/Live/r/", after: first.Place);
        Assert.Equal("put r/3", await second.NextAsync());
        await shop.PutAsync("Live", new { id = "r/1", owner = "bob" });
        using var third = await Events.OpenAsync(shop.Node, "/Live/r/", after: second.Place);
        Assert.Equal(("reset ", "put r/3"), (await third.NextAsync(), await third.NextAsync()));
        using var other = await Events.OpenAsync(shop.Node, "/Live/r/", "bob", third.Place);
        Assert.Equal(("reset ", "put r/1"), (await other.NextAsync(), await other.NextAsync()));
    }

    [Fact]
    public async Task A_subscriber_should_follow_a_new_rule_of_the_schema_and_end_with_that_of_its_role()
    {
        await DeployAsync("");
        await shop.Node.DoAsync(new { operation = "add_role", role = "late", permission = RuledShop.Role("Late", new { read = "n < 5" }) });
        await shop.Node.DoAsync(new { operation = "add_user", role = "late", username = "cy", password = SecuredNode.Password, active = true });
        await shop.PutAsync("Late", new { id = "1", owner = "cy", n = 1 }, new { id = "2", owner = "cy", n = 2 });
        using var events = await Events.OpenAsync(shop.Node, "/Late/", "cy");
        Assert.Equal(("put 1", "put 2"), (await events.NextAsync(), await events.NextAsync()));
        using var device = await ConnectAsync(shop.Node.Address, Hello("late", "cy", expiry: 600));
        await device.SubscribeAsync("Late/#");
        await device.HearAsync(2);
        await DeployAsync("@rows(read: \"n > 1\")");
        Assert.Equal(MqttReason.NotAuthorized, await device.EndAsync());
        using var again = await ConnectAsync(shop.Node.Address, Hello("late", "cy", expiry: 600));
        Assert.False(again.Welcome.IsSessionPresent);
        Assert.Equal(("reset ", "put 2"), (await events.NextAsync(), await events.NextAsync()));
        await shop.Node.DoAsync(new { operation = "alter_role", id = "late", permission = RuledShop.Role("Late", new { read = "n < 3" }) });
        await shop.PutAsync("Late", new { id = "4", owner = "cy", n = 4 });
        Assert.Contains("its rights have changed", await events.NextAsync());

        Task DeployAsync(string rule) =>
            shop.Node.DoAsync(new Application { ["schema.graphql"] = $"type Late @table @export {rule} {{ {RuledShop.Fields} }}" }.Deployment("late"));
    }

    [Theory]
    [InlineData("Live")]
    [InlineData("Far")]
    public async Task A_durable_session_of_MQTT_should_hear_only_of_its_own_rows_also_at_another_node(string table)
    {
        await shop.PutAsync(table, new { id = "m/1", owner = "bob" }, new { id = "m/2", owner = "ann" }, new { id = "m/3", owner = "bob" });
        using var first = await ConnectAsync(shop.Node.Address, Hello(table, "ann", expiry: 600));
        Assert.Equal((int)MqttReason.NotAuthorized, await first.SubscribeAsync($"$share/group/{table}/m/#"));
        await first.SubscribeAsync($"{table}/m/#");
        Assert.Equal($"{table}/m/2", (await first.HearAsync()).Topic);
        await shop.PutAsync(table, new { id = "m/1", n = 1 }, new { id = "m/3", owner = "ann" });
        Assert.Equal($"{table}/m/3", (await first.HearAsync()).Topic);
        await shop.PutAsync(table, new { id = "m/3", owner = "bob" });
        Assert.Equal([$"{table}/m/3 null"], await first.HearAsync(1));
        await first.LeaveAsync();
        var left = new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.session WHERE state LIKE '%\"{table}\"%leftAt%'" };
        await Wait.UntilAsync(
            async () => (await shop.Peer.TryAsync(left)).StartsWith("200 [{", StringComparison.Ordinal), "the other node has the session's last state");
        await shop.DeleteAsync(table, "m/1", "m/3", "m/2");
        using var second = await ConnectAsync(shop.Peer.Address, Hello(table, "ann", expiry: 600));
        Assert.Equal([$"{table}/m/2 null"], await second.HearAsync(1));
    }

    [Fact]
    public async Task A_publish_should_be_judged_by_its_payload_and_reach_no_hidden_row()
    {
        await shop.PutAsync("Live", new { id = "p/1", owner = "bob" });
        using var ann = await ConnectAsync(shop.Node.Address, Hello(user: "ann"));
        using var bob = await ConnectAsync(shop.Node.Address, Hello(user: "bob"));
        using var events = await Events.OpenAsync(shop.Node, "/Live/p/", "bob");
        await bob.SubscribeAsync("Live/p/#");
        Assert.Equal(("Live/p/1", "put p/1"), ((await bob.HearAsync()).Topic, await events.NextAsync()));
        Assert.Equal(MqttReason.NotAuthorized, await ann.PublishAsync(Message("Live/p/1", """{"owner":"ann"}""", retain: true)));
        Assert.Equal(MqttReason.NotAuthorized, await ann.PublishAsync(Message("Live/p/4", """{"owner":"bob"}""")));
        Assert.Equal(MqttReason.NotAuthorized, await ann.PublishAsync(Message("Live/p/1", """{"owner":"ann"}""")));
        await ann.PublishAsync("Live/p/1", "", retain: true);
        await ann.PublishAsync("Live/p/2", """{"owner":"ann"}""");
        await bob.PublishAsync("Live/p/3", """{"owner":"bob"}""");
        Assert.Equal(("Live/p/3", "message p/3"), ((await bob.HearAsync()).Topic, await events.NextAsync()));
        var last = await shop.AskAsync(new { operation = "read_messages", table = "Live", prefix = "p/", previous_count = 1 });
        Assert.Equal("p/2", $"{JsonNode.Parse(last[4..])!["messages"]!.AsArray().Single()!["id"]}");
    }

    /// <summary>A stream of events that fails at the record of another owner, and at the delete of one that it does not hold.</summary>
    internal sealed class Events(HttpClient client, StreamReader lines, string? user, bool ownsAll) : IDisposable
    {
        public string? Place { get; private set; }

        public SortedDictionary<string, int?> Held { get; } = new(StringComparer.Ordinal);

        /// <param name="ownsAll">False: the user has rows of other owners too.</param>
        public static async Task<Events> OpenAsync(NodeAt node, string path, string? user = "ann", string? after = null, bool ownsAll = true)
        {
            var client = new HttpClient { DefaultRequestHeaders = { Authorization = user is null ? null : NodeProcess.Basic(user, SecuredNode.Password) } };
            client.DefaultRequestHeaders.Add("Accept", "text/event-stream");
            if (after is not null) client.DefaultRequestHeaders.Add("Last-Event-ID", after);
            return new Events(client, new StreamReader(await client.GetStreamAsync($"http://{node.Address}:9926{path}")), user, ownsAll);
        }

        /// <summary>The type and the key of the next event.</summary>
        public async Task<string> NextAsync()
        {
            var data = await ReadAsync().WaitAsync(Wait.Deadline);
            if (data is not JsonObject) return $"{data}";
            var (type, key) = ($"{data["type"]}", $"{data["id"]}");
            if (ownsAll && data["value"] is { } value) Assert.Equal(user, $"{value["owner"]}");
            if (type == "reset") Held.Clear();
            if (type == "put") Held[key] = (int?)data["value"]!["n"];
            if (type == "delete") Assert.True(Held.Remove(key), $"{user} never had {key}");
            return $"{type} {key}";
        }

        public void Dispose()
        {
            lines.Dispose();
            client.Dispose();
        }

        private async Task<JsonNode> ReadAsync()
        {
            for (JsonNode? data = null; await lines.ReadLineAsync() is { } line;)
            {
                if (line.StartsWith("id: ", StringComparison.Ordinal)) Place = line[4..];
                if (line.StartsWith("data: ", StringComparison.Ordinal)) data = JsonNode.Parse(line[6..]);
                if (line.Length == 0 && data is not null) return data;
            }
            throw new EndOfStreamException();
        }
    }
}
