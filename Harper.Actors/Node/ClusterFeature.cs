using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Certificates;
using Harper.Actors.Configuration;
using Harper.Actors.Consensus;
using Harper.Actors.ControlPlane;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Cluster;
using Harper.Actors.Operations.Overview;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Actors.Peers.Links;
using Harper.Actors.Peers.Tunnels;
using Harper.Actors.Residency;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Time;
using Harper.Core.Wire;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Cluster;

/// <summary>What the host gives to <see cref="ClusterFeature"/>.</summary>
public sealed record ClusterParts
{
    public required MembershipSettings Membership { get; init; }

    public required Guid NodeId { get; init; }

    public required IPeerTransport Transport { get; init; }

    public required IPeerCredentials Credentials { get; init; }

    public required IClock Clock { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>How long a write waits for confirmations of other nodes when its request does not say how long.</summary>
    public TimeSpan ConfirmationDeadline { get; init; } = TimeSpan.FromSeconds(110);

    /// <summary>Whether a peer's changes are taken from other peers while it cannot be reached (<c>replication.failOver</c>).</summary>
    public bool FailOver { get; init; } = true;

    /// <summary>How often idle peers compare their tables (rule 28). Zero: only when an operator asks for it.</summary>
    public TimeSpan CompareInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// How often this node checks which peers to ask for their time. It asks a new peer at the next check, a peer whose clock was right after sixty intervals,
    /// and one whose clock was wrong after six.
    /// </summary>
    public TimeSpan ClockInterval { get; init; } = TimeSpan.FromSeconds(5);

    public ResidencySettings Residency { get; init; } = new();

    public PeerSocketSettings Sockets { get; init; } = new();

    /// <summary>The membership of the cluster. Null: <see cref="ClusterFeature"/> makes one. The host gives one when another part needs it earlier.</summary>
    public MembershipView? View { get; init; }

    /// <summary>Stores the credentials for peers that an operator wants to be kept; null: none are kept.</summary>
    public RetainedCredentials? Retained { get; init; }

    /// <summary>Null: the node has no certificates and neither signs nor speaks TLS.</summary>
    public CertificateFeature? Certificates { get; init; }

    /// <summary>Every acknowledged write of this node is on disk (<c>storage.durability: sync</c>).</summary>
    public bool Synced { get; init; } = true;

    public ConnectionSettings Connections { get; init; } = ConnectionSettings.Default;

    public ReconnectPolicy Reconnect { get; init; } = ReconnectPolicy.Default;

    /// <summary>Makes the actors of peer connections; specs use others.</summary>
    public Func<ConnectionServices, PeerConnections> Actors { get; init; } = services => new PeerConnections(
        connection => ReceivingConnectionActor.Props(services, connection), connection => SendingConnectionActor.Props(services, connection));
}

/// <summary>
/// Everything that makes a node a member of a cluster: the actors for the node's tree, the acceptor of the replication port, the operations. The host makes
/// this first, then starts the node with <see cref="Children"/>, builds the catalogue with <see cref="CreateOperations"/> and calls <see cref="Attach"/>.
/// </summary>
public sealed class ClusterFeature
{
    private readonly ClusterParts _parts;
    private readonly CallSockets _sockets = new();
    private readonly PrivateTransport? _private;
    private readonly TunnelTransport? _tunnels;
    private readonly HubTransport _transport;
    private readonly LeafTroubles? _leaf;
    private readonly PeerCalls _calls;
    private readonly PeerOperations _operations = new();
    private readonly PeerAcceptor _acceptor;
    private readonly PeerClocks _clocks = new();
    private volatile Func<IEnumerable<string>>[] _alarms = [];
    private Action<Utf8JsonWriter>? _sections;
    private readonly List<Func<Core.Identity.NodeName, string?>> _removalWarnings = [];
    private DatabaseComparison? _comparison;

    public ClusterFeature(ClusterParts parts)
    {
        _parts = parts;
        View = parts.View ?? new MembershipView(parts.Membership);
        if (View.Settings.HasNetworks) _private = new PrivateTransport(parts.Transport, View, parts.Loggers.CreateLogger<PrivateTransport>());
        if (parts.Transport is WebSocketTransport sockets)
        {
            _tunnels = new TunnelTransport(Direct, View, parts.Sockets) { Sockets = sockets, IsEnabled = parts.FailOver };
            Tunnels = new TunnelServer(_tunnels, View, Board, _sockets) { Door = new(View, parts.Certificates?.Tls.Live), Private = _private };
            Tunnels.Door.Open(Tunnels.ServeAsync);
            AddAlarms(_tunnels.Alarms);
        }

        _transport = new HubTransport(
            Direct, View, Board, _sockets, leaf => _acceptor!.Peers?.Tell(new PeerProtocol.LeafArrived(leaf), Akka.Actor.ActorRefs.NoSender));
        Leaves = new ControlDoor(View, parts.Certificates?.Tls.Live);
        Leaves.Open(_transport.ServeAsync);
        if (View.Settings.IsLeaf) AddAlarms((_leaf = new LeafTroubles(View, Board)).Alarms);
        _calls = new PeerCalls(_transport, parts.Membership.Self, parts.Sockets) { Owner = _sockets };
        _operations.Relay = _calls.Relay = new RelayedCalls(View, Board, _calls);
        Confirmations = new PeerConfirmations(View, parts.ConfirmationDeadline) { IsOriginal = peer => Others.IsOriginal(peer) };
        Spread = new SpreadTables(View, parts.Clock, parts.Residency, DialAsync);
        AddAlarms(() => Spread.All.SelectMany(ResidencyReport.AlarmsOf));
        Consensus = new ConsensusFeature(View, new ControlDoor(View, parts.Certificates?.Tls.Live));
        AddAlarms(Consensus.Alarms);
        AddAlarms(() => EdgeReport.Alarms(View.Current.Plan, Board));
        AddAlarms(() => InterruptionReport.Alarms(Board));
        Missed = new MissedChanges(View, parts.Clock);
        AddAlarms(Missed.Alarms);
        AddAlarms(() => _comparison?.Values?.Alarms() ?? []);
        AddAlarms(() => _comparison?.Alarms() ?? []);
        AddAlarms(() => _comparison?.Blobs?.Alarms() ?? []);
        Forwarding = new OperationForwarding(View, _calls) { Missed = Missed };
        if (parts.Retained is { } retained)
        {
            View.Changed += snapshot =>
            {
                foreach (var removed in snapshot.Records.Removed) retained.Forget(removed);
            };
        }
        JoinTokens = new JoinTokens(View, parts.Certificates?.View, parts.Clock);
        _acceptor = new PeerAcceptor(View, parts.Credentials, _operations, parts.Loggers.CreateLogger<PeerAcceptor>(), parts.Certificates?.Tls.Live, Spread)
        {
            Owner = _sockets,
            Tokens = JoinTokens,
        };
        parts.Certificates?.UseSigners(new CertificateSigners(View, Board, _calls).SignAsync);
    }

    public MembershipView View { get; }

    /// <summary>The status of every peer, for the demonstration and for reports.</summary>
    public PeerBoard Board { get; } = new();

    /// <summary>Lets writes wait until other nodes have confirmed them.</summary>
    public PeerConfirmations Confirmations { get; }

    public SpreadTables Spread { get; }

    public IPeerAcceptor Acceptor => _acceptor;

    /// <summary>Opens sockets to nodes that listen, on the best route that works.</summary>
    internal IPeerTransport Direct => _tunnels ?? _private ?? _parts.Transport;

    /// <summary>Null: the transport cannot carry tunnels.</summary>
    internal TunnelServer? Tunnels { get; }

    /// <summary>Takes the sockets to <see cref="LeafLine.Path"/>.</summary>
    internal ControlDoor Leaves { get; }

    public IOperationForwarding Forwarding { get; }

    internal MissedChanges Missed { get; }

    internal ConsensusFeature Consensus { get; }

    internal JoinTokens JoinTokens { get; }

    /// <summary>It is there once the databases are open.</summary>
    internal NodeLife Life { get; private set; } = null!;

    public OtherNodes Others => new(View, Board, _calls, _parts.Clock);

    /// <summary>The actors for certificates, membership and peers below the node.</summary>
    public NodeChildren Children => new()
    {
        Placement = Spread.Actors.PropsOf,
        Certificates = _parts.Certificates is { } certificates ? certificates.Props : null,
        Life = node => LifeActor.Props(BeginLife(node.Databases)),
        Membership = node => MembershipActor.Props(View, node.Databases),
        Peers = (node, _) =>
        {
            _operations.Settlement = new TreeSettlement(View, Others, node.Databases);
            View.AskFar = _operations.Settlement.FarHaveAsync;
            return PeersActor.Props(PeersServicesFor(node.Databases), _acceptor);
        },
    };

    public IOperationFamily CreateOperations(IDatabaseDirectory databases, IConfigurationStore configuration)
    {
        var membership = new MembershipClient(View);
        var introduction = new NodeIntroduction(
            membership, _calls, _parts.Certificates is { } certificates ? new IntroductionCertificates(certificates.Client) : null, _parts.Retained,
            _parts.Loggers.CreateLogger<NodeIntroduction>())
        {
            Newcomer = new NewcomerReplicas(View, databases),
            People = new OwnPeople(databases, () => View.Settings.Databases.Includes(DatabaseName.Access)),
            Declarations = new OwnDeclarations(databases, name => View.Settings.Databases.Includes(name)),
            RuledTables = () => databases.All.Where(database => View.Settings.Databases.Includes(database.Name))
                .SelectMany(database => Core.Permissions.TableRule.ReplicatedIn(database.Engine.Catalog)),
        };
        var removal = new NodeRemoval(membership, _calls, Board, Spread, _parts.Loggers.CreateLogger<NodeRemoval>())
        {
            Retire = Consensus.RetireAsync,
            Losses = leaving => _removalWarnings.Select(warning => warning(leaving)).OfType<string>(),
            Drains = new DrainWatch(Life, Spread.Peers.KnowsDraining),
        };
        return new ClusterOperations(
            introduction,
            removal,
            new RouteOperations(membership, configuration, introduction),
            ReportOf(databases),
            new NetworkOperation(View, Board, configuration, Others.AskAsync),
            new OverviewOperation(
                View, Board, new OwnReport(View, Board, databases, ReportOf(databases), _parts.Certificates?.View, _parts.Clock), Others),
            new ResyncOperation(_acceptor),
            new ResidencyOperations(databases, Spread, new Borders.BorderOperations(databases, Spread, Others)),
            _parts.Clock)
        {
            Links = new LinkOperations(membership, Board),
            Life =
            [
                new LifeOperations(Life), new NodeSuccession(Life.Parts, removal, introduction, JoinTokens), new WriteHandIn(Life, _calls),
                new WriteIntake(View, databases, Spread), new ReceivedFloors(View, databases, Board), new ReplicaOperations(View, databases),
            ],
        };
    }

    /// <summary>Writes the answer of <c>cluster_status</c> from what is known now.</summary>
    public void WriteStatus(IDatabaseDirectory databases, Utf8JsonWriter writer) => ReportOf(databases).Write(writer, View.Current);

    public void AddMetrics(IDatabaseDirectory databases, MetricReading reading)
    {
        ReportOf(databases).AddTo(reading, View.Current);
        foreach (var table in Spread.All) ResidencyReport.AddTo(reading, table);
        Consensus.AddMetrics(reading);
    }

    /// <summary>Lets another part of the node write its own members into <c>cluster_status</c>. Called while the node starts.</summary>
    internal void AddStatus(Action<Utf8JsonWriter> section) => _sections += section;

    /// <summary>Lets another part of the node say in the answer of a removal what it loses with that member. Called while the node starts.</summary>
    internal void AddRemovalWarning(Func<Core.Identity.NodeName, string?> warning) => _removalWarnings.Add(warning);

    /// <summary>Lets another part of the node raise alarms in <c>cluster_status</c>. Called while the node starts.</summary>
    public void AddAlarms(Func<IEnumerable<string>> source) => _alarms = [.. _alarms, source];

    private ClusterStatusReport ReportOf(IDatabaseDirectory databases) =>
        new(View, Board, databases, new SocketStatusWriter(_parts.Membership.Self, new OutgoingBacklog(), _parts.Clock), ComparisonOf(databases))
        {
            Life = Life,
            Private = _private,
            WriteSections = writer => _sections?.Invoke(writer),
            WriteConsensus = Consensus.WriteStatus,
            CertificateAlarms = () => _parts.Certificates?.Alarms() ?? [],
            ExpiringCertificates = () => _parts.Certificates?.Expiring() ?? [],
            Clocks = _clocks, OtherAlarms = () => _alarms.SelectMany(source => source()),
        };

    /// <summary>The operations that compare tables with the other members and merge what differs (rule 28).</summary>
    public IOperationFamily CreateVerification(IDatabaseDirectory databases) =>
        new VerifyOperation(databases, ComparisonOf(databases))
        {
            IsJoining = () => !View.Current.Plan.Peers.IsEmpty && !(Life.Facts.HasCaughtUp && Board.All.Any(peer => peer.IsReachable)),
        };

    private IEnumerable<NodeName> Members(DatabaseName database) =>
        View.Current.Plan.Peers.Values.Where(peer => peer.Dialled.Any(link => link.Database == database)).Select(peer => peer.Peer);

    internal DatabaseComparison ComparisonOf(IDatabaseDirectory databases) => LazyInitializer.EnsureInitialized(ref _comparison, () => new DatabaseComparison(
        databases, Others, () => _parts.Clock.NowMs, _parts.Loggers.CreateLogger<DatabaseComparison>())
    {
        Blobs = new BlobFetching(databases, Others.Blobs),
        Values = new OriginalValues(
            Spread.Referred.LinkTo, peer => View.Current.Plan.Find(peer) is not null, new DifferingTables(databases), _parts.Clock,
            _parts.Loggers.CreateLogger<OriginalValues>())
        { Self = View.Settings.Self },
        Spread = Spread,
    })!;

    internal void AttachConsensus(RunningNode node, string folder) => Consensus.Attach(new ConsensusParts
    {
        View = View,
        Transport = Direct,
        Sockets = _parts.Sockets,
        Databases = node.Databases,
        Adopt = node.AdoptAsync,
        Stores = node.Services.Stores,
        Folder = folder,
        Clock = _parts.Clock,
        Log = _parts.Loggers.CreateLogger<ConsensusFeature>(),
    });

    /// <summary>Called when the operations are ready: from then on this node runs those that other nodes send.</summary>
    public void Attach(OperationDispatcher dispatcher)
    {
        dispatcher.RefusalOf = operation => LifeOperations.RefusalOf(Life, operation);
        _operations.Attach(dispatcher);
        Life.Begin();
    }

    private NodeLife BeginLife(DatabaseDirectory databases)
    {
        const string mark = "membership";
        var (status, log) = (new Operations.Status.NodeStatus(databases), _parts.Loggers.CreateLogger<NodeLife>());
        var rows = new LeavingReplica(Spread);
        Life = new NodeLife(new LifeParts(new MembershipClient(View), databases, Board, Others, Confirmations, rows, Consensus, _parts.Clock, log)
        {
            HasExpiredCertificate = () => _parts.Certificates?.Alarms().Any() == true,
            ReadMark = () => status.Read(mark),
            WriteMark = word => word is null ? status.ClearAsync(mark, null) : status.SetAsync(mark, word, null),
        });
        AddAlarms(Life.Alarms);
        AddAlarms(() => DamagedDatabase.Alarms(databases));
        AddAlarms(() => databases.All.SelectMany(database => Core.Positions.ReplicaErrors.Alarms(database.Name, database.Engine.Positions)));
        return Life;
    }

    private ImmutableArray<KeyValuePair<string, string>> HeadersFor(NodeName peer) => _parts.Retained?.Find(peer) is { } header ? [new("Authorization", header)] : [];

    private Task<IPeerSocket> DialAsync(NodeName peer) => View.Current.Plan.Find(peer) is { Url: { } url, NotDialled: null }
        ? _calls.DialAsync(peer, new Uri(url), HeadersFor(peer)) : throw new OperationError(502, "it has no address that may be dialled");

    private PeersServices PeersServicesFor(IDatabaseDirectory databases) => new()
    {
        View = View,
        Databases = databases,
        Transport = _transport,
        Leaf = _leaf,
        Tunnels = _tunnels,
        Private = _private,
        Board = Board,
        Clock = _parts.Clock,
        Sockets = _parts.Sockets,
        Synced = _parts.Synced,
        Reconnect = _parts.Reconnect,
        Comparison = ComparisonActor.Props(ComparisonOf(databases), _parts.CompareInterval),
        BlobFetching = BlobFetchingActor.Props(ComparisonOf(databases).Blobs!),
        Clocks = ClocksActor.Props(new ClockWatch(
            _clocks, _parts.Clock, View, Board, Others.AskAsync, EngineSettings.Default.MaxClockAheadMs)
        {
            Look = _parts.ClockInterval, AgainMs = _parts.ClockInterval.TotalMilliseconds * 60, AgainWhenOffMs = _parts.ClockInterval.TotalMilliseconds * 6,
        }),
        Calls = CallsActor.Props(_sockets),
        Residency = ResidencyActor.Props(Spread.Over(databases)),
        HeadersFor = HeadersFor,
        Coordinator = SessionCoordinatorActor.Props(databases, Members, _parts.FailOver),
        Connections = coordinator => _parts.Actors(new ConnectionServices
        {
            Self = View.Settings.Self,
            Confirmations = Confirmations,
            Spread = Spread,
            Met = (peer, name) =>
            {
                Consensus.Met(peer, name);
                _tunnels?.Met(peer, name);
            },
            Votes = Consensus.Votes,
            Traits = () => View.Settings.KeepsAll ? [WireCapabilities.KeepsAll, .. Consensus.Traits] : Consensus.Traits,
            NodeId = _parts.NodeId,
            Databases = databases,
            Operations = _operations,
            Clock = _parts.Clock,
            Settings = _parts.Connections,
            Removed = () => View.Current.Records.Removed,
            IsFirstHubOf = (node, database) => Tree.IsFirstHub(View.Current.Plan, node, database),
            Budget = new InboundBudget(_parts.Connections.InboundBytesOfProcess),
            Coordinator = coordinator,
            Replicated = () => View.Current.Settings.Databases,
            Sends = (peer, database) => View.Current.LinkWith(peer, database).SessionSends,
            Receives = (peer, database) => View.Current.LinkWith(peer, database).SessionReceives,
        }),
    };
}
