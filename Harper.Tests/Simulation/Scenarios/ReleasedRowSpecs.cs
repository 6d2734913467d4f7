using Harper.Core.Commit;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>An edge withholds a row, and sends it only after a node has been restored (rules 22 and 50).</summary>
[Slow]
public sealed class ReleasedRowSpecs
{
    private readonly ClientWrite _withheld = ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, EdgeWorkload.Stores), ("y", 1));

    private SimulatedCluster _cluster = null!;
    private SimulatedNode _hub = null!, _edge = null!;
    private RowLedger _ledger = null!;
    private int _store;

    [Theory]
    [InlineData(true, "", 1)]
    [InlineData(false, "1", 0)]
    public void A_restored_edge_should_bring_back_the_values_that_it_had_withheld_but_not_deleted_ones(bool wasSent, string expected, int quarantined) =>
        Run(Feature.None, () =>
        {
            _ledger.Send(_edge, [wasSent ? ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, _store), ("y", 1)) : _withheld]);
            _cluster.Pass(3000);
            var backup = _edge.Backup();
            if (wasSent) _ledger.Send(_hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            DeleteAnotherRow(isPurged: true);
            Assert.Null(RowText.Stored(_hub, _ledger.Table, _withheld.Key));

            _cluster.Isolate(_edge);
            _cluster.Restart(_edge, () => _edge.Restore(backup));
            Release();
            _cluster.Pass(3000);
            _cluster.Heal();
            _cluster.Pass(SimulatedCluster.Minute);

            var rows = new[] { _hub, _edge }.Select(node => RowText.Of(RowText.Stored(node, _ledger.Table, _withheld.Key)));
            Assert.All(rows, row => Assert.Equal(expected, RowText.ValueOf(row, "y") ?? ""));
            Assert.Equal(quarantined, _edge.Hubs.Cast<SimulatedNode>().Max(node => node.Engine.Counts.QuarantinedTransactions));
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_restored_hub_should_keep_a_withheld_row_that_its_edge_has_released_during_the_recovery(bool isSettled, bool changesFilter) =>
        Run(Feature.None, () =>
        {
            _ledger.Send(_edge, [_withheld]);
            DeleteAnotherRow(isSettled);
            _cluster.Isolate(_edge);
            RestoreInIsolation(_hub);
            if (changesFilter) _cluster.Get<EdgeWorkload>().SetFilter(_edge, [_store, EdgeWorkload.Stores]);
            else Release();
            TakeRow(_hub, from: _edge);
            _cluster.Pass(SimulatedCluster.Minute / 2);

            CopyFromPeersAndCheck(_hub, [.. _cluster.Cores.Where(peer => peer != _hub)]);
        });

    /// <summary>The feature makes sure of three nodes that are no edges.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_node_should_keep_a_released_row_that_it_has_from_an_interrupted_copy(bool isSettled) =>
        Run(Feature.Drain, () =>
        {
            var restored = _cluster.Cores[^1];
            _ledger.Send(_edge, [_withheld]);
            DeleteAnotherRow(isSettled);
            _cluster.Isolate(_edge);
            _cluster.Isolate(_hub);
            RestoreInIsolation(restored);
            Release();
            TakeRow(_hub, from: _edge);
            TakeRow(restored, from: _hub);
            _cluster.Isolate(restored);

            CopyFromPeersAndCheck(restored, [.. _cluster.Cores.Except([_hub, restored])]);
        });

    /// <summary>The hub has not purged as far as the restored node, which therefore suspects it of a rollback.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_node_should_not_lose_a_row_that_was_released_after_its_backup(bool changesFilter) =>
        Run(Feature.Drain, () =>
        {
            var restored = _cluster.Cores[^1];
            _ledger.Send(_edge, [_withheld]);
            DeleteAnotherRow(isPurged: false);
            Scenario.Purge(_cluster, [restored]);
            var backup = restored.Backup();
            if (changesFilter) _cluster.Get<EdgeWorkload>().SetFilter(_edge, [_store, EdgeWorkload.Stores]);
            else Release();
            _cluster.Until("the row is released", () => RowText.Stored(restored, _ledger.Table, _withheld.Key) is { Alive: true });
            Assert.True(restored.Engine.Positions.Settled.ContainsKey(_edge.Self));
            _cluster.Pass(3000);

            _cluster.Isolate(restored);
            _cluster.Restart(restored, () => restored.Restore(backup));
            Connect(restored, _hub);
            _cluster.Until("the copy has ended", () => restored.Replica.ServesAllReads);

            if (changesFilter) Assert.Equal(_withheld.Key, Assert.Single(restored.Engine.ReadQuarantine(10)).Transaction.Changes[0].Key);
            else Assert.Null(_ledger.FindDifference(restored));
        });

    /// <summary>The patch overwrites the filter's column, so it looks like a write that has released the row.</summary>
    [Fact]
    public void A_restored_hub_should_not_bring_deleted_values_back_with_a_later_patch_of_its_edge() =>
        Run(Feature.Drain, () =>
        {
            _ledger.Send(_edge, [ClientWrite.Of(1, WriteMode.Put, (EdgeWorkload.Column, _store), ("y", 1))]);
            _cluster.Pass(3000);
            var backup = _hub.Backup();
            _ledger.Send(_hub, [ClientWrite.Of(1, WriteMode.Delete)]);
            DeleteAnotherRow(isPurged: true);

            _cluster.Isolate(_edge);
            _cluster.Isolate(_hub);
            _cluster.Restart(_hub, () => _hub.Restore(backup));
            _ledger.Send(_edge, [ClientWrite.Of(1, WriteMode.Patch, (EdgeWorkload.Column, _store), ("z", 1))]);
            Connect(_hub, _edge);
            _cluster.Pass(SimulatedCluster.Minute / 2);
            _cluster.Heal();
            _cluster.Pass(SimulatedCluster.Minute);

            Assert.All(_cluster.Cores.Append(_edge), node => Assert.Null(_ledger.FindDifference(node)));
        });

    private void Run(Feature more, Action script) =>
        Scenario.Run(Feature.Edges | Feature.Purge | Feature.Restore | more, 4, (_, cluster) =>
        {
            (_cluster, _hub, _edge) = (cluster, cluster.Nodes[0], cluster.Nodes[^1]);
            _ledger = new RowLedger(new("stock"));
            _store = cluster.Get<EdgeWorkload>().FiltersOf(_edge)[^1][0];
            script();

            // The workload's own oracle does not know this row.
            _ledger.Send(_hub, [ClientWrite.Of(1, WriteMode.Delete)]);
        });

    /// <summary>Takes the vectors of all nodes past the withheld write.</summary>
    private void DeleteAnotherRow(bool isPurged)
    {
        _ledger.Send(_edge, [ClientWrite.Of(2, WriteMode.Put, (EdgeWorkload.Column, _store))]);
        _cluster.Pass(3000);
        _ledger.Send(_hub, [ClientWrite.Of(2, WriteMode.Delete)]);
        Scenario.Purge(_cluster, isPurged ? _cluster.Nodes : []);
    }

    private void Release() => _ledger.Send(_edge, [ClientWrite.Of(1, WriteMode.Update, (EdgeWorkload.Column, _store))]);

    private void RestoreInIsolation(SimulatedNode node)
    {
        var backup = node.Backup();
        _cluster.Isolate(node);
        _cluster.Restart(node, () => node.Restore(backup));
    }

    private void TakeRow(SimulatedNode node, SimulatedNode from)
    {
        Connect(node, from);
        _cluster.Until($"{node} has the row", () => RowText.Stored(node, _ledger.Table, _withheld.Key) is { Alive: true });
    }

    private void CopyFromPeersAndCheck(SimulatedNode restored, List<SimulatedNode> peers)
    {
        peers.ForEach(peer => Connect(restored, peer));
        _cluster.Pass(SimulatedCluster.Minute);
        _cluster.Heal();
        _cluster.Pass(SimulatedCluster.Minute);
        Assert.All(_cluster.Cores.Append(_edge), node => Assert.Null(_ledger.FindDifference(node)));
    }

    private void Connect(SimulatedNode one, SimulatedNode other)
    {
        _cluster.Mend(one, other);
        _cluster.Mend(other, one);
    }
}
