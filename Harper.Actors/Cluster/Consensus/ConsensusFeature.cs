using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Harper.Actors.Cluster;
using Harper.Actors.ControlPlane;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>
/// The consensus as the node is put together with it. It starts when it is first asked, when another voter dials, or when the node has a log of it. Until then
/// it has no actor, timer, thread or file, and the library is not loaded.
/// </summary>
internal sealed class ConsensusFeature : IConsensus
{
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(10);

    private readonly ClusterParts _cluster;
    private readonly MembershipView _view;
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<AgreedTopic, Func<IAgreedMachine>> _machines = new();
    private readonly ConcurrentDictionary<NodeName, bool> _canVote = new();
    private (RunningNode Node, string Folder)? _place;
    private volatile Started? _started;
    private volatile IActorRef? _actor;
    private Task? _stopping;
    private bool _isWanted;

    public ConsensusFeature(ClusterParts cluster, MembershipView view)
    {
        (_cluster, _view) = (cluster, view);
        var door = new ControlDoor(view, cluster.Certificates?.Tls.Live);
        door.Open(ServeAsync);
        Acceptor = door;
        Register(AgreedTopic.Locks, () => new LockMachine());
    }

    /// <summary>Takes the sockets to <see cref="Fellows.Path"/>.</summary>
    public IControlAcceptor Acceptor { get; }

    private Started Running => _started ?? Begin();

    public void Register(AgreedTopic topic, Func<IAgreedMachine> machine) => _machines[topic] = machine;

    /// <summary>Called when all machines are registered.</summary>
    public void Attach(RunningNode node, string folder)
    {
        lock (_lock) _place = (node, folder);
        if (_isWanted) Start();
        else if (Directory.Exists(folder) && !_view.Settings.IsLeaf) Begin();
    }

    public void Start()
    {
        lock (_lock)
        {
            _isWanted = true;
            if (_place is null || _stopping is not null || _view.Settings.IsLeaf) return;
            Running.Keeper.Want();
        }
    }

    public Task<ReadOnlyMemory<byte>> AskLeaderAsync(AgreedTopic topic, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        Running.Requests.AskAsync((byte)topic, request, cancellation);

    public Task ResetAsync(CancellationToken cancellation) => Running.Keeper.ResetAsync(cancellation);

    /// <summary>Called before a node is removed. Of two voters, the one that is left could not decide without the other that it is alone.</summary>
    public async Task RetireAsync(NodeName node, CancellationToken cancellation)
    {
        if (_started is not { Keeper.HasSeat: true } started) return;
        try
        {
            await started.Requests.AskAsync(LeaderRequests.Retire, Encoding.UTF8.GetBytes(node.Value), cancellation).ConfigureAwait(false);
        }
        catch (OperationError)
        {
            // A node must be removable without a majority. A leader takes it out later, or an alarm says that there is none.
        }
    }

    /// <summary>Notes what a peer has announced.</summary>
    public void Met(NodeName peer, ControlFrame.PeerName name)
    {
        var canVote = name.Announcement?.Capabilities.Contains(WireCapabilities.Consensus) == true;
        if (_canVote.TryGetValue(peer, out var known) && known == canVote) return;
        _canVote[peer] = canVote;
        Wake();
    }

    public IEnumerable<string> Alarms() => _started is { } started ? ConsensusReport.Alarms(started.Keeper) : [];

    public void WriteStatus(Utf8JsonWriter json)
    {
        if (_started is { } started) ConsensusReport.Write(json, started.Keeper);
    }

    public void AddMetrics(MetricReading reading)
    {
        if (_started is { } started) ConsensusReport.AddTo(reading, started.Keeper);
    }

    /// <summary>Completes when the log is closed.</summary>
    public Task StopAsync()
    {
        lock (_lock) return _stopping ??= _started is { } started ? Task.Run(started.Keeper.StopAsync).WaitAsync(StopDeadline) : Task.CompletedTask;
    }

    private async Task ServeAsync(IPeerSocket socket, NodeName peer)
    {
        _canVote[peer] = true;
        Started? started;
        lock (_lock) started = _stopping is null ? Running : null;
        if (started is not var (keeper, requests))
        {
            await socket.CloseAsync(new PeerClose(PeerClose.GoingAway, "the node stops")).ConfigureAwait(false);
            return;
        }

        await keeper.Opened.ConfigureAwait(false);
        await keeper.Fellows.ServeAsync(socket, peer, (call, from, to) => requests.AnswerAsync(peer, call, from, to)).ConfigureAwait(false);
    }

    private void Wake() => _actor?.Tell(ConsensusActor.Look.Instance, ActorRefs.NoSender);

    private Started Begin()
    {
        lock (_lock)
        {
            if (_started is { } started) return started;
            if (_view.Settings.IsLeaf)
            {
                throw OperationError.Bad("A leaf takes no part in what the cluster decides: send writes to agreed tables, current reads and locks to a hub "
                    + $"({string.Join(", ", _view.Settings.Hubs)})");
            }

            if (_stopping is not null || _place is not var (node, folder))
                throw new OperationError(503, "The node starts or stops, and nothing was changed").Unwritten();
            var parts = new ConsensusParts
            {
                View = _view,
                Transport = _cluster.Transport,
                Sockets = _cluster.Sockets,
                Stores = node.Services.Stores,
                Folder = folder,
                Clock = _cluster.Clock,
                Log = _cluster.Loggers.CreateLogger<ConsensusFeature>(),
                Machines = _machines,
                // An original that is away is known by the place up to which its log was read.
                CanVote = peer => _canVote.TryGetValue(peer, out var canVote) ? canVote
                    : node.Databases.All.Any(database => database.Engine.Positions.Cursors.ContainsKey(peer)) ? false : null,
            };
            var keeper = new SeatKeeper(parts, Wake, socket => _actor?.Tell(socket, ActorRefs.NoSender));
            _view.Changed += _ => Wake();
            _ = node.AdoptAsync(ConsensusActor.Props(keeper, actor => _actor = actor, () => _ = StopAsync()), NodePaths.Consensus);
            return _started = new Started(keeper, new LeaderRequests(keeper));
        }
    }

    private sealed record Started(SeatKeeper Keeper, LeaderRequests Requests);
}
