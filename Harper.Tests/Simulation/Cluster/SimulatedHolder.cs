using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Time;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>One life of a node's table that is fully sharded: the real steering and keeper, with polls that are late or lost.</summary>
internal sealed class SimulatedHolder : IHolders, IClock
{
    private const double LostAfterMs = 15_000;

    private readonly ShardReplicas _world;
    private readonly Dictionary<NodeName, double> _heardAt = [];
    private readonly HashSet<NodeName> _present = [], _polled = [];
    private readonly double _started;
    private Task _tending = Task.CompletedTask;

    public SimulatedHolder(ShardReplicas world, SimulatedNode node, TableDefinition definition)
    {
        (_world, Node, _started) = (world, node, node.Now);
        Table = new SpreadTable(node, definition, this, this, Placement.Everywhere, () => null) { Routes = true };
    }

    public SimulatedNode Node { get; }

    public SpreadTable Table { get; }

    public NodeName Self => Node.Self;

    public int Jobs => 3 + _world.Known.Count;

    public double NowMs => Node.Now;

    public bool IsPeer(NodeName node) => node != Self && !_world.Cluster.Removed.Contains(node);

    public bool HandsOver(SpreadTable table) => _world.Drained.Contains(Self);

    public Sharing SharingOf(SpreadTable table) => new(new HolderMap([.. _world.Known.Select(member => new HolderNode(
        member.Self, member.Index % 2, StateOf(member.Self), member == Node ? Table.Life : Table.Routed.Reports.GetValueOrDefault(member.Self)?.Life ?? ""))]));

    public TableRoles? RolesOf(SpreadTable table) => _world.RolesOf(Node);

    public bool Keeps(SpreadTable table, NodeName peer) => _world.KeepsRows(peer);

    public IEnumerable<MemberPresence> WritersOf(SpreadTable table) => _world.Cluster.All
        .Where(member => member.Role != NodeRole.Receiver && SimulatedCluster.AreNeighbours(Node, member))
        .Select(PresenceOf);

    public Task PauseAsync(int milliseconds, CancellationToken cancellation) => _world.Cluster.Calls.WaitAsync(() => false, milliseconds, Node);

    public Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation) =>
        _world.CallAsync(this, node, asked => question.Topic == HolderTopic.Attached
            ? HubQuestions.AnswerAsync(asked.Table, Self, mayRead: true, question.Body, CancellationToken.None)
            : HolderAnswers.AnswerAsync(asked.Table, HolderQuestion.Read(question.Write()), CancellationToken.None));

    /// <summary>One of the things that the actor of sharded tables does at its tick.</summary>
    /// <param name="job">Below <see cref="Jobs"/>.</param>
    public void Work(int job) => _world.Cluster.Calls.Watch(job switch
    {
        0 => Table.StepAsync(CancellationToken.None),
        1 => SteerAsync(),
        2 when _tending.IsCompleted => _tending = Table.Routed.Deliveries.TendAsync(),
        3 when Table.IsAttached => Table.Attachment.PollAsync(isDue: true, CancellationToken.None),
        > 2 when !Table.IsAttached && _world.Known[job - 3].Self is var peer && peer != Self && _polled.Add(peer) => PollAsync(peer),
        _ => Task.CompletedTask,
    });

    private MemberPresence PresenceOf(SimulatedMember member)
    {
        if (_world.Cluster.Between(Node, member) is not { Receiving: OurReceivingEnd { State: var state } }) return new(member.Self, _started, InStep: false);
        return new(member.Self, AwaySinceMs: null, ReceivingStatus.IsLevel(state, NowMs) && ReceivingStatus.Lag(state, NowMs) == 0);
    }

    private HolderState StateOf(NodeName node) => node == Self || _present.Contains(node) ? HolderState.Present
        : NowMs - _heardAt.GetValueOrDefault(node, _started) > LostAfterMs ? HolderState.Lost : HolderState.Away;

    private Task SteerAsync()
    {
        if (!Table.IsAttached)
            foreach (var removed in _world.Cluster.Removed) Table.Routed.Hear(removed, null);
        return Table.Routed.Steering.StepAsync();
    }

    private async Task PollAsync(NodeName peer)
    {
        try
        {
            var report = await _world.CallAsync(this, peer, asked => Task.FromResult(_world.ReportOf(asked).Write())).ConfigureAwait(false);
            Table.Routed.Hear(peer, RoutingReport.Read(report));
            Assert.False(Table.Routed.Witness.IsSetBack && !_world.SetBackNodes.Contains(Self), $"{Self} takes its disk for an older one");
            _heardAt[peer] = NowMs;
            _present.Add(peer);
        }
        catch (OperationError)
        {
            _present.Remove(peer);
        }

        _polled.Remove(peer);
    }
}
