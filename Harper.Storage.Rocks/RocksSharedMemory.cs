using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>The block cache and the write-buffer manager that all databases of a process share.</summary>
internal sealed class RocksSharedMemory : IDisposable
{
    /// <summary>
    /// At least four shards. A block that is larger than a shard is never kept, and in files of earlier versions the filter is one block of a megabyte or
    /// more. With RocksDB's own 64 shards in a small cache, each lookup in such a file would read its whole filter again.
    /// </summary>
    private const int MinShardBits = 2, MaxShardBits = 6;

    private const long ShardBytes = 64 << 20;
    private const long MaxLogCacheBytes = 8 << 20;

    private readonly Lock _lock = new();
    private readonly long _capacity, _idleCapacity;
    private IntPtr _writeBuffers;

    public RocksSharedMemory(RocksSettings settings)
    {
        var logBytes = Math.Min(MaxLogCacheBytes, settings.BlockCacheBytes / 8);
        _capacity = settings.BlockCacheBytes - logBytes;
        _idleCapacity = settings.IdleBlockCacheBytes - logBytes ?? _capacity;
        (BlockCache, LogCache) = (CreateCache(_capacity), CreateCache(logBytes));

        // 0: writers do not wait when the limit is exceeded. RocksDB flushes the largest buffer early instead.
        _writeBuffers = Native.Instance.rocksdb_write_buffer_manager_create((UIntPtr)settings.WriteBuffersBytes, 0);
    }

    public IntPtr BlockCache { get; private set; }

    public IntPtr WriteBuffers => _writeBuffers;

    /// <summary>The log and the blobs are read in bulk and seldom twice, so they must neither fill the block cache nor evict rows from it.</summary>
    public IntPtr LogCache { get; private set; }

    /// <summary>Evicts the least recently used blocks, down to the size for an idle node.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            if (BlockCache == IntPtr.Zero || _idleCapacity >= _capacity) return;
            Native.Instance.rocksdb_cache_set_capacity(BlockCache, (UIntPtr)_idleCapacity);
            Native.Instance.rocksdb_cache_set_capacity(BlockCache, (UIntPtr)_capacity);
        }
    }

    /// <summary>Gives back the references of this object. Open databases hold references of their own.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_writeBuffers == IntPtr.Zero) return;
            Native.Instance.rocksdb_write_buffer_manager_destroy(_writeBuffers);
            Native.Instance.rocksdb_cache_destroy(BlockCache);
            Native.Instance.rocksdb_cache_destroy(LogCache);
            _writeBuffers = BlockCache = LogCache = IntPtr.Zero;
        }
    }

    private static IntPtr CreateCache(long bytes)
    {
        var shardBits = Math.Clamp((int)long.Log2(bytes / ShardBytes), MinShardBits, MaxShardBits);
        var options = Native.Instance.rocksdb_lru_cache_options_create();
        Native.Instance.rocksdb_lru_cache_options_set_capacity(options, (UIntPtr)bytes);
        Native.Instance.rocksdb_lru_cache_options_set_num_shard_bits(options, shardBits);
        var cache = Native.Instance.rocksdb_cache_create_lru_opts(options);
        Native.Instance.rocksdb_lru_cache_options_destroy(options);
        return cache;
    }
}
