using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Reads what RocksDB counts in any case. Its detailed statistics stay off, because they cost every read and write.</summary>
internal static class RocksFigures
{
    public static StoreFigures Of(RocksDb database, ColumnFamilyHandle[] families)
    {
        long Read(string property, ColumnFamilyHandle family) => long.TryParse(database.GetProperty("rocksdb." + property, family), out var value) ? value : 0;
        long OfStore(string property) => Read(property, families[0]);
        long OfFamilies(string property) => families.Sum(family => Read(property, family));

        return new StoreFigures(
            OfFamilies("cur-size-all-mem-tables"), OfFamilies("estimate-pending-compaction-bytes"), OfStore("num-running-compactions"),
            OfStore("is-write-stopped") + OfStore("actual-delayed-write-rate") > 0, OfStore("num-snapshots"), OfStore("block-cache-usage"));
    }
}
