using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>
/// Lets RocksDB pause between the files that it deletes. Where the file system discards freed blocks at once, a delete holds up all syncs for some
/// milliseconds, and several in a row for much longer.
/// </summary>
internal sealed class SpacedDeletes : IDisposable
{
    /// <summary>Pausing takes a thread, so a database that is hardly written to does without.</summary>
    private const long LookEveryBytes = 4 << 20;

    private const long BytesPerSecond = 64 << 20;

    /// <summary>While more than this waits, files are deleted at once.</summary>
    private const double MostWaitingBytes = 128 << 20;

    private static readonly IntPtr Environment = Native.Instance.rocksdb_create_default_env();

    private readonly IntPtr _files = Native.Instance.rocksdb_sst_file_manager_create(Environment);
    private long _written;

    public void UseFor(DbOptions options) => Native.Instance.rocksdb_options_set_sst_file_manager(options.Handle, _files);

    public void Wrote(long bytes, string folder)
    {
        if ((_written += bytes) < LookEveryBytes) return;
        _written = 0;

        // RocksDB takes the bound as a share of all table files, which keep growing.
        var all = Math.Max(Native.Instance.rocksdb_sst_file_manager_get_total_size(_files), MostWaitingBytes / 4);
        Native.Instance.rocksdb_sst_file_manager_set_max_trash_db_ratio(_files, MostWaitingBytes / all);

        // A disk that is nearly full cannot spare the room of files that wait.
        var isTight = RocksStoreFactory.Measure(folder) is { Free: < DiskPlan.MostHeadroom };
        Native.Instance.rocksdb_sst_file_manager_set_delete_rate_bytes_per_second(_files, isTight ? 0 : BytesPerSecond);
    }

    public void Dispose() => Native.Instance.rocksdb_sst_file_manager_destroy(_files);
}
