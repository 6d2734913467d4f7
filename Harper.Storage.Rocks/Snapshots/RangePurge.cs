using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Removes a range of keys from the files of a store that nobody reads. It rewrites files only if they have such keys.</summary>
internal static unsafe class RangePurge
{
    private const int PerfDisabled = 1, PerfCounts = 2, DeletesSkippedMetric = 11;

    public static void Run(RocksStore store, RocksDatabase database, Family family, byte[] from, byte[] to)
    {
        if (!HasTraces(store, family, from, to)) return;
        var handle = database.Families[(int)family];
        fixed (byte* start = from, end = to)
            Native.Instance.rocksdb_delete_file_in_range_cf(database.Handle, handle, start, (nuint)from.Length, end, (nuint)to.Length);

        using (var batch = store.CreateBatch())
        {
            batch.DeleteRange(family, from, to);
            store.Write(batch, sync: false);
        }

        database.Compact(handle, from, to);

        // A compaction reports no failure.
        if (HasTraces(store, family, from, to)) throw new StoreException(StoreFault.Failed, $"the files in {store.Folder} could not be compacted");
    }

    /// <summary>Whether the range has any key, including deleted ones.</summary>
    private static bool HasTraces(RocksStore store, Family family, byte[] from, byte[] to)
    {
        var native = Native.Instance;
        var (options, counters) = (native.rocksdb_readoptions_create(), native.rocksdb_perfcontext_create());
        fixed (byte* start = from, end = to)
        {
            native.rocksdb_readoptions_set_ignore_range_deletions(options, 1);
            native.rocksdb_readoptions_set_max_skippable_internal_keys(options, 1);
            native.rocksdb_readoptions_set_iterate_upper_bound(options, end, (nuint)to.Length);
            native.rocksdb_set_perf_level(PerfCounts);
            native.rocksdb_perfcontext_reset(counters);
            var iterator = store.CreateIterator(family, options);
            try
            {
                native.rocksdb_iter_seek(iterator, start, (nuint)from.Length);
                if (native.rocksdb_iter_valid(iterator) != 0 || native.rocksdb_perfcontext_metric(counters, DeletesSkippedMetric) > 0) return true;
                native.rocksdb_iter_get_error(iterator);
                return false;
            }
            finally
            {
                native.rocksdb_iter_destroy(iterator);
                native.rocksdb_set_perf_level(PerfDisabled);
                native.rocksdb_perfcontext_destroy(counters);
                native.rocksdb_readoptions_destroy(options);
            }
        }
    }
}
