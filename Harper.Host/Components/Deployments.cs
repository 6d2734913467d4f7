using System.Collections.Concurrent;
using System.Threading.Channels;
using Akka.Actor;
using Harper.Actors.Components;
using Harper.Actors.Operations.Schema;
using Harper.Actors.Platforms;
using Harper.Core.Components;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Host.Components.Packages;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components;

/// <summary>Who asks for a change of a component, and for which nodes.</summary>
/// <param name="IsShared">The change is meant for every node.</param>
/// <param name="Given">Its place among such changes, if the node that was asked first has given it one.</param>
internal sealed record ComponentChange(string Name, bool IsFromPeer, bool IsShared, SharedVersion? Given);

/// <summary>A deployment that has taken effect.</summary>
/// <param name="Archive">The files for the other nodes; null: the deployment was for this node alone.</param>
internal sealed record Deployed(ComponentState State, byte[]? Archive, IReadOnlyList<string> Warnings);

/// <summary>Makes all changes of this node's components, each in its turn. The last version that worked runs until another one has loaded.</summary>
/// <param name="turns">The <see cref="ComponentsActor"/>, which is started after this object.</param>
internal sealed class Deployments(
    string self, ComponentStore store, ComponentLoader loader, RunningComponents running, ComponentSchemas schemas, PeerTrust trust, TimeProvider time, ILogger log,
    Func<IActorRef> turns)
{
    private readonly ConcurrentDictionary<string, string> _problems = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _edited = new(StringComparer.Ordinal);

    /// <summary>The components whose saved version has failed to load for a reason that may pass, such as a lost quorum or a full disk.</summary>
    private readonly ConcurrentDictionary<string, bool> _retries = new(StringComparer.Ordinal);

    /// <summary>The deployments from peers that have failed here for such a reason. The peers send them again.</summary>
    private readonly ConcurrentDictionary<string, (SharedVersion Version, string Problem)> _missed = new(StringComparer.Ordinal);

    private readonly Channel<bool> _retryDue = Channel.CreateBounded<bool>(1);

    /// <summary>Operations have changed files that were not loaded since.</summary>
    public bool HasEdits => !_edited.IsEmpty;

    /// <summary>The component that is loaded anew at each save. Its copies are not synced, and link to its <c>node_modules</c> where they can.</summary>
    public string? Developed { get; init; }

    public required Func<bool> RefusesWrites { get; init; }

    /// <summary>
    /// Whether a peer runs a component of which no version runs here yet. A version that this node rejects does not count, because it could take all other
    /// nodes out of a load balancer for good.
    /// </summary>
    public bool LacksComponent => _missed.Keys.Any(name => WhyMissed(name) is not null && running.Find(name) is null);

    private double Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Null: no version of the component runs here.</summary>
    public ServedParts? ServedBy(string name) => running.Find(name) is { } loaded ? ServedParts.Of(loaded) : null;

    public List<ComponentReport> Report() =>
    [
        .. from name in store.States.Keys.Union(_problems.Keys).Union(_missed.Keys).Order(StringComparer.Ordinal)
           let loaded = running.Find(name)
           let missed = WhyMissed(name)
           select new ComponentReport(name)
           {
               Version = loaded is null ? null : store[name].Version, ChangedAt = store[name].ChangedAt, Shared = store[name].Shared,
               Problem = _problems.GetValueOrDefault(name) ?? missed, Warnings = loaded?.Manifest.Warnings is [_, ..] warnings ? warnings : null,
               AwaitsDisk = missed is not null && RefusesWrites() ? true : null,
           },
    ];

    /// <summary>Notes a deployment that has failed at any step, because a full disk may not even take the unpacked files.</summary>
    public void NoteFailure(ComponentChange change, Exception failure)
    {
        if (change.Given is not { } given || failure is OperationCanceledException) return;
        if (IsTransient(failure)) _missed[change.Name] = (given, $"Version {given.Version} was not deployed: {failure.Message}");
        else _missed.TryRemove(change.Name, out _);
    }

    /// <summary>Makes the author's folder that of the developed component again, which a deployment or a drop has ended.</summary>
    public Task DevelopAsync(string folder, CancellationToken cancellation) => InTurnAsync("loading", Developed, () =>
    {
        store.UseOutside(Developed!, folder);
        return Task.FromResult(true);
    }, cancellation);

    /// <summary>Loads every component anew from its folder. One that fails does not keep the others from loading.</summary>
    /// <returns>The failures, each with the name of its component.</returns>
    public Task<List<string>> ReloadAsync(CancellationToken cancellation) => InTurnAsync("loading", null, async () =>
    {
        var failures = new List<string>();
        _problems.Clear();
        _missed.Clear();
        _edited.Clear();
        foreach (var name in store.Names())
        {
            if (await ProblemOfAsync(name, () => ReloadAsync(name, cancellation)).ConfigureAwait(false) is not { } problem) continue;
            failures.Add($"{name}: {_problems[name] = problem}");
            if (running.Find(name) is null) await ProblemOfAsync(name, () => FallBackAsync(name, cancellation)).ConfigureAwait(false);
        }
        return failures;
    }, cancellation);

    /// <summary>Completes while <see cref="RetryAsync"/> has work to do.</summary>
    public Task WaitForRetryAsync(CancellationToken cancellation) => _retryDue.Reader.WaitToReadAsync(cancellation).AsTask();

    /// <summary>Repeats the loads that have failed transiently, unless a later change has fixed the component.</summary>
    /// <returns>Whether none has to be repeated again.</returns>
    public Task<bool> RetryAsync(CancellationToken cancellation) => InTurnAsync("loading", null, async () =>
    {
        _retryDue.Reader.TryRead(out _);
        foreach (var name in _retries.Keys)
        {
            _retries.TryRemove(name, out _);
            if (!_problems.ContainsKey(name)) continue;
            if (await ProblemOfAsync(name, () => ReloadAsync(name, cancellation)).ConfigureAwait(false) is { } problem) _problems[name] = problem;
            else _problems.TryRemove(name, out _);
        }
        return _retries.IsEmpty;
    }, cancellation);

    /// <returns>Null: this node has a later change already.</returns>
    public Task<Deployed?> DeployAsync(
        ComponentChange change, StagedPackage package, string? installCommand, Func<RecordFile, bool>? isLoadedElsewhere, CancellationToken cancellation) =>
        InTurnAsync("deploying", change.Name, async () =>
    {
        var (name, known) = (change.Name, store[change.Name]);
        if (change.Given?.IsLaterThan(known.Shared) == false) return change.Given == known.Shared ? Repeated(name) : null;
        var files = FileTree.Of(package.Folder);
        var (version, archive) = (files.Version(), change.IsShared ? ComponentArchive.Pack(files) : null);
        if (change.Given is { } given && given.Version != version) throw OperationError.Bad($"The files that came are not those of version {given.Version}");
        var state = new ComponentState
        {
            Version = version, ChangedAt = Now, IsPublishing = true, IsFromPeer = change.IsFromPeer, Shared = SharedAfter(change, version),
            InstallCommand = change.IsShared ? installCommand : known.InstallCommand,
        };
        try
        {
            var load = LoadOf(name, state) with { MayBeEmpty = false, IsFromClient = !change.IsFromPeer, IsLoadedElsewhere = isLoadedElsewhere };
            await package.InstallAsync(installCommand, load.IsConfined, cancellation).ConfigureAwait(false);
            await RunCopyAsync(load, FileTree.Of(package.Folder), state, archive, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (change.IsFromPeer && failure is not OperationCanceledException)
        {
            // The other nodes run this version, so the status must show that this one does not.
            _problems[name] = $"Version {version} was not deployed: {failure.Message}";

            // Peers do not send a version again once it is saved here.
            if (store[name].Copy != known.Copy) ScheduleRetry(name);
            throw;
        }
        log.LogInformation("Component {Component}: version {Version} runs", name, version);
        var unpublished = await PublishAsync(name).ConfigureAwait(false);
        return new Deployed(state, archive, [.. package.Warnings, .. running.Find(name)!.Manifest.Warnings, .. unpublished is null ? [] : (string[])[unpublished]]);
    }, cancellation);

    /// <returns>Null: this node has a later change already.</returns>
    public Task<ComponentState?> DropAsync(ComponentChange change, CancellationToken cancellation) => InTurnAsync("dropping", change.Name, async () =>
    {
        var known = store[change.Name];
        if (change.Given?.IsLaterThan(known.Shared) == false) return change.Given == known.Shared ? known : null;
        await RemoveAsync(change.Name, SharedAfter(change, null)).ConfigureAwait(false);
        return store[change.Name];
    }, cancellation);

    /// <summary>Changes files in a component's folder. They run after the next reload, because an edit often takes several calls.</summary>
    public Task EditAsync(string name, bool isFromPeer, Action edit, CancellationToken cancellation) => InTurnAsync("editing", name, () =>
    {
        if (store[name].IsPublishing) store.Publish(name);
        if (isFromPeer && !store[name].IsFromPeer) store.Save(name, store[name] with { IsFromPeer = true });
        edit();
        return Task.FromResult(_edited[name] = true);
    }, cancellation);

    /// <summary>Runs work while no other changes the files.</summary>
    public async Task<T> InTurnAsync<T>(string doing, string? component, Func<Task<T>> work, CancellationToken cancellation)
    {
        T result = default!;
        await new ComponentTurn(doing, component, async () =>
        {
            if (component is not null) store.DemandOwnFolder(component);
            result = await work().ConfigureAwait(false);
        }).RunAsync(turns(), cancellation).ConfigureAwait(false);
        return result;
    }

    private static bool IsTransient(Exception failure) => failure switch
    {
        OperationError { LacksAgreement: true } or OperationError { IsTransient: true } or OperationError { Status: 503 or 507 } => true,
        IOException => failure is not (FileNotFoundException or DirectoryNotFoundException),
        _ => ReplicaErrors.IsIn(failure.Message),
    };

    /// <summary>Failures are noted outside the turns, so another peer's attempt may have succeeded already.</summary>
    private string? WhyMissed(string name) =>
        _missed.TryGetValue(name, out var missed) && missed.Version.IsLaterThan(store[name].Shared) ? missed.Problem : null;

    /// <summary>A catch-up can overtake a deployment. If that has saved the version but failed to run it, the sender must hear so.</summary>
    private Deployed Repeated(string name) =>
        _problems.TryGetValue(name, out var problem) ? throw new OperationError(500, problem) : new Deployed(store[name], null, []);

    private void ScheduleRetry(string name)
    {
        _retries[name] = true;
        _retryDue.Writer.TryWrite(true);
    }

    private SharedVersion? SharedAfter(ComponentChange change, string? version) =>
        change.Given ?? (change.IsShared ? SharedVersion.After(store[change.Name].Shared, Now, self, version) : store[change.Name].Shared);

    private ComponentLoad LoadOf(string name, ComponentState state) => new(name, store.NewCopy(name), store.CopyOf(name)) { IsConfined = state.IsFromPeer && trust.Confines };

    private async Task ReloadAsync(string name, CancellationToken cancellation)
    {
        if (!store.States.ContainsKey(name)) store.Open(name);
        if (store[name].IsPublishing) store.Publish(name);
        var state = store[name];
        if (!Directory.Exists(store.FolderOf(name)))
        {
            if (state.Copy is not null) await RemoveAsync(name, state.Shared).ConfigureAwait(false);
            return;
        }
        var linksModules = name == Developed && Platform.Current.HasLinks;
        var files = FileTree.Of(store.FolderOf(name), followsLinks: true, withModules: !linksModules);
        var modules = new DirectoryInfo(Path.Combine(store.FolderOf(name), FileTree.Modules));
        var linked = linksModules && modules.Exists ? modules.FullName : null;
        var mark = files.Mark() + linked;
        if (mark == state.Mark && store.CopyOf(name) is { } copy) await RunAsync(new ComponentLoad(name, copy, copy), () => { }, cancellation).ConfigureAwait(false);
        else await RunCopyAsync(LoadOf(name, state) with { LinkedModules = linked }, files,
            state with { Version = files.Version(), ChangedAt = files.ChangedAt, Mark = mark }, null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs the last version that worked. A folder that never worked still gives the tables that can be read from it.</summary>
    private Task FallBackAsync(string name, CancellationToken cancellation) => store.CopyOf(name) is { } copy
        ? RunAsync(new ComponentLoad(name, copy, copy), () => { }, cancellation)
        : schemas.ApplyComponentAsync(store.FolderOf(name), cancellation);

    private async Task RunCopyAsync(ComponentLoad load, FileTree files, ComponentState state, byte[]? archive, CancellationToken cancellation)
    {
        try
        {
            files.CopyTo(load.Folder, durably: load.Name != Developed);
            if (load.LinkedModules is { } modules) Directory.CreateSymbolicLink(Path.Combine(load.Folder, FileTree.Modules), modules);
            await RunAsync(load, () => store.Save(load.Name, state with { Copy = Path.GetFileName(load.Folder) }, archive), cancellation).ConfigureAwait(false);
        }
        catch when (store.CopyOf(load.Name) != load.Folder)
        {
            Platform.Current.DiscardFolder(load.Folder);
            throw;
        }
    }

    private async Task RunAsync(ComponentLoad load, Action commit, CancellationToken cancellation)
    {
        var before = load.Before == load.Folder ? [] : TablesOf(load.Name);
        var loaded = await loader.LoadAsync(load, commit, cancellation).ConfigureAwait(false);
        await running.SwitchAsync(load.Name, loaded, before).ConfigureAwait(false);
        foreach (var warning in loaded.Manifest.Warnings) log.LogWarning("Component {Component}: {Warning}", load.Name, warning);
    }

    private async Task RemoveAsync(string name, SharedVersion? shared)
    {
        var before = TablesOf(name);
        store.Save(name, new ComponentState { IsPublishing = true, Shared = shared, InstallCommand = store[name].InstallCommand });
        await running.SwitchAsync(name, null, before).ConfigureAwait(false);
        if (await PublishAsync(name).ConfigureAwait(false) is { } problem) throw new OperationError(500, problem);
    }

    /// <returns>Why the component's folder does not show the change; null: it does.</returns>
    private async Task<string?> PublishAsync(string name)
    {
        _problems.TryRemove(name, out _);
        _edited.TryRemove(name, out _);
        _retries.TryRemove(name, out _);
        _missed.TryRemove(name, out _);
        return await ProblemOfAsync(name, () => Task.Run(() => store.Publish(name))).ConfigureAwait(false) is { } problem
            ? _problems[name] = $"The change has taken effect, but {store.FolderOf(name)} does not show it: {problem}"
            : null;
    }

    private IReadOnlyList<DeclaredTable> TablesOf(string name)
    {
        try
        {
            return running.Find(name)?.Tables ?? loader.TablesIn(store.CopyOf(name) ?? store.FolderOf(name));
        }
        catch (Exception failure) when (failure is OperationError or IOException)
        {
            // Files that are missing or unreadable must not keep their component from being replaced.
            return [];
        }
    }

    private async Task<string?> ProblemOfAsync(string name, Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            if (IsTransient(failure)) ScheduleRetry(name);
            log.LogWarning(failure is OperationError or IOException or UnauthorizedAccessException ? null : failure, "Component {Component}: {Problem}", name, failure.Message);
            return failure.Message;
        }
    }
}
