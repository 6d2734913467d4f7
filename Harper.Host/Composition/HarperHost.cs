using System.Diagnostics;
using System.Runtime;
using Harper.Actors.Borders;
using Harper.Actors.Certificates;
using Harper.Actors.Consensus;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Configuration;
using Harper.Core.Membership;
using Harper.Core.Metrics;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Http.Sockets;
using Harper.Host.Http.Rest;
using Harper.Host.Http.ShortWay;
using Harper.Host.Logging;
using Harper.Host.Modules;
using Harper.Host.Monitoring;
using Harper.Host.Security;
using Harper.Host.Security.People;
using Harper.Storage.Rocks;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>
/// Runs the whole process: configuration, root folder, log, node, users, operations and listeners. They start in this order and stop in reverse. Each started
/// part puts its undo step on a stack, so that a start that fails half-way is undone like a complete one.
/// </summary>
internal sealed partial class HarperHost : IAsyncDisposable
{
    /// <summary>How long running requests may still take once the stop begins; then they are cut off.</summary>
    private static readonly TimeSpan RequestGrace = TimeSpan.FromMilliseconds(700);

    /// <summary>A peer opens one socket per database and direction, so a real cluster stays far below this limit.</summary>
    private const int MaxPeerSockets = 4096;

    private const string NoUsers =
        "this node has no users, so nobody can log in: harper add_user username=admin password=... role=super_user active=true, with its ROOTPATH";

    private static readonly TimeSpan UpgradeDeadline = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan DrainDeadline = TimeSpan.FromSeconds(10);

    private readonly Stack<Func<ValueTask>> _undo = new();
    private readonly List<HttpListener> _listeners = [];
    private volatile NodeComposition? _started;
    private readonly LateHandler _operations = new();
    private readonly LateHandler _rest = new();
    private readonly LateHandler _replication = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<string> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly INodeModule[] _modules;
    private readonly HashSet<string> _openKeys = [];
    private ComponentsComposition? _components;
    private SessionComposition? _sessions;
    private ClientPorts? _ports;
    private Func<SeedState>? _asSeed;

    private HarperHost(HarperConfig config) => (Config, _modules) = (config, NodeModules.Create(config));

    public HarperConfig Config { get; }

    /// <summary>Cancelled when the node begins to stop.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Runs operations; null until the node serves.</summary>
    public OperationDispatcher? Operations { get; private set; }

    /// <summary>Reads and writes records for a caller; null until the node serves.</summary>
    public DataAccess? Data { get; private set; }

    /// <summary>The open databases; null until the start has ended.</summary>
    public IDatabaseDirectory? Databases => _started?.Running.Databases;

    /// <summary>The resources that answer on the data port; null until the node serves. Applications add their own.</summary>
    public ResourceDirectory? Resources => _components?.Resources;

    internal Actors.Devices.RoundHolders? RoundHolders { get; private set; }

    public IReadOnlyList<INodeModule> Modules => _modules;

    /// <summary>The state of the started node in its cluster.</summary>
    public Actors.Membership.NodeLife Life => _started!.Cluster.Life;

    /// <summary>Loads and changes the components, once the node serves.</summary>
    public Components.Deployments Deployments => _components!.Deployments;

    /// <summary>Completes when an operation has asked for a restart. The owner of the host then disposes it, and starts another one.</summary>
    public Task RestartAsked => _components!.Restart.Asked;

    /// <summary>Completes with the reason when the node cannot go on.</summary>
    public Task<string> Lost => _lost.Task;

    internal Actors.Consensus.ConsensusFeature Consensus => _started!.Cluster.Consensus;

    internal RocksStoreFactory? Stores { get; private set; }

    /// <summary>Starts a node.</summary>
    /// <param name="errors">Receives the warnings if the configuration is bad, since no log is open then.</param>
    /// <exception cref="HostStartException">The node cannot start, for a reason that its operator can fix.</exception>
    public static async Task<HarperHost> StartAsync(HarperConfigLoader loader, TextWriter output, TextWriter errors, CancellationToken cancellation)
    {
        // Loading the store's library takes as long as everything else, so it runs in parallel.
        var library = Task.Run(StoreLibrary.Load, CancellationToken.None);
        _ = Task.Run(HoconOverlay.Prepare, CancellationToken.None);
        var report = loader.Load();
        if (report.Config is not { } config)
        {
            foreach (var warning in report.Warnings) await errors.WriteLineAsync("warning: " + warning, CancellationToken.None).ConfigureAwait(false);
            throw new HostStartException(report.ErrorMessage, HostStartException.BadConfiguration);
        }
        // Refused before the root folder is made, so that a start that was only tried leaves nothing behind.
        if (LacksAdministrator(loader, config)) throw UserStore.NoAdministrator();
        var stores = StoreLibrary.CreateFactoryAsync(library, ProcessMemory.Stores(config.Values!));
        var host = new HarperHost(config);
        try
        {
            await host.StartAsync(loader, report, stores, output, cancellation).ConfigureAwait(false);
            host.Stores = await stores.ConfigureAwait(false);
            return host;
        }
        catch
        {
            await host.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public Task<bool> AnswersWithinAsync(TimeSpan deadline) => _started!.Running.AnswersWithinAsync(deadline);

    /// <summary>Lets clients move to other nodes, and peers take the last writes. Comes before a stop that is no emergency.</summary>
    public Task DrainAsync() => Life.StopAsync();

    /// <summary>Stops the parts in reverse order. No acknowledged write is lost.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        while (_undo.TryPop(out var undo))
        {
            try
            {
                await undo().ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The remaining parts must still stop; the stores come last and matter most.
                await Console.Error.WriteLineAsync($"While stopping: {failure.Message}").ConfigureAwait(false);
            }
        }
        _stopping.Dispose();
    }

    private async Task StartAsync(
        HarperConfigLoader loader, ConfigReport report, Task<RocksStoreFactory> stores, TextWriter output, CancellationToken cancellation)
    {
        var root = RootFolder.Take(Config);
        Undo(root.Dispose);
        Synchronize(loader);

        var lines = new LogWriter(Config.Logging, output);
        Undo(lines.Dispose);
        var loggers = HarperLoggerProvider.CreateFactory(
            lines, Config.Logging.Level, TimeProvider.System, loader.Embedding?.Log, Config.Get<string>(ConfigCatalogue.ApplicationLevel));
        Undo(loggers.Dispose);
        var log = loggers.CreateLogger<HarperHost>();
        foreach (var warning in report.Warnings) LogConfigurationWarning(log, warning);
        if (OpenFiles.Warning(Directory.EnumerateDirectories(Config.Storage.Path).Count()) is { } tooFew) log.LogWarning("{Warning}", tooFew);
        LogPhase(log, "configuration read");

        var algorithm = Config.Authentication.HashWithArgon2 ? PasswordAlgorithm.Argon2id : PasswordAlgorithm.Pbkdf2;
        var verifier = new PasswordVerifier(Config.Authentication.CacheTtl, TimeProvider.System, algorithm);
        Undo(verifier.Dispose);
        var passwords = new PersonPasswords(verifier, loader.Clock);
        Undo(passwords.Dispose);
        var keys = new TokenKeys(RootFolder.KeysOf(Config));
        Undo(keys.Dispose);
        var (username, password) = loader.FirstAdministrator;
        var hashing = HashForFirstStart(password, algorithm);
        // The ports open while the databases open: a port in use is reported at once, and early requests wait.
        var security = new SecurityComposition(Config, loggers);
        Undo(security.Dispose);
        _operations.Before = _rest.Before = loader.Embedding?.Before;
        var listening = Task.Run(() => ListenAsync(security, loggers, cancellation), cancellation);
        var credentials = new LateCredentials();
        var starting = NodeComposition.StartAsync(
            Config, root.NodeId, stores, security, credentials, loggers, loader.Clock, reason => _lost.TrySetResult(reason), cancellation);
        _undo.Push(() => StopNodeAsync(starting, log));
        foreach (var module in _modules) _undo.Push(module.StopAsync);
        _undo.Push(() => _components?.DisposeAsync() ?? ValueTask.CompletedTask);
        _undo.Push(() => StopListeningAsync(listening));
        foreach (var module in _modules) _undo.Push(module.DisconnectAsync);
        await listening.ConfigureAwait(false);
        var node = await starting.ConfigureAwait(false);
        LogPhase(log, "databases open");
        Undo(Outsiders.Watch(RootFolder.SpoolOf(Config), node.Running.Databases, node.Cluster.View));
        loggers = new WithholdingLoggers(loggers, isUnknown => node.Cluster.View.Current.Records.All.Skip(1).Any() is var hasPeers
            && ((isUnknown && hasPeers) || node.Running.Databases.MayBeOutside(hasPeers)));

        var users = new UserStore(node.Running.Databases, verifier, node.Running.Services.Clock);
        await users.EnsureAsync(username, password, hashing, mayStayEmpty: username is null && MayLackUsers(loader, Config)).ConfigureAwait(false);
        var access = Config.Authentication;
        var tokens = new JwtTokens(keys, access.OperationTokenLife, access.RefreshTokenLife, TimeProvider.System);
        var sessions = new SessionStore(node.Running.Databases, access.EnableSessions, access.SessionLife, node.Running.Services.Clock);
        var passes = await SignInComposition.StartAsync(Config, node, users, loggers, _stopping.Token).ConfigureAwait(false);
        var authentication = new Authentication(users, tokens, sessions, passes, access, loggers.CreateLogger<Authentication>())
        {
            Audit = AuditComposition.Create(Config, loggers),
        };
        credentials.Use(authentication);
        LogPhase(log, "users read");

        // A removed node must know that it is one before an application or a client can write.
        await security.Membership.WaitUntilReadyAsync(DrainDeadline, cancellation).ConfigureAwait(false);
        node.Cluster.Life.Ports = _ports = new ClientPorts(node.Cluster.Life, _modules, _listeners);
        _sessions = new SessionComposition(Config, node, isFirstStart: hashing is not null);
        var composed = new OperationsComposition(Config, loader, node, security, users, tokens, sessions, _sessions, loggers, authentication);
        var components = _components = composed.Components;
        Data = composed.Data;
        RoundHolders = composed.RoundHolders;
        var context = new ModuleContext(node, composed)
        {
            Users = users,
            Authentication = authentication,
            Security = security,
            DataPort = new RequestFront(Config.Http.Cors, authentication, security.RestClients) { Sessions = _sessions.Tokens },
            Loggers = loggers,
        };
        SignInComposition.AddPeople(Config, context, passwords);
        foreach (var module in _modules) module.Register(context);
        composed.Complete(context.Operations);
        var operations = composed.Dispatcher;
        node.Cluster.AttachConsensus(node.Running, ConsensusFolder.In(Config.RootPath));
        var problems = await components.StartAsync(cancellation).ConfigureAwait(false);
        await composed.Resumable.ResumeAsync().ConfigureAwait(false);
        Operations = operations;
        var leader = Leader.Of(loader, Config, []);
        // Joining would set aside what only this node has, unless it has drained.
        if (leader is { Seeds: not null } && node.Cluster.Life is { Facts.IsDeleted: true, HasDrained: false }) leader = null;
        var availability = new CloneAvailability(node.Running.Databases, node.Cluster.Board);
        _asSeed = () => Seeds.AnswerOf(
            security.Membership, node.Cluster.Life.Facts.State, _started is null ? leader?.Seeds : null, serves: _started is not null && !availability.IsCopying);
        if (leader is not null) await security.Membership.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        if (leader?.IsKnownTo(security.Membership) is false)
        {
            await availability.BeginAsync().ConfigureAwait(false);
            _ports.OnJoining(hasSeeds: leader.Seeds is not null);
        }

        var joining = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (leader is not null) operations.Joining = joining.Task;
        Undo(() => joining.TrySetCanceled());
        Serve(node, context);
        LogPhase(log, "serving");
        var hasJoined = leader is not null
            && await JoinAsync(leader, loader, operations, security.Membership, hashing is null ? null : users, username!, log, output, cancellation).ConfigureAwait(false);
        await composed.Accounts.FetchAsync(hasJoined, cancellation).ConfigureAwait(false);
        joining.SetResult();
        foreach (var module in _modules) await module.StartAsync().ConfigureAwait(false);
        var watching = availability.WatchAsync(_stopping.Token);
        _undo.Push(() => new ValueTask(WhetherOrNotAsync(watching)));
        if (loader.Embedding is null) root.WritePid();
        _started = node;
        _ports.OnStarted();
        log.Log(LogLevel.Information, LogSeverity.Notify, "Node {Name} (Harper {Version}) is running: {Addresses}", Config.NodeName, Version.Text, Addresses());
        if (username is null && loader.Embedding is null && MayLackUsers(loader, Config) && users.List().Count == 0) problems = [.. problems, NoUsers];
        if (!Config.Logging.StdStreams) await GreetAsync(report.Warnings.Concat(problems), output).ConfigureAwait(false);
        Undo(() => log.Log(LogLevel.Information, LogSeverity.Notify, "Stopping"));
        components.Restart.HasStarted = true;
    }

    /// <summary>Whether this would be a first start, and nobody could log in afterwards.</summary>
    public static bool LacksAdministrator(HarperConfigLoader loader, HarperConfig config) =>
        !Directory.Exists(config.Storage.Path) && loader.FirstAdministrator is (null, _) or (_, null) && !MayLackUsers(loader, config);

    /// <summary>A program can add users itself. A node that joins by a token has its domain socket, through which its operator can.</summary>
    private static bool MayLackUsers(HarperConfigLoader loader, HarperConfig config) =>
        loader.Embedding is not null || loader.JoinToken is not null || config.Get<bool>(ConfigCatalogue.Cloned);

    /// <param name="made">The users, if this start created the first administrator; null if the node had users before.</param>
    private async Task<bool> JoinAsync(
        Leader leader, HarperConfigLoader loader, OperationDispatcher operations, MembershipView members, UserStore? made, string username, ILogger log, TextWriter output, CancellationToken cancellation)
    {
        try
        {
            return await leader.JoinAsync(operations, members, new ConfigurationStore(loader, Config, TimeProvider.System), log, output, cancellation).ConfigureAwait(false);
        }
        catch (HostStartException) when (made is not null)
        {
            // The administrator's credentials may be the mistake. Without this user, the next start creates the administrator from the credentials that it is
            // given.
            await made.RemoveAsync(username, CancellationToken.None).ConfigureAwait(false);
            throw;
        }
    }

    private async Task ListenAsync(SecurityComposition security, ILoggerFactory loggers, CancellationToken cancellation)
    {
        var tls = security.Certificates.Tls;
        var packing = Config.Get<long>(ConfigCatalogue.CompressionThreshold) is > 0 and var fromBytes ? new Packing(fromBytes) : null;
        if (Config.Replication is { Hubs: [], Port: { } replication })
            await ListenAsync(Peers("replication.port", replication), _replication).ConfigureAwait(false);
        if (Config.Replication is { Hubs: [], SecurePort: { } secure })
            await ListenAsync(
                Peers("replication.securePort", secure) with { Tls = new TlsListenerOptions(tls, "replication", ClientCertificateDemand.Asked) { Revocation = tls.Revocation } },
                _replication).ConfigureAwait(false);
        if (Config.Http.Port is { } rest) await ListenAsync(Rest("http.port", rest), _rest).ConfigureAwait(false);
        if (Config.Http.SecurePort is { } secureRest)
            await ListenAsync(Rest("http.securePort", secureRest) with { Tls = Secure("https", security.RestClients, ConfigCatalogue.Http2) }, _rest).ConfigureAwait(false);
        if (Config.OperationsApi.Port is not null || Config.OperationsApi.DomainSocket is not null)
            await ListenAsync(
                Operations("operationsApi.network.port", Config.OperationsApi.Port) with { DomainSocket = Config.OperationsApi.DomainSocket }, _operations)
                .ConfigureAwait(false);
        if (Config.OperationsApi.SecurePort is { } secureOperations)
            await ListenAsync(
                Operations("operationsApi.network.securePort", secureOperations) with { Tls = Secure("operations", security.OperationsClients, ConfigCatalogue.OperationsHttp2) }, _operations)
                .ConfigureAwait(false);
        foreach (var options in _modules.SelectMany(module => module.Listeners(security, loggers)))
            await ListenAsync(options, _rest).ConfigureAwait(false);

        TlsListenerOptions Secure(string use, ClientCertificates? clients, ConfigKey http2) =>
            new(tls, use, clients?.Demand ?? ClientCertificateDemand.None) { OffersHttp2 = Config.Get<bool>(http2) };

        // A peer upgrades its connection at once; a caller that takes longer is not a peer.
        HttpListenerOptions Peers(string key, ListenAddress address) => new(key, address)
        {
            MaxConnections = MaxPeerSockets, HeadersTimeout = UpgradeDeadline, KeepAliveTimeout = UpgradeDeadline, OwnThreads = 0,
            Priority = PortPriority.Peers,
        };

        HttpListenerOptions Rest(string key, ListenAddress address) => new(key, address)
        {
            HeadersTimeout = Config.Http.HeadersTimeout, KeepAliveTimeout = Config.Http.KeepAliveTimeout, MaxHeaderBytes = Config.Http.MaxHeaderBytes,
            Packing = packing, HasShortWay = true, MaxConnections = Config.Get<long>(ConfigCatalogue.HttpConnections),
        };

        HttpListenerOptions Operations(string key, ListenAddress? address) => new(key, address)
        {
            HeadersTimeout = Config.OperationsApi.HeadersTimeout, KeepAliveTimeout = Config.OperationsApi.KeepAliveTimeout, MaxBodyBytes = RequestBody.MaxBytes, HasShortWay = true,
            Packing = packing, Priority = PortPriority.Operations,
        };

        async Task ListenAsync(HttpListenerOptions options, LateHandler handler)
        {
            _listeners.Add(await HttpListener.StartAsync(options, handler.HandleAsync, loggers, cancellation).ConfigureAwait(false));
            _openKeys.Add(options.Key);
        }
    }

    /// <summary>Opens replication first, so that a node that answers operations already takes part in its cluster.</summary>
    private void Serve(NodeComposition node, ModuleContext context)
    {
        var (operations, authentication, front, loggers) = (context.Dispatcher, context.Authentication, context.DataPort, context.Loggers);
        var replication = new ReplicationEndpoint(node.Cluster.Acceptor, node.Control, NodeComposition.SocketsOf(Config.Replication), _stopping.Token)
        {
            Voters = node.Cluster.Consensus.Acceptor,
            Leaves = node.Cluster.Leaves,
            Tunnels = node.Cluster.Tunnels,
            Authority = node.Cluster.JoinTokens.AuthorityPem,
            Seed = _asSeed!,
            Proof = new SeedProof(
                context.Users, Config.Authentication.HashWithArgon2 ? PasswordAlgorithm.Argon2id : PasswordAlgorithm.Pbkdf2,
                node.Cluster.JoinTokens.FingerprintAsync),
        };
        _replication.Use(replication.HandleAsync);
        var rest = new RestEndpoint(
            front, Resources!, Data!, RootFolder.SpoolOf(Config), Config.Http.Timeout,
            loggers.CreateLogger<RestEndpoint>(), _stopping.Token)
        {
            AdmitSubscriber = node.Cluster.Life.AdmitSubscriber,
            Repeats = _sessions!.Writes,
            Devices = new DeviceEndpoint(
                front, RoundHolders!, node.Cluster.Life, Data!, Resources!, RootFolder.SpoolOf(Config), Config.Get<long>(ConfigCatalogue.MaxFileSize)),
            Paths = [.. context.Paths],
            Links = new FileLinks(authentication, _sessions.Tokens, node.Running.Services.Clock),
            MostFileBytes = Config.Get<long>(ConfigCatalogue.MaxFileSize),
        };
        foreach (var module in _modules) module.Serve(context);
        var meters = node.Monitoring.Meters;
        var files = new StaticEndpoint(front, _components!.Running, Resources!, rest.Paths, rest.HandleAsync);
        var data = _ports!.Around(context.Middleware.Aggregate(node.Monitoring.Measure(RequestApi.Rest, files.HandleAsync), (next, before) => before(next)));
        _rest.Use(SignInDocument.Before(front, authentication.Passes, meters.Traces is not null ? data
            : new RecordPreparation(front, Resources!, _components.Running, Data!, new RequestCounts(RequestApi.Rest, meters), rest.ErrorOf, data).HandleAsync));
        var admin = new AdminEndpoint(node.Running.Admin, _stopping.Token);
        var operationsFront = new RequestFront(Config.OperationsApi.Cors, authentication, context.Security.OperationsClients) { Sessions = _sessions.Tokens };
        var measured = node.Monitoring.Measure(RequestApi.Operations, _ports.Around(new OperationsEndpoint(
            operationsFront, Config.Authentication, operations, admin, RootFolder.SpoolOf(Config), node.Running.Databases,
            request => OpenApi.Describe(Resources!.All, Config.Http.UrlFor(request.Host.Host)), loggers.CreateLogger<OperationsEndpoint>())
        {
            Stopping = _stopping.Token,
            Repeats = _sessions.Writes,
            Life = node.Cluster.Life,
            LacksComponent = () => Deployments.LacksComponent,
            ServesConsole = Config.Get<bool>(ConfigCatalogue.WebConsole),
            Provider = Config.Authentication.Oidc?.ClientId is null ? null : authentication.Passes.Provider!.Keys,
            Metrics = new MetricsEndpoint(operations, node.Monitoring.Read),

            // The short way makes no spans.
            Preparation = meters.Traces is null
                ? new RequestPreparation(operationsFront, operations, new RequestCounts(RequestApi.Operations, meters), _sessions.Writes.Ledger)
                : null,
        }.HandleAsync));
        _operations.Use(SignInDocument.Before(operationsFront, authentication.Passes, measured));
    }

    /// <summary>A first start hashes the administrator's password, which is slow by design, while the databases open.</summary>
    private Task<string>? HashForFirstStart(string? password, PasswordAlgorithm algorithm) =>
        password is null || !StartObstacles.IsFirstStart(Config)
            ? null
            : Task.Run(() => PasswordHasher.Hash(password, algorithm), CancellationToken.None);

    private static async ValueTask StopNodeAsync(Task<NodeComposition> starting, ILogger log)
    {
        await WhetherOrNotAsync(starting).ConfigureAwait(false);
        if (starting.IsCompletedSuccessfully) await starting.Result.StopAsync(DrainDeadline, log).ConfigureAwait(false);
    }

    /// <summary>Waits for a task to end. A failure of the task was reported already and is ignored here.</summary>
    private static async Task WhetherOrNotAsync(Task begun) => await begun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Stops all listeners in parallel, since each waits for its own requests.</summary>
    private async ValueTask StopListeningAsync(Task listening)
    {
        await WhetherOrNotAsync(listening).ConfigureAwait(false);
        foreach (var handler in (LateHandler[])[_operations, _rest, _replication]) handler.GiveUp();
        using var grace = new CancellationTokenSource(RequestGrace);
        await Task.WhenAll(_listeners.Select(listener => listener.StopAsync(grace.Token))).ConfigureAwait(false);
        foreach (var listener in _listeners) await listener.DisposeAsync().ConfigureAwait(false);
    }

    private void Synchronize(HarperConfigLoader loader)
    {
        try
        {
            loader.Synchronize(Config);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new HostStartException($"{Config.FilePath} cannot be written: {failure.Message}", HostStartException.NoPermission);
        }
    }

    private void Undo(Action action) => _undo.Push(() =>
    {
        action();
        return ValueTask.CompletedTask;
    });

    /// <summary>Greets an operator who started the node by hand and sees no log.</summary>
    private async Task GreetAsync(IEnumerable<string> warnings, TextWriter output)
    {
        foreach (var warning in warnings) await output.WriteLineAsync("warning: " + warning).ConfigureAwait(false);
        await output.WriteLineAsync($"Node {Config.NodeName} (Harper {Version.Text}) is running: {Addresses()}. Log: {Config.Logging.Path}. Ctrl-C stops it.")
            .ConfigureAwait(false);
    }

    private static void LogPhase(ILogger log, string phase)
    {
        if (!log.IsEnabled(LogLevel.Debug)) return;
        using var process = Process.GetCurrentProcess();
        LogPhase(
            log, phase, (DateTime.Now - process.StartTime).TotalMilliseconds, process.TotalProcessorTime.TotalMilliseconds,
            JitInfo.GetCompiledMethodCount(), JitInfo.GetCompilationTime().TotalMilliseconds);
    }

    private string Addresses() =>
        string.Join(", ", Config.Listeners.Where(listener => _openKeys.Contains(listener.Key)).Select(listener => $"{listener.Name} {listener.Address}"));

    [LoggerMessage(Level = LogLevel.Warning, Message = "Configuration: {Warning}")]
    private static partial void LogConfigurationWarning(ILogger log, string warning);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Start: {Phase} after {Milliseconds:0} ms, {Cpu:0} ms of processor, {Methods} methods compiled in {Jit:0} ms")]
    private static partial void LogPhase(ILogger log, string phase, double milliseconds, double cpu, long methods, double jit);
}
