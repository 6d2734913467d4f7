using System.Globalization;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>PostgreSQL's own pgbench against three processes.</summary>
[StartsProcesses]
public sealed class PgbenchSpecs
{
    private const string Sums = """
        SELECT (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(tbalance) FROM pgbench_tellers), (SELECT sum(bbalance) FROM pgbench_branches),
        (SELECT sum(delta) FROM pgbench_history), (SELECT count(*) FROM pgbench_history)
        """;

    [LongRunFact]
    public async Task Clients_of_the_nodes_that_live_should_have_no_failed_transaction_and_the_sums_should_agree()
    {
        var prefix = Loopback.TakePrefix();
        await using HostProcess a = NodeOf(1), b = NodeOf(2), c = NodeOf(3);
        HostProcess[] nodes = [a, b, c];
        await Task.WhenAll(nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(nodes);
        var filled = await Kennel.RunAsync(b.Address, "pgbench", "--initialize", "--quiet");
        Assert.True(filled.Contains("done in"), filled);
        foreach (var killsLeader in (bool[])[true, false])
        {
            var leader = await Voters.LeaderAsync(nodes);
            var (victim, before) = (nodes.First(node => (node == leader) == killsLeader), (await SumsAsync(leader))[^1]);
            var runs = nodes
                .Select((node, place) => Kennel.RunAsync(node.Address, "pgbench", "--no-vacuum", $"--client={(16 + place) / 3}", "--transactions=20")).ToList();
            await Wait.UntilAsync(async () => (await SumsAsync(leader))[^1] > before + 30, "transactions run");
            await victim.KillAsync();
            foreach (var (node, output) in nodes.Zip(await Task.WhenAll(runs)))
                Assert.True(node == victim || (output.Contains("number of failed transactions: 0 ") && !output.Contains("aborted")), output);
            await victim.StartAndWaitAsync();
            var sums = await Task.WhenAll(nodes.Select(SumsAsync));
            Assert.Single(sums.SelectMany(row => row[..4]).Distinct());
            Assert.All(sums, row => Assert.InRange(row[^1] - before, 200, 320));
        }

        HostProcess NodeOf(int number) => new($"{prefix}.{number}", ("POSTGRES_PORT", "5432"));
    }

    private static async Task<long[]> SumsAsync(TestNode node)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        var answer = "";
        await Wait.UntilAsync(
            async () => !(answer = await probe.AskAsync(Sums)).StartsWith("error 57P03", StringComparison.Ordinal), $"{node.Address} is current");
        Assert.True(answer.EndsWith("SELECT 1; ready I", StringComparison.Ordinal), probe.Complaint);
        return Array.ConvertAll(answer.Split("; ")[1].Split('|'), sum => sum == "null" ? 0 : long.Parse(sum, CultureInfo.InvariantCulture));
    }
}
