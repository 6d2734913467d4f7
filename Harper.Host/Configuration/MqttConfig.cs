using Harper.Core.Mqtt;
using static Harper.Core.Configuration.ConfigCatalogue;

namespace Harper.Host.Configuration;

/// <summary>Where MQTT listens.</summary>
internal sealed record MqttConfig(ListenAddress? Port, ListenAddress? SecurePort, ClientCertificateConfig? Mtls)
{
    private static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static MqttConfig Read(ConfigValues values, ListenAddress? port, ListenAddress? securePort, List<string> errors, List<string> warnings)
    {
        var (requiresLogIn, hasRole) = (values.Get<bool>(MqttRequiresLogIn), values.Get<string>(MqttAnonymousRole) is { Length: > 0 });
        if (!requiresLogIn && !hasRole)
            warnings.Add($"MQTT lets clients in without credentials, but they have no rights: name a role in {MqttAnonymousRole.Path}");
        if (requiresLogIn && hasRole) warnings.Add($"{MqttAnonymousRole.Path} has no effect while {MqttRequiresLogIn.Path} is true");
        return new(port, securePort, MtlsSection.OfClients(values, MqttMtls, securePort is not null, errors, warnings));
    }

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
