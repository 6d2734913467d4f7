using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>Reads what RocksDB counts in any case. Its detailed statistics stay off, because they cost every read and write.</summary>
internal static class RocksFigures
{
    public static StoreFigures Of(RocksDatabase database)
    {
        long OfStore(string property) => database.Figure(property, database.Families[0]);
        long OfFamilies(string property) => database.Families.Sum(family => database.Figure(property, family));

        return new StoreFigures(
            OfFamilies("size-all-mem-tables"), OfFamilies("estimate-pending-compaction-bytes"), OfStore("num-running-compactions"),
            OfStore("is-write-stopped") + OfStore("actual-delayed-write-rate") > 0, OfStore("num-snapshots"),
            OfStore("block-cache-usage") + database.Figure("block-cache-usage", database.Families[(int)Family.Log]));
    }
}
