using System.Globalization;
using System.Text.RegularExpressions;
using RocksDbSharp;

namespace Harper.Tests.Storage;

/// <summary>Reads RocksDB's performance counters for the work of this thread.</summary>
internal static class RocksCounters
{
    private const int Disabled = 1, CountsOnly = 2;

    /// <summary>The entries that iterators have passed, deleted or not.</summary>
    public static long Steps(Action work) =>
        Count(work, "internal_key_skipped_count|internal_delete_skipped_count|iter_next_count|iter_prev_count|iter_seek_count");

    public static long BytesRead(Action work) => Count(work, "block_read_byte");

    private static long Count(Action work, string counters)
    {
        var context = Native.Instance.rocksdb_perfcontext_create();
        Native.Instance.rocksdb_set_perf_level(CountsOnly);
        try
        {
            Native.Instance.rocksdb_perfcontext_reset(context);
            work();
            var text = Native.Instance.rocksdb_perfcontext_report(context, 0);
            var report = System.Runtime.InteropServices.Marshal.PtrToStringUTF8(text)!;
            Native.Instance.rocksdb_free(text);
            return Regex.Matches(report, $@"\b(?:{counters}) = (\d+)").Sum(match => long.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
        }
        finally
        {
            Native.Instance.rocksdb_set_perf_level(Disabled);
            Native.Instance.rocksdb_perfcontext_destroy(context);
        }
    }
}
