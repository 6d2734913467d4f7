using System.Buffers.Binary;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Mqtt;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>One publish to a client.</summary>
/// <param name="Seat">The shared subscription that gets it; null: the others do.</param>
internal readonly record struct Delivery(int Qos, bool Retain, List<uint>? SubscriptionIds, ShareSeat? Seat = null)
{
    /// <summary>The publish was made to a row that may have been hidden from the client.</summary>
    public bool HidesProperties { get; init; }
}

/// <summary>Encodes publishes for one connection, within what its client has asked for.</summary>
internal sealed class PublishWriter(PacketOutput output, MqttConnectPacket connect)
{
    private readonly int _mostAliases = Math.Min((int)connect.TopicAliasMaximum, MqttLimits.Aliases);
    private readonly long _mostBytes = connect.MaximumPacketSize == 0 ? (1 << 28) - 1 : connect.MaximumPacketSize;
    private Dictionary<string, ushort>? _aliases;

    /// <summary>Adds the publish up to its payload to the output.</summary>
    /// <param name="isWhole">The payload is the one that all subscribers share.</param>
    /// <param name="secondsLeft">Until the message expires; 0: it does not.</param>
    /// <param name="id">Where its packet id belongs.</param>
    /// <returns>False: it is longer than the client takes, and is left out as the standard demands.</returns>
    public bool TryWrite(
        Publication publication, in Delivery delivery, ReadOnlyMemory<byte> payload, bool isWhole, uint secondsLeft, bool isRepeated, out Span<byte> id)
    {
        id = default;
        var alias = _aliases?.GetValueOrDefault(publication.Topic) ?? 0;
        var isNewAlias = alias == 0 && (_aliases?.Count ?? 0) < _mostAliases;
        if (isNewAlias) alias = (ushort)((_aliases?.Count ?? 0) + 1);
        scoped ReadOnlySpan<byte> head;
        if (isWhole && !isRepeated && (!output.IsFive || (alias == 0 && secondsLeft == 0 && delivery.SubscriptionIds is null)))
        {
            head = publication.Head(output.Version, delivery.Qos, delivery.Retain, payload);
        }
        else
        {
            var packet = publication.Packet(delivery.Qos, delivery.Retain, payload, !delivery.HidesProperties);
            (packet.Dup, packet.MessageExpiryInterval, packet.SubscriptionIdentifiers) =
                (isRepeated && delivery.Qos > 0, secondsLeft, delivery.SubscriptionIds);
            (packet.TopicAlias, packet.Topic) = (alias, alias == 0 || isNewAlias ? publication.Topic : "");
            head = PacketCodec.Head(output.Version, packet);
        }
        if (head.Length + payload.Length > _mostBytes) return false;
        if (isNewAlias) (_aliases ??= [])[publication.Topic] = alias;
        var written = output.Add(head);
        PacketRules.TryMeasure(written, out var topicAt, out _);
        if (delivery.Qos > 0) id = written.Slice(topicAt + 2 + BinaryPrimitives.ReadUInt16BigEndian(written[topicAt..]), 2);
        return true;
    }
}
