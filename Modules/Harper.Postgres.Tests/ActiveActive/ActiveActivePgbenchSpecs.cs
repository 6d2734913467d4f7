using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Unchanged pgbench on three processes with local constraints.</summary>
[StartsProcesses]
public sealed partial class ActiveActivePgbenchSpecs
{
    private const int Clients = 3;

    private const string Totals = """
        SELECT count(DISTINCT total), min(total), (SELECT count(*) FROM pgbench_history) FROM (
          SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL SELECT sum(tbalance) FROM pgbench_tellers
          UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL SELECT sum(delta) FROM pgbench_history) sums
        """;

    [Fact]
    public async Task The_sums_should_agree_after_partitions_and_kills()
    {
        await using var nodes = new LinkedNodes<HostProcess>((address, settings) => new(address, [("POSTGRES_PORT", "5432"), .. settings]));
        for (var count = 0; count < 3; count++) nodes.Start();
        await nodes.JoinAllAsync();
        await Sites.RunAsync(nodes[0], Sites.Settings());
        var filled = await Kennel.RunAsync(nodes[1].Address, "pgbench", "--initialize", "--quiet", "--foreign-keys");
        Assert.True(filled.Contains("done in", StringComparison.Ordinal), filled);

        // This is the last DDL of pgbench, and DDL waits only a few seconds for the other nodes.
        foreach (var node in nodes.All) await Sites.ExpectAsync(node, "SELECT count(*) FROM pg_constraint WHERE conname = 'pgbench_history_aid_fkey'", "1");
        var acknowledged = 0;

        await Task.WhenAll(nodes.All.Select(node => RunAsync(node, 50)));
        await KillUnderLoadAsync(nodes[0]);
        foreach (var node in nodes.All) nodes.CutOff(node);
        // Each side adds more to the one branch than a row lists one by one.
        await Task.WhenAll(RunAsync(nodes[0], 400), RunAsync(nodes[1], 400), KillUnderLoadAsync(nodes[2]));
        nodes.MendAll();
        await Task.WhenAll(nodes.All.Select(node => RunAsync(node, 50)));

        string[] totals = [];
        await Wait.UntilAsync(
            async () => (totals = await Task.WhenAll(nodes.All.Select(node => Sites.AskAsync(node, Totals)))).Distinct().Count() == 1,
            "all nodes have the same totals", seen: () => string.Join('\n', totals));
        Assert.StartsWith("1|", totals[0], StringComparison.Ordinal);
        // Each kill leaves the outcome of one transaction for each client unknown.
        Assert.InRange(int.Parse(totals[0].Split('|', ';')[2], CultureInfo.InvariantCulture), acknowledged, acknowledged + (2 * Clients));

        async Task KillUnderLoadAsync(HostProcess node)
        {
            var running = RunAsync(node, transactions: null);
            var now = (await Sites.AskAsync(node, "SELECT localtimestamp")).Split(';')[0];
            await Sites.ExpectAsync(node, $"SELECT count(*) > 50 FROM pgbench_history WHERE mtime > '{now}'", "t");
            await node.KillAsync();
            await running;
            await node.StartAgainAsync();
            await RunAsync(node, 20);
        }

        async Task RunAsync(HostProcess node, int? transactions)
        {
            var output = await Kennel.RunAsync(node.Address, "pgbench", "--no-vacuum", $"--client={Clients}", $"--transactions={transactions ?? 1_000_000}");
            Assert.True(int.TryParse(Processed().Match(output).Groups[1].Value, CultureInfo.InvariantCulture, out var processed), output);
            Assert.True(transactions is null || processed == Clients * transactions, output);
            Interlocked.Add(ref acknowledged, processed);
        }
    }

    [GeneratedRegex(@"actually processed: (\d+)")]
    private static partial Regex Processed();
}
