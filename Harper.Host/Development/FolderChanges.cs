using Harper.Host.Components.Packages;

namespace Harper.Host.Development;

/// <summary>
/// Finds the files of an application that were saved. It looks several times a second, because notices of the system are lost on mounted folders, and would
/// cover all of <c>node_modules</c>.
/// </summary>
internal sealed class FolderChanges(string folder)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), Quiet = TimeSpan.FromMilliseconds(40);

    private Dictionary<string, (long Length, DateTime Written)> _known = [];

    /// <summary>The paths that have changed since the last call.</summary>
    public List<string> Take()
    {
        var now = new Dictionary<string, (long Length, DateTime Written)>(StringComparer.Ordinal);
        try
        {
            Add(new DirectoryInfo(folder), "", now);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // An editor or a build is replacing a folder; the next look finds the outcome.
            return [];
        }
        List<string> changed = [.. now.Except(_known).Select(file => file.Key).Union(_known.Keys.Except(now.Keys)).Order(StringComparer.Ordinal)];
        _known = now;
        return changed;
    }

    /// <summary>Waits for a save, and for those that follow at once.</summary>
    public async Task<List<string>> NextAsync(CancellationToken cancellation)
    {
        List<string> changed = [];
        for (var rounds = 0; rounds < 10; rounds += changed.Count > 0 ? 1 : 0)
        {
            await Task.Delay(changed.Count > 0 ? Quiet : Pause, cancellation).ConfigureAwait(false);
            var more = Take();
            if (more.Count == 0 && changed.Count > 0) break;
            changed = [.. changed.Union(more)];
        }
        return changed;
    }

    private static void Add(DirectoryInfo parent, string prefix, Dictionary<string, (long, DateTime)> files)
    {
        foreach (var found in parent.EnumerateFileSystemInfos().Where(entry => !IsScratch(entry)))
        {
            if (files.Count > FileTree.MaxEntries || prefix.Count(letter => letter == '/') > FileTree.MaxDepth) return;
            var entry = found.LinkTarget is null ? found : found.ResolveLinkTarget(returnFinalTarget: true);
            if (entry is not { Exists: true }) continue;

            // The time of node_modules itself shows that a package was installed.
            if (entry is DirectoryInfo below && found.Name != FileTree.Modules) Add(below, $"{prefix}{found.Name}/", files);
            else files[prefix + found.Name] = ((entry as FileInfo)?.Length ?? 0, entry.LastWriteTimeUtc);
        }
    }

    /// <summary>Editors and compilers keep their own files beside the author's, and the output of this command may be sent into a log there.</summary>
    private static bool IsScratch(FileSystemInfo entry) => entry is DirectoryInfo
        ? entry.Name is "obj" or (['.', ..] and not ".well-known")
        : entry.Name is [.., '~'] or ['.', '#', ..] or ['#', ..] or "nohup.out" || entry.Extension is ".swp" or ".swx" or ".tmp" or ".log";
}
