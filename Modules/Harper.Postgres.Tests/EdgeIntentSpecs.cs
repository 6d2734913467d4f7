using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Large transactions in a database that an edge node replicates with a row filter (ADR 46).</summary>
[Slow]
[Collection(typeof(Alone))]
public sealed class EdgeIntentSpecs
{
    [Theory]
    [InlineData("sale", "error 57P03", "10|10")]
    [InlineData("visit", "20|10", "20|10")]
    public async Task An_edge_that_joins_during_a_large_transaction_should_never_show_a_part_of_it(string filtered, string during, string after)
    {
        const string Totals = "SET harper.read = local; SELECT count(*), sum(n) FROM sale";
        var prefix = Loopback.TakePrefix();
        await using LocalNode hub = new($"{prefix}.1", ("POSTGRES_PORT", "5432")), edge = new($"{prefix}.2", ("POSTGRES_PORT", "5432"));
        hub.GiveKey();
        edge.GiveKey();
        await Task.WhenAll(hub.StartAndWaitAsync(), edge.StartAndWaitAsync());
        await Kennel.CreateAsync(hub, "visit", "id:Int store:String");
        using var large = await PgProbe.LogInAsync(hub.Address);
        await large.AskAsync("CREATE TABLE sale (id int PRIMARY KEY, n int, store text); INSERT INTO sale SELECT i, 0, 'lisbon' FROM generate_series(1, 30) i");
        using var buffer = new SmallBuffer();
        Assert.EndsWith("UPDATE 10; DELETE 10; ready T", await large.AskAsync("BEGIN; UPDATE sale SET n = 1 WHERE id <= 10; DELETE FROM sale WHERE id > 20"));

        var where = new Dictionary<string, object> { [filtered] = new { store = "lisbon" } };
        object[] own = [new { database = "system" }, new { database = "data", edge = edge.Address, where }];
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await edge.CallAsync(new { operation = "add_node", hostname = hub.Address, authorization, sendsTo = own, receivesFrom = own });
        var current = new { operation = "sql", sql = "SELECT id FROM data.sale", consistency = "cluster" };
        await Wait.UntilAsync(async () => await edge.RunAsync(current) is (200, var rows) && rows.GetArrayLength() == 30, "the edge has its rows");
        using var reader = await PgProbe.LogInAsync(edge.Address);
        Assert.Equal("UPDATE 10; ready T", await large.AskAsync("UPDATE sale SET store = 'porto' WHERE id > 10"));
        Assert.Contains("30|0", await reader.AskAsync(Totals));

        var interrupted = buffer.InterruptAfterOneBatchAsync();
        var committing = large.AskAsync("COMMIT");
        await interrupted;
        await Wait.UntilAsync(() => IntentsOf(edge) is [true], "the edge has the commit");
        Assert.Contains(during, await reader.AskAsync(Totals));
        buffer.OnBatch = null;
        Assert.Equal("COMMIT; ready I", await committing);
        await Wait.UntilAsync(() => IntentsOf(edge) is [], "the intents are resolved");
        Assert.Contains(after, await reader.AskAsync(Totals));

        await Wait.UntilAsync(() => hub.Running.Data!.ClusterRuns(ClusterVersion.V040), "the nodes have met");
        Assert.EndsWith("UPDATE 20; ready T", await large.AskAsync("BEGIN; UPDATE sale SET n = 2"));
        Assert.Equal(filtered == "sale", IntentsOf(hub) is []);
    }

    /// <summary>For each intent table, whether it is committed.</summary>
    private static bool[] IntentsOf(LocalNode node) =>
        [.. node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Schema.IntentTables.Select(table => table.Intents!.IsCommitted)];
}
