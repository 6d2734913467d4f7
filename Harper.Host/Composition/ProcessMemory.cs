using Harper.Actors.Platforms;
using Harper.Core.Configuration;
using Harper.Core.Memory;
using Harper.Host.Configuration;
using Harper.Storage.Rocks;

namespace Harper.Host.Composition;

/// <summary>The memory that this process may use, as the runtime finds it at the start: the limit of the process, of its container or of the machine.</summary>
internal static class ProcessMemory
{
    /// <summary>The runtime reports a high memory load when nine tenths of the memory are used.</summary>
    private const int HighLoadTenths = 9;

    public static MemoryPlan Plan { get; } = Measure(GC.GetGCMemoryInfo());

    public static RocksSettings Stores(ConfigValues values)
    {
        var usual = RocksSettings.Default;
        var cache = Given(ConfigCatalogue.BlockCacheSize, ConfigCatalogue.MinCacheBytes);
        var buffers = Given(ConfigCatalogue.WriteBuffersSize, ConfigCatalogue.MinCacheBytes) ?? Plan.CacheOf(usual.WriteBuffersBytes);
        return new RocksSettings
        {
            BlockCacheBytes = cache ?? Plan.BlockCacheOf(usual.BlockCacheBytes),
            IdleBlockCacheBytes = cache ?? Plan.CacheOf(usual.BlockCacheBytes),
            WriteBuffersBytes = buffers,
            WriteBufferBytes = Math.Clamp(buffers / 6, usual.WriteBufferBytes, 8 * usual.WriteBufferBytes),
            MaxOpenFiles = (int)(Given(ConfigCatalogue.MaxOpenFiles) ?? Plan.OpenFiles(Platform.Current.OpenFileLimit)),
            CompactionThreads = (int)(Given(ConfigCatalogue.CompactionThreads) ?? Plan.CompactionThreads(Environment.ProcessorCount)),
            Platform = Platform.Current,
        };

        long? Given(ConfigKey key, long least = 1) => values.Get<long?>(key) is { } value && value >= least ? value : null;
    }

    private static MemoryPlan Measure(GCMemoryInfo memory) =>
        new(memory.TotalAvailableMemoryBytes, Math.Max(memory.TotalAvailableMemoryBytes, memory.HighMemoryLoadThresholdBytes / HighLoadTenths * 10));
}
