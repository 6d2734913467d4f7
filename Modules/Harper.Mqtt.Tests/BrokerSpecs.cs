using System.IO.Pipelines;
using System.Net.Security;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Harper.Actors.Mqtt;
using Harper.Actors.Mqtt.Clients;
using Harper.Core.Mqtt;
using Harper.Host.Http.Sockets;
using Harper.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>One node as a broker: topics as records, rights, sessions and bounds. That a publish did not come shows by the next one that does.</summary>
public sealed class BrokerSpecs(BrokerNode broker) : IClassFixture<BrokerNode>
{
    [Theory]
    [InlineData(MqttProtocolVersion.V310)]
    [InlineData(MqttProtocolVersion.V311)]
    [InlineData(MqttProtocolVersion.V500)]
    public async Task A_retained_publish_should_be_a_record_and_a_message_should_leave_it(MqttProtocolVersion version)
    {
        var key = $"{version}/t";
        using var client = await ConnectAsync(broker.Address, Hello($"c{version}"), version);
        await client.PublishAsync($"Sensor/{key}", """{ "temp": 21.5 }""", retain: true);
        Assert.Equal(1, await client.SubscribeAsync($"Sensor/{version}/#"));
        var first = await client.HearAsync();
        Assert.Equal((true, $$"""{"id":"{{key}}","temp":21.5}"""), (first.Retain, TextOf(first)));
        await client.PublishAsync($"Sensor/{key}", "21.50");
        Assert.Equal("""[{"temp":21.5}]""", await SqlAsync($"SELECT `temp` FROM data.Sensor WHERE id = '{key}'"));
        await broker.Node.CallAsync(new { operation = "update", table = "Sensor", records = new[] { new { id = key, secret = "s" } } });
        Assert.Equal([$"Sensor/{key} 21.50", $$"""Sensor/{{key}} {"id":"{{key}}","temp":21.5,"secret":"s"}"""], await client.HearAsync(2));
        await client.PublishAsync($"Sensor/{key}", "", retain: true);
        Assert.Equal([$"Sensor/{key} null"], await client.HearAsync(1));
        Assert.Equal("[]", await SqlAsync($"SELECT * FROM data.Sensor WHERE id = '{key}'"));
    }

    [Fact]
    public async Task A_publish_that_the_schema_refuses_should_be_told_and_leave_its_neighbours()
    {
        using var client = await ConnectAsync(broker.Address);
        await client.SubscribeAsync("plant/#");
        await client.SendAsync(
            Message("plant/line/1", """{"speed":1}""", retain: true), Message("plant/line/2", """{"speed":"fast"}""", retain: true), Message("plant/line/2",
                "text"),
            Message("plant/line/abc", "{}"), Message("plant/line", "{}", retain: true), Message("plant/line", """{"speed":2}"""));
        var answers = new List<MqttPubAckPacket>();
        while (answers.Count < 6) answers.Add(await client.NextAsync<MqttPubAckPacket>());
        Assert.Equal([0, 0x99, 0x99, 0x90, 0x90, 0], answers.Select(answer => (int)answer.ReasonCode));
        Assert.Contains("speed", answers[1].ReasonString, StringComparison.Ordinal);
        Assert.Equal(["""plant/line/1 {"id":1,"speed":1}""", """plant/line/ {"speed":2}"""], await client.HearAsync(2));

        using var old = await ConnectAsync(broker.Address, version: MqttProtocolVersion.V311);
        await old.SendAsync(Message("plant/line/2", "text"));
        Assert.Null(await old.ReadAsync());
    }

    [Fact]
    public async Task Properties_and_the_lower_QoS_should_reach_subscribers_also_with_a_retained_record_until_it_expires()
    {
        using var client = await ConnectAsync(broker.Address);
        var sent = Message("props/a", "hello", qos: 0, retain: true);
        (sent.ContentType, sent.ResponseTopic, sent.CorrelationData, sent.MessageExpiryInterval) = ("text/plain", "props/back", [1, 2], 1000);
        sent.UserProperties = [new("k", "v"u8.ToArray().AsMemory())];
        await client.SendAsync(sent);
        await client.SubscribeAsync("props/+", qos: 2, id: 7);
        var heard = await client.HearAsync();
        Assert.Equal(("hello", 0, "text/plain", "props/back"), (TextOf(heard), (int)heard.QualityOfServiceLevel, heard.ContentType, heard.ResponseTopic));
        Assert.Equal(sent.CorrelationData, heard.CorrelationData);
        Assert.Equal(sent.UserProperties, heard.UserProperties);
        Assert.Equal([7u], heard.SubscriptionIdentifiers);

        broker.Clock.Move(TimeSpan.FromSeconds(1001));
        await client.SubscribeAsync("props/+", options: filter => filter.NoLocal = true);
        await client.PublishAsync("props/own", "not heard");
        using var other = await ConnectAsync(broker.Address);
        await other.PublishAsync("props/b", "");
        Assert.Equal(["props/b "], await client.HearAsync(1));
    }

    [Fact]
    public async Task A_publish_of_QoS_2_that_is_sent_again_on_a_new_connection_should_be_delivered_once()
    {
        using var reader = await ConnectAsync(broker.Address);
        await reader.SubscribeAsync("once/#");
        var publish = Message("once/a", "1", qos: 2);
        foreach (var isRepeated in (bool[])[false, true])
        {
            using var writer = await ConnectAsync(broker.Address, Hello("once", expiry: 100));
            publish.Dup = isRepeated;
            await writer.SendAsync(publish);
            await writer.NextAsync<MqttPubRecPacket>();
        }
        await reader.PublishAsync("once/end", "");
        Assert.Equal(["once/a 1", "once/end "], await reader.HearAsync(2));
    }

    [Fact]
    public async Task A_stored_session_should_not_name_a_publish_of_QoS_2_that_is_not_stored()
    {
        using var client = await ConnectAsync(broker.Address, Hello("unstored", expiry: 100));
        var subscribe = new MqttSubscribePacket { PacketIdentifier = 9, TopicFilters = [new() { Topic = "unstored" }] };
        await client.SendAsync(subscribe, Message("unheard", "1"), Message("plant/line/abc", "{}", qos: 2));
        await client.NextAsync<MqttSubAckPacket>();
        var state = await broker.Node.CallAsync(new { operation = "sql", sql = "SELECT state FROM hdb_mqtt.session WHERE state LIKE '%unstored%'" });
        Assert.Contains("\"received\":[]", state[0].GetProperty("state").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_topic_of_a_date_should_name_its_record()
    {
        using var client = await ConnectAsync(broker.Address);
        await client.PublishAsync("Day/2020-01-31", "{}", retain: true);
        Assert.Equal(1, await client.SubscribeAsync("Day/2020-01-31T00:00:00.000Z"));
        Assert.Equal("Day/2020-01-31T00:00:00.000Z", (await client.HearAsync()).Topic);
    }

    [Fact]
    public async Task Keys_and_filters_that_no_topic_can_have_should_hold_back_no_other_record()
    {
        string[] keys = ["odd/a\tb", "odd/b\u0085", "odd/ü"];
        await broker.Node.CallAsync(new { operation = "insert", table = "Sensor", records = keys.Select(id => new { id }) });
        using var client = await ConnectAsync(broker.Address);
        Assert.Equal(1, await client.SubscribeAsync($"Sensor/{new string('k', 3000)}/#"));
        Assert.Equal((int)MqttReason.FilterInvalid, await client.SubscribeAsync("plant/line/01"));
        await client.SubscribeAsync("Sensor/odd/+");
        Assert.Equal("Sensor/odd/ü", (await client.HearAsync()).Topic);
    }

    [Fact]
    public async Task A_durable_session_should_get_what_it_missed_and_again_what_it_did_not_acknowledge()
    {
        using var writer = await ConnectAsync(broker.Address);
        using var first = await ConnectAsync(broker.Address, Hello("durable", expiry: 100));
        await first.SubscribeAsync("missed/#");
        await writer.PublishAllAsync([Message("missed/a", "1"), Message("missed/a", "2"), Message("missed/a", "3")]);
        await first.HearAsync();
        var unanswered = await first.NextAsync<MqttPublishPacket>();
        await first.HearAsync();
        await first.LeaveAsync();
        var brief = Message("missed/a", "expired");
        brief.MessageExpiryInterval = 5;
        await writer.PublishAllAsync([brief, Message("missed/a", "4", retain: true), Message("missed/a", "5", retain: true)]);
        broker.Clock.Move(TimeSpan.FromSeconds(6));

        await broker.AddUserAsync("thief");
        using var thief = await ConnectAsync(broker.Address, Hello("durable", "thief"));
        Assert.Equal(MqttConnectReasonCode.NotAuthorized, thief.Welcome.ReasonCode);
        using var second = await ConnectAsync(broker.Address, Hello("durable", expiry: 100));
        var again = await second.HearAsync();
        Assert.Equal((true, "2", true, unanswered.PacketIdentifier), (second.Welcome.IsSessionPresent, TextOf(again), again.Dup, again.PacketIdentifier));
        Assert.Equal(["missed/a 4", "missed/a 5"], await second.HearAsync(2));
        await second.LeaveAsync();

        await Wait.UntilAsync(async () => !(await SqlAsync("SELECT state FROM hdb_mqtt.session WHERE state LIKE '%\"durable\"%'")).Contains("isConnected"),
            "it is stored");
        broker.Clock.Move(TimeSpan.FromSeconds(101));
        using var late = await ConnectAsync(broker.Address, Hello("durable", expiry: 100));
        Assert.False(late.Welcome.IsSessionPresent);
    }

    [Fact]
    public async Task A_will_should_go_out_when_the_client_is_lost_or_replaced_unless_it_is_back_within_the_delay()
    {
        using var reader = await ConnectAsync(broker.Address);
        await reader.SubscribeAsync("will/#");
        Task<MqttProbe> TestatorAsync(string name, uint delay = 0, string topic = "will")
        {
            var hello = Hello(name, expiry: delay * 2);
            (hello.WillFlag, hello.WillTopic, hello.WillMessage, hello.WillDelayInterval) = (true, $"{topic}/{name}", [], delay);
            return ConnectAsync(broker.Address, hello);
        }

        using (var polite = await TestatorAsync("polite")) await polite.LeaveAsync();
        (await TestatorAsync("back", delay: 500)).Dispose();
        using var back = await TestatorAsync("back", delay: 500);
        using var replaced = await TestatorAsync("replaced");
        (await ConnectAsync(broker.Address, Hello("replaced"))).Dispose();
        Assert.Equal(MqttReason.SessionTakenOver, await replaced.EndAsync());
        (await TestatorAsync("lost", delay: 1)).Dispose();
        Assert.Equal(["will/replaced ", "will/lost "], await reader.HearAsync(2));
        await back.LeaveAsync();
        using var impossible = await TestatorAsync("impossible", topic: "plant/line");
        Assert.Equal(MqttConnectReasonCode.TopicNameInvalid, impossible.Welcome.ReasonCode);
    }

    [Fact]
    public async Task Wills_should_be_refused_while_others_take_their_memory()
    {
        await using var small = new MqttBroker(Activator.CreateInstance<MqttParts>() with { Limits = new() { WillBytes = 100 } });
        Presence first = new("a", "") { WillBytes = 60 }, again = new("a", "") { WillBytes = 60 }, other = new("b", "") { WillBytes = 60 };
        small.Claim(first);
        Assert.Equal(MqttReason.QuotaExceeded, Assert.Throws<MqttFault>(() => small.Claim(other)).Reason);
        Assert.Same(first, small.Claim(again));
        small.Release(first);
        small.Release(again);
        Assert.Null(small.Claim(other));
        small.Release(other);
    }

    [Fact]
    public async Task A_role_should_bound_tables_and_attributes_and_its_clients_should_end_with_their_user()
    {
        await broker.AddUserAsync("narrow", write: true, attributes: ["temp"]);
        using var admin = await ConnectAsync(broker.Address);
        await admin.PublishAsync("Sensor/role/a", """{"temp":1,"secret":"s"}""", retain: true);
        using var narrow = await ConnectAsync(broker.Address, Hello(user: "narrow"));
        Assert.Equal((int)MqttReason.NotAuthorized, await narrow.SubscribeAsync("plant/line/#"));
        await narrow.SubscribeAsync("+/role/#");
        await admin.PublishAllAsync([Message("other/role/a", "hidden"), Message("Sensor/role/b", """{"secret":"s","temp":2}"""), Message("Sensor/role/c",
            "bytes")]);
        Assert.Equal(["""Sensor/role/a {"id":"role/a","temp":1}""", """Sensor/role/b {"temp":2}""", "Sensor/role/c {}"], await narrow.HearAsync(3));
        MqttPublishPacket[] refused =
        [
            Message("Sensor/x", """{"secret":"s"}"""), Message("Sensor/new", """{"temp":1}""", retain: true), Message("Sensor/role/a", "", retain: true),
            Message("other", "1"),
        ];
        foreach (var publish in refused) Assert.Equal(MqttReason.NotAuthorized, await narrow.PublishAsync(publish));
        await narrow.PublishAsync("Sensor/role/a", """{"temp":3}""", retain: true);
        Assert.Equal("""[{"temp":3,"secret":"s"}]""", await SqlAsync("SELECT `temp`, secret FROM data.Sensor WHERE id = 'role/a'"));

        await broker.Node.CallAsync(new { operation = "drop_user", username = "narrow" });
        Assert.Equal(MqttReason.NotAuthorized, await narrow.EndAsync());
    }

    [Fact]
    public async Task A_table_that_is_exported_without_MQTT_should_be_neither_heard_nor_written()
    {
        using var client = await ConnectAsync(broker.Address);
        await broker.Node.CallAsync(new { operation = "insert", table = "Quiet", records = new[] { new { id = "hushed" } } });
        await client.SubscribeAsync("+/hushed");
        Assert.Equal(MqttReason.TopicInvalid, await client.PublishAsync(Message("Quiet/hushed", "{}", retain: true)));
        await client.PublishAsync("loud/hushed", "1");
        Assert.Equal(["loud/hushed 1"], await client.HearAsync(1));
    }

    [Fact]
    public async Task Large_CONNECTs_that_are_not_whole_should_share_a_bounded_memory()
    {
        await using var small = new MqttBroker(Activator.CreateInstance<MqttParts>() with { Limits = new(), Log = NullLogger.Instance });
        var halves = new List<(Pipe Sent, Task Served)>();
        while (halves.Count < MqttLimits.LargeConnectsBytes / 90_116) halves.Add(await BeginAsync());
        Assert.DoesNotContain(halves, half => half.Served.IsCompleted);
        Assert.True((await BeginAsync()).Served.IsCompleted);
        foreach (var half in halves) await half.Sent.Writer.CompleteAsync();
        await Task.WhenAll(halves.Select(half => half.Served));
        Assert.Equal(MqttLimits.LargeConnectsBytes, small.LargeConnects.GetStatistics()!.CurrentAvailablePermits);

        // The header announces a packet of 90,116 bytes.
        async Task<(Pipe Sent, Task Served)> BeginAsync()
        {
            var sent = new Pipe();
            await sent.Writer.WriteAsync(new byte[] { 0x10, 0x80, 0xC0, 0x05 });
            return (sent, small.ServeAsync(new DuplexPipe(sent.Reader, new Pipe().Writer), null!));
        }
    }

    [Fact]
    public async Task A_new_durable_session_should_be_refused_at_the_limit_and_the_stored_ones_should_go_on()
    {
        await using var node = new LocalNode($"{Loopback.TakePrefix()}.1", ("MQTT_NETWORK_PORT", "1883"), ("MQTT_MAXSESSIONS", "1"));
        await node.StartAgainAsync();
        using var first = await ConnectAsync(node.Address, Hello("first", expiry: 100));
        using var second = await ConnectAsync(node.Address, Hello("second", expiry: 100));
        Assert.Equal(MqttConnectReasonCode.QuotaExceeded, second.Welcome.ReasonCode);
        using var passing = await ConnectAsync(node.Address, Hello("second"));
        Assert.Equal(MqttConnectReasonCode.Success, passing.Welcome.ReasonCode);
        using var again = await ConnectAsync(node.Address, Hello("first", expiry: 100));
        Assert.True(again.Welcome.IsSessionPresent);
    }

    [Theory]
    [InlineData(null, MqttProtocolVersion.V500, 0x87)]
    [InlineData("nobody", MqttProtocolVersion.V500, 0x86)]
    [InlineData(null, MqttProtocolVersion.V311, 5)]
    [InlineData("nobody", MqttProtocolVersion.V311, 4)]
    public async Task A_client_without_a_log_in_should_be_refused_and_cut_off(string? user, MqttProtocolVersion version, int code)
    {
        using var client = await ConnectAsync(broker.Address, Hello(user: user), version);
        Assert.Equal(code, version == MqttProtocolVersion.V500 ? (int)client.Welcome.ReasonCode : (int)client.Welcome.ReturnCode);
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    [Slow]
    public async Task A_certificate_over_TLS_and_a_token_over_a_WebSocket_should_log_in()
    {
        using var certificate = (await broker.CertifyAsync("admin")).WithKey();
        MqttProbe? secure = null;
        await Wait.UntilAsync(async () =>
        {
            secure?.Dispose();
            var tls = new SslStream(await DialAsync(broker.Address, 8883));
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = broker.Address,
                LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate,
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
            });
            return (secure = await new MqttProbe(tls).GreetAsync(Hello(user: null))).Welcome.ReasonCode == MqttConnectReasonCode.Success;
        }, "the authority counts");
        using var closed = secure!;

        var tokens = await broker.Node.CallAsync(new { operation = "create_authentication_tokens", username = "admin", password = SecuredNode.Password });
        using var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("mqtt");
        socket.Options.SetRequestHeader("Authorization", $"Bearer {tokens.GetProperty("operation_token").GetString()}");
        await socket.ConnectAsync(new Uri($"ws://{broker.Address}:9926/mqtt"), TestContext.Current.CancellationToken);
        var web = await new MqttProbe(WebSocketStream.Create(socket, WebSocketMessageType.Binary)).GreetAsync(Hello("web", user: null));
        await web.SubscribeAsync("roads/#");
        await closed.PublishAsync("roads/a", "over TLS");
        Assert.Equal(["roads/a over TLS"], await web.HearAsync(1));
        (await ConnectAsync(broker.Address, Hello("web"))).Dispose();
        Assert.Equal(MqttReason.SessionTakenOver, await web.EndAsync());
    }

    [Theory]
    [InlineData("36 05 00 01 61 00 01", 0x81)]
    [InlineData("30 04 00 01 FF 00", 0x81)]
    [InlineData("30 04 00 01 0A 00", 0x81)]
    [InlineData("30 0A 00 01 61 06 03 00 03 EF BF BF", 0x81)]
    [InlineData("30 03 00 09 61", 0x81)]
    [InlineData("30 FF FF FF FF 01", 0x81)]
    [InlineData("00 00", 0x81)]
    [InlineData("D0 00", 0x82)]
    [InlineData("30 04 00 01 23 00", 0x90)]
    [InlineData("30 07 00 01 61 03 23 00 00", 0x94)]
    [InlineData("30 06 00 00 03 23 00 01", 0x82)]
    [InlineData("30 80 80 80 02", 0x95)]
    public async Task A_bad_packet_should_end_its_connection_alone_and_what_came_before_it_should_count(string hex, int reason)
    {
        using var reader = await ConnectAsync(broker.Address);
        await reader.SubscribeAsync("bad/#");
        using var client = await ConnectAsync(broker.Address);
        await client.SendAsync(Message("bad/before", "1", qos: 0));
        await client.SendAsync(Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal)));
        Assert.Equal(reason, (int)await client.EndAsync());
        Assert.Equal(["bad/before 1"], await reader.HearAsync(1));
    }

    [Fact]
    public async Task Subscriptions_and_open_publishes_should_end_at_their_limits()
    {
        using var client = await ConnectAsync(broker.Address);
        for (var count = 0; count < 8; count++) await client.SubscribeAsync($"limit/{count}");
        Assert.Equal((int)MqttReason.QuotaExceeded, await client.SubscribeAsync("limit/8"));
        await client.SendAsync(Enumerable.Range(0, MqttLimits.InFlight + 1).Select(_ => Message("unheard", "", qos: 2)));
        for (var count = 0; count < MqttLimits.InFlight; count++) await client.NextAsync<MqttPubRecPacket>();
        Assert.Equal(MqttReason.ReceiveMaximumExceeded, await client.EndAsync());
    }

    [Fact]
    public async Task A_subscriber_that_falls_behind_should_get_all_in_order_at_its_pace_and_hold_back_nobody()
    {
        const int count = 3000;
        var hello = Hello();
        hello.ReceiveMaximum = 100;
        using var slow = await ConnectAsync(broker.Address, hello);
        using var quick = await ConnectAsync(broker.Address);
        await slow.SubscribeAsync("pace/#");
        await quick.SubscribeAsync("pace/end");
        var large = new string('x', 1 << 20);
        await quick.PublishAllAsync([.. Enumerable.Range(0, count).Select(number => Message("pace/a", $"{number}")), Message("pace/end", large)]);
        Assert.Equal(large, TextOf(await quick.HearAsync()));
        await Wait.UntilAsync(async () => (await broker.Node.AdminAsync("actors")).Contains("\"in flight\":100", StringComparison.Ordinal),
            "the window is full");
        await slow.SubscribeAsync("pace/a", id: 9);
        for (var number = 0; number < count; number++)
        {
            var heard = await slow.HearAsync();
            Assert.Equal(($"{number}", null), (TextOf(heard), heard.SubscriptionIdentifiers));
        }
        Assert.Equal(large, TextOf(await slow.HearAsync()));
    }

    [Fact]
    public async Task A_wildcard_should_give_all_retained_records_also_across_a_new_connection()
    {
        var keys = Enumerable.Range(0, LongRun.Scale(2500, 1_000_000)).Select(number => $"many/{number:0000000}").ToList();
        foreach (var chunk in keys.Concat(["man", "manyother", "many0"]).Chunk(50_000))
            await broker.Node.CallAsync(new { operation = "insert", table = "Sensor", records = chunk.Select(id => new { id }) });
        List<string> heard = [];
        foreach (var count in (int[])[700, keys.Count])
        {
            using var client = await ConnectAsync(broker.Address, Hello("walker", expiry: 100));
            if (heard.Count == 0) await client.SubscribeAsync("Sensor/many/#");
            while (heard.Count < count) heard.Add((await client.HearAsync()).Topic["Sensor/".Length..]);
            await client.LeaveAsync();
        }
        Assert.Equal(keys, heard);
    }

    [Fact]
    public async Task A_subscriber_should_get_its_records_again_when_their_table_has_changed_without_the_log()
    {
        using var client = await ConnectAsync(broker.Address);
        await client.PublishAsync("Aged/unlogged/old", "old", retain: true);
        var date = DateTime.UnixEpoch.AddMilliseconds(broker.Clock.NowMs + 10_000);
        broker.Clock.Move(TimeSpan.FromSeconds(20));
        await client.PublishAsync("Aged/unlogged/new", "new", retain: true);
        await client.SubscribeAsync("Aged/unlogged/+");
        await client.HearAsync(2);
        await broker.Node.CallAsync(new { operation = "delete_records_before", database = "data", table = "Aged", date });
        Assert.Equal(["Aged/unlogged/new new"], await client.HearAsync(1));
    }

    [Fact]
    public async Task Metrics_should_count_clients_and_publishes_by_table()
    {
        using var client = await ConnectAsync(broker.Address);
        await client.SubscribeAsync("Sensor/counted");
        await client.PublishAsync("Sensor/counted", "1");
        await client.HearAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, "metrics") { Headers = { Authorization = TestNode.Basic("admin", SecuredNode.Password) } };
        using var answer = await broker.Node.Client.SendAsync(request, TestContext.Current.CancellationToken);
        var text = Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
        Assert.Matches("harper_mqtt_clients [1-9]", text);
        Assert.Matches("""harper_mqtt_published_total\{database="data",table="Sensor"\} [1-9]""", text);
        Assert.Matches("""harper_mqtt_delivered_total\{database="data",table="Sensor"\} [1-9]""", text);
    }

    private async Task<string> SqlAsync(string sql) => JsonSerializer.Serialize(await broker.Node.CallAsync(new { operation = "sql", sql }));
}
