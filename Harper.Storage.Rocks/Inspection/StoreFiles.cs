using System.Globalization;

namespace Harper.Storage.Rocks;

/// <summary>The files of a RocksDB folder, by kind.</summary>
internal static class StoreFiles
{
    private const string Current = "CURRENT";

    public static string CurrentOf(string folder) => Path.Combine(folder, Current);

    /// <summary>Whether the folder has files of a store. Without the file CURRENT, which names the manifest, the store is damaged but still counts.</summary>
    public static bool Any(string folder) =>
        File.Exists(CurrentOf(folder)) || StoreReplacement.IsPending(folder)
        || (Directory.Exists(folder) && (Manifests(folder).Any() || Logs(folder).Any() || Tables(folder).Concat(Blobs(folder)).Any()));

    public static IEnumerable<string> Manifests(string folder) => Directory.EnumerateFiles(folder, "MANIFEST-*");

    public static IEnumerable<string> Tables(string folder) => Directory.EnumerateFiles(folder, "*.sst");

    public static IEnumerable<string> Blobs(string folder) => Directory.EnumerateFiles(folder, "*.blob");

    /// <summary>The write-ahead logs, the oldest first.</summary>
    public static IEnumerable<string> Logs(string folder) => Directory.EnumerateFiles(folder, "*.log").Where(log => NumberOf(log) > 0).OrderBy(NumberOf);

    public static ulong NumberOf(string file) =>
        ulong.TryParse(Path.GetFileNameWithoutExtension(file), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>The manifest that is in use; null when the file CURRENT is missing or does not name an existing manifest.</summary>
    public static string? Manifest(string folder)
    {
        if (!File.Exists(CurrentOf(folder))) return null;
        var name = File.ReadAllText(CurrentOf(folder));
        var manifest = name.EndsWith('\n') ? Path.Combine(folder, name[..^1]) : "";
        return Path.GetFileName(manifest).StartsWith("MANIFEST-", StringComparison.Ordinal) && File.Exists(manifest) ? manifest : null;
    }

    /// <summary>Writes the name of the manifest in use into the file CURRENT. A crash leaves either the old name or the new one there.</summary>
    public static void Name(string folder, string manifest)
    {
        var next = CurrentOf(folder) + ".harper";
        File.WriteAllText(next, Path.GetFileName(manifest) + "\n");
        File.Move(next, CurrentOf(folder), overwrite: true);
    }
}
