using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// Replaces the files of a closed store. The name of the folder with the new files records the step that is due, so whoever
/// opens the store after a crash can finish. The store's own folder stays, because it may be a mount point or a link.
/// </summary>
internal static class StoreReplacement
{
    private static readonly string[] OldFiles = ["*.sst", "*.blob", "*.log", "*.trash", "MANIFEST-*", "OPTIONS-*", "CURRENT", "IDENTITY", "WRITTEN"];

    public static bool IsPending(string store) => Directory.Exists(Committed(store)) || Directory.Exists(Moving(store));

    /// <summary>After this rename, the new files are the store.</summary>
    public static void Commit(string store, string newFiles, IStorePlatform platform)
    {
        platform.SyncFolder(newFiles);
        platform.SyncFolder(store);
        platform.MoveFolder(newFiles, Committed(store));
    }

    /// <summary>Each step is durable before the next begins. A step that was repeated later would delete or overwrite newer files.</summary>
    public static void Finish(string store, IStorePlatform platform)
    {
        var root = RocksFolders.RootOf(store);
        if (Directory.Exists(Committed(store)))
        {
            platform.SyncFolder(root);
            foreach (var file in OldFiles.SelectMany(pattern => Directory.GetFiles(store, pattern))) File.Delete(file);
            platform.SyncFolder(store);
            platform.MoveFolder(Committed(store), Moving(store));
        }

        if (!Directory.Exists(Moving(store))) return;
        platform.SyncFolder(root);
        foreach (var file in Directory.GetFiles(Moving(store))) File.Move(file, Path.Combine(store, Path.GetFileName(file)), overwrite: true);
        platform.SyncFolder(store);
        platform.SyncFolder(Moving(store));
        platform.DeleteFolder(Moving(store));
    }

    private static string Committed(string store) => Path.Combine(RocksFolders.RootOf(store), "committed");

    private static string Moving(string store) => Path.Combine(RocksFolders.RootOf(store), "moving");
}
