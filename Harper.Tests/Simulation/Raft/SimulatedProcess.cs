using Harper.Actors.Agreement;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Time;
using Harper.Tests.Support;

namespace Harper.Tests.Simulation;

/// <summary>The production code for strongly consistent tables in one process of a node. None of it runs after that process has ended.</summary>
internal sealed class SimulatedProcess : IDatabaseDirectory, IClock
{
    /// <summary>The slowest monotonic clock that read leases tolerate.</summary>
    private const double SlowClockRate = 0.9;

    private readonly SimulatedCluster _cluster;
    private readonly AgreedDatabases _databases;

    public SimulatedProcess(SimulatedCluster cluster, SimulatedNode node)
    {
        (_cluster, Node, All) = (cluster, node, [node]);
        View = new MembershipView(cluster.MembershipOf(node).Settings);
        RefreshMembers();
        Others = new OtherNodes(View, new PeerBoard(), calls: null!, this) { Network = new SimulatedOperations(cluster, node).CallAsync };

        var consensus = new SimulatedConsensus(cluster, node);
        var parts = CreateParts(consensus);
        var hasSlowClock = cluster.Setup.Has(Feature.ReadLeases) && !cluster.Setup.Has(Feature.Sql);
        _databases = new AgreedDatabases(consensus, this, View, (_, _) => Task.CompletedTask)
        {
            Parts = hasSlowClock ? parts with { Time = new VirtualTime(cluster, node) { Rate = SlowClockRate } } : parts,
            Machine = consensus.OtherVoters is null ? null : new TablesMachine(parts),
        };
        Tables = new AgreedTables(consensus, this, View, Others, _databases);
        Tables.Sequences.AskPeer = (peer, database, commit) => cluster.Setup.Has(Feature.Sites)
            ? Tables.Barrier.CallAsync(LocalSequences.Operation, peer, database, commit, TimeSpan.FromSeconds(3), default)
            : Task.CompletedTask;
        _databases.Leases = new ReadLeases(_databases, Tables);
        node.SchemaChanged += Tables.Leases.OnSchemaChanged;
        Tables.Leases.OnSchemaChanged(node);
    }

    public event Action<DatabaseName, IDatabaseHandle?>? Changed { add { } remove { } }

    public SimulatedNode Node { get; }

    public MembershipView View { get; }

    public OtherNodes Others { get; }

    public AgreedTables Tables { get; }

    /// <summary>Only a voter has one.</summary>
    public TablesMachine Machine => _databases.Machine!;

    public ReadLeaseMachine LeaseMachine => field ??= new(_databases);

    public MemberPositions Positions => new(_databases);

    /// <summary>Has the exceptions behind internal errors.</summary>
    public CapturedLog Log { get; } = new();

    public IReadOnlyCollection<IDatabaseHandle> All { get; }

    public double NowMs => Node.Now;

    public IDatabaseHandle? Find(DatabaseName name) => name == Node.Name ? Node : null;

    public Task<(IDatabaseHandle Database, bool Created)> CreateAsync(DatabaseName name) => throw new NotSupportedException();

    public Task<bool> DropAsync(DatabaseName name) => throw new NotSupportedException();

    public void RefreshMembers()
    {
        View.Publish(_cluster.MembershipOf(Node));
        foreach (var peer in View.Current.Plan.Peers.Keys) View.NoteRelease(peer, ClusterVersion.Own);
    }

    /// <summary>Stands for <c>AgreedDatabaseActor</c>.</summary>
    public void Tick()
    {
        _databases.Machine?.FindDriver(Node.Name)?.CatchUp();
        Tables.Leases.OnSchemaChanged(Node);
        if (Tables.Leases.Find(Node.Name) is { IsWanted: true } holder) _cluster.Calls.Start(() => holder.RunAsync(default));
    }

    private AgreementParts CreateParts(SimulatedConsensus consensus) => new(this, Others, this, Log)
    {
        Time = Node.Time,
        NewId = _cluster.NextGuid,
        SharedReads = TaskCreationOptions.None,
        AwaitSharedRead = answer => answer.ContinueWith(done => done, default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default).Unwrap(),
        ResumeWaiter = new VirtualTime(_cluster, Node).Queue,
        AwaitVerdict = PollAsync,
        Voters = () => consensus.OtherVoters,
        MayAskForReadLeases = () => true,
        MayGrantReadLeases = () => true,
        MayGrantShortLeases = () => true,
        Limits = !_cluster.Setup.Has(Feature.SmallThresholds) ? CommitLimits.Default : new CommitLimits
        {
            BatchProposals = _cluster.Setup.Pick("batch", 1, 2, 1000),
            InFlightBytes = _cluster.Setup.Pick("in flight", 300, 1 << 20),
            OverlapProposals = 2,
            ShortLeaseMs = _cluster.Setup.Pick("short lease", 100, 600),
            IdleTableMs = 50,
        },
    };

    private async Task<Verdict> PollAsync(Task<Verdict> verdict)
    {
        await _cluster.Calls.WaitAsync(() => verdict.IsCompleted, double.PositiveInfinity, Node);
        return await verdict;
    }
}
