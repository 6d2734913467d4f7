using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>The RocksDB options for databases, and for each family according to its use.</summary>
internal static class RocksOptions
{
    /// <summary>The longest write-ahead log. A start after a kill replays it, and must not take long.</summary>
    private const ulong MaxWalBytes = 64 << 20;

    private const int ArenaBlockBytes = 64 << 10;

    private static readonly string[] FamilyNames = ["rows", "index", "log", "meta", "quarantine", "blobs"];

    public static DbOptions ForDatabase(RocksSharedMemory memory)
    {
        var options = new DbOptions()
            .SetCreateIfMissing()
            .SetCreateMissingColumnFamilies()
            .SetMaxTotalWalSize(MaxWalBytes)
            .SetWalRecoveryMode(Recovery.PointInTime)
            .SetInfoLogLevel(InfoLogLevel.Warn)
            .SetKeepLogFileNum(4)
            .SetMaxLogFileSize(4 << 20)
            .SetMaxManifestFileSize(16 << 20)
            .SetStatsDumpPeriodSec(0)
            .SetMaxOpenFiles(512)
            .SetBytesPerSync(1 << 20)
            .IncreaseParallelism(2);
        Native.Instance.rocksdb_options_set_write_buffer_manager(options.Handle, memory.WriteBuffers);
        return options;
    }

    public static ColumnFamilies ForFamilies(RocksSettings settings, RocksSharedMemory memory)
    {
        var (rows, others) = (ForFamily(settings, memory, isRows: true), ForFamily(settings, memory, isRows: false));
        var families = new ColumnFamilies(others);
        for (var place = 0; place < FamilyNames.Length; place++) families.Add(FamilyNames[place], place == (int)Family.Rows ? rows : others);
        return families;
    }

    private static ColumnFamilyOptions ForFamily(RocksSettings settings, RocksSharedMemory memory, bool isRows)
    {
        var table = new BlockBasedTableOptions()
            .SetBlockSize(8 << 10)
            .SetFormatVersion(5)
            .SetCacheIndexAndFilterBlocks(true)
            .SetPinL0FilterAndIndexBlocksInCache(true);

        // The setters for the cache, the filter and the table use dynamic: see RocksDatabase.
        Native.Instance.rocksdb_block_based_options_set_block_cache(table.Handle, memory.BlockCache);

        // Only rows are looked up one by one, and mostly for keys that do not exist yet.
        if (isRows) Native.Instance.rocksdb_block_based_options_set_filter_policy(table.Handle, Native.Instance.rocksdb_filterpolicy_create_bloom_full(10));
        var options = new ColumnFamilyOptions()
            .SetWriteBufferSize((ulong)settings.WriteBufferBytes)

            // The memory that even a nearly empty family takes. It is small, because thousands of families share the write buffers.
            .SetArenaBlockSize(ArenaBlockBytes)
            .SetMaxWriteBufferNumber(3)
            .SetTargetFileSizeBase(16 << 20)
            .SetMaxBytesForLevelBase(64 << 20)
            .SetLevelCompactionDynamicLevelBytes(true)

            // Eight files, each of one write buffer, are merged into the next level together, not four. So that level is rewritten half as often.
            .SetLevel0FileNumCompactionTrigger(8)
            .SetLevel0SlowdownWritesTrigger(32)
            .SetLevel0StopWritesTrigger(48)

            // All levels have the same compression. So files that overlap with no others move down without being rewritten, above all those of the log.
            .SetCompression(settings.Compression ? Compression.Lz4 : Compression.No);
        Native.Instance.rocksdb_options_set_block_based_table_factory(options.Handle, table.Handle);
        GC.KeepAlive(table);
        if (isRows)
        {
            // Ten bits for each row of some 200 bytes. The memory is taken as soon as there is a first row.
            options.SetMemtablePrefixBloomSizeRatio(0.007);
            Native.Instance.rocksdb_options_set_memtable_whole_key_filtering(options.Handle, 1);
        }

        return options;
    }
}
