using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>By default RocksDB counts every key comparison and step of each thread in thread-local storage, which no figure of a node uses.</summary>
internal static class PerfCounters
{
    private const int Disabled = 1;

    [ThreadStatic]
    private static bool _isDisabled;

    /// <summary>Only the first call on a thread has an effect, so code that needs the counters can enable them afterwards.</summary>
    public static void DisableOnce()
    {
        if (_isDisabled) return;
        _isDisabled = true;
        Native.Instance.rocksdb_set_perf_level(Disabled);
    }
}
