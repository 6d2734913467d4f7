using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Restores that need an exact order of events (rule 16).</summary>
[Slow]
public sealed class RestoreScenarioSpecs
{
    [Fact]
    public void A_restored_node_should_get_back_a_write_that_its_peers_still_defer() => Scenario.Run(Feature.Eventual | Feature.ClockJumps, 2, (_, cluster) =>
    {
        var node = cluster.Nodes[0];
        var backup = node.Backup();
        node.Skew += 90 * SimulatedCluster.Second;
        cluster.Get<EventualWorkload>().Put(node);
        cluster.Until("the peers defer the write", () => cluster.Nodes.Skip(1).All(peer => peer.Engine.Counts.QuarantinedTransactions > 0));
        cluster.Restart(node, () => node.Restore(backup));
        cluster.Pass(SimulatedCluster.Minute);
        Assert.Single(RowText.Scan(node, new("queue")));
    });

    [Fact]
    public void A_peer_that_has_copied_from_a_recovering_node_should_get_the_write_that_returns_later()
    {
        var setup = Enumerable.Range(0, 100).Select(seed => new Setup(seed, Feature.Eventual | Feature.DiskRollback)).First(each => each.CoreNodes == 3);
        var history = History.Of(setup, running =>
        {
            var cluster = running.Cluster;
            var (origin, holder, lagging) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
            var backup = origin.Backup();
            cluster.Isolate(lagging);
            cluster.Get<EventualWorkload>().Put(origin);
            cluster.Until("one peer has the write", () => HasRow(holder));

            // Only one direction is up, so the holder reports the write, but cannot return it.
            cluster.Isolate(origin);
            cluster.Restart(origin, () => origin.SetBack(backup));
            cluster.Mend(holder, origin);
            cluster.Until("the origin knows its loss", () => PeerMarks.RecoversOwn(origin.Engine.Positions, origin.Self));
            cluster.Isolate(holder);
            cluster.Mend(lagging, origin);
            cluster.Until("the other peer has copied", () => lagging.VersionOf(origin.Self) == holder.VersionOf(origin.Self));
            Assert.False(HasRow(lagging));

            cluster.Mend(origin, holder);
            cluster.Until("the write is back", () => HasRow(origin) && origin.Engine.Positions.Copy is null);
            cluster.Heal();
            cluster.Until("the write has spread", () => cluster.Nodes.TrueForAll(HasRow));
        });

        Assert.True(history.Failure is null, $"{history}");

        static bool HasRow(SimulatedNode node) => RowText.Scan(node, new("queue")).Count > 0;
    }

    [Fact]
    public void A_sole_voter_should_not_go_on_without_the_commits_that_another_replica_has()
    {
        var setup = Enumerable.Range(0, 100).Select(seed => new Setup(seed, Feature.ListAppend)).First(each => each.Voters == 1);
        var history = History.Of(setup, running =>
        {
            var (cluster, voter) = (running.Cluster, running.Cluster.Nodes[0]);
            var backup = voter.Backup();
            Assert.IsType<CommitResult.Written>(Insert());
            Recovery.Run(cluster);
            Assert.True(cluster.Get<SimulatedRaft>().Voters[0].TakeSnapshot());

            cluster.Isolate(voter);
            cluster.Restart(voter, () => voter.SetBack(backup));
            cluster.Pass(SimulatedCluster.Second);
            var refusal = Assert.IsType<CommitResult.Rejected>(Insert());
            Assert.Contains("may have them, and does not answer", refusal.Message, StringComparison.Ordinal);

            Recovery.Run(cluster);
            Assert.False(Insert() is CommitResult.Written { Done: [true] });

            CommitResult? Insert()
            {
                var write = Declaring.Put(ListAppendWorkload.Table.Value, "only", ("v", "1")) with { Mode = WriteMode.Insert };
                var inserting = new SimulatedLeaderClient(cluster, voter).CommitAsync([write]);
                cluster.Until("the insert ends", () => inserting.IsCompleted);
                return inserting.Result;
            }
        });
        Assert.True(history.Failure is null, $"{history}");
    }
}
