using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.Verification;

namespace Harper.Tests.Simulation;

/// <summary>
/// A table that is sharded but not fully sharded, with its real rebalancers (rules 29 to 31). The rule changes on any node, and each node
/// has its own opinion about which others are down.
/// </summary>
internal sealed class ShardedWorkload : Workload
{
    private static readonly TableName Table = new("photo");

    private readonly RowLedger _ledger;
    private readonly List<SimulatedMember> _members = [];
    private readonly Dictionary<SimulatedNode, SpreadTable> _tables = [];
    private readonly Dictionary<(SimulatedMember Of, SimulatedMember About), HolderState> _opinions = [];

    public ShardedWorkload(SimulatedCluster cluster) : base(cluster) => _ledger = NewLedger(Table);

    public override IEnumerable<StepSource> Steps =>
        [new(StepKind.WriteSharded, 50, Write), new(StepKind.ChangeSharding, 10, ChangeRule), new(StepKind.SuspectNode, 20, Suspect)];

    public override void CreateTables(SimulatedNode first) => first.Commit(Creation(Table));

    public override void Joining(SimulatedMember member) => _members.Add(member);

    public override void Stopped(SimulatedNode node) => _tables.Remove(node);

    public override void EndFaults() => _opinions.Clear();

    public override void Move()
    {
        if (Chance.Next(25) == 0) Rebalance(Any(Nodes));
    }

    public override void Tick() => Nodes.ForEach(Rebalance);

    /// <summary>Every row must be whole on its replicas, and no other node may keep a value that it could give up.</summary>
    public override string? FindDifference()
    {
        if (Nodes.DistinctBy(node => node.Engine.Catalog.Find(Table)?.Residency?.Rule.Json).Count() > 1) return "The sharding rules differ";
        foreach (var node in Nodes)
        {
            if (TableOf(node) is not { Definition: { } definition } table) continue;
            if (table.Status is not { IsChecking: false, Waiting: 0, Halted: null }) return $"Rebalancing does not end\n{node} {table.Status}";
            if (table.Status.Fetched > 0) Cluster.Reach(Branch.RowsMoved);
            foreach (var key in _ledger.Keys)
                if (FindDifference(node, table, definition, key) is { } wrong) return wrong;
        }

        return RowText.FindUnequal(Nodes, Table, Setup.Has(Feature.Purge) ? DigestForm.Values : DigestForm.Full);
    }

    private string? FindDifference(SimulatedNode node, SpreadTable table, TableDefinition definition, RecordKey key)
    {
        if (RowText.Stored(node, Table, key) is not { Exists: true } row) return _ledger.FindDifference(node, key, "");

        // Under a concurrent rule that has lost, a node may have released the column that places the row. It must then be no replica.
        var placed = PartialRow.IsWhole(row.Value) || table.PlacementOf(definition, key, row, out _) is not null
            ? row
            : Nodes.Select(other => RowText.Stored(other, Table, key)).FirstOrDefault(other => other is not null && PartialRow.IsWhole(other.Value));
        if (table.PlacementOf(definition, key, placed ?? row, out var seed) is not { } placement)
            return $"A row has no place\n{_ledger.StoryOf(key)}";
        if (table.Share().Map.Choose(placement, seed).Includes(node.Self)) return _ledger.FindDifference(node, key, RowText.Of(row));
        var keepsValues = !Setup.Has(Feature.Purge) && !ReferenceEquals(PartialRow.Release(row, definition), row);
        return keepsValues ? $"A node that is no replica keeps values\n{node}: {_ledger.StoryOf(key)}" : null;
    }

    private string? Write() =>
        AnyWriter(Table) is { } node ? _ledger.Send(node, [.. SomeKeys(12).Select(key => ClientWrite.Draw(Chance, key))]) : null;

    private string ChangeRule()
    {
        var (node, copies) = (Any(Nodes), (Setup.Has(Feature.SingleReplica) ? 1 : 2) + Chance.Next(2));
        var rule = Chance.Next(4) switch
        {
            0 => $$"""{"copies":{{copies}},"by":"x"}""",
            1 => $$"""{"copies":{{copies}},"by":"y","places":[{"value":1,"shard":1,"copies":{{copies}}}]}""",
            2 => $$"""{"copies":{{copies}},"nodes":["{{Any(_members)}}"]}""",
            _ => $$"""{"copies":{{copies}}}""",
        };
        node.Enqueue(new CommitRequest.Schema([new SchemaEdit.Spread(Table, ResidencyRule.Parse(rule))]), _ => { });
        return $"{node} shards {Table} by {rule}";
    }

    private string Suspect()
    {
        var (node, other) = Any(Cluster.Links);
        var state = _opinions[(node, other)] = Chance.Next(8) switch { 0 => HolderState.Away, < 3 => HolderState.Lost, _ => HolderState.Present };
        return $"{node} considers {other} {state}";
    }

    private void Rebalance(SimulatedNode node)
    {
        if (TableOf(node) is { } table) Cluster.Calls.Watch(table.Keeper.StepAsync(CancellationToken.None));
    }

    private SpreadTable? TableOf(SimulatedNode node)
    {
        if (_tables.TryGetValue(node, out var known)) return known;
        if (node.Engine.Catalog.Find(Table) is not { Residency: not null } definition) return null;
        var holders = new Holders(this, node);
        return _tables[node] = new SpreadTable(node, definition, holders, holders, Placement.Everywhere, () => null);
    }

    private sealed class Holders(ShardedWorkload workload, SimulatedNode node) : IHolders, IClock
    {
        public NodeName Self => node.Self;

        /// <summary>Runs fast, so that the rebalancer's waits end within a history.</summary>
        public double NowMs => node.Now * 20;

        public bool IsPeer(NodeName node) => node != Self;

        public Sharing SharingOf(SpreadTable table) =>
            new(new HolderMap([.. workload._members.Select(member => new HolderNode(member.Self, member.Index % 2, StateOf(member)))]));

        public Task<ReadOnlyMemory<byte>> AskAsync(NodeName asked, HolderQuestion question, TimeSpan patience, CancellationToken cancellation) =>
            workload.Cluster.Calls.CallAsync(node, asked, peer => workload.TableOf(peer) is { } table
                ? HolderAnswers.AnswerAsync(table, HolderQuestion.Read(question.Write()), CancellationToken.None)
                : ShardReplicas.NoTable());

        private HolderState StateOf(SimulatedMember member) =>
            workload.Cluster.IsGone(member.Self) ? HolderState.Lost : workload._opinions.GetValueOrDefault((node, member), HolderState.Present);
    }
}
