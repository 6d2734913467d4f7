using System.Security.Cryptography;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Consensus.VoterCluster;

namespace Harper.Tests.Consensus;

/// <summary>What three voters send each other for a write to a strongly consistent table, counted on their sockets.</summary>
[Slow]
public sealed class SendOnceSpecs
{
    private const int Writes = 20, RowBytes = 12_000;

    [Fact]
    public async Task A_write_should_be_sent_three_times_and_still_reach_a_voter_that_Raft_does_not()
    {
        await using var cluster = new VoterCluster(3);
        await cluster.StartAsync();
        foreach (var node in cluster.Nodes[1..]) await JoinAsync(node, cluster.Nodes[0]);
        var leader = await CreateTableAsync(cluster);
        var followers = cluster.Nodes.Except([leader]).ToList();
        await CountCopiesAsync(cluster, followers[0]);

        // On a busy machine a voter may lag, and is then rightly supplied by the streams too.
        var copies = 0.0;
        await Wait.UntilAsync(
            async () => Math.Round(copies = await CountCopiesAsync(cluster, followers[0])) == 3,
            "only the proposal and two appends carry a write", seen: () => $"{copies:0.0} copies");

        await followers[1].Running.Consensus.StopAsync();
        await CountCopiesAsync(cluster, followers[0]);
        await AssertSlowVoterIsNotCalledLostAsync(cluster, leader, followers[0]);
    }

    /// <summary>The quorum now needs both nodes, and the link stalls within a large entry.</summary>
    private static async Task AssertSlowVoterIsNotCalledLostAsync(VoterCluster cluster, LocalNode one, LocalNode other)
    {
        var leader = (await StatusAsync(one)).GetProperty("consensus").GetProperty("leader").GetString() == other.Address ? other : one;
        cluster.Links.HoldAfter(500_000);
        _ = leader.RunAsync(NewRow(900_000));
        var status = "";
        await Wait.UntilAsync(
            async () => (status = (await StatusAsync(leader)).GetProperty("consensus").GetRawText()).Contains("catching up"),
            "the leader names the cause", seen: () => status);
        cluster.Links.Release();

        Assert.DoesNotContain("reset_consensus", status);
    }

    private static async Task<LocalNode> CreateTableAsync(VoterCluster cluster)
    {
        await cluster.Nodes[0].CallAsync(new { operation = "create_table", table = "page", primary_key = "id", consistency = "cluster" });
        await cluster.UntilAllHaveTableAsync("page");
        return await UntilVotersAsync(cluster.Nodes);
    }

    private static object NewRow(int bytes) => new
    {
        operation = "upsert",
        table = "page",
        records = new[] { new { id = Guid.NewGuid(), text = RandomNumberGenerator.GetHexString(bytes) } },
    };

    private static IDatabaseHandle DataOf(LocalNode node) => node.Databases.Find(new DatabaseName("data"))!;

    /// <summary>Counts until every stream has passed the writes, and checks that a confirmed position means stored rows.</summary>
    private static async Task<double> CountCopiesAsync(VoterCluster cluster, LocalNode writer)
    {
        var before = cluster.Links.Bytes;
        for (var i = 0; i < Writes; i++) Assert.Equal(200, (await DecideAsync(writer, () => NewRow(RowBytes))).Status);
        var version = AgreedOrigin.LatestIn(DataOf(writer).Engine.Positions.Through);
        foreach (var source in cluster.Nodes.OrderBy(node => node != writer).Select(DataOf))
        {
            foreach (var peer in cluster.Nodes.Where(node => DataOf(node) != source))
            {
                await Wait.UntilAsync(
                    () => source.Engine.Positions.Confirmed.GetValueOrDefault(new NodeName(peer.Address)) >= Math.Max(version, source.LogEnd),
                    $"{peer.Address} confirms the position");
                Assert.Equal(RowsOf(source), RowsOf(DataOf(peer)));
            }
        }

        return (double)(cluster.Links.Bytes - before) / (Writes * RowBytes);

        static long RowsOf(IDatabaseHandle database) => database.Engine.Counts.Rows.GetValueOrDefault(new TableName("page"));
    }
}
