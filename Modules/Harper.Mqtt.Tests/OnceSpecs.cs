using System.Text.Json;
using Harper.Tests.Support;
using MQTTnet.Packets;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>A publisher of QoS 2 that finds an earlier state of its session, as after a kill or at a node that lags.</summary>
[Slow]
public sealed class OnceSpecs(BrokerClusterSpecs.Pair pair) : IClassFixture<BrokerClusterSpecs.Pair>
{
    [Theory]
    [InlineData("once", false, false)]
    [InlineData("once", true, false)]
    [InlineData("once", false, true)]
    [InlineData("Decided", true, false)]
    public async Task A_publish_that_was_stored_after_the_last_state_of_its_session_should_not_be_stored_again(string path, bool retain, bool moves)
    {
        var (name, next) = ($"stored-{path}-{retain}-{moves}", moves ? pair.B : pair.A);
        using var reader = await ConnectAsync(next.Address);
        await reader.SubscribeAsync($"{path}/{name}");
        using var writer = await ConnectAsync(pair.A.Address, Hello(name, expiry: 100));
        await SendAsync(writer, $"{path}/{name}", "1", retain: retain);
        Assert.Equal("1", TextOf(await reader.HearAsync()));
        await RewindAsync(writer, name, next, state => !state.Contains("\"received\":[7]", StringComparison.Ordinal));

        using var again = await ConnectAsync(next.Address, Hello(name, expiry: 100));
        await SendAsync(again, $"{path}/{name}", "1", isDup: true, retain: retain);
        await again.PublishAsync($"{path}/{name}", "2", retain);
        Assert.Equal("2", TextOf(await reader.HearAsync()));
    }

    [Theory]
    [InlineData("other", true)]
    [InlineData("same", false)]
    [InlineData("same", false, true)]
    public async Task A_node_that_has_missed_a_release_should_not_take_the_next_publish_under_that_id_for_a_repeat(
        string payload, bool isDup, bool connectsTwice = false)
    {
        var name = $"released-{payload}-{connectsTwice}";
        using var reader = await ConnectAsync(pair.B.Address);
        await reader.SubscribeAsync(name);
        using var writer = await ConnectAsync(pair.A.Address, Hello(name, expiry: 100));
        await SendAsync(writer, name, "same");
        await reader.HearAsync();
        await writer.SubscribeAsync("unheard");
        await writer.SendAsync(new MqttPubRelPacket { PacketIdentifier = 7 });
        await writer.NextAsync<MqttPubCompPacket>();
        await RewindAsync(writer, name, pair.B, state => state.Contains("\"received\":[7]", StringComparison.Ordinal));

        using var first = connectsTwice ? await ConnectAsync(pair.B.Address, Hello(name, expiry: 100)) : null;
        using var moved = await ConnectAsync(pair.B.Address, Hello(name, expiry: 100));
        await SendAsync(moved, name, payload, isDup);
        await moved.PublishAsync(name, "end");
        Assert.Equal(payload, TextOf(await reader.HearAsync()));
    }

    [Fact]
    [RaisesAlarm("may be stored twice, or were dropped as repeats")]
    public async Task An_equal_publish_that_is_dropped_by_a_node_that_has_missed_the_release_should_raise_an_alarm()
    {
        using var writer = await ConnectAsync(pair.A.Address, Hello("doubted", expiry: 100));
        await SendAsync(writer, "doubted", "same");
        await writer.SubscribeAsync("unheard");
        await writer.SendAsync(new MqttPubRelPacket { PacketIdentifier = 7 });
        await writer.NextAsync<MqttPubCompPacket>();
        await RewindAsync(writer, "doubted", pair.B, state => state.Contains("\"received\":[7]", StringComparison.Ordinal));

        using var moved = await ConnectAsync(pair.B.Address, Hello("doubted", expiry: 100));
        await SendAsync(moved, "doubted", "same", isDup: true);

        var alarms = (await pair.B.CallAsync(new { operation = "cluster_status" })).GetProperty("alarms").EnumerateArray();
        Assert.Contains(alarms, alarm => alarm.GetString()!.EndsWith("The last came from 'doubted'.", StringComparison.Ordinal));
    }

    [Fact]
    public void The_alarm_about_publishes_in_doubt_should_count_them_and_end_an_hour_after_the_last()
    {
        var losses = new Harper.Core.Mqtt.MqttLosses().Doubted("a", 1000).Doubted("b", 2000);
        Assert.StartsWith("2 publishes of QoS 2", Assert.Single(losses.Alarms(3_601_000)), StringComparison.Ordinal);
        Assert.Empty(losses.Alarms(3_602_000));
    }

    [Fact]
    public void A_node_that_may_have_missed_a_release_should_take_no_publish_to_a_strict_table_for_a_repeat()
    {
        var state = new Harper.Core.Mqtt.SessionState { Received = [7] };
        Assert.True(state.IsRepeatedBy(7, mark: 0, isDup: true, isCutOff: false));
        Assert.False((state with { MayBeOutdated = true }).IsRepeatedBy(7, mark: 0, isDup: true, isCutOff: false));
    }

    [Fact]
    public void A_node_that_is_cut_off_should_take_only_a_publish_with_DUP_for_a_repeat()
    {
        var state = new Harper.Core.Mqtt.SessionState { Received = [7] };
        Assert.True(state.IsRepeatedBy(7, mark: 0, isDup: true, isCutOff: true));
        Assert.False(state.IsRepeatedBy(7, mark: 0, isDup: false, isCutOff: true));
    }

    [Fact]
    public async Task A_publish_that_was_announced_and_never_stored_should_be_stored_when_it_comes_again()
    {
        using var reader = await ConnectAsync(pair.A.Address);
        await reader.SubscribeAsync("Kept/announced");
        using var writer = await ConnectAsync(pair.A.Address, Hello("announced", expiry: 100));

        // The log has an earlier publish under the id, and the schema keeps the announced one out of it.
        await SendAsync(writer, "Kept/announced", """{"text":"a"}""");
        await writer.SendAsync(new MqttPubRelPacket { PacketIdentifier = 7 });
        await writer.NextAsync<MqttPubCompPacket>();
        await SendAsync(writer, "Kept/announced", """{"text":[1]}""");
        await RewindAsync(writer, "announced", pair.A, state => state.Contains("\"ids\":[7]", StringComparison.Ordinal));

        using var again = await ConnectAsync(pair.A.Address, Hello("announced", expiry: 100));
        var repeat = await SendAsync(again, "Kept/announced", """{"text":[1]}""", isDup: true);
        Assert.Equal(MQTTnet.Protocol.MqttPubRecReasonCode.PayloadFormatInvalid, repeat.ReasonCode);
    }

    private static async Task<MqttPubRecPacket> SendAsync(MqttProbe client, string topic, string payload, bool isDup = false, bool retain = false)
    {
        var publish = Message(topic, payload, qos: 2, retain);
        (publish.PacketIdentifier, publish.Dup) = (7, isDup);
        await client.SendAsync(publish);
        return await client.NextAsync<MqttPubRecPacket>();
    }

    /// <summary>Ends a connection to the first node, and gives a node the last state of its session that passes a test.</summary>
    private async Task RewindAsync(MqttProbe client, string name, TestNode node, Func<string, bool> takes)
    {
        await client.LeaveAsync();
        var left = new { operation = "sql", sql = $"SELECT id FROM hdb_mqtt.session WHERE state LIKE '%\"{name}\"%leftAt%'" };
        await Wait.UntilAsync(async () => (await node.CallAsync(left)).GetArrayLength() > 0, "the session is stored");
        var log = await pair.A.CallAsync(new { operation = "read_audit_log", database = "hdb_mqtt", table = "session" });
        var row = log.EnumerateArray().SelectMany(entry => entry.TryGetProperty("records", out var records) ? records.EnumerateArray() : [])
            .Last(record => StateOf(record) is var state && state.Contains($"\"client\":\"{name}\"", StringComparison.Ordinal)
                && state.Contains("isConnected", StringComparison.Ordinal) && takes(state));
        await node.CallAsync(new { operation = "upsert", database = "hdb_mqtt", table = "session", records = new[] { row } });

        static string StateOf(JsonElement record) =>
            record.ValueKind == JsonValueKind.Object && record.TryGetProperty("state", out var state) ? state.GetString()! : "";
    }
}
