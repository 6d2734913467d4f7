using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>All nodes write the same few rows of two eventually consistent tables. The second table is emptied now and then.</summary>
internal sealed class EventualWorkload : Workload
{
    /// <summary>The rows between these keys are never replaced or deleted, so every replica that serves reads must have them.</summary>
    private const int FirstPermanent = 8, AfterPermanent = 11;
    private const int QueueKeys = 3;

    private readonly RowLedger _items, _queue;

    /// <summary>On few rows, writes conflict. Among many, a wrong row lasts until it is checked.</summary>
    private readonly int _keys;
    private bool _hasPermanentRows;

    public EventualWorkload(SimulatedCluster cluster) : base(cluster)
    {
        (_items, _queue) = (NewLedger(new("item")), NewLedger(new("queue")));
        _keys = cluster.Setup.Vary("item keys", AfterPermanent, 3, 30);
    }

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.Write, 60, () => AnyWriter(_items.Table) is { } node ? Write(node) : null),
        new(StepKind.DeleteAll, 6, DeleteAll),
        new(StepKind.ChangeTableFilter, 12, () => Cluster.Flows!.Change(), Feature.TableFilters),
    ];

    public override void CreateTables(SimulatedNode first)
    {
        Ledgers.ForEach(ledger => first.Commit(Creation(ledger.Table)));
        if (!Setup.Has(Feature.TableFilters)) return;
        Cluster.Flows = new SimulatedFlows(Cluster, [_items.Table, _queue.Table])
        {
            TakenInParts = Setup.Features.HasFlag(Feature.NodeLoss | Feature.ColdStart) ? Nodes[^1] : null,
        };
    }

    public override void Load()
    {
        // A node knows nothing of the rows that a table filter keeps from it.
        _hasPermanentRows = !Setup.Has(Feature.TableFilters);
        for (var key = FirstPermanent; key < AfterPermanent; key++) _items.Send(Nodes[0], [ClientWrite.Of(key, WriteMode.Put, ("base", 1))]);
    }

    public string Write(SimulatedNode node) => Chance.Next(Setup.Vary("queue odds", 6, 15)) == 0
        ? _queue.Send(node, [.. SomeKeys(QueueKeys).Select(key => ClientWrite.Draw(Chance, key))])
        : _items.Send(node, [.. SomeKeys(_keys).Select(key => ClientWrite.Draw(Chance, key, IsPermanent(key) ? WriteMode.Upsert : null))]);

    /// <summary>Commits a write that cannot be skipped, and returns its version.</summary>
    public double Put(SimulatedNode node)
    {
        _queue.Send(node, [ClientWrite.Draw(Chance, Chance.Next(QueueKeys), WriteMode.Put)]);
        node.CommitAll();
        return node.VersionOf(node.Self);
    }

    public string? DeleteAll() => AnyWriter(_queue.Table) is { } node
        ? _queue.Send(node, [.. Enumerable.Range(0, QueueKeys).Select(key => ClientWrite.Of(key, WriteMode.Delete))])
        : null;

    public override void CheckStep()
    {
        var (node, key) = (Any(Nodes), Chance.Next(FirstPermanent, AfterPermanent));
        if (Setup.Has(Feature.Swarm)) Ledgers.ForEach(ledger => CheckSessionRead(node, ledger));
        if (!_hasPermanentRows || node.Engine.Catalog.Find(_items.Table) is not { } table) return;
        if (!node.Replica.Allows(ReplicaUse.Read, table)) Cluster.Reach(Branch.ReadRefused);
        else if (RowText.ValueOf(RowText.Of(RowText.Stored(node, table.Name, KeyCodec.FromNumber(key))), "base") is null)
            Assert.Fail($"A replica serves a read without a row that all nodes had\nrow {key} on {ReplicationTrace.Text(node)}");
    }

    public override string? FindDifference()
    {
        var form = Setup.Has(Feature.Purge) ? DigestForm.Values : DigestForm.Full;
        return Ledgers.SelectMany(ledger => Nodes.Select(ledger.FindDifference).Append(RowText.FindUnequal(Nodes, ledger.Table, form)))
            .FirstOrDefault(found => found is not null);
    }

    /// <summary>Unlike <see cref="FindDifference"/>, lets the replicas disagree on a write that is in doubt.</summary>
    public string? FindWrongRow() => Ledgers.SelectMany(ledger => Nodes.Select(ledger.FindDifference)).FirstOrDefault(found => found is not null);

    /// <summary>An older write that arrives after the purge would find no tombstone (rule 25). A node that has lost writes cannot announce them.</summary>
    public void CheckPurge(SimulatedNode node, double upTo)
    {
        var awaited = Ledgers.SelectMany(ledger => ledger.CertainStamps)
            .Where(stamp => !Cluster.HasLostFiles && stamp.Version <= upTo && stamp.Version > node.VersionOf(stamp.Origin));
        foreach (var stamp in awaited)
            Assert.Fail($"A node purges while an older write is on its way\n{ReplicationTrace.Text(stamp)} to {ReplicationTrace.Text(node)}");
    }

    private bool IsPermanent(int key) => _hasPermanentRows && key is >= FirstPermanent and < AfterPermanent;

    /// <summary>A node that accepts the session token of a write must show that write. It may show any others too.</summary>
    private void CheckSessionRead(SimulatedNode node, RowLedger ledger)
    {
        if (Setup.Has(Feature.TableFilters) || !node.Replica.ServesAllReads || Nodes.Exists(each => each.OwesAnswers)) return;
        if (ledger.Keys.ToList() is not [_, ..] keys) return;
        var (key, accepted) = (Any(keys), node.Engine.Positions.VisibleVector);
        if (node.WritesCounterRuns && ledger.MayAwaitSplit(node, key)) return;
        if (ledger.FindDifference(node, key, RowText.Of(RowText.Stored(node, ledger.Table, key)), IsPromised) is { } wrong)
            Assert.Fail($"A read with a session token is stale: {wrong}\n{ReplicationTrace.Text(node)}");

        // A node that has lost its own writes passes over them until a peer tells it, and so do the nodes that follow it.
        // A rollback can take a follower back to that time.
        bool IsPromised(Stamp stamp, bool wasReplicated) => accepted.GetValueOrDefault(stamp.Origin) >= stamp.Version
            && !(node.HasLostFiles && Cluster.Get<NodeFaults>().MayBeReused(stamp))
            && (!Cluster.FileLosses.Contains(stamp.Origin) || (wasReplicated && node is { IsEstablished: true, HasLostFiles: false }));
    }
}
