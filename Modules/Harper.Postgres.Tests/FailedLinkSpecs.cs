using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The link between the Raft leader and a follower fails, and the third node reaches both. All timeouts have their defaults.</summary>
[Slow]
public sealed class FailedLinkSpecs
{
    private const int Rows = 30;

    /// <summary>Generous for a busy machine, but less than the ping timeout.</summary>
    private const int RecoverySeconds = 45;

    private static readonly string[] Tables = ["plain", "sharded", "pinned"];

    [Theory]
    [InlineData("wss", "drops one way")]
    [InlineData("ws", "refuses")]
    [RaisesAlarm("The link from X to Y is down")]
    public async Task Every_kind_of_table_should_work_on_all_nodes_while_one_link_is_down(string scheme, string fault)
    {
        await using var nodes = new LinkedNodes<LocalNode>((address, _) => NewNode(scheme, address));
        await StartAsync(nodes, scheme);
        var leader = await Voters.LeaderAsync(nodes.All);
        var (follower, third) = (nodes.All.First(node => node != leader), nodes.All.Last(node => node != leader));
        await leader.CallAsync(new { operation = "set_preferred_leaders", nodes = new[] { leader.Address } });

        if (fault == "refuses") nodes.Links.Cut(leader.Address, follower.Address);
        else nodes.Links.Drop(leader.Address, follower.Address);
        await UntilAllWorkAsync(nodes.All, value: 2);
        foreach (var (from, to) in new[] { (leader, follower), (follower, leader) })
        {
            var alarm = $"The link from {from.Address} to {to.Address} is down, and its traffic is routed through {third.Address}";
            await Wait.UntilAsync(async () => (await StatusAsync(from)).Contains(alarm, StringComparison.Ordinal), alarm);
        }

        Assert.DoesNotContain("The link from", await StatusAsync(third));
        using PgProbe holder = await PgProbe.LogInAsync(follower.Address), rival = await PgProbe.LogInAsync(leader.Address);
        await Regions.RunAsync(holder, "BEGIN; UPDATE account SET n = 100 WHERE id = 0");
        Assert.Contains("55P03", await rival.AskAsync("SELECT * FROM account WHERE id = 0 FOR UPDATE NOWAIT"));

        // The transaction and its lock outlive the return to the direct link.
        nodes.MendAll();
        foreach (var node in nodes.All)
            await Wait.UntilAsync(async () => !(await StatusAsync(node)).Contains("The link from", StringComparison.Ordinal), "the alarm ends");
        await Regions.RunAsync(holder, "COMMIT");
        Assert.Equal("100", await rival.RowsAsync("SELECT n FROM account WHERE id = 0"));
        await UntilAllWorkAsync(nodes.All, value: 3);
    }

    private static LocalNode NewNode(string scheme, string address)
    {
        var node = new LocalNode(
            address,
            ("POSTGRES_PORT", "5432"),
            ("REPLICATION_PORT", scheme == "ws" ? "9933" : ""),
            ("REPLICATION_URL", $"{scheme}://{address}:{CuttableLinks.Port}"),
            ("REPLICATION_SHARD", address[^1..]));
        node.GiveKey();
        return node;
    }

    private static async Task StartAsync(LinkedNodes<LocalNode> nodes, string scheme)
    {
        for (var i = 0; i < 3; i++) nodes.Start();
        foreach (var node in nodes.All) await node.WaitUntilAnsweringAsync();
        var url = $"{scheme}://{nodes[0].Address}:{CuttableLinks.Port}";
        var authorization = new { username = "admin", password = "Abc1234!" };
        foreach (var node in nodes.All.Skip(1)) await node.CallAsync(new { operation = "add_node", url, verify_tls = false, authorization });
        await nodes.UntilInStepAsync();

        await nodes[0].CallAsync(new { operation = "create_table", table = "plain", primary_key = "id" });
        await nodes[0].CallAsync(new { operation = "create_table", table = "sharded", primary_key = "id", residency = new { copies = 2 } });
        await nodes[0].CallAsync(new { operation = "create_table", table = "pinned", primary_key = "id", residency = new { strict = true, shard = 2 } });
        await nodes.UntilInStepAsync();
        using var probe = await PgProbe.LogInAsync(nodes[0].Address);
        await Regions.RunAsync(probe, "CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account VALUES (0, 0), (1, 0), (2, 0)");
        await UntilAllWorkAsync(nodes.All, value: 1);
        foreach (var node in nodes.All)
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "residency_status" })).GetProperty("tables").EnumerateArray().All(table =>
                    table.GetProperty("state").ValueEquals("in place") && table.TryGetProperty("routed", out var routed) && routed.GetBoolean()),
                "the tables are fully sharded");
        }
    }

    /// <summary>Each node sets a third of the rows of each table, and then sums all.</summary>
    private static Task UntilAllWorkAsync(IReadOnlyList<LocalNode> nodes, int value) => Task.WhenAll(
        nodes.SelectMany((node, index) =>
            Tables.Select(table => UntilSumAsync(node, index, table, value)).Append(UntilSqlSumAsync(node, index, value))));

    private static async Task UntilSumAsync(LocalNode node, int index, string table, int value)
    {
        var records = Enumerable.Range(0, Rows).Where(id => id % 3 == index).Select(id => new { id, n = value });
        await Wait.UntilAsync(
            async () => (await node.RunAsync(new { operation = "upsert", table, records })).Status == 200,
            $"{node.Address} writes to {table}",
            RecoverySeconds);
        await Wait.UntilAsync(
            async () => await node.RunAsync(new { operation = "sql", sql = $"SELECT SUM(n) AS n FROM data.{table}" }) is (200, var rows)
                && rows[0].GetProperty("n").GetRawText() == $"{Rows * value}",
            $"{node.Address} reads {value} in all rows of {table}",
            RecoverySeconds);
    }

    private static async Task UntilSqlSumAsync(LocalNode node, int index, int value)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        string[] statements = [$"UPDATE account SET n = {value} WHERE id = {index}", $"SELECT 1 / (sum(n) = {3 * value})::int FROM account"];
        foreach (var sql in statements)
        {
            await Wait.UntilAsync(
                async () => !(await probe.AskAsync(sql)).Contains("error", StringComparison.OrdinalIgnoreCase),
                $"{node.Address} runs {sql}",
                RecoverySeconds,
                () => $"{probe.Complaint}");
        }
    }

    private static async Task<string> StatusAsync(LocalNode node) => (await node.CallAsync(new { operation = "cluster_status" })).GetRawText();
}
