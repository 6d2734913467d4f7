using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Harper.Bench.Systems;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Bench.Mqtt;

/// <summary>A client of MQTT 3.1.1 that costs little. It answers all that one read has brought with one write.</summary>
internal sealed class MqttLoadClient(int bufferBytes) : IDisposable
{
    private const int ConnAck = 2, Publish = 3, PubAck = 4, SubAck = 9, UnderWay = 16;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly MqttPacketFormatterAdapter _formatter = new(MqttProtocolVersion.V311, new MqttBufferWriter(64, 1024));
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly byte[] _input = new byte[bufferBytes];
    private readonly int[] _came = new int[16];
    private int _filled;

    /// <param name="filter">What it subscribes to, with QoS 1; null: nothing.</param>
    public static async Task<MqttLoadClient> ConnectAsync(IPEndPoint broker, string? filter, int bufferBytes = 64 << 10, string secret = BenchNode.Password)
    {
        var client = new MqttLoadClient(bufferBytes);
        await client._socket.ConnectAsync(broker);
        var password = Encoding.UTF8.GetBytes(secret);
        client.Add(new MqttConnectPacket { ClientId = $"{Guid.NewGuid():N}", Username = BenchNode.User, Password = password, CleanSession = true });
        await client.UntilAsync(ConnAck, 1);
        if (filter is null) return client;
        var wanted = new MqttTopicFilter { Topic = filter, QualityOfServiceLevel = MqttQualityOfServiceLevel.AtLeastOnce };
        client.Add(new MqttSubscribePacket { PacketIdentifier = 1, TopicFilters = [wanted] });
        await client.UntilAsync(SubAck, 1);
        return client;
    }

    /// <summary>Publishes about 100 bytes with QoS 1, to a hundred topics in turn.</summary>
    public async Task PublishAsync(string below, int count, bool retain)
    {
        var (payload, first) = (Encoding.UTF8.GetBytes($$"""{"temp":21.5,"text":"{{new string('x', 77)}}"}"""), _came[PubAck]);
        for (var sent = 0; sent < count; await ExchangeAsync())
        {
            for (; sent < count && sent - (_came[PubAck] - first) < UnderWay; sent++)
            {
                Add(new MqttPublishPacket
                {
                    Topic = $"{below}/{sent % 100}",
                    PayloadSegment = payload,
                    Retain = retain,
                    PacketIdentifier = (ushort)((sent % ushort.MaxValue) + 1),
                    QualityOfServiceLevel = MqttQualityOfServiceLevel.AtLeastOnce,
                });
            }
        }
        await UntilAsync(PubAck, first + count);
    }

    /// <summary>Reads until so many publishes have come since the client connected.</summary>
    public Task HearAsync(int total) => UntilAsync(Publish, total);

    public void Dispose() => _socket.Dispose();

    private void Add(MqttPacket packet) => _output.Write(_formatter.Encode(packet).Join());

    private async Task UntilAsync(int type, int count)
    {
        while (_came[type] < count) await ExchangeAsync();
        await FlushAsync();
    }

    private async ValueTask FlushAsync()
    {
        if (_output.WrittenCount > 0) await _socket.SendAsync(_output.WrittenMemory);
        _output.ResetWrittenCount();
    }

    private async ValueTask ExchangeAsync()
    {
        await FlushAsync();
        _filled += await _socket.ReceiveAsync(_input.AsMemory(_filled)) is > 0 and var read ? read : throw new BenchFailure("the broker closed a connection");
        var at = 0;

        // No packet here is longer than two bytes of length can say.
        while (_filled - at >= 3)
        {
            var (type, isLong) = (_input[at] >> 4, _input[at + 1] >= 0x80);
            var body = at + (isLong ? 3 : 2);
            var end = body + (isLong ? (_input[at + 1] & 0x7F) | (_input[at + 2] << 7) : _input[at + 1]);
            if (end > _filled) break;
            if ((type == ConnAck && _input[end - 1] != 0) || (type == SubAck && _input[end - 1] >= 0x80)) throw new BenchFailure("the broker refused a client");
            if (type == Publish && (_input[at] & 6) != 0 && body + 2 + _input[body + 1] is var id)
                _output.Write([(byte)0x40, (byte)2, _input[id], _input[id + 1]]);
            _came[type]++;
            at = end;
        }
        _input.AsSpan(at, _filled -= at).CopyTo(_input);
    }
}
