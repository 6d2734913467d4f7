using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using MQTTnet.Packets;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>What a connection leaves behind on one node, and what comes after it on another: wills, and the jobs of shared subscriptions.</summary>
[Slow]
public sealed class TakeOverSpecs(BrokerClusterSpecs.Pair pair) : IClassFixture<BrokerClusterSpecs.Pair>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_will_of_a_device_that_moves_should_come_before_what_it_publishes_at_the_new_node(bool retain)
    {
        using var watcher = await ConnectAsync(pair.B.Address);
        for (var round = 0; round < 5; round++)
        {
            var name = $"pump-{retain}-{round}";
            await watcher.SubscribeAsync(name);
            using var old = await DeviceAsync(pair.A, name, retain);
            await UntilKnownAsync(name);
            using var moved = await DeviceAsync(pair.B, name, retain);
            await moved.PublishAsync(name, "online", retain);
            Assert.Equal([$"{name} offline", $"{name} online"], await watcher.HearAsync(2));
            await moved.LeaveAsync();
        }
    }

    [Fact]
    public async Task A_node_that_hears_late_of_a_successor_should_publish_only_the_wills_that_overwrite_nothing()
    {
        using var watcher = await ConnectAsync(pair.B.Address);
        await watcher.SubscribeAsync("late/#");
        using var talking = await DeviceAsync(pair.A, "late/talking");
        using var silent = await DeviceAsync(pair.A, "late/silent");
        await PauseAsync();
        using var talkingOn = await ConnectAsync(pair.B.Address, Hello("late/talking"));
        using var silentOn = await ConnectAsync(pair.B.Address, Hello("late/silent"));
        await talkingOn.PublishAsync("late/talking", "online", retain: true);
        await ResumeAsync();
        Assert.Equal(["late/talking online", "late/silent offline"], await watcher.HearAsync(2));
        await UntilRetainedAsync("late/talking", "online");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_will_that_went_out_while_its_node_was_cut_off_should_give_way_to_what_the_successor_had_published(bool restarts)
    {
        var name = $"cut-{restarts}";
        using var old = await DeviceAsync(pair.A, name);
        await PauseAsync();
        using var moved = await DeviceAsync(pair.B, name);
        await moved.PublishAsync(name, "online", retain: true);
        await moved.PublishAsync(name, """{"id": "busy"}""", retain: true);
        old.Dispose();
        await Wait.UntilAsync(async () => await RetainedAsync(pair.A, name) == "offline", "the will is out");
        if (restarts)
        {
            await pair.A.StopAsync();
            await pair.A.StartAgainAsync();
        }
        await ResumeAsync();
        await UntilRetainedAsync(name, """{"id": "busy"}""");
        await moved.LeaveAsync();
    }

    [Fact]
    public async Task A_crossed_will_should_give_way_to_a_record_whose_blob_lies_beside_it()
    {
        using var old = await DeviceAsync(pair.A, "camera");
        await PauseAsync();
        using var moved = await ConnectAsync(pair.B.Address, Hello("camera"));
        await moved.PublishAsync("camera", "online", retain: true);

        // Only an original keeps the content of a blob apart from its record.
        var (database, original) = (pair.B.Databases.Find(DatabaseName.Data)!, new NodeName("original"));
        byte[] blob = [0x93, 0xDE, 0, 1, 0xA4, .. "type"u8, 0xAA, .. "text/plain"u8, 0, 0xA1, (byte)'1'];
        var record = Records.Record(("id", "camera"), ("pic", (byte[])[0xC7, (byte)blob.Length, 0x0B, .. blob]));
        var (change, version) = (new Change(new TableName("Topic"), KeyCodec.FromText("camera"), ChangeKind.Put, record), database.LogEnd + 0.01);
        await database.CommitAsync(new CommitRequest.LooseBlob(original, new BlobPiece("1", 0, true, null, "abc"u8.ToArray())));
        await database.CommitAsync(TestDatabase.FromOriginal(original, original, version, version, change) with { HasBlobs = true });
        old.Dispose();
        await Wait.UntilAsync(async () => await RetainedAsync(pair.A, "camera") == "offline", "the will is out");
        await ResumeAsync();
        await UntilRetainedAsync("camera", """{"id":"camera","pic":"abc"}""");
    }

    [Fact]
    public async Task A_will_in_an_agreed_table_should_replace_only_what_its_own_connection_has_retained()
    {
        foreach (var node in (TestNode[])[pair.A, pair.B])
        {
            using var client = await ConnectAsync(node.Address);
            await client.PublishAsync("Decided/first", "1", retain: true);
        }
        using var lost = await DeviceAsync(pair.A, "Decided/lost");
        using var old = await DeviceAsync(pair.A, "Decided/moved");
        using var cleared = await DeviceAsync(pair.A, "Decided/cleared");
        await lost.PublishAsync("Decided/lost", "online", retain: true);
        await cleared.PublishAsync("Decided/cleared", "online", retain: true);
        await PauseAsync();
        using var moved = await ConnectAsync(pair.B.Address, Hello("Decided/moved"));
        using var clearing = await ConnectAsync(pair.B.Address, Hello("Decided/cleared"));
        await moved.PublishAsync("Decided/moved", "online", retain: true);
        await clearing.PublishAsync("Decided/cleared", "", retain: true);
        foreach (var device in (MqttProbe[])[old, cleared, lost]) device.Dispose();
        var open = new { operation = "sql", sql = "SELECT id FROM hdb_mqtt.session WHERE state LIKE '%Decided/%' AND state LIKE '%isConnected%'" };
        await Wait.UntilAsync(async () => (await pair.A.CallAsync(open)).GetArrayLength() == 0, "the wills are settled");
        await ResumeAsync();
        Assert.Equal(
            ("offline", "online", null),
            (await RetainedAsync(pair.A, "Decided/lost"), await RetainedAsync(pair.A, "Decided/moved"), await RetainedAsync(pair.A, "Decided/cleared")));
    }

    [Fact]
    public async Task A_worker_that_hears_late_that_another_has_left_should_get_the_jobs_that_it_took_for_the_others()
    {
        using var leaving = await ConnectAsync(pair.A.Address);
        using var staying = await ConnectAsync(pair.B.Address);
        foreach (var worker in (MqttProbe[])[leaving, staying]) await worker.SubscribeAsync("$share/g/unheard");
        await PauseAsync();
        await leaving.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/unheard"] });
        await leaving.NextAsync<MqttUnsubAckPacket>();
        await staying.PublishAllAsync(Enumerable.Range(0, 40).Select(number => Message("unheard", $"{number}")));
        await ResumeAsync();
        Assert.Equal(Enumerable.Range(0, 40).Select(number => $"unheard {number}").Order(), (await staying.HearAsync(40)).Order());
    }

    [Fact]
    public async Task A_worker_that_leaves_before_it_hears_that_another_has_left_should_pass_on_the_jobs_that_it_took_for_the_others()
    {
        using var far = await ConnectAsync(pair.A.Address);
        using var near = await ConnectAsync(pair.B.Address);
        foreach (var worker in (MqttProbe[])[far, near]) await worker.SubscribeAsync("$share/g/both");
        await near.SubscribeAsync("both-done");
        await PauseAsync();
        await far.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/both"] });
        await far.NextAsync<MqttUnsubAckPacket>();
        await near.PublishAllAsync([.. Enumerable.Range(0, 40).Select(number => Message("both", $"{number}")), Message("both-done", "")]);
        List<string> heard = [];
        while (await near.HearAsync() is { Topic: "both" } job) heard.Add($"both {TextOf(job)}");
        await near.LeaveAsync();
        using var heir = await ConnectAsync(pair.B.Address);
        await heir.SubscribeAsync("$share/g/both");
        await ResumeAsync();
        heard.AddRange(await heir.HearAsync(40 - heard.Count));
        Assert.Equal(Enumerable.Range(0, 40).Select(number => $"both {number}").Order(), heard.Order());
    }

    [Fact]
    public async Task An_heir_that_has_not_heard_of_a_third_workers_end_should_not_pass_over_jobs_for_good()
    {
        using var far = await ConnectAsync(pair.A.Address);
        var slow = Hello();
        slow.ReceiveMaximum = 1;
        using var near = await ConnectAsync(pair.B.Address, slow);
        using var heir = await ConnectAsync(pair.B.Address);
        foreach (var worker in (MqttProbe[])[heir, near, far]) await worker.SubscribeAsync("$share/g/third");
        await PauseAsync();
        await far.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/third"] });
        await far.NextAsync<MqttUnsubAckPacket>();
        await heir.PublishAllAsync(Enumerable.Range(0, 120).Select(number => Message("third", $"{number}")));
        var first = TextOf(await near.NextAsync<MqttPublishPacket>());
        await near.LeaveAsync();
        HashSet<string> heard = [];
        while (!heard.Contains(first)) heard.Add(TextOf(await heir.HearAsync()));
        await ResumeAsync();
        while (heard.Count < 120) heard.Add(TextOf(await heir.HearAsync()));
    }

    [Fact]
    public async Task The_jobs_of_workers_whose_node_has_stopped_should_go_to_workers_of_another_node_each_once()
    {
        using var writer = await ConnectAsync(pair.B.Address);
        using var clean = await ConnectAsync(pair.A.Address);
        using var durable = await ConnectAsync(pair.A.Address, Hello("durable-worker", expiry: 1));
        foreach (var worker in (MqttProbe[])[clean, durable]) await worker.SubscribeAsync("$share/g/rollout");
        await writer.PublishAllAsync(Enumerable.Range(0, 60).Select(number => Message("rollout", $"{number}")));
        List<string> heard = [.. await clean.HearAsync(5), .. await durable.HearAsync(5)];

        // The answer to a ping shows that the node has the acknowledgements before it.
        foreach (var worker in (MqttProbe[])[clean, durable])
        {
            await worker.SendAsync(MqttPingReqPacket.Instance);
            await worker.NextAsync<MqttPingRespPacket>();
        }
        await pair.A.StopAsync();
        await pair.A.StartAgainAsync();
        using var heir = await ConnectAsync(pair.B.Address);
        await heir.SubscribeAsync("$share/g/rollout");
        heard.AddRange(await heir.HearAsync(50));
        Assert.Equal(Enumerable.Range(0, 60).Select(number => $"rollout {number}").Order(), heard.Order());
        await ResumeAsync();
    }

    [Fact]
    public async Task Jobs_should_pass_on_and_a_crossed_will_should_give_way_in_a_spread_table_too()
    {
        await pair.A.CallAsync(new { operation = "set_residency", table = "Spread", residency = new { nodes = (string[])[pair.A.Address, pair.B.Address] } });
        foreach (var node in (TestNode[])[pair.A, pair.B])
        {
            var status = new { operation = "residency_status", table = "Spread" };
            await Wait.UntilAsync(async () => $"{await node.RunAsync(status)}".Contains("in place", StringComparison.Ordinal), "the table is routed");
        }
        using var first = await ConnectAsync(pair.A.Address);
        await first.SubscribeAsync("$share/g/Spread/jobs/+");
        await first.PublishAllAsync([Message("Spread/jobs/a", "1"), Message("Spread/jobs/b", "2", retain: true)]);
        await first.LeaveAsync();
        using var heir = await ConnectAsync(pair.B.Address);
        await heir.SubscribeAsync("$share/g/Spread/jobs/+");
        Assert.Equal(["Spread/jobs/a 1", "Spread/jobs/b 2"], (await heir.HearAsync(2)).Order());

        using var old = await DeviceAsync(pair.A, "Spread/pump");
        await PauseAsync();
        using var moved = await DeviceAsync(pair.B, "Spread/pump");
        await moved.PublishAsync("Spread/pump", "online", retain: true);
        old.Dispose();
        var told = new { operation = "sql", sql = "SELECT id FROM hdb_mqtt.session WHERE state LIKE '%sentWill%Spread/pump%'" };
        await Wait.UntilAsync(async () => (await pair.A.CallAsync(told)).GetArrayLength() > 0, "the will is out");
        await ResumeAsync();
        await UntilRetainedAsync("Spread/pump", "online");
        await moved.LeaveAsync();
    }

    [Fact]
    public async Task A_subscriber_that_moves_should_not_end_with_a_write_that_has_lost_against_one_that_it_had()
    {
        await HearAtFirstNodeAsync("crossed");
        await ResumeAsync();
        await UntilRetainedAsync("crossed/both", "newer");
        using var moved = await ConnectAsync(pair.B.Address, Hello("crossed", expiry: 100));
        Assert.Equal(["crossed/both newer"], await moved.HearAsync(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_subscriber_that_moves_to_a_node_which_lags_should_get_again_only_the_records_that_it_was_shown_outdated(bool subscribesAgain)
    {
        var name = $"lagging-{subscribesAgain}";
        var session = await HearAtFirstNodeAsync(name);

        // Each database has a stream of its own, so a session can come before the changes that it has had.
        await pair.B.CallAsync(new { operation = "upsert", database = "hdb_mqtt", table = "session", records = session });
        using var moved = await ConnectAsync(pair.B.Address, Hello(name, expiry: 100));
        Assert.Equal([$"{name}/both older"], await moved.HearAsync(1));
        if (subscribesAgain)
        {
            await moved.SubscribeAsync($"{name}/+");
            await moved.HearAsync(1);
        }

        await ResumeAsync();
        await moved.PublishAsync($"{name}/end", "");
        string[] expected = [.. subscribesAgain ? [$"{name}/one only"] : (string[])[], $"{name}/both newer", $"{name}/end "];
        foreach (var next in expected) Assert.Equal([next], await moved.HearAsync(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_subscriber_that_is_away_when_its_lagging_node_catches_up_should_get_the_outdated_record_again_at_any_node(bool returns)
    {
        var name = $"away-{returns}";
        await pair.B.CallAsync(new { operation = "upsert", database = "hdb_mqtt", table = "session", records = await HearAtFirstNodeAsync(name) });
        using var moved = await ConnectAsync(pair.B.Address, Hello(name, expiry: 100));
        Assert.Equal([$"{name}/both older"], await moved.HearAsync(1));
        await moved.LeaveAsync();
        await ResumeAsync();

        var node = returns ? pair.A : pair.B;
        using var back = await ConnectAsync(node.Address, Hello(name, expiry: 100));
        await back.PublishAsync($"{name}/end", "");
        Assert.Equal([$"{name}/one only"], await back.HearAsync(1));
        Assert.Equal([$"{name}/both newer", $"{name}/end "], await back.HearAsync(2));
        await back.LeaveAsync();

        using var later = await ConnectAsync(node.Address, Hello(name, expiry: 100));
        await later.PublishAsync($"{name}/later", "");
        Assert.Equal([$"{name}/later "], await later.HearAsync(1));
    }

    /// <summary>Pauses the link and writes a record on both nodes. A session hears the newer write, another record and a message, and leaves.</summary>
    /// <returns>The rows of the session.</returns>
    private async Task<JsonElement> HearAtFirstNodeAsync(string name)
    {
        await PauseAsync();
        using var other = await ConnectAsync(pair.B.Address);
        await other.PublishAsync($"{name}/both", "older", retain: true);
        using var client = await ConnectAsync(pair.A.Address, Hello(name, expiry: 100));
        await client.SubscribeAsync($"{name}/+");
        await client.PublishAsync($"{name}/one", "only", retain: true);
        await client.PublishAsync($"{name}/both", "newer", retain: true);
        await client.PublishAsync($"{name}/both", "message");
        await client.HearAsync(3);
        await client.LeaveAsync();
        var left = new { operation = "sql", sql = $"SELECT id, state FROM hdb_mqtt.session WHERE state LIKE '%{name}%leftAt%'" };
        await Wait.UntilAsync(async () => (await pair.A.CallAsync(left)).GetArrayLength() > 0, "the session is stored");
        return await pair.A.CallAsync(left);
    }

    private static Task<MqttProbe> DeviceAsync(TestNode node, string name, bool retain = true)
    {
        var hello = Hello(name);
        (hello.WillFlag, hello.WillTopic, hello.WillMessage, hello.WillRetain) = (true, name, "offline"u8.ToArray(), retain);
        return ConnectAsync(node.Address, hello);
    }

    /// <summary>Null: the topic has no retained value.</summary>
    private static async Task<string?> RetainedAsync(TestNode node, string topic)
    {
        using var reader = await ConnectAsync(node.Address);
        var end = $"{Guid.NewGuid():N}";
        await reader.SubscribeAsync(topic);
        await reader.SubscribeAsync(end);
        await reader.PublishAsync(end, "");
        return await reader.HearAsync() is var first && first.Topic == topic ? TextOf(first) : null;
    }

    private Task UntilRetainedAsync(string topic, string value) => Wait.UntilAsync(
        async () => await RetainedAsync(pair.A, topic) == value && await RetainedAsync(pair.B, topic) == value, $"both nodes retain {value}");

    private Task UntilKnownAsync(string client) => Wait.UntilAsync(
        async () => (await pair.B.CallAsync(new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.session WHERE state LIKE '%{client}%'" }))
            .GetArrayLength() > 0, "the other node knows the connection");

    private async Task PauseAsync()
    {
        await pair.A.CallAsync(new { operation = "pause_link", hostname = "*" });
        await Wait.UntilAsync(
            async () => $"{await pair.B.CallAsync(new { operation = "cluster_status" })}".Contains("pausedBy", StringComparison.Ordinal), "the link is paused");
    }

    /// <summary>Ends when messages and sessions cross in both directions.</summary>
    private async Task ResumeAsync()
    {
        await pair.A.CallAsync(new { operation = "resume_link", hostname = "*" });
        foreach (var (from, to) in ((TestNode, TestNode)[])[(pair.A, pair.B), (pair.B, pair.A)])
        {
            var name = $"{Guid.NewGuid():N}";
            using var client = await ConnectAsync(from.Address, Hello(name, expiry: 1000));
            await client.PublishAsync(name, "1", retain: true);
            var session = new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.session WHERE state LIKE '%{name}%'" };
            await Wait.UntilAsync(async () => await RetainedAsync(to, name) == "1" && (await to.CallAsync(session)).GetArrayLength() > 0, "the link carries");
        }
    }
}
