using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A cluster slot and a node slot follow the tables of other workloads. A slot may fail only if the history can cause a gap (ADR 70).</summary>
internal sealed class PublicationWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    private const Feature Gaps = Combinations.Copies | Combinations.DataLoss | Combinations.Attached | Feature.ColdStart;

    private readonly List<SimulatedConsumer> _consumers = [];
    private Task _publishing = Task.CompletedTask;

    public override IEnumerable<StepSource> Steps => [new(StepKind.ReadSlot, 25, () => Step(isOfNode: Chance.Next(3) == 0))];

    public static bool Serves(SimulatedNode node) =>
        node is { Role: NodeRole.Core or NodeRole.Leaf, RefusesWrites: null, Engine.Positions: { Copy: null, Rest: null, Missing: null } };

    public override void CheckHistory()
    {
        // The checks of other workloads take time, in which a node may have begun to merge a copy.
        Cluster.Until("all nodes serve reads", () => Nodes.TrueForAll(node => node.Replica.ServesAllReads));
        foreach (var consumer in _consumers.FindAll(one => Nodes.Contains(one.Node)))
            Assert.True(Read(consumer, int.MaxValue) || !_consumers.Contains(consumer), "A slot never catches up");
    }

    private static LocalWrite Publication(string name, params string[] tables)
    {
        var publication = new PublicationDeclaration(PublicationDeclaration.Prefix + name)
        {
            Tables = tables.ToImmutableDictionary(table => table, _ => ImmutableArray<int>.Empty),
        };
        return new SchemaRow(publication.RowKey, publication).ToWrite();
    }

    private string? Step(bool isOfNode)
    {
        if (AnyNode(Serves) is not { } node) return null;
        if (node.Engine.Catalog.Schema.Publications.IsEmpty) return Publish(node);
        _consumers.RemoveAll(one => one.IsOfNode && !Nodes.Contains(one.Node));
        if (_consumers.Find(one => one.IsOfNode == isOfNode) is not { } consumer)
        {
            if (node.Commit(new CommitRequest.Sync()) is CommitResult.Rejected) return null;
            _consumers.Add(new SimulatedConsumer(Cluster, node, isOfNode));
            return $"creates a slot on {node}";
        }

        if (Chance.Next(3) == 0 || !Nodes.Contains(consumer.Node)) consumer.Reconnect(isOfNode ? consumer.Node : node);
        if (consumer.Node.RefusesWrites is null) Read(consumer, Any([5, 30, 10_000]));
        return $"reads a slot on {consumer.Node}";
    }

    private string? Publish(SimulatedNode node)
    {
        var (schema, eventual) = (node.Engine.Catalog.Schema, EventualUpdateWorkload.Table.Value);
        if (!_publishing.IsCompleted || !node.AcceptsWrites || schema.Table(SqlGenerator.Tables[0]) is null) return null;
        var canPublish = schema.Table(eventual) is { } table && PublicationDeclaration.CanInclude(table);
        LocalWrite[] writes = [Publication(SimulatedConsumer.Publication, SqlGenerator.Tables), Publication(eventual, canPublish ? [eventual] : [])];
        Cluster.Calls.Watch(_publishing = ClientOn(node).CommitAsync([.. writes]));
        return $"publishes on {node}";
    }

    private bool Read(SimulatedConsumer consumer, int steps)
    {
        try
        {
            return consumer.Read(steps);
        }
        catch (OperationError gap) when (gap.Sql?.State == "55000" && Setup.Has(Gaps))
        {
            Cluster.Reach(Branch.SlotInvalidated);
            _consumers.Remove(consumer);
            return false;
        }
    }
}
