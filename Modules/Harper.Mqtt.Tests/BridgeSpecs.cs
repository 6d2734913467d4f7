using System.Diagnostics;
using System.Net.Sockets;
using Harper.Tests.Support;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;

namespace Harper.Tests.Mqtt;

/// <summary>A real Mosquitto as a bridge to a node. That a publish did not come back shows by the next one that crosses.</summary>
[StartsProcesses]
public sealed class BridgeSpecs
{
    [Theory]
    [InlineData("""type Topic @table @export(name: "") { id: ID @primaryKey }""", "")]
    [InlineData("type yard @table @export { id: ID @primaryKey, temp: Float }", "")]
    [InlineData("type yard @table @export { id: ID @primaryKey, temp: Float }", "bridge_protocol_version mqttv50")]
    public async Task A_bridge_should_carry_each_message_once_and_keep_retained_values_alike_over_a_restart(string schema, string setting)
    {
        var prefix = Loopback.TakePrefix();
        await using var node = new LocalNode($"{prefix}.1", ("MQTT_NETWORK_PORT", "1883"));
        BrokerNode.GiveSchema(node, schema);
        await node.StartAgainAsync();

        // Published while the bridge subscribes, it could arrive both as a retained message and as a new one.
        using (var early = await ConnectAsync(node.Address)) await early.PublishAsync("yard/up", "1", retain: true);
        await using var mosquitto = new Mosquitto(node, $"{prefix}.2", setting);
        using var far = await mosquitto.ConnectAsync();
        await far.SubscribeAsync("yard/#");
        using (var near = await ConnectAsync(node.Address))
        {
            Assert.Equal(["yard/up 1"], await far.HearAsync(1));
            await near.SubscribeAsync("yard/gate");

            // A payload that breaks the schema, where there is one, holds back nothing.
            await far.PublishAsync("yard/odd", """{"temp":"hot"}""");
            await far.PublishAsync("yard/gate", "1", retain: true);
            Assert.Equal(["yard/gate 1"], await near.HearAsync(1));
            await near.PublishAsync("yard/gate", "2", retain: true);
            await near.PublishAsync("yard/up", "", retain: true);
            Assert.Equal(["""yard/odd {"temp":"hot"}""", "yard/gate 1", "yard/gate 2", "yard/up "], await far.HearAsync(4));
        }
        Assert.Equal("yard/gate 2", await RetainedAsync(await mosquitto.ConnectAsync()));

        await node.StopAsync();
        await far.PublishAsync("yard/meanwhile", "3", retain: true);
        await node.StartAgainAsync();
        using var back = await ConnectAsync(node.Address);
        await back.SubscribeAsync("yard/meanwhile");
        await back.HearAsync();

        // The bridge hands in its retained values when it has connected, so this message comes after them.
        await back.SubscribeAsync("yard/last");
        await far.PublishAsync("yard/last", "");
        while ((await back.HearAsync()).Topic != "yard/last") continue;
        Assert.Equal("yard/gate 2", await RetainedAsync(await ConnectAsync(node.Address)));
        Assert.Equal("yard/gate 2", await RetainedAsync(await mosquitto.ConnectAsync()));

        static async Task<string> RetainedAsync(MqttProbe late)
        {
            using var closed = late;
            await late.SubscribeAsync("yard/gate");
            return (await late.HearAsync(1))[0];
        }
    }

    private sealed class Mosquitto : IAsyncDisposable
    {
        private readonly string _address;
        private readonly Process _process;

        /// <summary>Only the pause before the bridge dials again differs from the defaults.</summary>
        public Mosquitto(TestNode node, string address, string setting)
        {
            var file = Path.Combine(node.Root, "mosquitto.conf");
            File.WriteAllText(file, $"""
                listener 1883 {address}
                allow_anonymous true
                log_dest none
                connection harper
                address {node.Address}:1883
                remote_username admin
                remote_password {SecuredNode.Password}
                topic yard/# both 1
                restart_timeout 1
                {setting}

                """);
            (_address, _process) = (address, Processes.Start(File.Exists("/usr/sbin/mosquitto") ? "/usr/sbin/mosquitto" : "mosquitto", "-c", file));
        }

        public async Task<MqttProbe> ConnectAsync()
        {
            MqttProbe? probe = null;
            await Wait.UntilAsync(async () =>
            {
                try
                {
                    var hello = new MqttConnectPacket { ClientId = $"{Guid.NewGuid():N}", CleanSession = true };
                    probe = await MqttProbe.ConnectAsync(_address, hello, MqttProtocolVersion.V311);
                }
                catch (SocketException)
                {
                    Assert.False(_process.HasExited, "Mosquitto has ended");
                }
                return probe is not null;
            }, "Mosquitto listens");
            return probe!;
        }

        public async ValueTask DisposeAsync()
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
    }
}
