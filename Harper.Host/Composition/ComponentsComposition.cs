using Akka.Actor;
using Harper.Actors.Components;
using Harper.Actors.Data;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Schema;
using Harper.Actors.Operations.Status;
using Harper.Actors.Resources;
using Harper.Actors.Users;
using Harper.Core.Configuration;
using Harper.Core.Operations;
using Harper.Host.Components;
using Harper.Host.Components.DotNet;
using Harper.Host.Components.History;
using Harper.Host.Components.Operations;
using Harper.Host.Components.Packages;
using Harper.Host.Components.Parts;
using Harper.Host.Configuration;
using Harper.Host.Embedding;
using Harper.Host.Logging;
using Harper.Host.Restarts;
using Harper.Host.Schema;

namespace Harper.Host.Composition;

/// <summary>Builds what loads, deploys and restarts the components of a node.</summary>
internal sealed class ComponentsComposition : IAsyncDisposable
{
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(5), MinRetryPause = TimeSpan.FromSeconds(1), MaxRetryPause = TimeSpan.FromSeconds(16);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, Lazy<IApplicationRuntime>> _runtimes;
    private readonly ComponentStore _store;
    private readonly Deployments _deployments;
    private readonly RollingRestart _rolls;
    private readonly RunningNode _node;
    private readonly DataAccess _data;
    private readonly Props _componentsProps, _restartsProps;
    private readonly ILogger _log;
    private IActorRef? _components, _restarts;

    /// <param name="operations">Called only after the catalogue is complete.</param>
    public ComponentsComposition(
        HarperConfig config, HarperConfigLoader configLoader, NodeComposition node, DataAccess data, IUserStore users, NodeParts parts, Func<OperationDispatcher> operations,
        ILoggerFactory loggers)
    {
        var (databases, others, time) = (node.Running.Databases, node.Cluster.Others, TimeProvider.System);
        _runtimes = new()
        {
            [ComponentManifest.DotNet] = new(() => new DotNetRuntime(
                caller => new LocalConnection(operations(), caller, RootFolder.SpoolOf(config), _stopping.Token), config.Http.Timeout,
                new ApplicationLoggers(loggers))),
        };

        _log = loggers.CreateLogger<Deployments>();
        var schemas = new ComponentSchemas(new GraphQlSchemaReader(), databases, loggers.CreateLogger<ComponentSchemas>())
        {
            WithoutRenames = () => data.PeersWithoutRenames,
            FiltersIn = database => data.Filters!.StoredIn(database),
        };
        node.Cluster.AddAlarms(schemas.Alarms);
        var leases = data.Writes.Agreed!.LeaseOptIn;
        var tables = new ComponentTables(databases, schemas, leases) { WithoutRules = () => data.Spread.Peers.WithoutRules() };
        node.Cluster.AddAlarms(tables.Alarms);
        var trust = new PeerTrust(config.Get<string>(ConfigCatalogue.DeploymentFromPeers)!);
        Resources = new ResourceDirectory(databases);
        Running = new RunningComponents(Resources, tables, _log, _stopping.Token);
        var roles = new ComponentRoles(users, databases, name => operations().Catalog.Has(name));
        var loader = new ComponentLoader(_runtimes, tables, roles, new ComponentRecords(data, databases), Resources);
        _store = new ComponentStore(config.ComponentsRoot, Path.Combine(config.RootPath, "deployments"));
        _deployments = new Deployments(config.NodeName, _store, loader, Running, schemas, trust, time, _log, () => _components!)
        {
            Developed = configLoader.Embedding?.Developed?.Name,
            RefusesWrites = () => databases.All.Any(database => database.RefusesWrites is not null),
        };
        if (configLoader.Embedding?.Developed is { } developed) _store.UseOutside(developed.Name, developed.Folder);
        (_node, _data) = (node.Running, data);
        var offers = new ComponentOffers(_store, others, node.Cluster.Missed, _log);
        _componentsProps = ComponentsActor.Props(_deployments.Report, CatchUpActor.Props(offers, others, node.Running.Services.Clock));
        parts.Add(() => _deployments.Report().Select(ComponentStatus.Of).OfType<PartStatus>());
        node.Cluster.AddAlarms(() => _deployments.Report().Where(report => report.Problem is not null).Select(report => $"Component '{report.Name}': {report.Problem}"));
        parts.RequireRestartWhile(() => _deployments.HasEdits);

        Restart = new OwnRestart(configLoader, _deployments);
        var peers = new PeerRestarts(others, config.Get<TimeSpan>(ConfigCatalogue.RestartTimeout), time);
        _rolls = new RollingRestart(Restart, peers, others, node.Running.Jobs, Path.Combine(config.RootPath, ".restart"), () => _restarts!);
        _restartsProps = RestartsActor.Props(new RollParts(others.Self, peers.AskStancesAsync, () => node.ControlPlane?.OldestFirst ?? []));
        var history = new DeploymentHistory(Path.Combine(config.RootPath, "deployments", ".history"), config.Get<long>(ConfigCatalogue.KeptPayloadSize), time, _log);
        Families =
        [
            new DeployOperations(_deployments, _store, Stage, trust, others, databases, _rolls, history, node.Cluster.Missed, tables, leases),
            new HistoryOperations(history, trust),
            new ComponentFileOperations(_deployments, _store, trust),
            new ComponentStatus(_deployments, others),
            new RestartOperations(Restart, _rolls, peers, others),
        ];

        StagedPackage Stage(TimeSpan deadline) => new(RootFolder.SpoolOf(config), new OutsideProgram(RootFolder.SshOf(config), deadline));
    }

    public ResourceDirectory Resources { get; }

    public RunningComponents Running { get; }

    public Deployments Deployments => _deployments;

    public ComponentStore Store => _store;

    public OwnRestart Restart { get; }

    public IReadOnlyList<IOperationFamily> Families { get; }

    /// <param name="part">The name of the language's files in config.yaml.</param>
    /// <param name="create">Called when a component first needs it.</param>
    public void AddRuntime(string part, Func<IApplicationRuntime> create) => _runtimes.Add(part, new(create));

    /// <summary>Loads the components, and returns what their operator should be told.</summary>
    public async Task<List<string>> StartAsync(CancellationToken cancellation)
    {
        _components = await _node.AdoptAsync(_componentsProps, NodePaths.Components).ConfigureAwait(false);
        _restarts = await _node.AdoptAsync(_restartsProps, NodePaths.Restarts).ConfigureAwait(false);
        try
        {
            await _rolls.ResumeAsync().ConfigureAwait(false);
        }
        catch (OperationError refusal)
        {
            _log.LogWarning("The job that restarted this node cannot be ended: {Reason}", refusal.Message);
        }
        var told = SchemaFiles.Misplaced(_store.Root).Select(file => $"{file.Path}: {file.Problem}").ToList();
        foreach (var warning in told) _log.LogWarning("Schema {Warning}", warning);
        _ = RetryLoadsAsync(_stopping.Token);
        if (_store.Names().Count == 0) return told;
        told.AddRange((await _deployments.ReloadAsync(cancellation).ConfigureAwait(false)).Select(_store.FolderOf));
        told.AddRange(_deployments.Report().SelectMany(report => report.Warnings ?? [], (report, warning) => Path.Join(_store.FolderOf(report.Name), warning)));
        return told;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _components?.Tell(new ComponentsActor.Close(closed));
        if (_components is not null) await closed.Task.WaitAsync(StopDeadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Running.DisposeAsync().ConfigureAwait(false);
        foreach (var runtime in _runtimes.Values.Where(runtime => runtime.IsValueCreated).Select(runtime => runtime.Value).OfType<IAsyncDisposable>())
            await runtime.DisposeAsync().ConfigureAwait(false);
        Resources.Dispose();
        _stopping.Dispose();
    }

    /// <summary>A node meets the others only after its components have loaded, so one that brings records for an agreed table must load again.</summary>
    private async Task RetryLoadsAsync(CancellationToken stopping)
    {
        var pause = MinRetryPause;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await _deployments.WaitForRetryAsync(stopping).ConfigureAwait(false);
                await Task.Delay(pause, stopping).ConfigureAwait(false);
                await _data.CatchUpAsync(stopping).ConfigureAwait(false);
                if (await _deployments.RetryAsync(stopping).ConfigureAwait(false)) pause = MinRetryPause;
                else if (pause < MaxRetryPause) pause *= 2;
            }
            catch (Exception failure) when (failure is OperationError or OperationCanceledException)
            {
                // The alarms name both the component and the missing majority.
            }
        }
    }
}
