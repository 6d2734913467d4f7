using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class LeaderTransferSpecs(Voters voters) : IClassFixture<Voters>
{
    private const string Refill = "DELETE FROM job; INSERT INTO job VALUES (1, 10), (2, 20)";

    private List<LocalNode> Nodes => voters.Nodes;

    [Fact]
    public async Task Open_transactions_should_keep_their_locks_through_transfers()
    {
        using PgProbe holder = await LogInAsync(Nodes[0].Address), waiter = await LogInAsync(Nodes[1].Address);
        using var other = await LogInAsync(Nodes[2].Address);
        await holder.AskAsync(Refill);
        await holder.AskAsync("BEGIN; SELECT pg_advisory_xact_lock(3); UPDATE job SET n = n + 1 WHERE id = 1");
        var waiting = waiter.RowsAsync("UPDATE job SET n = n * 2 WHERE id = 1 RETURNING n");
        foreach (var node in Nodes.Concat(Nodes))
        {
            await Wait.UntilAsync(() => voters.LockWaiters > 0, "the second writer waits");
            await TransferAsync(node);
            Assert.Equal("f", await other.RowsAsync("SELECT pg_try_advisory_xact_lock(3)"));
            Assert.Equal("20", await other.RowsAsync("SELECT n FROM job ORDER BY id FOR UPDATE SKIP LOCKED"));
        }

        Assert.Equal("COMMIT; ready I", await holder.AskAsync("COMMIT"));
        Assert.Equal("22", await waiting);
    }

    [Fact]
    public async Task No_transaction_should_fail_or_be_lost_while_the_leader_moves()
    {
        using var reader = await LogInAsync(Nodes[0].Address);
        await reader.AskAsync(Refill);
        var commits = 0;
        var moving = MoveAsync();
        await Task.WhenAll([.. Nodes.Select(CountAsync), moving]);
        Assert.Equal($"{10 + commits}", await reader.RowsAsync("SELECT n FROM job WHERE id = 1 FOR UPDATE"));

        async Task MoveAsync()
        {
            for (var i = 0; i < 9; i++)
            {
                var before = commits;
                await Wait.UntilAsync(() => commits > before + 2, "transactions commit");
                await TransferAsync(Nodes[i % 3]);
            }
        }

        async Task CountAsync(LocalNode node)
        {
            using var session = await LogInAsync(node.Address);
            while (!moving.IsCompleted)
            {
                await session.AskAsync("BEGIN");
                var seen = await session.RowsAsync("SELECT n FROM job WHERE id = 1 FOR UPDATE");
                var answer = await session.AskAsync($"UPDATE job SET n = {seen} + 1 WHERE id = 1; COMMIT");
                Assert.True(answer == "UPDATE 1; COMMIT; ready I", $"{answer}: {session.Complaint}");
                Interlocked.Increment(ref commits);
            }
        }
    }

    [Fact]
    public async Task The_first_preferred_node_that_runs_should_lead()
    {
        var leader = await Voters.LeaderAsync(Nodes);
        var preferred = Nodes.FindAll(node => node != leader);
        await preferred[1].CallAsync(new { operation = "set_preferred_leaders", nodes = preferred.ConvertAll(node => node.Address) });
        await UntilLeaderAsync(preferred[0]);
        var (status, refusal) = await leader.RunAsync(new { operation = "transfer_leadership", node = leader.Address });
        Assert.Equal(409, status);
        Assert.Contains("set_preferred_leaders", refusal.GetRawText(), StringComparison.Ordinal);

        await preferred[0].StopAsync();
        await UntilLeaderAsync(preferred[1]);
        Assert.Equal(409, (await leader.RunAsync(new { operation = "transfer_leadership", node = preferred[0].Address })).Status);

        await Task.WhenAll(leader.StopAsync(), preferred[1].StopAsync());
        await Task.WhenAll(Nodes.Select(node => node.StartAgainAsync()));
        await UntilLeaderAsync(preferred[0]);
        await Wait.UntilAsync(async () => (await StatusAsync(leader)).Contains("leader_round_trip_ms"), "the status shows distances");
        Assert.Contains($"\"preferred_leaders\":[\"{preferred[0].Address}\",", await StatusAsync(leader), StringComparison.Ordinal);

        await preferred[0].CallAsync(new { operation = "set_preferred_leaders", nodes = Array.Empty<string>() });
        await TransferAsync(leader);
    }

    [Fact]
    public async Task Names_that_are_not_voters_should_be_refused()
    {
        object[] requests =
        [
            new { operation = "transfer_leadership" },
            new { operation = "transfer_leadership", node = voters.Spare },
            new { operation = "set_preferred_leaders", nodes = Nodes[0].Address },
            new { operation = "set_preferred_leaders", nodes = new[] { Nodes[0].Address, voters.Spare } },
        ];
        foreach (var request in requests) Assert.Equal(400, (await Nodes[0].RunAsync(request)).Status);
    }

    private static async Task<string> StatusAsync(LocalNode node) => (await node.CallAsync(new { operation = "cluster_status" })).GetRawText();

    private Task UntilLeaderAsync(LocalNode node) => Wait.UntilAsync(async () => await Voters.LeaderAsync(Nodes) == node, $"{node.Address} leads");

    /// <summary>A successor may not be ready yet, but one that is must win its election.</summary>
    private async Task TransferAsync(LocalNode to)
    {
        var answer = "";
        await Wait.UntilAsync(
            async () =>
            {
                var (status, body) = await Nodes[0].RunAsync(new { operation = "transfer_leadership", node = to.Address });
                answer = body.GetRawText();
                Assert.DoesNotContain("did not win", answer, StringComparison.Ordinal);
                return status == 200;
            },
            $"{to.Address} takes over",
            seen: () => answer);
        Assert.Same(to, await Voters.LeaderAsync([to]));
    }
}
