using Harper.Actors.Components;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components;

/// <summary>A version to load.</summary>
/// <param name="Folder">Its own copy of the files.</param>
/// <param name="Before">The copy of the last version that worked; null: there was none.</param>
internal sealed record ComponentLoad(string Name, string Folder, string? Before)
{
    /// <summary>The files come from a peer: see <see cref="PeerTrust"/>.</summary>
    public bool IsConfined { get; init; }

    /// <summary>A folder may be empty while its author begins. An empty deployment is a mistake, and would replace what works.</summary>
    public bool MayBeEmpty { get; init; } = true;

    /// <summary>A client has deployed the version on this node, so no other node runs it yet.</summary>
    public bool IsFromClient { get; init; }

    /// <summary>The <c>node_modules</c> that the copy links to; null: it has its own.</summary>
    public string? LinkedModules { get; init; }

    /// <summary>Whether another node has loaded a file, whose records come by replication. Loading them again could undo what users did since.</summary>
    public Func<RecordFile, bool>? IsLoadedElsewhere { get; init; }
}

/// <summary>Loads a version beside the running one. The steps that are likeliest to fail come first, and those that cannot be undone last.</summary>
/// <param name="runtimes">By the name of their part in config.yaml. None is made before a component needs it.</param>
internal sealed class ComponentLoader(
    IReadOnlyDictionary<string, Lazy<IApplicationRuntime>> runtimes, ComponentTables tables, ComponentRoles roles, ComponentRecords records, ResourceDirectory directory)
{
    private static readonly TimeSpan CodeDeadline = TimeSpan.FromSeconds(60);

    /// <param name="commit">Makes the version the one that a start loads. If it throws, the load has failed.</param>
    /// <exception cref="OperationError">The version does not work. The message names the file.</exception>
    public async Task<LoadedComponent> LoadAsync(ComponentLoad load, Action commit, CancellationToken cancellation)
    {
        var manifest = new ComponentManifest(load.Folder);
        var loaded = new LoadedComponent(manifest, tables.Read(manifest), new StaticSite(load.Name, manifest), directory);
        if (!load.MayBeEmpty && !manifest.NamesFiles && loaded.Tables.Count == 0)
            throw OperationError.Bad(string.Join(" ", [$"{load.Name} did not load any modules, resources, or files, is this a valid component?", .. manifest.Warnings]));
        if (load.IsConfined && manifest.Files(ComponentManifest.DotNet).Length > 0) throw PeerTrust.Refusal("Code for .NET, which runs with all rights of the node,");
        if (!load.MayBeEmpty) tables.RefuseUnkeptRules(load.Name, loaded.Tables);
        if (load.IsFromClient) await tables.RequireNodesForLeasesAsync(loaded.Tables, cancellation).ConfigureAwait(false);
        var files = ComponentRecords.Read(manifest);
        var undo = tables.AsTheyAre(loaded.Tables);
        var renaming = loaded.Tables.Where(tables.Renames).ToList();
        var isAltered = false;
        try
        {
            var created = await tables.CreateAsync(loaded.Tables).ConfigureAwait(false);
            var undeclared = await records.CreateTablesAsync(files).ConfigureAwait(false);
            await LoadCodeAsync(load.Name, loaded, cancellation).ConfigureAwait(false);
            if (renaming.Count > 0) roles.Prepare(manifest, load.IsConfined, database => tables.CatalogAfter(loaded.Tables, database));
            isAltered = true;
            manifest.Warnings.AddRange(await tables.AlterAsync(load.Name, loaded.Tables).ConfigureAwait(false));
            var changedRoles = roles.Prepare(manifest, load.IsConfined);
            if (files.Count > 0)
            {
                var before = load.Before is null ? [] : ComponentRecords.Read(new ComponentManifest(load.Before));
                before.RemoveAll(file => created.Exists(table => table.Database == file.Database && table.Spec.Name == file.Table)
                    || undeclared.Exists(other => other.Database == file.Database && other.Table == file.Table));
                await records.LoadAsync(files.Where(file => load.IsLoadedElsewhere?.Invoke(file) != true), before, manifest.Warnings, cancellation)
                    .ConfigureAwait(false);
            }
            await roles.SaveAsync(changedRoles).ConfigureAwait(false);
            commit();
            return loaded;
        }
        catch (Exception failure)
        {
            await using (loaded.ConfigureAwait(false))
                if (isAltered) await tables.DeclareAsync(undo).ConfigureAwait(false);
            if (failure is OperationError error && renaming.Find(table => !tables.Renames(table)) is { } renamed)
            {
                throw new OperationError(error.Status, $"{error.Message.TrimEnd('.')}. The renamed attribute of {renamed.Spec.Name} keeps its new name, "
                    + "also for the running version: correct this, and deploy again");
            }
            throw;
        }
    }

    /// <exception cref="OperationError">400: a file cannot be read.</exception>
    public List<Core.Schema.DeclaredTable> TablesIn(string folder) => tables.Read(new ComponentManifest(folder));

    private async Task LoadCodeAsync(string name, LoadedComponent loaded, CancellationToken cancellation)
    {
        var manifest = loaded.Manifest;
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(CodeDeadline);
        foreach (var part in (string[])[ComponentManifest.JavaScript, ComponentManifest.DotNet])
        {
            if (manifest.Files(part) is not [_, ..] files) continue;
            if (!runtimes.TryGetValue(part, out var runtime)) throw OperationError.Bad($"{files[0].Path}: this node was built without the module for {part}");
            try
            {
                var source = new ApplicationSource(name, manifest.Folder, [.. files.Select(file => file.Path)], manifest.ReadVariables()) { Tables = loaded.Tables };
                loaded.Add(await runtime.Value.LoadAsync(source, late.Token).ConfigureAwait(false));
            }
            catch (OperationError failure) when (manifest.Warnings.Count > 0 && failure is { Status: 400, IsTransient: false })
            {
                // The author shall not need another try to learn these.
                throw OperationError.Bad(string.Join('\n', [failure.Message, "Also:", .. manifest.Warnings]));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw OperationError.Bad($"{files[0].Path}: the code has not loaded within {CodeDeadline.TotalSeconds} s");
            }
        }
    }
}
