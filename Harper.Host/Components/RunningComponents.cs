using System.Collections.Immutable;
using Harper.Actors.Components;
using Harper.Actors.Platforms;
using Harper.Actors.Resources;
using Harper.Core.Components;
using Harper.Core.Schema;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components;

/// <summary>The versions that answer requests now. Any thread reads them; <see cref="Deployments"/> changes them, one at a time.</summary>
internal sealed class RunningComponents(ResourceDirectory directory, ComponentTables tables, ILogger log, CancellationToken stopping) : IAsyncDisposable
{
    private const int MostNamedPaths = 3;

    /// <summary>How long the requests of a replaced version may still take.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly List<Task> _ending = [];
    private volatile ImmutableSortedDictionary<string, LoadedComponent> _byName = ImmutableSortedDictionary.Create<string, LoadedComponent>(StringComparer.Ordinal);
    private volatile StaticSite[] _sites = [];

    public StaticSite[] Sites => _sites;

    public bool ServesGraphQl => _byName.Values.Any(component => component.Manifest.ServesGraphQl);

    public IEnumerable<IRunningApplication> Code => _byName.Values.SelectMany(component => component.Code);

    public LoadedComponent? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Lets another version answer, or none. Where components share a path, the first by name has it, so that all nodes answer alike.</summary>
    /// <param name="before">The tables of the version before, which need not have run since the node started.</param>
    public async Task SwitchAsync(string name, LoadedComponent? next, IEnumerable<DeclaredTable> before)
    {
        var (old, all) = (Find(name), next is null ? _byName.Remove(name) : _byName.SetItem(name, next));
        next?.Manifest.Warnings.AddRange(_byName.Remove(name).SelectMany(other => SharedWith(other.Key, other.Value, name, next)));
        next?.Manifest.Warnings.AddRange(SharedPaths.Warnings(next.Tables, all.Values.SelectMany(component => component.Tables)));
        var exported = all.Values.SelectMany(component => component.Tables).Where(table => table.Spec.Exported).Select(table => (table.Database, table.Spec.Name)).ToHashSet();
        try
        {
            await tables.WithdrawAsync(before.Concat(next?.Tables ?? []).Where(table => !exported.Contains((table.Database, table.Spec.Name)))).ConfigureAwait(false);
        }
        finally
        {
            directory.Replace(old?.Resources ?? [], all.Values.SelectMany(component => component.Resources).DistinctBy(resource => resource.Path));
            _sites = [.. all.Values.Select(component => component.Site).Where(site => site.ByUrl.Count > 0)];
            _byName = all;
            tables.Running = all.SelectMany(component => component.Value.Tables.Select(table => (component.Key, table)));
            _ending.RemoveAll(ending => ending.IsCompleted);
            if (old is not null) _ending.Add(Task.Run(() => EndAsync(name, old, keepsFiles: old.Manifest.Folder == next?.Manifest.Folder), CancellationToken.None));
        }
        await tables.DeclareAsync(next?.Tables.Where(table => table.Spec.Exported) ?? []).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        directory.Replace(_byName.Values.SelectMany(component => component.Resources), []);
        await Task.WhenAll([.. _ending, .. _byName.Select(running => EndAsync(running.Key, running.Value, keepsFiles: true))]).ConfigureAwait(false);
    }

    /// <summary>Warns of the classes and of the files that two components serve at the same paths. The shortest paths are named, so a first page is.</summary>
    private IEnumerable<string> SharedWith(string otherName, LoadedComponent other, string name, LoadedComponent next)
    {
        var (first, hidden) = _byName.KeyComparer.Compare(otherName, name) < 0 ? (otherName, name) : (name, otherName);
        var shared = PathsOf(other).Intersect(PathsOf(next)).ToLookup(path => next.Site.ByUrl.ContainsKey(path) && other.Site.ByUrl.ContainsKey(path));
        foreach (var kind in shared)
        {
            var paths = kind.OrderBy(path => path.Length).ThenBy(path => path, StringComparer.Ordinal).ToList();
            var named = string.Join(", ", paths.Take(MostNamedPaths)) + (paths.Count > MostNamedPaths ? $" and {paths.Count - MostNamedPaths} more" : "");
            var remedy = kind.Key ? (hidden == name ? next : other).Manifest.AdviceOnOwnPath(hidden) : "Rename one of them";
            yield return $"The component '{otherName}' serves {named} too. "
                + $"'{first}' is the first by name, and hides what '{hidden}' has there. {remedy}";
        }
    }

    private static IEnumerable<string> PathsOf(LoadedComponent component) =>
        component.Resources.Select(resource => "/" + resource.Path).Concat(component.Site.ByUrl.Keys.Where(url => url.Length > 0));

    private async Task EndAsync(string name, LoadedComponent old, bool keepsFiles)
    {
        try
        {
            await old.DrainAsync().WaitAsync(Grace, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await old.DisposeAsync().AsTask().WaitAsync(Grace, CancellationToken.None).ConfigureAwait(false);
            if (!keepsFiles) Platform.Current.DiscardFolder(old.Manifest.Folder);
        }
        catch (Exception failure)
        {
            log.LogWarning(failure, "A former version of the component {Component} did not end properly", name);
        }
    }
}
