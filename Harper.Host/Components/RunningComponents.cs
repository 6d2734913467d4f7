using System.Collections.Immutable;
using Harper.Actors.Components;
using Harper.Actors.Resources;
using Harper.Core.Components;
using Harper.Core.Schema;
using Harper.Host.Components.Packages;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components;

/// <summary>The versions that answer requests now. Any thread reads them; <see cref="Deployments"/> changes them, one at a time.</summary>
internal sealed class RunningComponents(ResourceDirectory directory, ComponentTables tables, ILogger log, CancellationToken stopping) : IAsyncDisposable
{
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
        next?.Manifest.Warnings.AddRange(
            from other in _byName.Remove(name)
            from path in PathsOf(other.Value).Intersect(PathsOf(next)).Take(3)
            select $"{ComponentManifest.FileName}: the component '{other.Key}' serves {path} too; the first of the two by name answers");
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

    private static IEnumerable<string> PathsOf(LoadedComponent component) =>
        component.Resources.Select(resource => "/" + resource.Path).Concat(component.Site.ByUrl.Keys.Where(url => url.Length > 0));

    private async Task EndAsync(string name, LoadedComponent old, bool keepsFiles)
    {
        try
        {
            await old.DrainAsync().WaitAsync(Grace, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await old.DisposeAsync().AsTask().WaitAsync(Grace, CancellationToken.None).ConfigureAwait(false);
            if (!keepsFiles) FileTree.Delete(old.Manifest.Folder);
        }
        catch (Exception failure)
        {
            log.LogWarning(failure, "A former version of the component {Component} did not end properly", name);
        }
    }
}
