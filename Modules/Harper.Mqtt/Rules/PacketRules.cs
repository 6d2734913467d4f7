using System.Buffers.Binary;

namespace Harper.Core.Mqtt;

/// <summary>
/// Finds where a packet ends, and checks what the codec lets pass: reserved flags, texts that are not UTF-8, repeated properties, and properties that are 0,
/// which the codec cannot tell from absent ones.
/// </summary>
internal static class PacketRules
{
    public const int Connect = 1, Publish = 3, Subscribe = 8, Unsubscribe = 10, PingRequest = 12, Disconnect = 14;

    private const int Release = 6, SessionExpiry = 0x11, SubscriptionId = 0x0B, ReceiveMaximum = 0x21, Alias = 0x23, UserProperty = 0x26, PacketSize = 0x27;
    private const int AuthenticationMethod = 0x15, AuthenticationData = 0x16;

    /// <summary>Reads the fixed header. False: it is not whole yet.</summary>
    public static bool TryMeasure(ReadOnlySpan<byte> start, out int headerBytes, out int bodyBytes)
    {
        bodyBytes = 0;
        for (headerBytes = 1; headerBytes < start.Length; headerBytes++)
        {
            bodyBytes |= (start[headerBytes] & 0x7F) << (7 * (headerBytes - 1));
            if (start[headerBytes] < 0x80) return ++headerBytes > 0;
            if (headerBytes == 4) throw MqttFault.Malformed("The length of a packet has more than four bytes");
        }
        return false;
    }

    /// <summary>Whether a packet is a publish of QoS 1 or 2 that its client sends again.</summary>
    public static bool IsRepeatedPublish(byte header) => header >> 4 == Publish && (header & 14) is 10 or 12;

    /// <returns>Whether the packet is a DISCONNECT that names a session expiry.</returns>
    /// <exception cref="MqttFault">The packet breaks the standard.</exception>
    public static bool Check(byte header, ReadOnlySpan<byte> body, bool isFive)
    {
        var (type, flags) = (header >> 4, header & 15);
        // MQTT 3.1 sets DUP on the packets that it repeats.
        var isRight = type switch
        {
            Publish => (flags & 6) != 6 && (flags & 14) != 8,
            Release or Subscribe or Unsubscribe => (isFive ? flags : flags & 7) == 2,
            _ => flags == 0,
        };
        if (!isRight) throw MqttFault.Malformed($"A packet of type {type} cannot have the flags {flags}");
        switch (type)
        {
            case Connect:
                CheckConnect(body, isFive);
                break;
            case Publish:
                if (Text(ref body).Length > MqttLimits.TopicBytes)
                    throw new MqttFault(MqttReason.TopicInvalid, $"A topic has at most {MqttLimits.TopicBytes} bytes");
                if ((flags & 6) != 0) Id(ref body);
                if (isFive && Has(Properties(ref body), SubscriptionId)) throw MqttFault.Protocol("A client's publish cannot have a subscription id");
                break;
            case Subscribe or Unsubscribe:
                CheckFilters(body, type == Subscribe, isFive);
                break;
            case Disconnect when isFive && body.Length > 1:
                body = body[1..];
                return Has(Properties(ref body), SessionExpiry);
            case PingRequest or Disconnect when body.Length > (isFive && type == Disconnect ? 1 : 0):
                throw MqttFault.Malformed($"A packet of type {type} has no body");
        }
        return false;
    }

    private static void CheckConnect(ReadOnlySpan<byte> body, bool isFive)
    {
        Text(ref body);
        var flags = Take(ref body, 4)[1];
        var hasWill = (flags & 4) != 0;
        if ((flags & 1) != 0 || (flags & 0x18) == 0x18 || (!hasWill && (flags & 0x38) != 0)) throw MqttFault.Malformed("The flags of CONNECT do not fit");
        var properties = isFive ? Properties(ref body) : 0;
        if (Has(properties, AuthenticationData) && !Has(properties, AuthenticationMethod))
            throw MqttFault.Protocol("Authentication data needs an authentication method");
        Text(ref body);
        if (hasWill)
        {
            if (isFive) Properties(ref body);
            Text(ref body);
            Binary(ref body);
        }
        if ((flags & 0x80) != 0) Text(ref body);
        if ((flags & 0x40) != 0) Binary(ref body);
        if (!body.IsEmpty) throw MqttFault.Malformed("CONNECT is longer than its fields");
    }

    private static void CheckFilters(ReadOnlySpan<byte> body, bool hasOptions, bool isFive)
    {
        Id(ref body);
        if (isFive) Properties(ref body);
        for (var count = 0; count == 0 || !body.IsEmpty; count++)
        {
            if (count == MqttLimits.FiltersInPacket) throw new MqttFault(MqttReason.PacketTooLarge, $"A packet has at most {count} filters");
            Text(ref body);
            if (hasOptions && Take(ref body, 1)[0] is var options && ((options & 3) == 3 || options >= (isFive ? 0x30 : 3)))
                throw MqttFault.Malformed("The options of a subscription have reserved values");
        }
    }

    /// <returns>A bit for each property that is there.</returns>
    private static long Properties(ref ReadOnlySpan<byte> body)
    {
        var length = Varying(ref body);
        var rest = Take(ref body, length);
        if (length > MqttLimits.PropertyBytes) throw new MqttFault(MqttReason.PacketTooLarge, $"Properties have at most {MqttLimits.PropertyBytes} bytes");
        var seen = 0L;
        while (!rest.IsEmpty)
        {
            var id = Take(ref rest, 1)[0];
            var isZero = id switch
            {
                0x01 or 0x17 or 0x19 => Take(ref rest, 1)[0] > 1 ? throw MqttFault.Protocol($"Property {id} is 0 or 1") : false,
                ReceiveMaximum or 0x22 or Alias => !Take(ref rest, 2).ContainsAnyExcept((byte)0),
                0x02 or SessionExpiry or 0x18 or PacketSize => !Take(ref rest, 4).ContainsAnyExcept((byte)0),
                SubscriptionId => Varying(ref rest) == 0,
                0x03 or AuthenticationMethod or 0x1C or 0x1F => Text(ref rest).IsEmpty,
                0x08 => Text(ref rest).ContainsAny("+#"u8) ? throw MqttFault.Protocol("A response topic has no wildcards") : false,
                0x09 or AuthenticationData => Binary(ref rest).IsEmpty,
                UserProperty => Text(ref rest).Length + Text(ref rest).Length == 0,
                _ => throw MqttFault.Malformed($"A client cannot send property {id}"),
            };
            if (isZero && id == Alias) throw new MqttFault(MqttReason.AliasInvalid, "A topic alias cannot be 0");
            if (isZero && id is ReceiveMaximum or PacketSize or SubscriptionId) throw MqttFault.Protocol($"Property {id} cannot be 0");
            if (id != UserProperty && Has(seen, id)) throw MqttFault.Protocol($"Property {id} is there twice");
            seen |= 1L << id;
        }
        return seen;
    }

    private static bool Has(long properties, int id) => (properties & (1L << id)) != 0;

    private static void Id(ref ReadOnlySpan<byte> body)
    {
        if (Take(ref body, 2) is [0, 0]) throw MqttFault.Protocol("A packet id cannot be 0");
    }

    private static int Varying(ref ReadOnlySpan<byte> body)
    {
        for (int value = 0, shift = 0; shift < 28; shift += 7)
        {
            var next = Take(ref body, 1)[0];
            value |= (next & 0x7F) << shift;
            if (next < 0x80) return value;
        }
        throw MqttFault.Malformed("A number has more than four bytes");
    }

    private static ReadOnlySpan<byte> Text(ref ReadOnlySpan<byte> body) =>
        Binary(ref body) is var text && MqttText.IsAllowed(text)
            ? text : throw MqttFault.Malformed("A text is not UTF-8, or holds a control character or a noncharacter");

    private static ReadOnlySpan<byte> Binary(ref ReadOnlySpan<byte> body)
    {
        var length = BinaryPrimitives.ReadUInt16BigEndian(Take(ref body, 2));
        return Take(ref body, length);
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> body, int count)
    {
        if (count > body.Length) throw MqttFault.Malformed("A packet is shorter than its fields");
        var taken = body[..count];
        body = body[count..];
        return taken;
    }
}
