using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Updates of an eventually consistent table while a cluster of 0.4.0 is upgraded node by node (ADR 67).</summary>
[StartsProcesses]
public sealed class EventualUpgradeSpecs
{
    private const string Sale = "UPDATE item SET stock = stock - 1, price = price + 0.1 WHERE id = 1", Counter = "ALTER TABLE item SET (counters = 'stock')";

    [LongRunFact]
    public async Task Both_releases_should_have_the_same_rows_and_exact_increments_should_wait_for_the_last_node()
    {
        var released = await ReleasedNode.BuildAsync("55334727");
        await using var nodes = new LinkedNodes<HostProcess>((address, settings) =>
        {
            var node = new HostProcess(address, [("POSTGRES_PORT", "5432"), .. settings]) { Program = released };
            node.GiveKey();
            return node;
        });
        var (first, second, third) = (nodes.Start(), nodes.Start(), nodes.Start());
        await nodes.JoinAllAsync();
        await ExpectAsync(first, """
            CREATE TABLE item (id int PRIMARY KEY, name text NOT NULL, price numeric(10,2) NOT NULL, stock int NOT NULL) WITH (consistency = eventual)
            """, "CREATE TABLE");
        await ExpectAsync(first, "INSERT INTO item SELECT n, 'tea', 10, 100 FROM generate_series(1, 3) n", "INSERT 0 3");
        await ExpectEverywhereAsync("SELECT count(*) FROM item", "3; SELECT 1");

        // The third node still runs 0.4.0. Its delete wins against a later update, but its own later update still leaves NULLs.
        await UpgradeAsync(first);
        await UpgradeAsync(second);
        Assert.StartsWith("error 0A000", await AskAsync(first, Counter));
        Assert.Matches(@"error 0A000 constraints = local while 127\..* before 0\.5\.0", await AskAsync(first, Sites.Settings()));
        await PartitionAsync((third, "DELETE FROM item WHERE id = 2"), (first, "UPDATE item SET stock = 99 WHERE id = 2"), (first, Sale), (second, Sale));
        await ExpectEverywhereAsync("SELECT * FROM item ORDER BY id", "1|tea|10.10|98; 3|tea|10.00|100; SELECT 2");
        await PartitionAsync((first, "DELETE FROM item WHERE id = 3"), (third, "UPDATE item SET stock = 99 WHERE id = 3"));
        await ExpectEverywhereAsync("SELECT * FROM item WHERE id = 3", "3|null|null|99; SELECT 1");

        await UpgradeAsync(third);
        foreach (var node in nodes.All) await ExpectAsync(node, $"BEGIN; {Counter}; ROLLBACK", "BEGIN; ALTER TABLE; ROLLBACK");
        await PartitionAsync((first, Sale), (third, Sale), (second, "UPDATE item SET name = 'rice', price = 2 WHERE id = 3"));
        await ExpectEverywhereAsync("SELECT * FROM item ORDER BY id", "1|tea|10.30|96; 3|rice|2.00|99; SELECT 2");

        Task ExpectEverywhereAsync(string sql, string answer) => Task.WhenAll(nodes.All.Select(node => ExpectAsync(node, sql, answer)));

        async Task UpgradeAsync(HostProcess node)
        {
            await node.StopAsync();
            node.Program = null;
            await node.StartAndWaitAsync();
            await nodes.UntilInStepAsync();
        }

        async Task PartitionAsync(params (HostProcess Node, string Sql)[] writes)
        {
            foreach (var node in nodes.All) nodes.CutOff(node);
            foreach (var (node, sql) in writes) Assert.EndsWith(" 1", await AskAsync(node, sql));
            nodes.MendAll();
            await nodes.UntilInStepAsync();
        }
    }

    private static async Task ExpectAsync(TestNode node, string sql, string expected)
    {
        var answer = "";
        await Wait.UntilAsync(async () => (answer = await AskAsync(node, sql)) == expected, $"{sql} gives {expected} on {node.Address}", seen: () => answer);
    }

    private static async Task<string> AskAsync(TestNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        return await ConstraintSpecs.AnswerAsync(probe, sql);
    }
}
