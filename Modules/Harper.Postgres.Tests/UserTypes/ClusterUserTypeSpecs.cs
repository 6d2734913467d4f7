using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class ClusterUserTypeSpecs(Voters cluster) : IClassFixture<Voters>
{
    [Fact]
    public async Task Every_node_should_follow_a_changed_type_and_know_it_after_a_restart()
    {
        var leader = await Voters.LeaderAsync(cluster.Nodes);
        var followers = cluster.Nodes.FindAll(node => node != leader);
        using PgProbe one = await PgProbe.LogInAsync(followers[0].Address), other = await PgProbe.LogInAsync(leader.Address);
        await Wait.UntilAsync(async () => await one.AskAsync("CREATE DOMAIN amount AS int") == "CREATE DOMAIN; ready I", "all nodes are known");
        Assert.Equal("CREATE TYPE; ready I", await other.AskAsync("CREATE TYPE price AS (n amount, unit text)"));

        // ALTER DOMAIN must not miss a table that is not committed yet.
        await one.AskAsync("BEGIN; CREATE TABLE offer (id int PRIMARY KEY, p price); INSERT INTO offer VALUES (1, (5, 'EUR'))");
        var altering = other.AskAsync("ALTER DOMAIN amount ADD CHECK (VALUE > 0)");
        await Wait.UntilAsync(() => cluster.LockWaiters > 0, "ALTER DOMAIN waits");
        Assert.Equal("COMMIT; ready I", await one.AskAsync("COMMIT"));
        Assert.Equal("ALTER DOMAIN; ready I", await altering);
        Assert.Equal("ALTER TYPE; ready I", await one.AskAsync("ALTER TYPE price RENAME ATTRIBUTE unit TO currency"));

        await cluster.UntilReplicatedAsync();
        await followers[1].StopAsync();
        await followers[1].StartAndWaitAsync();
        foreach (var node in cluster.Nodes)
        {
            using var probe = await PgProbe.LogInAsync(node.Address);
            await Wait.UntilAsync(
                async () => await probe.AskAsync("SELECT (p).currency FROM offer") == "currency:25; EUR; SELECT 1; ready I", "the node has the row");
            var (_, body) = await node.RunAsync("""{"operation": "insert", "table": "offer", "records": [{"id": 2, "p": {"n": 0}}]}""");
            Assert.Contains("amount_check", body.GetRawText());
        }
    }
}
