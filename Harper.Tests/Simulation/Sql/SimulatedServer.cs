using Harper.Actors.Agreement;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Sql;
using Harper.Actors.Peers;
using Harper.Actors.Postgres;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Postgres;
using Harper.Core.Records;
using Harper.Core.Time;
using Harper.Host.Sql;
using Harper.Tests.Support;

namespace Harper.Tests.Simulation;

/// <summary>The real PostgreSQL server and data access layer of one process of a node. None of it runs after that process has ended.</summary>
internal sealed class SimulatedServer : IDatabaseDirectory, IClock
{
    /// <summary>Longer than any history.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(30);

    private readonly List<SimulatedConnection> _connections = [];
    private readonly SimulatedCluster _cluster;
    private readonly MembershipView _view;

    public SimulatedServer(SimulatedCluster cluster, SimulatedNode node)
    {
        (_cluster, Node, All) = (cluster, node, [node]);
        var view = _view = new MembershipView(cluster.MembershipOf(node).Settings);
        RefreshMembers();

        // These sessions call no operation on another node, and read no sharded table.
        var sharded = new SpreadTables(view, this, new ResidencySettings(), dial: null!);
        var others = new OtherNodes(view, new PeerBoard(), calls: null!, this);
        var operations = new OperationSettings { ReadClock = node.Time, ReadSlice = Never };
        var writes = new TableWrites(this, node.Self, operations) { Agreed = CreateTables(view, others) };
        var data = new DataAccess(this, operations with { ReadDeadline = TimeSpan.MaxValue }, writes, spread: sharded);
        var sql = new SqlSettings(operations, Path.GetTempPath(), new PlaneShapes(), node.Time) { Jitter = new Random(cluster.Chance.Next()) };
        Postgres = new PgServer(new PgParts(
            data, sql, new PgLimits { LockWait = Never }, LogInOf: null!, WhyNoClients: () => null, Adopt: null!, Log,
            new ClusterSessions(others, view, data), new AuditLog(null, node.Time))
        {
            RightsOf = _ => () => true,
            Roles = () => [],
            FindUser = _ => SimulatedConnection.Admin,
            Conflicts = new(this, view, others),
        });
    }

    public event Action<DatabaseName, IDatabaseHandle?>? Changed { add { } remove { } }

    public SimulatedNode Node { get; }

    public PgServer Postgres { get; }

    /// <summary>Has the exceptions behind internal errors.</summary>
    public CapturedLog Log { get; } = new();

    public AgreedTables Tables => Postgres.Parts.Data.Writes.Agreed!;

    public bool HasEnded { get; private set; }

    public IReadOnlyCollection<IDatabaseHandle> All { get; }

    public double NowMs => Node.Now;

    public IDatabaseHandle? Find(DatabaseName name) => name == Node.Name ? Node : null;

    public Task<(IDatabaseHandle Database, bool Created)> CreateAsync(DatabaseName name) => throw new NotSupportedException();

    public Task<bool> DropAsync(DatabaseName name) => throw new NotSupportedException();

    /// <summary>Reuses connections as a pool does, since a session keeps state between its transactions.</summary>
    public SimulatedConnection Rent()
    {
        var connection = _connections.Find(each => each.IsIdle);
        if (connection is null) _connections.Add(connection = new SimulatedConnection(_cluster, this, _connections.Count + 1));
        connection.IsIdle = false;
        return connection;
    }

    public void RefreshMembers()
    {
        _view.Publish(_cluster.MembershipOf(Node));
        foreach (var peer in _view.Current.Plan.Peers.Keys) _view.NoteRelease(peer, ClusterVersion.Own);
    }

    public void End()
    {
        HasEnded = true;
        _connections.ForEach(connection => connection.Dispose());
    }

    private AgreedTables CreateTables(MembershipView view, OtherNodes others)
    {
        var consensus = new SimulatedConsensus(_cluster, Node);
        var all = new AgreedDatabases(consensus, this, view, (_, _) => Task.CompletedTask)
        {
            Parts = new AgreementParts(this, others, this, Log)
            {
                Time = Node.Time,
                NewId = _cluster.NextGuid,
                SharedReads = TaskCreationOptions.None,
                ResumeWaiter = new VirtualTime(_cluster, Node).Queue,
            },
        };
        var tables = new AgreedTables(consensus, this, view, others, all);
        all.Leases = new ReadLeases(all, tables);
        tables.Barrier.AskPeer = (peer, database, commit, cancellation) =>
            CallAsync(peer, server => server.Tables.Barrier.AnswerAsync(database, commit, default), seconds: 15, cancellation);
        tables.Sequences.AskPeer = (peer, _, commit) =>
            _cluster.Setup.Has(Feature.Sites) ? CallAsync(peer, server => server.RefillAsync(commit), seconds: 3, default) : Task.CompletedTask;
        return tables;
    }

    private async Task<double> RefillAsync(Stamp commit)
    {
        var written = await Tables.Barrier.AnswerAsync(Node.Name, commit, default);
        await Tables.Sequences.RefillAsync(Node, default);
        return written;
    }

    private async Task<double> CallAsync(NodeName peer, Func<SimulatedServer, Task<double>> answer, int seconds, CancellationToken cancellation)
    {
        // Hubs forward the operations of their leaves.
        var from = _cluster.Nodes.Find(node => node.Self == peer) is { } target && !_cluster.Hears(Node, target)
            ? _cluster.Nodes.Find(hub => _cluster.Hears(Node, hub) && _cluster.Hears(hub, target)) ?? Node : Node;
        var call = _cluster.Calls.CallAsync(from, peer, node => answer(_cluster.Get<SqlWorkload>().ServerOn(node)));
        _cluster.Calls.Watch(call);
        await _cluster.Calls.WaitAsync(() => call.IsCompleted || cancellation.IsCancellationRequested, seconds * SimulatedCluster.Second, Node);
        return call.IsCompletedSuccessfully ? await call : throw new PeerCallException("no answer");
    }
}
