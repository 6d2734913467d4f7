using Harper.Core.Mqtt;
using MQTTnet.Adapter;
using MQTTnet.Formatter;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt;

/// <summary>MQTTnet's codec. Each thread has its buffers, so that an idle connection has none.</summary>
internal static class PacketCodec
{
    private const int KeptBytes = 16 << 10;

    [ThreadStatic]
    private static MqttPacketFormatterAdapter?[]? _formatters;

    /// <exception cref="MqttFault">The packet is no CONNECT of a known version.</exception>
    public static MqttProtocolVersion VersionOf(byte header, ReadOnlySpan<byte> body) => (header >> 4 == PacketRules.Connect ? body : []) switch
    {
        [0, 4, (byte)'M', (byte)'Q', (byte)'T', (byte)'T', 5, ..] => MqttProtocolVersion.V500,
        // A bridge of Mosquitto sets the highest bit of the level, which the CONNECT keeps as TryPrivate.
        [0, 4, (byte)'M', (byte)'Q', (byte)'T', (byte)'T', 4 or 0x84, ..] => MqttProtocolVersion.V311,
        [0, 6, (byte)'M', (byte)'Q', (byte)'I', (byte)'s', (byte)'d', (byte)'p', 3 or 0x83, ..] => MqttProtocolVersion.V310,
        [0, _, (byte)'M', (byte)'Q', ..] => throw new MqttFault(MqttReason.UnsupportedVersion, "This node speaks MQTT 3.1, 3.1.1 and 5"),
        _ => throw MqttFault.Protocol("The first packet must be a CONNECT of MQTT"),
    };

    /// <summary>The packet has its own copy of all bytes.</summary>
    /// <exception cref="MqttFault">The bytes are no packet.</exception>
    public static MqttPacket Decode(MqttProtocolVersion version, byte header, ArraySegment<byte> body)
    {
        try
        {
            return Of(version).Decode(new ReceivedMqttPacket(header, body, body.Count + 2)) ?? throw MqttFault.Malformed("The packet has no type");
        }
        catch (Exception failure) when (failure is not (MqttFault or OutOfMemoryException))
        {
            throw MqttFault.Malformed(failure.Message);
        }
    }

    /// <summary>The packet up to its payload, valid until this thread encodes the next.</summary>
    public static ReadOnlySpan<byte> Head(MqttProtocolVersion version, MqttPacket packet)
    {
        var formatter = Of(version);
        formatter.Cleanup();
        return formatter.Encode(packet).Packet;
    }

    /// <summary>A publish in the form in which it is stored: a packet of MQTT 5.</summary>
    /// <param name="onceId">The id under which a publish of QoS 2 came. It is stored in the place of an alias, which nobody is sent.</param>
    public static byte[] Store(MqttPublishPacket packet, ushort onceId = 0)
    {
        packet.TopicAlias = onceId;
        packet.PacketIdentifier = packet.QualityOfServiceLevel == 0 ? default : (ushort)1;
        return Of(MqttProtocolVersion.V500).Encode(packet).ToArray();
    }

    /// <summary>0: it was stored without one.</summary>
    public static ushort OnceIdOf(MqttPublishPacket stored) => stored.TopicAlias;

    /// <summary>Null: the bytes are none that <see cref="Store"/> gave.</summary>
    public static MqttPublishPacket? Load(ReadOnlySpan<byte> stored)
    {
        try
        {
            return PacketRules.TryMeasure(stored, out var header, out _)
                ? Decode(MqttProtocolVersion.V500, stored[0], stored[header..].ToArray()) as MqttPublishPacket : null;
        }
        catch (MqttFault)
        {
            return null;
        }
    }

    /// <summary>A publish with the QoS and those properties of another that travel from its publisher to the subscribers.</summary>
    public static MqttPublishPacket Forwarded(MqttPublishPacket? from, string topic) => from is null ? new() { Topic = topic } : new()
    {
        Topic = topic,
        QualityOfServiceLevel = from.QualityOfServiceLevel,
        ContentType = from.ContentType,
        CorrelationData = from.CorrelationData,
        MessageExpiryInterval = from.MessageExpiryInterval,
        PayloadFormatIndicator = from.PayloadFormatIndicator,
        ResponseTopic = from.ResponseTopic,
        UserProperties = from.UserProperties,
    };

    private static MqttPacketFormatterAdapter Of(MqttProtocolVersion version) =>
        (_formatters ??= new MqttPacketFormatterAdapter?[6])[(int)version] ??= new(version, new MqttBufferWriter(512, KeptBytes));
}
