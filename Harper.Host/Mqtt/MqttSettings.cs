using Harper.Core.Mqtt;
using Harper.Host.Configuration;
using static Harper.Core.Configuration.ConfigCatalogue;

namespace Harper.Host.Mqtt;

/// <summary>Turns the keys below <c>mqtt</c> into the limits of the broker.</summary>
internal static class MqttSettings
{
    private static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>A connection takes about half of the heap that is counted for it here.</summary>
    public static long ConnectionsOf(HarperConfig config) => Math.Min(config.Get<long>(MqttConnections), HeapBytes / (24 << 10));

    public static MqttLimits LimitsOf(HarperConfig config) => new()
    {
        Levels = HeapBytes / (4 << 10),
        WillBytes = HeapBytes / 8,
        PacketBytes = (int)config.Get<long>(MqttPacketSize),
        PacketsPerSecond = (int)config.Get<long>(MqttPacketRate),
        Subscriptions = (int)config.Get<long>(MqttSubscriptions),
        Sessions = config.Get<long>(MqttSessions),
        KeepAlive = (ushort)config.Get<long>(MqttKeepAlive),
        SessionExpiry = (uint)Math.Clamp(config.Get<TimeSpan>(MqttSessionExpiry).TotalSeconds, 1, uint.MaxValue),
    };
}
