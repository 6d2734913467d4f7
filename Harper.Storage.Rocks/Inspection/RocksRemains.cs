using System.Globalization;
using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Opens the intact part of a damaged store in a folder of its own. The damaged folder stays as it is.</summary>
internal static class RocksRemains
{
    public static StoreRemains Open(string folder, string into, RocksSettings settings, RocksSharedMemory memory)
    {
        var found = StoreInspection.Of(folder);
        var damage = found.Damage.ToList();
        if (found.TornEnd is { } torn) damage.Add(torn);
        var (store, isRebuilt) = OpenClone(StoreClone.Make(folder, into, settings.Platform), into, settings, memory, damage);
        var isReadable = true;
        try
        {
            store.VerifyFiles();
        }
        catch (StoreException unreadable) when (unreadable.Fault == StoreFault.Corrupt)
        {
            // Reading entry by entry will show which data is lost.
            damage.AddRange(unreadable.Damage.Select(each => each with { MayLose = false }));
            isReadable = false;
        }

        try
        {
            // A rebuilt manifest lacks the blob files, so a compaction of the keys that refer to them would fail.
            isReadable &= !isRebuilt || !StoreFiles.Blobs(folder).Any();
            if (!isReadable) BlobSalvage.Restore(folder, store);
        }
        catch
        {
            store.Dispose();
            throw;
        }

        return new StoreRemains(store, isReadable, damage, [.. found.Holes.SelectMany(hole => DamagedBatch.Rows(hole.File, hole.Piece))]);
    }

    private static (RocksStore Store, bool IsRebuilt) OpenClone(
        bool hasManifest, string into, RocksSettings settings, RocksSharedMemory memory, List<StoreDamage> damage)
    {
        if (hasManifest)
        {
            try
            {
                return (RocksStore.OpenRemains(into, settings, memory), false);
            }
            catch (StoreException refused) when (refused.Fault == StoreFault.Corrupt)
            {
                damage.AddRange(refused.Damage.Select(each => each with { MayLose = true }));
            }
        }

        Repair(into, settings, memory);
        return (RocksStore.OpenRemains(into, settings, memory), true);
    }

    /// <summary>Lets RocksDB make a new manifest from the table files that it finds. It leaves out a file that it cannot read to its end.</summary>
    private static void Repair(string into, RocksSettings settings, RocksSharedMemory memory)
    {
        AddFamilies(into, settings, memory);
        try
        {
            var options = RocksOptions.ForDatabase(settings, memory);
            using var path = new RocksSafePath(into);
            Native.Instance.rocksdb_repair_db(options.Handle, path.Handle);
            GC.KeepAlive(options);
        }
        catch (RocksDbException failure)
        {
            throw RocksFaults.Map(failure, into);
        }
    }

    /// <summary>
    /// Adds a table file for each family. RocksDB learns of families only from their table files when it repairs. It would leave out what only the log has of
    /// the others.
    /// </summary>
    private static void AddFamilies(string into, RocksSettings settings, RocksSharedMemory memory)
    {
        var folder = Path.Combine(into, "families");
        RocksStore.MakeFamilies(folder, settings, memory);
        var last = Directory.EnumerateFiles(into).Select(StoreFiles.NumberOf).Append(0ul).Max();
        foreach (var table in StoreFiles.Tables(folder)) File.Move(table, Path.Combine(into, string.Create(CultureInfo.InvariantCulture, $"{++last:000000}.sst")));
        settings.Platform.DeleteFolder(folder);
    }
}
