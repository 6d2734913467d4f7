using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>The memory that all databases of a process share, so that a thousand databases take no more than one.</summary>
public sealed record RocksSettings
{
    public static readonly RocksSettings Default = new();

    public long BlockCacheBytes { get; init; } = 32L << 20;

    /// <summary>All write buffers of all databases together.</summary>
    public long WriteBuffersBytes { get; init; } = 48L << 20;

    /// <summary>One write buffer of one family.</summary>
    public long WriteBufferBytes { get; init; } = 8L << 20;

    /// <summary>LZ4 on all levels: half the bytes for little CPU.</summary>
    public bool Compression { get; init; } = true;

    /// <summary>What the block cache shrinks to when the node becomes idle; null: it keeps its content.</summary>
    internal long? IdleBlockCacheBytes { get; init; }

    /// <summary>For each database.</summary>
    internal int MaxOpenFiles { get; init; } = 512;

    /// <summary>For all databases together.</summary>
    internal int CompactionThreads { get; init; } = 2;

    /// <summary>False during a repair, when a compaction would fail on damaged files or remove those that the repair needs.</summary>
    internal bool CompactsAutomatically { get; init; } = true;

    /// <summary>The host gives that of its system.</summary>
    internal IStorePlatform Platform { get; init; } = AnyPlatform.Instance;
}
