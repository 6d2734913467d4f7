using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A replica of a release neither joins nor takes keys in batches. The node that is asked joins its records.</summary>
public sealed class EarlierReplicaJoinSpecs
{
    [LongRunFact]
    [StartsProcesses]
    public async Task A_join_should_find_the_records_of_a_replica_that_knows_none_of_its_questions()
    {
        var prefix = Loopback.TakePrefixForOriginals();
        await using var node = await new LocalNode($"{prefix}.1").StartAndWaitAsync();
        await using var replica = new HostProcess($"{prefix}.2") { Program = await ReleasedNode.BuildAsync("c0d05b8a") };
        await replica.StartAndWaitAsync();
        var join = new { operation = "add_node", url = $"ws://{node.Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } };
        await Wait.UntilAsync(async () => (await replica.RunAsync(join)).Status == 200, "the replica joins");
        await replica.CallAsync(new { operation = "create_table", table = "kind", primary_key = "id" });
        await replica.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await replica.CallAsync(new { operation = "upsert", table = "kind", records = Enumerable.Range(0, 20).Select(id => new { id, n = id + 1 }) });
        await replica.CallAsync(new { operation = "upsert", table = "dog", records = Enumerable.Range(0, 3000).Select(id => new { id, kind = id % 20 }) });
        const string all = "SELECT SUM(k.n) AS n FROM dog d JOIN kind k ON k.id = d.kind";
        await Wait.UntilAsync(
            async () => (await AskAsync($"EXPLAIN {all}")).Contains("own copy", StringComparison.Ordinal)
                && (await node.CallAsync(new { operation = "residency_status" })).GetProperty("tables")[0].GetProperty("state").ValueEquals("in place")
                && await AskAsync("SELECT COUNT(*) AS n FROM dog") == """[{"n":3000}]""",
            "the table is routed, and the replicas are to join");

        Assert.Equal("""[{"n":31500}]""", await AskAsync(all));
        Assert.DoesNotContain("own copy", await AskAsync($"EXPLAIN ANALYZE {all}"), StringComparison.Ordinal);
        Assert.Equal("""[{"n":210}]""", await AskAsync("SELECT SUM(d.id) AS n FROM kind k JOIN dog d ON d.id = k.n"));
        Assert.Equal("""[{"n":300}]""", await AskAsync("SELECT COUNT(*) AS n FROM kind k JOIN dog d ON d.kind = k.n WHERE k.id < 2"));

        async Task<string> AskAsync(string sql) => (await node.RunAsync(new { operation = "sql", sql })).Body.GetRawText();
    }
}
