using System.Collections.Concurrent;
using Harper.Tests.Client;
using Harper.Tests.Installing;
using Harper.Tests.Support;

namespace Harper.Tests.Releases.Client;

/// <summary>The client of a release, with the specs, pages and templates that came with it, from the history of this repository.</summary>
internal sealed class ClientRelease
{
    private static readonly ConcurrentDictionary<string, Lazy<Task<ClientRelease>>> Known = [];

    private readonly SortedDictionary<string, string> _files;
    private readonly Lazy<byte[]> _library;

    private ClientRelease(SortedDictionary<string, string> files) => (_files, _library) = (files, new(() =>
        new Compiler { Name = "Harper.Client", Client = null, Generates = true }.Build(
            [.. Files("Harper.Client/", ".cs").Select(file => file.Text), """[assembly: System.Reflection.AssemblyVersion("0.1.0.0")]"""])));

    /// <summary>Its Harper.Client.dll.</summary>
    public byte[] Library => _library.Value;

    public static Task<ClientRelease> OfAsync(string commit) => Known.GetOrAdd(commit, _ => new(() => ReadAsync(commit))).Value;

    public IEnumerable<(string Path, string Text)> Files(string folder, string ending) => _files
        .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal) && file.Key.EndsWith(ending, StringComparison.Ordinal))
        .Select(file => (file.Key, file.Value));

    private static async Task<ClientRelease> ReadAsync(string commit)
    {
        using var folder = new TemporaryFolder();
        await Shell.RunAsync(folder.Path, $$"""
            history() { git -c safe.directory='*' -C '{{Repository.Root}}' "$@"; }
            history cat-file -e '{{commit}}^{commit}' || { echo "This clone lacks the release {{commit}}: run git fetch --unshallow"; exit 1; }
            history archive {{commit}} $(history ls-tree -r --name-only {{commit}} | grep -E '^Harper\.(Tests/)?Client/|\.md$|\.cs\.txt$') | tar x
            """);
        return new ClientRelease(new(
            Directory.EnumerateFiles(folder.Path, "*", SearchOption.AllDirectories)
                .ToDictionary(file => Path.GetRelativePath(folder.Path, file), File.ReadAllText),
            StringComparer.Ordinal));
    }
}
