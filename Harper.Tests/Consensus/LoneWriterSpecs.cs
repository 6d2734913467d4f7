using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Consensus;

/// <summary>A client at the leader is answered once a bare majority has its write.</summary>
[Slow]
public sealed class LoneWriterSpecs
{
    [Fact]
    public async Task Its_writes_should_outlast_the_loss_of_either_follower_and_of_the_leader()
    {
        await using var cluster = new VoterCluster(3);
        await cluster.StartAsync();
        foreach (var node in cluster.Nodes[1..]) await VoterCluster.JoinAsync(node, cluster.Nodes[0]);
        await cluster.Nodes[0].CallAsync(new { operation = "create_table", table = "seat", primary_key = "id", consistency = "cluster" });
        await cluster.UntilAllHaveTableAsync("seat");
        var (leader, sold) = (await VoterCluster.UntilVotersAsync(cluster.Nodes), 0);
        var followers = cluster.Nodes.Except([leader]).ToList();
        foreach (var follower in followers)
        {
            await SellAsync();
            await UntilAllAreOnAsync(follower);
            cluster.Isolate(follower);
            await SellAsync();
            cluster.Mend(follower);
            await VoterCluster.UntilVotersAsync(cluster.Nodes);
        }

        await SellAsync();
        cluster.Isolate(leader);
        foreach (var follower in followers) await UntilAllAreOnAsync(follower);

        async Task SellAsync()
        {
            for (var end = sold + 25; sold < end; sold++)
            {
                var answer = await VoterCluster.DecideAsync(leader, () => new { operation = "upsert", table = "seat", records = new[] { new { id = sold } } });
                Assert.True(answer.Status == 200, $"{answer}");
            }
        }

        Task UntilAllAreOnAsync(LocalNode node) =>
            VoterCluster.UntilAnsweredAsync(node, new { operation = "sql", sql = "SELECT COUNT(*) AS n FROM data.seat" }, $"\"n\":{sold}}}");
    }
}
