using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Tests.Support;

namespace Harper.Tests.Simulation;

/// <summary>A part of a simulated cluster that contributes steps, background work, or an oracle.</summary>
internal abstract class Workload(SimulatedCluster cluster)
{
    public SimulatedCluster Cluster => cluster;

    public virtual IEnumerable<StepSource> Steps => [];

    protected Random Chance => cluster.Chance;

    protected Setup Setup => cluster.Setup;

    protected List<SimulatedNode> Nodes => cluster.Nodes;

    protected List<RowLedger> Ledgers { get; } = [];

    public static IEnumerable<Workload> AllOf(SimulatedCluster cluster)
    {
        var setup = cluster.Setup;
        yield return new NetworkFaults(cluster);
        yield return new NodeFaults(cluster);
        yield return new OperatorSteps(cluster);
        yield return new MembershipSteps(cluster);
        if (setup.Has(Combinations.Raft)) yield return new SimulatedRaft(cluster);
        if (setup.Has(Combinations.Raft)) yield return new SimulatedTransfers(cluster);
        if (setup.Has(Feature.Eventual)) yield return new EventualWorkload(cluster);
        if (setup.Has(Feature.Edges)) yield return new EdgeWorkload(cluster);
        if (setup.Has(Feature.WithheldWrites)) yield return new WithheldWriteWorkload(cluster);
        if (setup.Has(Feature.Expiry)) yield return new ExpiryWorkload(cluster);
        if (setup.Has(Feature.RecreatedTables)) yield return new RecreationWorkload(cluster);
        if (setup.Has(Feature.Ddl)) yield return new SchemaWorkload(cluster);
        if (setup.Has(Feature.EventualDdl)) yield return new EventualSchemaWorkload(cluster);
        if (setup.Has(Feature.EventualUpdates)) yield return new EventualUpdateWorkload(cluster);
        if (setup.Has(Feature.ListAppend)) yield return new ListAppendWorkload(cluster);
        if (setup.Has(Feature.UniqueAttribute)) yield return new UniqueWorkload(cluster);
        if (setup.Has(Feature.Sql)) yield return new SqlWorkload(cluster);
        if (setup.Has(Feature.Orders)) yield return new OrderWorkload(cluster);
        if (setup.Has(Feature.Migrations)) yield return new MigrationWorkload(cluster);
        if (setup.Has(Feature.ActiveActive)) yield return new ActiveActiveWorkload(cluster);
        if (setup.Has(Feature.Sites)) yield return new SiteWorkload(cluster);
        if (setup.Has(Feature.Publications)) yield return new PublicationWorkload(cluster);
        if (setup.Has(Feature.Sharded)) yield return new ShardedWorkload(cluster);
        if (setup.Has(Feature.FullySharded)) yield return new ShardReplicas(cluster);
        if (setup.Has(Feature.FullySharded)) yield return new FullyShardedWorkload(cluster);
        else if (setup.Has(Combinations.HarperNodes)) yield return new MixedWorkload(cluster);
        if (setup.Has(Feature.Messages)) yield return new MessageWorkload(cluster);
    }

    public virtual void CreateTables(SimulatedNode first) { }

    /// <summary>Writes the rows that every node has before the first step. A cold start omits this.</summary>
    public virtual void Load() { }

    public virtual void Joining(SimulatedMember member) { }

    /// <summary>The node's process has ended, with all that it had in memory.</summary>
    public virtual void Stopped(SimulatedNode node) { }

    /// <summary>Runs at each random event.</summary>
    public virtual void Move() { }

    /// <summary>Does the work that needs no time. False: there was none.</summary>
    public virtual bool Advance() => false;

    /// <summary>Runs about once a second.</summary>
    public virtual void Tick() { }

    /// <summary>Checks what must hold after every step.</summary>
    public virtual void CheckStep() { }

    public virtual void EndFaults() { }

    /// <summary>Null if the nodes have what they must have at rest. Otherwise the broken rule, and details from the second line on.</summary>
    public virtual string? FindDifference() => null;

    public virtual void Recovered() => Ledgers.ForEach(ledger => ledger.MarkReplicated());

    /// <summary>A fault may have destroyed the only copy of some acknowledged writes.</summary>
    public virtual void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk) => Ledgers.ForEach(ledger => ledger.Doubt(isAtRisk));

    /// <summary>Runs after the last step, and before the last recovery.</summary>
    public virtual void Finish() { }

    /// <summary>Checks the whole history, after the last recovery.</summary>
    public virtual void CheckHistory() { }

    /// <summary>Ends its timers and threads, also after a failure.</summary>
    public virtual void Close() { }

    protected static CommitRequest.Schema Creation(TableName table) => new(
        [new SchemaEdit.CreateTable(new TableSpec(table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]))]);

    protected SimulatedLeaderClient ClientOn(SimulatedNode node) => new(cluster, node);

    protected T Any<T>(IReadOnlyList<T> items) => items[Chance.Next(items.Count)];

    /// <summary>The first node from a random one on that qualifies, so that shrinking seldom changes the choice.</summary>
    protected SimulatedNode? AnyNode(Func<SimulatedNode, bool> qualifies)
    {
        var first = Chance.Next(Nodes.Count);
        return Nodes.Skip(first).Concat(Nodes.Take(first)).FirstOrDefault(qualifies);
    }

    protected SimulatedNode? AnyWriter(TableName table) => AnyNode(node => node.AcceptsWrites && node.Engine.Catalog.Find(table) is not null);

    protected int[] SomeKeys(int keys) => [.. Enumerable.Range(0, Chance.Next(1, 4)).Select(_ => Chance.Next(keys)).Distinct()];

    protected RowLedger NewLedger(TableName table)
    {
        Ledgers.Add(new RowLedger(table));
        return Ledgers[^1];
    }
}
