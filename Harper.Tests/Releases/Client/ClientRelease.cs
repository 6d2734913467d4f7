using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using Harper.Tests.Client;
using Harper.Tests.Support;

namespace Harper.Tests.Releases.Client;

/// <summary>The client of a release, with the specs, pages and templates that came with it. take.sh has packed them from the history.</summary>
internal sealed class ClientRelease
{
    private static readonly ConcurrentDictionary<string, Lazy<Task<ClientRelease>>> Known = [];

    private readonly SortedDictionary<string, string> _files;
    private readonly Lazy<byte[]> _library;

    private ClientRelease(SortedDictionary<string, string> files) => (_files, _library) = (files, new(() =>
        new Compiler { Name = "Harper.Client", Client = null, Generates = true }.Build(
            Files("Harper.Client/", ".cs").Select(file => "#define HARPER_CLIENT\n" + file.Text)
                .Append("""[assembly: System.Reflection.AssemblyVersion("0.1.0.0")]"""))));

    /// <summary>Its Harper.Client.dll.</summary>
    public byte[] Library => _library.Value;

    public static Task<ClientRelease> OfAsync(string commit) => Known.GetOrAdd(commit, _ => new(() => ReadAsync(commit))).Value;

    public IEnumerable<(string Path, string Text)> Files(string folder, string ending) => _files
        .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal) && file.Key.EndsWith(ending, StringComparison.Ordinal))
        .Select(file => (file.Key, file.Value));

    private static async Task<ClientRelease> ReadAsync(string commit)
    {
        var archive = Path.Combine(Repository.Root, "Harper.Tests", "Releases", "Client", commit + ".tar.gz");
        await using var entries = new TarReader(new GZipStream(File.OpenRead(archive), CompressionMode.Decompress));
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        while (await entries.GetNextEntryAsync() is { } entry)
        {
            if (entry is not { EntryType: TarEntryType.RegularFile, DataStream: { } content }) continue;
            using var text = new StreamReader(content, leaveOpen: true);
            files[entry.Name] = await text.ReadToEndAsync();
        }
        return new ClientRelease(files);
    }
}
