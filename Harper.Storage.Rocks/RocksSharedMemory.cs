using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>The block cache and the write-buffer manager that all databases of a process share.</summary>
internal sealed class RocksSharedMemory : IDisposable
{
    /// <summary>
    /// Four shards. A block that is larger than a shard is never kept, and the filter of a file of small rows has a megabyte or more. With RocksDB's own 64
    /// shards, each lookup in such a file would read its whole filter again.
    /// </summary>
    private const int ShardBits = 2;

    private IntPtr _writeBuffers;

    public RocksSharedMemory(RocksSettings settings)
    {
        var options = Native.Instance.rocksdb_lru_cache_options_create();
        Native.Instance.rocksdb_lru_cache_options_set_capacity(options, (UIntPtr)settings.BlockCacheBytes);
        Native.Instance.rocksdb_lru_cache_options_set_num_shard_bits(options, ShardBits);
        BlockCache = Native.Instance.rocksdb_cache_create_lru_opts(options);
        Native.Instance.rocksdb_lru_cache_options_destroy(options);

        // 0: writers do not wait when the limit is exceeded. RocksDB flushes the largest buffer early instead.
        _writeBuffers = Native.Instance.rocksdb_write_buffer_manager_create((UIntPtr)settings.WriteBuffersBytes, 0);
    }

    public IntPtr BlockCache { get; private set; }

    public IntPtr WriteBuffers => _writeBuffers;

    /// <summary>Gives back the references of this object. Open databases hold references of their own.</summary>
    public void Dispose()
    {
        if (_writeBuffers == IntPtr.Zero) return;
        Native.Instance.rocksdb_write_buffer_manager_destroy(_writeBuffers);
        Native.Instance.rocksdb_cache_destroy(BlockCache);
        _writeBuffers = BlockCache = IntPtr.Zero;
    }
}
