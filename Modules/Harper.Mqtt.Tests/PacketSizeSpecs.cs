using Harper.Core.Mqtt;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>The broker sends nothing larger than the Maximum Packet Size that a client announces.</summary>
public sealed class PacketSizeSpecs(BrokerNode broker) : IClassFixture<BrokerNode>
{
    [Fact]
    public async Task A_limit_below_the_CONNACK_should_refuse_the_connection_and_leave_the_existing_session()
    {
        using var existing = await ConnectWithLimitAsync("tiny", 0);
        using var refused = await ConnectWithLimitAsync("tiny", 8);

        Assert.Equal(MqttConnectReasonCode.PacketTooLarge, refused.Welcome.ReasonCode);
        Assert.Null(refused.Welcome.ReasonString);
        Assert.Equal(1, await existing.SubscribeAsync("Sensor/tiny"));
    }

    [Fact]
    public async Task A_subscription_whose_acknowledgement_cannot_fit_should_end_the_connection()
    {
        using var client = await ConnectWithLimitAsync("small", 40);
        Assert.Equal(1, await client.SubscribeAsync("Sensor/small"));

        var filters = Enumerable.Range(0, 40).Select(number => new MqttTopicFilter { Topic = $"Sensor/{number}" });
        await client.SendAsync(new MqttSubscribePacket { PacketIdentifier = 9, TopicFilters = [.. filters] });

        Assert.Equal(MqttReason.PacketTooLarge, await client.EndAsync());
    }

    private Task<MqttProbe> ConnectWithLimitAsync(string client, uint bytes)
    {
        var hello = Hello(client);
        hello.MaximumPacketSize = bytes;
        return ConnectAsync(broker.Address, hello);
    }
}
