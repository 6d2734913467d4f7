using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Harper.Actors.ControlPlane;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Transport;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Consensus;

/// <summary>
/// The consensus as the node is put together with it. It starts when it is first asked, when another voter dials, or when the node has a log of it. Until then
/// it has no actor, timer, thread or file, and the library is not loaded.
/// </summary>
internal sealed class ConsensusFeature : IConsensus
{
    /// <summary>A leader takes a retired node in again after 30 s, unless it was removed by then.</summary>
    private const long RetiredMs = 20_000;

    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(10);

    private readonly MembershipView _view;
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<AgreedTopic, Func<IAgreedMachine>> _machines = new();
    private readonly ConcurrentDictionary<NodeName, bool> _canVote = new(), _isOlder = new();
    private readonly ConcurrentDictionary<AgreedTopic, RelayGuard?> _guards = new();
    private ConsensusParts? _parts;
    private volatile Started? _started;
    private volatile IActorRef? _actor;
    private Task? _stopping;
    private bool _isWanted;
    private long _retiredUntil;

    public ConsensusFeature(MembershipView view, ControlDoor door)
    {
        _view = view;
        door.Open(ServeAsync);
        Acceptor = door;
        Register(AgreedTopic.Locks, () => new LockMachine());
    }

    /// <summary>Takes the sockets to <see cref="Fellows.Path"/>.</summary>
    public IControlAcceptor Acceptor { get; }

    public IReadOnlyList<NodeName>? OtherVoters => _started is { Keeper.IsVoter: true } started ? started.OtherMembers(_view.Current.Plan) : null;

    public IReadOnlySet<NodeName> KnownVoters => _started?.Keeper.Reach?.Voters ?? [];

    public bool IsCutOff => _started?.IsCutOff() == true;

    public bool IsLeaderDistant => _started?.IsLeaderDistant() == true;

    public IEnumerable<NodeName> OlderVoters => OtherVoters is [_, ..] voters ? voters.Where(MayBeOlder) : [];

    /// <summary>What this node tells each peer that it replicates with, which may be cut off again before the voters have greeted it.</summary>
    public IEnumerable<string> Traits => _started?.IsSeated() == true ? [WireCapabilities.Seated] : [];

    /// <summary>Null until the consensus is in use.</summary>
    public LeaderPlacement? Placement => _started?.Keeper.Placement;

    private Started Running => _started ?? Begin();

    /// <inheritdoc cref="Agreement.AgreementParts.MayAskForReadLeases"/>
    public bool MayAskForReadLeases() => _view.Versions.Cluster is var version
        && !version.Before(ClusterVersion.V040).Any(peer => version.Runs(peer, ClusterVersion.V020));

    /// <inheritdoc cref="Agreement.AgreementParts.MayGrantReadLeases"/>
    public bool MayGrantReadLeases() => MayAskForReadLeases()
        && (OtherVoters ?? []).All(voter => _view.Versions.Cluster.Runs(voter, ClusterVersion.V040));

    /// <inheritdoc cref="Agreement.AgreementParts.MayGrantShortLeases"/>
    public bool MayGrantShortLeases() => (OtherVoters ?? []).All(voter => _view.Versions.Cluster.Runs(voter, ClusterVersion.V050));

    /// <summary>Runs when the node is about to stop, while it can still reach the leader.</summary>
    public Func<Task> Leaving { get; set; } = () => Task.CompletedTask;

    public Action<Utf8JsonWriter> WriteReadLeases { get; set; } = _ => { };

    public ILeadership? EnterLead() => _started?.Requests.EnterLead();

    public void Register(AgreedTopic topic, Func<IAgreedMachine> machine, RelayGuard? guard = null) => (_machines[topic], _guards[topic]) = (machine, guard);

    /// <summary>Called when all machines are registered.</summary>
    public void Attach(ConsensusParts parts)
    {
        // An original that is away is known by the place up to which its log was read.
        bool? CanVote(NodeName peer) => _canVote.TryGetValue(peer, out var canVote) ? canVote
            : parts.Databases.All.Any(database => database.Engine.Positions.Cursors.ContainsKey(peer)) ? false : null;
        lock (_lock) _parts = parts with { Machines = _machines, CanVote = CanVote };
        if (_isWanted) Start();
        else if (Directory.Exists(parts.Folder) && !_view.Settings.IsLeaf) Begin();
    }

    public void Start()
    {
        lock (_lock)
        {
            _isWanted = true;
            if (_parts is null || _stopping is not null) return;
            Running.Keeper.Want();
        }
    }

    public Task<ReadOnlyMemory<byte>> AskLeaderAsync(
        AgreedTopic topic, ReadOnlyMemory<byte> request, CancellationToken cancellation, Func<NodeName, bool>? through = null) =>
        AskLeaderAsync(new EncodedCall(topic, request), cancellation, through).AsTask();

    public ValueTask<T> AskLeaderAsync<T>(ILeaderCall<T> call, CancellationToken cancellation, Func<NodeName, bool>? through = null) =>
        Running.Requests.AskAsync(call, cancellation, through);

    /// <summary>Why the voters would lose their majority if this node stopped now; null: they would not, or have none anyway.</summary>
    public string? WhyNeeded() => _started?.WhyNeeded();

    /// <summary>Called before the node stops. A leader transfers its role or else resigns, if the others can elect one without it.</summary>
    public async Task HandOverLeadAsync(CancellationToken cancellation)
    {
        if (_started?.Keeper.Raft is not { } raft || WhyNeeded() is not null) return;
        raft.StandBack();
        if (raft.Lead is not { } lead) return;
        if (await _started.Keeper.Placement.TryLeaveAsync(raft, lead, "this node is shutting down").ConfigureAwait(false)) return;
        Task draining = lead.DrainAsync();
        await draining.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lead.Resign();
    }

    /// <summary>Called last before the node stops, so that the end of its sockets leaves no request of another node in doubt.</summary>
    public Task TakeLeaveAsync() => _started is { } started ? Task.WhenAll(Leaving(), started.Keeper.Fellows.TakeLeaveAsync()) : Task.CompletedTask;

    /// <summary>What a node whose record says that it leaves still waits for; null: it is no voter any more. The leader takes it out by that record.</summary>
    public async Task<string?> HandOverVoteAsync(CancellationToken cancellation)
    {
        // An older leader does not read that record, and its greetings do not say who votes. So it is asked, if the other voters can do without this one.
        if (_started is { Keeper: { IsVoter: true, Raft: { LeaderName: { } leader, Log.Voters: var voters } } own }
            && own.Fellows.All.Any(fellow => fellow.Name == leader && fellow.Says is { Reach: null })
            && 2 * (voters.Count(own.IsReachable) - 1) > voters.Length - 1 && await RetireAsync(own.Self, cancellation).ConfigureAwait(false))
            _retiredUntil = Environment.TickCount64 + RetiredMs;
        return Environment.TickCount64 < _retiredUntil ? null : _started?.Keeper switch
        {
            { Opened.IsCompleted: false } => "it is opening its log of the consensus",
            not { IsVoter: true } => null,
            { Raft.Log.Voters.Length: 1 } => "it is the only voter, and no other node has taken its place yet",
            { HasLeader: false } keeper => $"it still votes, and {ConsensusReport.Problem(keeper)}",
            _ => $"it still votes: {WhyNeeded() ?? "the leader has not taken it out yet"}",
        };
    }

    public Task ResetAsync(CancellationToken cancellation) => Running.Keeper.ResetAsync(cancellation);

    /// <summary>Called before a node is removed. Of two voters, the one that is left could not decide without the other that it is alone.</summary>
    /// <returns>Whether a leader has taken it out of the voters.</returns>
    public async Task<bool> RetireAsync(NodeName node, CancellationToken cancellation)
    {
        if (_started is not { Keeper: { HasSeat: true } or { HasLeader: true } } started) return false;
        try
        {
            var call = new EncodedCall((AgreedTopic)LeaderRequests.Retire, Encoding.UTF8.GetBytes(node.Value));
            await started.Requests.AskAsync(call, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (OperationError)
        {
            // A node must be removable without a majority. A leader takes it out later, or an alarm says that there is none.
            return false;
        }
    }

    /// <summary>Whether the log of this node names the peer as a voter. A writer's thread asks this.</summary>
    public bool Votes(NodeName peer) => _started?.Votes(peer) == true;

    /// <summary>Notes what a peer has announced.</summary>
    public void Met(NodeName peer, ControlFrame.PeerName name)
    {
        if (_parts is { } parts && name.Announcement?.Capabilities.Contains(WireCapabilities.Seated) == true) ConsensusFolder.NoteGroup(parts.Folder);
        var canVote = name.Announcement?.Capabilities.Contains(WireCapabilities.Consensus) == true;
        _isOlder[peer] = canVote && !name.Announcement!.Capabilities.Contains(WireCapabilities.Attached);
        if (_canVote.TryGetValue(peer, out var known) && known == canVote) return;
        _canVote[peer] = canVote;
        Wake();
    }

    /// <summary>Only a handshake tells the two releases of 0.2.0 apart.</summary>
    private bool MayBeOlder(NodeName peer) =>
        _isOlder.TryGetValue(peer, out var isOlder) ? isOlder : !_view.Versions.Cluster.Runs(peer, ClusterVersion.V030);

    public IEnumerable<string> Alarms() => _started is { } started ? ConsensusReport.Alarms(started.Keeper) : [];

    public void WriteStatus(Utf8JsonWriter json)
    {
        if (_started is { } started) ConsensusReport.Write(json, started.Keeper);
        WriteReadLeases(json);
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
            if (_stopping is not null || _parts is not { } parts)
                throw new OperationError(503, "The node starts or stops, and nothing was changed").Unwritten();
            var keeper = new SeatKeeper(parts, Wake, socket => _actor?.Tell(socket, ActorRefs.NoSender));
            _view.Changed += _ => Wake();
            _ = parts.Adopt(ConsensusActor.Props(keeper, actor => _actor = actor, () => _ = StopAsync()), NodePaths.Consensus);
            return _started = new Started(keeper, new LeaderRequests(keeper, _guards));
        }
    }

    private sealed record VotingMembers(ImmutableArray<Voter> Voters, DialPlan Plan, NodeName[] Names);

    /// <summary>A method that names the group loads the library, even if it never gets there. So what every node asks for stands apart, here.</summary>
    private sealed record Started(SeatKeeper Keeper, LeaderRequests Requests)
    {
        private volatile VotingMembers? _others;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public bool IsCutOff() =>
            Keeper is { IsVoter: true, Raft.Log.Voters: var voters } ? 2 * voters.Count(Keeper.IsReachable) <= voters.Length : !Keeper.HasLeader;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public bool IsLeaderDistant() => Keeper.Raft?.LeaderName is { } leader
            ? leader != Keeper.Self && Keeper.Fellows.LinkTo(leader).IsDistant
            : Keeper.Fellows.HasDistantLink;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public bool IsSeated() => Keeper.Raft?.Log.Seat.Weight == LogWeight.Firm;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public bool Votes(NodeName peer) => Keeper.Raft?.Log.Voters.Any(voter => voter.Name == peer) == true;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public NodeName[] OtherMembers(DialPlan plan)
        {
            var voters = Keeper.Raft?.Log.Voters ?? [];
            if (_others is { } known && known.Voters == voters && ReferenceEquals(known.Plan, plan)) return known.Names;
            NodeName[] names = [.. voters.Select(voter => voter.Name).Distinct().Where(name => plan.Find(name) is not null)];
            _others = new VotingMembers(voters, plan, names);
            return names;
        }

        [MethodImpl(MethodImplOptions.NoInlining)]
        public string? WhyNeeded()
        {
            if (Keeper is not { IsVoter: true, Raft.Log.Voters: var voters }) return null;
            var away = voters.Where(voter => !Keeper.IsReachable(voter)).Select(voter => voter.Name).ToList();
            return voters.Length - away.Count != (voters.Length / 2) + 1 ? null
                : $"agreed tables and locks need {(voters.Length / 2) + 1} of {voters.Length} voters"
                    + (away.Count == 0 ? "" : $", and this node does not reach {string.Join(", ", away)}");
        }
    }
}
