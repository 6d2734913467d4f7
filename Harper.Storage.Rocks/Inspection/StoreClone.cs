using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// Makes a folder with the intact part of a damaged store's files, for RocksDB to open. RocksDB deletes and renames files that it cannot use, so it must not
/// open the damaged folder itself. Table and blob files are never written again once they exist, so both folders share them.
/// </summary>
internal static class StoreClone
{
    /// <returns>False: the manifest is missing or damaged, and was not copied.</returns>
    public static bool Make(string folder, string clone, IStorePlatform platform)
    {
        Directory.CreateDirectory(clone);
        foreach (var table in StoreFiles.Tables(folder).Concat(StoreFiles.Blobs(folder)))
            Share(table, Path.Combine(clone, Path.GetFileName(table)), platform);
        foreach (var log in StoreFiles.Logs(folder)) RecordLogWriter.CopyWhole(log, Path.Combine(clone, Path.GetFileName(log)));
        if (StoreFiles.Manifest(folder) is not { } manifest || !IsWhole(manifest)) return false;
        File.Copy(manifest, Path.Combine(clone, Path.GetFileName(manifest)));
        StoreFiles.Name(clone, manifest);
        return true;
    }

    private static bool IsWhole(string manifest)
    {
        using var file = new MappedFile(manifest);
        return ManifestSummary.Read(file.Bytes).Damage is null;
    }

    private static void Share(string file, string name, IStorePlatform platform)
    {
        if (!platform.TryLink(file, name)) File.Copy(file, name);
    }
}
