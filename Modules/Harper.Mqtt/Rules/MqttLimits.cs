namespace Harper.Core.Mqtt;

/// <summary>The bounds of a broker. The properties are set from the configuration.</summary>
internal sealed record MqttLimits
{
    /// <summary>Publishes of QoS 1 and 2 that may be under way on one connection, in each direction.</summary>
    public const int InFlight = 1024;

    public const int Aliases = 64;

    public const int ClientIdBytes = 256;

    /// <summary>Bounds the depth of the tree of filters, which is walked by recursion.</summary>
    public const int FilterLevels = 64;

    /// <summary>Of a topic and of a filter: room for the longest path and the longest key.</summary>
    public const int TopicBytes = 4096;

    public const int FiltersInPacket = 1000;

    public const int PropertyBytes = 128 << 10;

    /// <summary>Room for a will of the 65,535 bytes that MQTT allows. Nobody has logged in when this packet is read.</summary>
    public const int ConnectBytes = 96 << 10;

    /// <summary>A CONNECT up to this size fits into the memory that each connection has. Larger ones share <see cref="LargeConnectsBytes"/>.</summary>
    public const int SmallConnectBytes = 8 << 10;

    public const int LargeConnectsBytes = 16 << 20;

    /// <summary>The stored sessions of the whole cluster, from which on a client gets no new durable one.</summary>
    public long Sessions { get; init; } = 1_000_000;

    public int PacketBytes { get; init; } = 16 << 20;

    public int Subscriptions { get; init; } = 1000;

    /// <summary>The levels of all filters of a node together, since each takes memory. A long level counts once for every 256 characters.</summary>
    public long Levels { get; init; } = long.MaxValue;

    /// <summary>The memory of all wills of a node. A will with a delay outlives its connection, so the limit of connections does not bound them.</summary>
    public long WillBytes { get; init; } = long.MaxValue;

    public int PacketsPerSecond { get; init; } = 100_000;

    /// <summary>In seconds; 0: the client decides.</summary>
    public ushort KeepAlive { get; init; }

    /// <summary>In seconds.</summary>
    public uint SessionExpiry { get; init; } = 30 * 86_400;
}
