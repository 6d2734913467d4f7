using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;

namespace Harper.Bench.Topology;

/// <summary>One database of a simulated node: the real engine over a store in memory, and the links of the real plan.</summary>
internal sealed class ModelNode : IDatabaseHandle
{
    private readonly Func<double> _clock;
    private readonly CopyCoordination _allStream;

    public ModelNode(MembershipSettings settings, NodeRecords members, int region, Func<double> clock)
    {
        (Self, Region, _clock) = (settings.Self, region, clock);
        Engine = DatabaseEngine.Open(new MemoryStore(), Name, Self, EngineSettings.Default, clock(), Guid.NewGuid);
        var plan = DialPlanner.Plan(settings, members, RouteList.Empty, [new LocalDatabase(Name, [])]);
        Dialled = [.. plan.Peers.Values.Where(peer => peer.Dialled.Any()).Select(peer => peer.Peer)];
        var sessions = Dialled.Select((peer, id) => new CoordinatedSession(id + 1, peer, TurnState.Streaming, false));
        _allStream = new CopyCoordination(sessions.ToImmutableDictionary(session => session.Id)) { Behind = Tree.Behind(plan) };
    }

    public event Action<IDatabaseHandle>? SchemaChanged
    {
        add { }
        remove { }
    }

    public NodeName Self { get; }

    public int Region { get; }

    public ImmutableHashSet<NodeName> Dialled { get; }

    public DatabaseName Name => DatabaseName.Data;

    public IDatabaseEngine Engine { get; }

    public double Now => _clock();

    public SessionMoment Moment => new(Now, Engine.Positions, Engine.Catalog);

    /// <summary>The origins that this node does not want from a peer while all its links stand.</summary>
    public ImmutableHashSet<NodeName> HeardBeside(NodeName peer) => ((CoordinationEffect.Direct)_allStream.Joined(-1, peer).Effects[0]).Others;

    public CommitResult Commit(CommitRequest request) => Engine.Commit([request], Now).Results[0] switch
    {
        CommitResult.Rejected rejected => throw new BenchFailure($"{Self} refuses a commit: {rejected.Message}"),
        var result => result,
    };

    public Task<CommitResult> CommitAsync(CommitRequest request) => Task.FromResult(Commit(request));

    public IReadView OpenView() => Engine.OpenView(Now);

    public LogStretch ReadLog(double after, int maxBytes) => Engine.ReadLog(after, maxBytes);

    public Task WaitForLogAsync(double after, CancellationToken cancellation) => throw new BenchFailure("the simulation does not wait");

    public IDisposable HoldLog(double after) => throw new BenchFailure("nodes that are equal need no copy");
}
