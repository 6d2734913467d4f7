using System.Net.Sockets;
using System.Text;
using Harper.Actors.Mqtt;
using Harper.Core.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Xunit;

namespace Harper.Tests.Mqtt;

/// <summary>A client of MQTT that sends and reads single packets, and does nothing by itself.</summary>
internal sealed class MqttProbe(Stream stream, MqttProtocolVersion version = MqttProtocolVersion.V500) : IDisposable
{
    private readonly BufferedStream _input = new(stream, 16 << 10);
    private readonly Queue<MqttPublishPacket> _early = new();
    private ushort _lastId;

    public MqttConnAckPacket Welcome { get; private set; } = null!;

    public static async Task<NetworkStream> DialAsync(string address, int port = 1883)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public static async Task<MqttProbe> ConnectAsync(string address, MqttConnectPacket? hello = null, MqttProtocolVersion version = MqttProtocolVersion.V500) =>
        await new MqttProbe(await DialAsync(address), version).GreetAsync(hello ?? Hello());

    /// <param name="expiry">Not 0: the session is durable, and goes on if there is one.</param>
    public static MqttConnectPacket Hello(string client = "", string? user = "admin", uint expiry = 0) => new()
    {
        ClientId = client,
        Username = user,
        Password = user is null ? null : Encoding.UTF8.GetBytes(SecuredNode.Password),
        CleanSession = expiry == 0,
        SessionExpiryInterval = expiry,
        RequestProblemInformation = true,
    };

    public static MqttPublishPacket Message(string topic, string payload, int qos = 1, bool retain = false) =>
        new() { Topic = topic, PayloadSegment = Encoding.UTF8.GetBytes(payload), QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos, Retain = retain };

    public static string TextOf(MqttPublishPacket packet) => Encoding.UTF8.GetString(packet.Payload);

    public async Task<MqttProbe> GreetAsync(MqttConnectPacket hello)
    {
        await SendAsync(hello);
        Welcome = await NextAsync<MqttConnAckPacket>();
        return this;
    }

    public Task SendAsync(params IEnumerable<MqttPacket> packets)
    {
        var bytes = new MemoryStream();
        var formatter = new MqttPacketFormatterAdapter(version, new MqttBufferWriter(256, 1 << 16));
        foreach (var packet in packets)
        {
            if (packet is MqttPublishPacket { QualityOfServiceLevel: > 0, PacketIdentifier: 0 } publish) publish.PacketIdentifier = NextId();
            bytes.Write(formatter.Encode(packet).Join());
        }
        return SendAsync(bytes.ToArray());
    }

    public async Task SendAsync(byte[] bytes) => await stream.WriteAsync(bytes);

    /// <summary>Null: the node has closed the connection.</summary>
    public async Task<MqttPacket?> ReadAsync()
    {
        using var late = new CancellationTokenSource(Wait.Deadline);
        try
        {
            var (start, length, bodyBytes) = (new byte[5], 0, 0);
            while (!PacketRules.TryMeasure(start.AsSpan(0, length), out _, out bodyBytes))
                await _input.ReadExactlyAsync(start.AsMemory(length++, 1), late.Token);
            var body = new byte[bodyBytes];
            await _input.ReadExactlyAsync(body, late.Token);
            return PacketCodec.Decode(version, start[0], body);
        }
        catch (IOException)
        {
            return null;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException("No packet came.");
        }
    }

    /// <summary>The next packet that is no publish, unless one is asked for.</summary>
    public async Task<T> NextAsync<T>()
        where T : MqttPacket
    {
        if (typeof(T) == typeof(MqttPublishPacket) && _early.TryDequeue(out var early)) return (T)(MqttPacket)early;
        while (true)
        {
            var packet = await ReadAsync();
            if (packet is T wanted) return wanted;
            if (packet is not MqttPublishPacket publish)
                throw new InvalidOperationException($"Instead of a {typeof(T).Name} came: {packet?.ToString() ?? "the end"}");
            _early.Enqueue(publish);
        }
    }

    public async Task<MqttReason> PublishAsync(MqttPublishPacket packet)
    {
        await SendAsync(packet);
        return (MqttReason)(await NextAsync<MqttPubAckPacket>()).ReasonCode;
    }

    public async Task PublishAsync(string topic, string payload, bool retain = false) =>
        Assert.Equal(MqttReason.Success, await PublishAsync(Message(topic, payload, retain: retain)));

    /// <summary>Publishes many, a few hundred at a time.</summary>
    public async Task PublishAllAsync(IEnumerable<MqttPublishPacket> packets)
    {
        foreach (var chunk in packets.Chunk(500))
        {
            await SendAsync(chunk);
            foreach (var _ in chunk) Assert.Equal(MqttPubAckReasonCode.Success, (await NextAsync<MqttPubAckPacket>()).ReasonCode);
        }
    }

    /// <returns>The QoS that is granted, or the reason.</returns>
    public async Task<int> SubscribeAsync(string filter, int qos = 1, Action<MqttTopicFilter>? options = null, uint id = 0)
    {
        var asked = new MqttTopicFilter { Topic = filter, QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos };
        options?.Invoke(asked);
        await SendAsync(new MqttSubscribePacket { PacketIdentifier = NextId(), TopicFilters = [asked], SubscriptionIdentifier = id });
        return (int)(await NextAsync<MqttSubAckPacket>()).ReasonCodes[0];
    }

    /// <summary>The next publish, acknowledged if its QoS is 1.</summary>
    public async Task<MqttPublishPacket> HearAsync()
    {
        var packet = await NextAsync<MqttPublishPacket>();
        if (packet.QualityOfServiceLevel == MqttQualityOfServiceLevel.AtLeastOnce)
            await SendAsync(new MqttPubAckPacket { PacketIdentifier = packet.PacketIdentifier });
        return packet;
    }

    /// <summary>The next publishes, each as its topic and its payload.</summary>
    public async Task<List<string>> HearAsync(int count)
    {
        List<string> heard = [];
        while (heard.Count < count && await HearAsync() is var packet) heard.Add($"{packet.Topic} {TextOf(packet)}");
        return heard;
    }

    public async Task<MqttReason> EndAsync() => (MqttReason)(await NextAsync<MqttDisconnectPacket>()).ReasonCode;

    /// <summary>Says goodbye, and waits until the node has closed the connection.</summary>
    public async Task LeaveAsync()
    {
        await SendAsync(new MqttDisconnectPacket());
        while (await ReadAsync() is not null) continue;
    }

    public void Dispose() => _input.Dispose();

    private ushort NextId() => _lastId = (ushort)((_lastId % ushort.MaxValue) + 1);
}
