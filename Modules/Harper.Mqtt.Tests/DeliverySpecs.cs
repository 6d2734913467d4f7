using System.Text.Json;
using Harper.Core.Identity;
using Harper.Tests.Support;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>What one node delivers: the bytes that were published, once, and whatever was refused before them.</summary>
[Slow]
public sealed class DeliverySpecs(BrokerNode broker) : IClassFixture<BrokerNode>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_general_broker_should_deliver_the_bytes_that_were_published(bool retain)
    {
        string[] payloads =
        [
            """{"id": 41}""", """{"id":"valve-3"}""", """{"id":true}""", """{"id":{"a":1}}""", """{"id":[1,2]}""", """{"id":null}""", """{"":3}""", "{ }",
            """{"a":{"__op__":"add","value":1}}""", """{"a":0.12345678901234567890123,"b":1e999,"c":1.0}""", """{"a":1,"a":2}""", " {\"a\":\"\\u0041\"}\n",
            """{"a":"\ud800"}""", """{"__harper_message__":1}""", """{"__proto__":{"a":1}}""", $$"""{"id":7, "long":"{{new string('x', 1_500_000)}}"}""",
        ];
        string[] expected = [.. payloads.Select((payload, index) => $"bus/{retain}/{index:00} {payload}")];
        using var client = await ConnectAsync(broker.Address);
        await client.SubscribeAsync($"bus/{retain}/#");
        foreach (var (index, payload) in payloads.Index()) await client.PublishAsync($"bus/{retain}/{index:00}", payload, retain);
        Assert.Equal(expected, await client.HearAsync(payloads.Length));
        if (!retain) return;
        await client.SubscribeAsync($"bus/{retain}/#");
        Assert.Equal(expected, await client.HearAsync(payloads.Length));
    }

    /// <summary>Brisk changes of a peer can be read before their sync, and come into the log only then.</summary>
    [Fact]
    public async Task A_new_subscription_should_not_be_told_the_changes_that_its_retained_record_has()
    {
        var (peer, database, version, value) = (new NodeName("peer"), broker.Data, 0d, 0);
        for (var round = 0; round < 40; round++)
        {
            using var client = await ConnectAsync(broker.Address);
            for (var change = 0; change < 3; change++) Show();
            await client.SubscribeAsync("Sensor/brisk");
            Assert.Equal([Told()], await client.HearAsync(1));
            Show();
            Assert.Equal([Told()], await client.HearAsync(1));
        }

        string Told() => $$"""Sensor/brisk {"id":"brisk","temp":{{value}}}""";

        void Show()
        {
            var (previous, put) = (version, Records.Put("brisk", ("temp", ++value)) with { Table = new TableName("Sensor") });
            version = Math.Max(previous, database.Now) + 1;
            _ = database.CommitAsync(TestDatabase.Remote(peer, version, previous, put) with { IsPatient = true });
            Assert.True(SpinWait.SpinUntil(() => database.Engine.Shown.Through.GetValueOrDefault(peer) >= version, Wait.Deadline));
        }
    }

    [Fact]
    public async Task A_retained_object_of_the_general_broker_should_be_a_record_too_and_follow_its_changes()
    {
        using var client = await ConnectAsync(broker.Address);
        await client.PublishAsync("both/a", """{"id": "valve-3", "bar": 2}""", retain: true);
        Assert.Equal("""{"id":"both/a","bar":2}""", await GetAsync($"http://{broker.Address}:9926/both/a"));
        await broker.Node.CallAsync(new { operation = "update", table = "Topic", records = new[] { new { id = "both/a", bar = 3 } } });
        await client.SubscribeAsync("both/a");
        Assert.Equal(["""both/a {"id":"both/a","bar":3}"""], await client.HearAsync(1));
    }

    [Theory]
    [InlineData(MqttProtocolVersion.V310)]
    [InlineData(MqttProtocolVersion.V311)]
    public async Task The_stored_subscriptions_of_a_bridge_should_keep_RETAIN_and_leave_out_its_own_publishes(MqttProtocolVersion version)
    {
        var (hello, topic) = (Hello($"bridge{version}", expiry: 100), $"span/{version}");
        using (var unmarked = await ConnectAsync(broker.Address, hello, version))
        {
            await unmarked.SubscribeAsync($"{topic}/#");
            await unmarked.LeaveAsync();
        }
        hello.TryPrivate = true;
        using var bridge = await ConnectAsync(broker.Address, hello, version);
        using var other = await ConnectAsync(broker.Address);
        await bridge.PublishAsync($"{topic}/a", "own", retain: true);
        await other.PublishAsync($"{topic}/b", "other", retain: true);
        var heard = await bridge.HearAsync();
        Assert.Equal(("other", true), (TextOf(heard), heard.Retain));
        await bridge.SubscribeAsync($"{topic}/#");
        Assert.Equal([$"{topic}/b other"], await bridge.HearAsync(1));
    }

    [Theory]
    [InlineData(100u, false, "plant/line/2", 4)]
    [InlineData(100u, false, "Quiet/a", 4)]
    [InlineData(0u, true, "plant/line/2", 4)]
    [InlineData(100u, true, "wild/+", 4)]
    [InlineData(100u, true, "new\nline", 4)]
    [InlineData(100u, true, "large", 3 << 20)]
    public async Task A_lasting_refusal_should_be_counted_and_not_hold_back_a_client_that_sends_again(uint expiry, bool isRepeat, string topic, int bytes)
    {
        var (name, before) = ($"{Guid.NewGuid():N}", await RefusalsAsync());
        using var client = await ConnectAsync(broker.Address, Hello(name, expiry: expiry), MqttProtocolVersion.V311);
        await client.SubscribeAsync(name);
        MqttPublishPacket[] refused = [Message(topic, new string('x', bytes)), Message(topic, new string('x', bytes), qos: 2)];
        foreach (var publish in refused) publish.Dup = isRepeat;
        await client.SendAsync([.. refused, Message(name, "behind")]);
        Assert.Equal(refused[0].PacketIdentifier, (await client.NextAsync<MqttPubAckPacket>()).PacketIdentifier);
        Assert.Equal(refused[1].PacketIdentifier, (await client.NextAsync<MqttPubRecPacket>()).PacketIdentifier);
        await client.NextAsync<MqttPubAckPacket>();
        await client.SendAsync(new MqttPubRelPacket { PacketIdentifier = refused[1].PacketIdentifier });
        await client.NextAsync<MqttPubCompPacket>();
        Assert.Equal([$"{name} behind"], await client.HearAsync(1));
        Assert.Equal(before + 2, await RefusalsAsync());
    }

    [Fact]
    [RaisesAlarm("which were refused and had to be acknowledged")]
    public async Task A_publish_that_is_acknowledged_and_dropped_should_be_counted_and_raise_an_alarm_for_an_hour()
    {
        broker.Clock.Move(TimeSpan.FromHours(1));
        using var client = await ConnectAsync(broker.Address, Hello("careless", expiry: 100), MqttProtocolVersion.V311);
        await client.PublishAsync("plant/line/6", """{"speed":"slow"}""");
        await client.PublishAsync("plant/line/7", """{"speed":"fast"}""");
        Assert.Matches("'careless' has lost 2 .*'plant/line/7'.*speed", await broker.AlarmsAsync());
        Assert.Matches("""harper_mqtt_dropped_total\{reason="PayloadInvalid"\} [1-9]""", await GetAsync("metrics"));

        broker.Clock.Move(TimeSpan.FromHours(1));
        Assert.Empty(await broker.AlarmsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [RaisesAlarm("whose keys have no topic")]
    public async Task A_key_without_a_topic_should_raise_an_alarm_if_a_subscriber_misses_it(bool isRetained)
    {
        broker.Clock.Move(TimeSpan.FromHours(1));
        var (missed, end) = ($"phone-{isRetained}/+4930", $"phone-{isRetained}/end");
        using var client = await ConnectAsync(broker.Address);
        await client.SubscribeAsync($"Sensor/{end}");
        if (isRetained) await broker.Node.CallAsync(new { operation = "insert", table = "Sensor", records = new[] { new { id = missed } } });
        await client.PublishAsync($"Sensor/{end}", "1");
        await client.HearAsync();
        Assert.Empty(await broker.AlarmsAsync());

        await client.SubscribeAsync($"Sensor/phone-{isRetained}/+");
        if (!isRetained) await broker.Node.CallAsync(new { operation = "publish", table = "Sensor", messages = new[] { new { id = missed, value = 1 } } });
        await client.PublishAsync($"Sensor/{end}", "2");
        await client.HearAsync();
        Assert.Contains("'data.Sensor' whose keys have no topic", await broker.AlarmsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_jobs_of_a_worker_should_go_to_another_when_its_session_ends_and_not_when_it_returns()
    {
        using var writer = await ConnectAsync(broker.Address);
        using (var first = await WorkerAsync("first", "expiring", expiry: 100))
        {
            await writer.PublishAllAsync(Jobs("expiring", 1, 2, 3));
            await first.NextAsync<MqttPublishPacket>();
            await first.HearAsync(2);
            await first.LeaveAsync();
        }
        using (var again = await ConnectAsync(broker.Address, Hello("first", expiry: 100)))
        {
            Assert.Equal("1", TextOf(await again.NextAsync<MqttPublishPacket>()));
            await again.SubscribeAsync("$share/g/expiring");
            await again.LeaveAsync();
        }
        await UntilGoneAsync("expiring");
        await writer.PublishAllAsync(Jobs("expiring", 4));
        using var second = await WorkerAsync("second", "expiring", expiry: 100);
        broker.Clock.Move(TimeSpan.FromSeconds(102));
        Assert.Equal(["expiring 1", "expiring 4"], await second.HearAsync(2));
        await writer.PublishAllAsync(Jobs("expiring", 5));
        Assert.Equal(["expiring 5"], await second.HearAsync(1));
    }

    [Fact]
    public async Task Jobs_should_pass_from_worker_to_worker_until_each_is_acknowledged_once()
    {
        using var writer = await ConnectAsync(broker.Address);
        var worker = await WorkerAsync("", "passing");
        await writer.PublishAllAsync(Jobs("passing", 1, 2, 3, 4));
        for (var left = 4; left > 0; left--)
        {
            // Each worker acknowledges only the last of its jobs.
            foreach (var job in Enumerable.Range(1, left - 1)) Assert.Equal($"{job}", TextOf(await worker.NextAsync<MqttPublishPacket>()));
            Assert.Equal([$"passing {left}"], await worker.HearAsync(1));
            var next = await WorkerAsync("", "passing");
            await worker.LeaveAsync();
            worker.Dispose();
            worker = next;
        }
        await writer.PublishAllAsync(Jobs("passing", 5));
        Assert.Equal(["passing 5"], await worker.HearAsync(1));
        worker.Dispose();
    }

    [Fact]
    public async Task A_worker_should_be_a_member_by_the_clock_when_it_gets_its_acknowledgement()
    {
        // A timer fires early only when something else wakes its thread.
        using var busy = new Timer(_ => { }, null, 0, 1);
        for (var round = 10; round < 50; round++)
        {
            using var worker = await WorkerAsync("", $"prompt{round}");
            Assert.InRange(broker.Clock.NowMs, await NewestSeatAsync($"prompt{round}"), double.MaxValue);
        }
    }

    [Fact]
    public async Task A_resumed_worker_whose_jobs_have_passed_on_should_get_a_job_that_is_published_right_after_its_welcome()
    {
        using var writer = await ConnectAsync(broker.Address);
        using (var away = await WorkerAsync("resumed", "resuming", expiry: 100_000)) await away.LeaveAsync();
        await UntilGoneAsync("resuming");
        await writer.PublishAllAsync(Jobs("resuming", 1));
        using (var replacement = await WorkerAsync("stand-in", "resuming", expiry: 100_000))
        {
            broker.Clock.Move(TimeSpan.FromMinutes(11));
            Assert.Equal(["resuming 1"], await replacement.HearAsync(1));
            await replacement.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/resuming"] });
            await replacement.NextAsync<MqttUnsubAckPacket>();
        }
        using var back = await ConnectAsync(broker.Address, Hello("resumed", expiry: 100_000));
        await writer.PublishAllAsync(Jobs("resuming", 2));
        Assert.Equal(["resuming 2"], await back.HearAsync(1));
    }

    [Fact]
    public async Task A_group_should_give_a_job_only_to_a_member_that_may_read_it()
    {
        await broker.AddUserAsync("sensing");
        using var narrow = await ConnectAsync(broker.Address, Hello(user: "sensing"));
        Assert.Equal(1, await narrow.SubscribeAsync("$share/g/+/rights"));
        using var writer = await ConnectAsync(broker.Address);
        using var first = await WorkerAsync("", "+/rights");
        int[] numbers = [.. Enumerable.Range(0, 20)];
        await writer.PublishAllAsync(Jobs("all/rights", numbers));
        foreach (var number in numbers) Assert.Equal($"{number}", TextOf(await first.NextAsync<MqttPublishPacket>()));

        using var heir = await WorkerAsync("", "+/rights");
        await first.LeaveAsync();
        Assert.Equal(numbers.Select(number => $"all/rights {number}"), await heir.HearAsync(numbers.Length));
    }

    [Fact]
    public async Task A_job_that_the_heir_may_not_read_should_wait_for_a_member_that_may()
    {
        await broker.AddUserAsync("inheriting");
        using var writer = await ConnectAsync(broker.Address);
        using var first = await WorkerAsync("", "+/estate");
        await writer.PublishAllAsync([.. Jobs("all/estate", [1]), .. Jobs("Sensor/estate", [2]), .. Jobs("all/estate", [3])]);
        for (var job = 1; job <= 3; job++) Assert.Equal($"{job}", TextOf(await first.NextAsync<MqttPublishPacket>()));
        using var narrow = await ConnectAsync(broker.Address, Hello(user: "inheriting"));
        await narrow.SubscribeAsync("$share/g/+/estate");
        await first.LeaveAsync();
        Assert.Equal(["Sensor/estate 2"], await narrow.HearAsync(1));
        await narrow.LeaveAsync();

        using var wide = await WorkerAsync("", "+/estate");
        Assert.Equal(["all/estate 1", "all/estate 3"], await wide.HearAsync(2));
    }

    [Fact]
    public async Task A_job_of_a_table_that_was_exported_later_should_go_to_a_member_that_may_read_it()
    {
        await broker.AddUserAsync("early");
        using var narrow = await ConnectAsync(broker.Address, Hello(user: "early"));
        await narrow.SubscribeAsync("$share/g/+/export");
        using var wide = await WorkerAsync("", "+/export");
        const string Schema = "type Later @table @export { id: ID @primaryKey }";
        await broker.Node.CallAsync(new { operation = "set_component_file", project = "later", file = "schema.graphql", payload = Schema });
        var id = (await broker.Node.CallAsync(new { operation = "restart_service", service = "http_workers" })).GetProperty("job_id");
        await Wait.UntilAsync(
            async () => (await broker.Node.CallAsync(new { operation = "get_job", id }))[0].GetProperty("status").ValueEquals("COMPLETE"), "it is exported");

        using var writer = await ConnectAsync(broker.Address);
        int[] numbers = [.. Enumerable.Range(0, 20)];
        await writer.PublishAllAsync(Jobs("Later/export", numbers));
        Assert.Equal(numbers.Select(number => $"Later/export {number}"), await wide.HearAsync(numbers.Length));
    }

    [Fact]
    public async Task A_worker_that_unsubscribes_should_keep_the_jobs_in_its_hands_until_it_leaves()
    {
        using var writer = await ConnectAsync(broker.Address);
        var hello = Hello();
        hello.ReceiveMaximum = 2;
        using var first = await ConnectAsync(broker.Address, hello);
        await first.SubscribeAsync("$share/g/draining");
        await writer.PublishAllAsync(Jobs("draining", 1, 2, 3));
        await first.NextAsync<MqttPublishPacket>();
        var done = await first.NextAsync<MqttPublishPacket>();
        using var second = await WorkerAsync("", "draining");
        await first.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/draining"] });
        await first.NextAsync<MqttUnsubAckPacket>();
        Assert.Equal(["draining 3"], await second.HearAsync(1));
        await first.SendAsync(new MqttPubAckPacket { PacketIdentifier = done.PacketIdentifier });
        await first.LeaveAsync();
        Assert.Equal(["draining 1"], await second.HearAsync(1));
        await writer.PublishAllAsync(Jobs("draining", 4));
        Assert.Equal(["draining 4"], await second.HearAsync(1));
    }

    [Fact]
    public async Task A_worker_that_begins_clean_should_get_the_jobs_of_its_former_session_once()
    {
        using var writer = await ConnectAsync(broker.Address);
        using (var former = await WorkerAsync("anew", "anew", expiry: 100)) await former.LeaveAsync();
        await writer.PublishAllAsync(Jobs("anew", 1, 2));
        using var worker = await WorkerAsync("anew", "anew");
        Assert.Equal(["anew 1", "anew 2"], await worker.HearAsync(2));
        await writer.PublishAllAsync(Jobs("anew", 3));
        Assert.Equal(["anew 3"], await worker.HearAsync(1));
    }

    [Fact]
    public async Task The_jobs_of_a_worker_that_stays_away_should_go_to_its_replacement_and_not_again_to_itself()
    {
        using var writer = await ConnectAsync(broker.Address);
        using (var away = await WorkerAsync("away", "replaced", expiry: 100_000)) await away.LeaveAsync();
        await UntilGoneAsync("replaced");
        await writer.PublishAllAsync(Jobs("replaced", 1, 2));
        using (var replacement = await WorkerAsync("replacement", "replaced", expiry: 100_000))
        {
            broker.Clock.Move(TimeSpan.FromMinutes(11));
            Assert.Equal(["replaced 1", "replaced 2"], await replacement.HearAsync(2));
            await replacement.SendAsync(new MqttUnsubscribePacket { PacketIdentifier = 99, TopicFilters = ["$share/g/replaced"] });
            await replacement.NextAsync<MqttUnsubAckPacket>();
        }
        using var back = await WorkerAsync("away", "replaced", expiry: 100_000);
        await writer.PublishAllAsync(Jobs("replaced", 3));
        Assert.Equal(["replaced 3"], await back.HearAsync(1));
    }

    private static IEnumerable<MqttPublishPacket> Jobs(string topic, params int[] numbers) => numbers.Select(number => Message(topic, $"{number}"));

    private async Task<MqttProbe> WorkerAsync(string name, string topic, uint expiry = 0)
    {
        var worker = await ConnectAsync(broker.Address, Hello(name, expiry: expiry));
        await worker.SubscribeAsync($"$share/g/{topic}");
        return worker;
    }

    private async Task<double> NewestSeatAsync(string topic) =>
        (await broker.Node.CallAsync(new { operation = "sql", sql = $"SELECT state FROM hdb_mqtt.share WHERE state LIKE '%{topic}%'" }))
        .EnumerateArray().Max(row => JsonElement.Parse(row.GetProperty("state").GetString()!).GetProperty("since").GetDouble());

    private Task UntilGoneAsync(string topic) => Wait.UntilAsync(
        async () => (await broker.Node.CallAsync(
            new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.share WHERE state LIKE '%{topic}%' AND state NOT LIKE '%until%'" })).GetArrayLength() == 0,
        "no member is connected");

    private async Task<int> RefusalsAsync() => (await GetAsync("metrics")).Split('\n')
        .Where(line => line.StartsWith("harper_mqtt_refusals_total", StringComparison.Ordinal)).Sum(line => int.Parse(line.Split(' ')[1], provider: null));

    private async Task<string> GetAsync(string url)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { Authorization = TestNode.Basic("admin", SecuredNode.Password) } };
        using var answer = await broker.Node.Client.SendAsync(request, TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}
