using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class ClusterNotificationSpecs(Voters voters) : IClassFixture<Voters>
{
    private const int Rounds = 15;

    /// <summary>The writers compete for one row, so their statements are retried with other payloads.</summary>
    [Fact]
    public async Task Every_node_should_deliver_each_commit_once_in_order_and_after_its_rows_across_a_change_of_leader()
    {
        var leader = await Voters.LeaderAsync(voters.Nodes);
        var followers = voters.Nodes.FindAll(node => node != leader);
        using (var admin = await LogInAsync(leader.Address)) await admin.AskAsync("INSERT INTO job VALUES (1, 0)");
        using PgProbe onLeader = await ListenAsync(leader), first = await ListenAsync(followers[0]), second = await ListenAsync(followers[1]);
        var hearing = Task.WhenAll(HearAsync(first, followers[0], 7 * Rounds), HearAsync(second, followers[1], 7 * Rounds));
        await Task.WhenAll(voters.Nodes.Select(WriteAsync).Append(HearAsync(onLeader, leader, 3 * Rounds)));
        await Task.WhenAll(followers.Select(WriteAsync).Append(leader.StopAsync()));
        await Task.WhenAll(followers.Select(WriteAsync));
        await hearing;
        await leader.StartAgainAsync();
    }

    [Fact]
    public async Task Refreshes_on_all_nodes_should_leave_a_complete_materialized_view_to_whoever_they_notify()
    {
        using var listener = await ListenAsync(voters.Nodes[0]);
        await listener.AskAsync("CREATE MATERIALIZED VIEW numbers AS SELECT generate_series(1, 50) AS n; CREATE UNIQUE INDEX ON numbers (n)");
        await Task.WhenAll(voters.Nodes.Select(async node =>
        {
            using var probe = await LogInAsync(node.Address);
            foreach (var mode in (string[])["CONCURRENTLY", "", "CONCURRENTLY"])
            {
                var answer = await probe.AskAsync($"REFRESH MATERIALIZED VIEW {mode} numbers; NOTIFY count");
                Assert.True(answer == "REFRESH MATERIALIZED VIEW; NOTIFY; ready I", probe.Complaint);
                Assert.Equal("50", await probe.RowsAsync("SELECT count(*) FROM numbers"));
            }
        }));
        Assert.Equal(Enumerable.Repeat("notification other count=", 9), (await listener.ReceiveAsync(9)).Split("; "));
    }

    private static async Task<PgProbe> ListenAsync(LocalNode node)
    {
        var listener = await LogInAsync(node.Address);
        Assert.Equal("LISTEN; ready I", await listener.AskAsync("LISTEN count"));
        return listener;
    }

    private static async Task WriteAsync(LocalNode node)
    {
        using var writer = await LogInAsync(node.Address);
        for (var round = 0; round < Rounds; round++)
        {
            await Wait.UntilAsync(
                async () => (await writer.AskAsync("UPDATE job SET n = n + 1 RETURNING pg_notify('count', n::text)")).Contains("UPDATE 1"),
                "the update commits", seen: () => writer.Complaint);
        }
    }

    private static async Task HearAsync(PgProbe listener, LocalNode node, int count)
    {
        for (var expected = 1; expected <= count; expected++)
        {
            Assert.Equal($"notification other count={expected}", await listener.ReceiveAsync());
            var local = await node.CallAsync(new { operation = "sql", sql = "SELECT n FROM data.job" });
            Assert.InRange(local[0].GetProperty("n").GetInt32(), expected, int.MaxValue);
        }
    }
}
