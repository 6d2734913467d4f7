using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Tells another broker from an ordinary client.</summary>
internal static class Bridges
{
    /// <summary>Before MQTT 5 a bridge sets the highest bit of the protocol level. With MQTT 5 only its will shows what it is.</summary>
    public static bool IsOne(MqttConnectPacket connect) => connect.TryPrivate || (connect.WillFlag && IsNotice(connect.WillTopic));

    /// <summary>Whether it is the topic on which a bridge says that it is connected. The bridge must work also where that cannot be stored.</summary>
    public static bool IsNotice(string topic) =>
        topic.StartsWith("$SYS/broker/connection/", StringComparison.Ordinal) && topic.EndsWith("/state", StringComparison.Ordinal);
}
