using System.Text;
using Harper.Core.Storage;
using Harper.Storage.Rocks;

namespace Harper.Tests.Support;

/// <summary>Searches what a node has stored for a text.</summary>
internal static class Traces
{
    /// <summary>
    /// The files below a folder that hold the text, also as a deleted entry. LZ4 leaves its first appearance in a block as it is, unless four of its letters
    /// stand before that in another word. The node may run.
    /// </summary>
    public static List<string> InFiles(string root, string text)
    {
        var found = new List<string>();
        foreach (var path in Directory.EnumerateFiles(
            root, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None }))
        {
            try
            {
                if (new FileInfo(path).Length == 0 || Path.GetFileName(path) == "RESERVE") continue;
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                using var bytes = new MemoryStream();
                file.CopyTo(bytes);
                if (bytes.GetBuffer().AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) is >= 0 and var at)
                    found.Add($"{path}: {Around(bytes.GetBuffer(), at)}");
            }
            catch (Exception gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
            {
                // The store has just replaced the file.
            }
        }

        return found;
    }

    /// <summary>The same through RocksDB, for a node that has stopped.</summary>
    public static List<string> InStores(string root, string text)
    {
        using var stores = new RocksStoreFactory(new RocksSettings());
        return [.. Directory.EnumerateFiles(root, "CURRENT", SearchOption.AllDirectories).SelectMany(current =>
        {
            using var store = stores.Open(Path.GetDirectoryName(current)!);
            return In(store, text).Select(entry => $"{current} {entry}");
        })];
    }

    public static List<string> In(IOrderedStore store, string text)
    {
        var (found, sought) = (new List<string>(), Encoding.UTF8.GetBytes(text));
        foreach (var family in Enum.GetValues<Family>())
        {
            using var cursor = store.Cursor(family);
            for (cursor.Seek([]); cursor.Valid; cursor.Next())
            {
                byte[] entry = [.. cursor.Key, .. cursor.Value];
                if (entry.AsSpan().IndexOf(sought) is >= 0 and var at) found.Add($"{family}: {Around(entry, at)}");
            }
        }

        return found;
    }

    private static string Around(byte[] bytes, int at) =>
        string.Concat(bytes[Math.Max(0, at - 60)..Math.Min(bytes.Length, at + 100)].Select(letter => letter is >= 32 and < 127 ? (char)letter : '.'));
}
