using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Harper.Actors.Cluster;
using Harper.Actors.ControlPlane;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.Transport;
using Harper.Core.Commit;
using Harper.Core.Configuration;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Memory;
using Harper.Core.Storage;
using Harper.Core.Time;
using Harper.Host.Configuration;
using Harper.Host.Logging;
using Harper.Storage.Rocks;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Builds the stores, the actor system and the node from the configuration, and stops them in reverse order.</summary>
internal sealed class NodeComposition
{
    private readonly RocksStoreFactory _stores;
    private readonly WebSocketTransport _transport;
    private readonly ActorSystem _system;

    private NodeComposition(
        RocksStoreFactory stores, WebSocketTransport transport, ActorSystem system, RunningNode running, ClusterFeature cluster, IControlAcceptor? control)
    {
        _stores = stores;
        _transport = transport;
        _system = system;
        Running = running;
        Cluster = cluster;
        Control = control;
    }

    public RunningNode Running { get; }

    public ClusterFeature Cluster { get; }

    public required MonitoringComposition Monitoring { get; init; }

    /// <summary>Accepts connections of the control plane; null if there is none.</summary>
    public IControlAcceptor? Control { get; }

    /// <summary>Null: the node takes no part in the control plane.</summary>
    public ControlFeature? ControlPlane { get; init; }

    public static async Task<NodeComposition> StartAsync(
        HarperConfig config, Guid nodeId, Task<RocksStoreFactory> loadingStores, SecurityComposition security, IPeerCredentials credentials, ILoggerFactory loggers,
        IClock clock, Action<string> fail, CancellationToken cancellation)
    {
        var transport = new WebSocketTransport(security.Certificates.Tls);
        var system = AkkaLogBridge.StartSystem("harper", security.Hocon, loggers);
        var monitoring = new MonitoringComposition(config, security.Certificates.View, loggers);
        var stores = await loadingStores.ConfigureAwait(false);
        try
        {
            var memory = ProcessMemory.Plan;
            var self = new NodeName(config.NodeName);
            var cluster = new ClusterFeature(new ClusterParts
            {
                Membership = security.Membership.Settings,
                View = security.Membership,
                Certificates = security.Certificates,
                Retained = security.Retained,
                NodeId = nodeId,
                Transport = transport,
                Credentials = credentials,
                Clock = clock,
                Loggers = loggers,
                // A little shorter than the operation's own deadline, so that the answer can still name the nodes that have not confirmed.
                ConfirmationDeadline = config.OperationsApi.Timeout * 0.9,
                Sockets = SocketsOf(config.Replication),
                FailOver = config.Replication.FailOver,
                Synced = config.Storage.Synced,
                Residency = new ResidencySettings
                {
                    ReplicateTo = database => database == DatabaseName.Mqtt || database == DatabaseName.Access ? 0
                        : config.Replication.Databases?.FirstOrDefault(each => each.Name == database.Value)?.ReplicateTo ?? config.Replication.ReplicateTo ?? 0,
                    RepairAfter = config.Get<TimeSpan>(ConfigCatalogue.RepairAfter),
                    BackupFolder = config.Storage.BackupPath,
                    RepairRate = config.Get<long>(ConfigCatalogue.RepairRate),
                    RouteToHolders = config.Get<bool>(ConfigCatalogue.RouteToHolders),
                },
                CompareInterval = config.Replication.CompareInterval,
                Connections = ConnectionsOf(ConnectionSettings.Create(system.Settings.Config), config.Replication, memory) with
                {
                    Compression = Core.Links.LinkOptions.CompressionOf(config.Get<string>(ConfigCatalogue.LinkCompression)) ?? default,
                },
            });
            var control = ControlFeature.Create(system.Settings.Config, cluster.View, cluster.Board, cluster.Direct, SocketsOf(config.Replication),
                security.Certificates.Tls.Live);
            var settings = NodeSettings.Create(system.Settings.Config).Within(memory);
            settings = settings with { Log = settings.Log with { FollowsDisk = !config.Values!.IsSet(ConfigCatalogue.AuditMaxSize) } };
            settings = settings with { VerifyBytesPerSecond = config.Get<long>(ConfigCatalogue.VerifyRate) };
            var engine = EngineOf(config.Storage, settings, memory) with
            {
                Shard = config.Replication.Shard,
                PeersReadCounterRuns = () => cluster.View.Versions.Cluster.ReadsCounterRuns,
            };
            var services = new NodeServices
            {
                Self = self,
                Clock = clock,
                Settings = settings,
                Stores = stores,
                OpenEngine = (name, store, now) => DatabaseEngine.Open(store, name, self, engine, now, Guid.NewGuid),
                Dialect = engine.Dialect,
                Folders = new DatabaseFolders(
                    config.Storage.Path, config.Storage.DatabasePaths.ToImmutableDictionary(pair => new DatabaseName(pair.Key), pair => pair.Value)),
                Fail = fail,
                Members = cluster.View,
                HasPeers = (name, system) => (name.IsSystem || security.Membership.Settings.Databases.Includes(name))
                    && (security.Membership.Settings.Routes.Length > 0 || KnownPeers.Any(system, self, clock.NowMs)),
                Others = control,
                Meters = monitoring.Meters,
                Analytics = monitoring.Recorder,
            };
            var running = await RunningNode.StartAsync(
                system, services, monitoring.AddActors(cluster.Children, cluster) with { Control = control is null ? null : control.Props }, cancellation).ConfigureAwait(false);
            return new NodeComposition(stores, transport, system, running, cluster, control?.Acceptor) { Monitoring = monitoring, ControlPlane = control };
        }
        catch (Exception failure)
        {
            await system.Terminate().ConfigureAwait(false);
            monitoring.Dispose();
            transport.Dispose();
            stores.Dispose();
            if (failure is NodeStartException or StoreException) throw new HostStartException(failure.Message, HostStartException.StoreFailed);
            throw;
        }
    }

    /// <summary>The operator's settings and the machine's memory can lower the bounds of harper.hocon, never raise them.</summary>
    public static ConnectionSettings ConnectionsOf(ConnectionSettings settings, ReplicationConfig config, MemoryPlan memory) => settings with
    {
        InboundBytesOfProcess = memory.AtMost(settings.InboundBytesOfProcess, 4),
        WholeBytes = memory.WholeBytes,
        CopyTimeout = config.CopyTimeout,
        UsesSnapshots = config.UsesSnapshots,
        BlobTimeout = config.BlobTimeout,
        InFlightTransactions = Math.Min(settings.InFlightTransactions, config.RecordConcurrency ?? int.MaxValue),
    };

    public static EngineSettings EngineOf(StorageConfig config, NodeSettings settings, MemoryPlan memory) => new()
    {
        Sync = config.Synced,
        MaxRecordsPerTransaction = settings.Commit.MaxTransactionRecords,
        MaxTransactionBytes = settings.Commit.MaxTransactionBytes,
        MaxWorkingBytes = memory.WorkingBytes,
        BuildsIndexesInSlices = true,
        Computed = new Schema.ComputedExpressions(),
        Dialect = Postgres.PostgresModule.Dialect,
    };

    public static PeerSocketSettings SocketsOf(ReplicationConfig config) => new()
    {
        PingInterval = config.PingInterval,
        PingTimeout = config.PingTimeout,
        MaxMessageBytes = (int)Math.Min(config.MaxPayloadBytes, Array.MaxLength),
    };

    /// <summary>Stops the node first, so that accepted writes are committed, then the actor system, then what the stores share.</summary>
    public async ValueTask StopAsync(TimeSpan deadline, ILogger log)
    {
        var started = Stopwatch.GetTimestamp();
        // What was decided is applied to the databases, so that ends before they close.
        await Cluster.Consensus.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Running.DrainAsync(deadline).ConfigureAwait(false);
        var drained = Stopwatch.GetElapsedTime(started);
        await CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        log.LogDebug("Stop: node drained in {Drained}, actor system ended after {Ended}", drained, Stopwatch.GetElapsedTime(started));
        Monitoring.Dispose();
        _transport.Dispose();
        _stores.Dispose();
    }
}
