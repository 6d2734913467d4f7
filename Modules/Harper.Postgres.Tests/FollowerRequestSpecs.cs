using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;
using static Harper.Tests.Postgres.Regions;

namespace Harper.Tests.Postgres;

/// <summary>The statements for which a follower near the leader needs no request, and that saving it changes no result.</summary>
[Slow]
public sealed class FollowerRequestSpecs(Voters voters) : IClassFixture<Voters>
{
    private const string Schema = """
        DROP TABLE IF EXISTS line, purchase;
        CREATE TABLE purchase (shop int, id int, PRIMARY KEY (shop, id));
        CREATE TABLE line (shop int, purchase int, number int, PRIMARY KEY (shop, purchase, number),
          FOREIGN KEY (shop, purchase) REFERENCES purchase ON DELETE CASCADE);
        INSERT INTO purchase VALUES (1, 1);
        INSERT INTO line VALUES (1, 1, 1)
        """;

    [Theory]
    [InlineData("DELETE FROM purchase", "")]
    [InlineData("ALTER TABLE line DROP number", "1|1")]
    public async Task A_follower_should_read_an_idle_table_locally_and_see_the_next_change(string change, string rows)
    {
        var (leader, follower) = await CreateAsync();
        using PgProbe writer = await LogInAsync(leader.Address), reader = await LogInAsync(follower.Address);
        await UntilLeasedAsync(follower, reader);

        var changing = RunAsync(writer, change);
        while (!changing.IsCompleted) await reader.RowsAsync("SELECT * FROM line");
        await changing;
        Assert.Equal(rows, await reader.RowsAsync("SELECT * FROM line"));
        Assert.Equal(1, await CountRequestsAsync(follower, () => reader.RowsAsync("SELECT * FROM line")));
    }

    [Fact]
    public async Task A_lease_should_not_cover_the_other_tables_of_a_query()
    {
        var (leader, follower) = await CreateAsync();
        using PgProbe writer = await LogInAsync(leader.Address), reader = await LogInAsync(follower.Address);
        await UntilLeasedAsync(follower, reader);
        for (var id = 2; id < 30; id++)
        {
            await reader.RowsAsync("SELECT * FROM line");
            await RunAsync(writer, $"INSERT INTO purchase VALUES (1, {id})");
            Assert.Equal($"{id}", await reader.RowsAsync("SELECT count(*) FROM line, purchase"));
        }
    }

    [Fact]
    public async Task The_children_of_a_new_parent_should_need_no_request()
    {
        var (_, follower) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        await RunAsync(probe, "BEGIN; INSERT INTO purchase VALUES (1, 2); INSERT INTO line VALUES (1, 2, 1)");
        Assert.Equal(0, await CountRequestsAsync(follower, () => RunAsync(probe, "INSERT INTO line VALUES (1, 2, 2), (1, 2, 3)")));
        Assert.Equal(1, await CountRequestsAsync(follower, () => RunAsync(probe, "INSERT INTO line VALUES (1, 1, 2)")));
        await RunAsync(probe, "COMMIT");
        Assert.Equal("1|2; 2|3", await probe.RowsAsync("SELECT purchase, count(*) FROM line GROUP BY 1 ORDER BY 1"));
    }

    [Theory]
    [InlineData("INSERT INTO line VALUES (1, 2, 1)", "(1, 2, 1)", "23505")]
    [InlineData("SELECT 1", "(1, 2, 1), (1, 2, 1)", "23505")]
    [InlineData("SELECT 1", "(1, 1, 1)", "23505")]
    [InlineData("SELECT 1", "(1, 3, 1)", "23503")]
    [InlineData("DELETE FROM purchase WHERE id = 2", "(1, 2, 1)", "23503")]
    [InlineData("SAVEPOINT s; INSERT INTO purchase VALUES (1, 3); ROLLBACK TO s", "(1, 3, 1)", "23503")]
    public async Task An_invalid_child_should_fail_in_its_statement(string earlier, string values, string state)
    {
        var (_, follower) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        await RunAsync(probe, $"BEGIN; INSERT INTO purchase VALUES (1, 2); {earlier}");
        Assert.Contains(state, await probe.AskAsync($"INSERT INTO line VALUES {values}"));
    }

    [Fact]
    public async Task The_stored_children_of_a_replaced_parent_should_still_count()
    {
        var (_, follower) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        await RunAsync(probe, "ALTER TABLE line DROP CONSTRAINT line_shop_purchase_fkey, ADD FOREIGN KEY (shop, purchase) REFERENCES purchase");
        await RunAsync(probe, "BEGIN; WITH gone AS (DELETE FROM purchase RETURNING *) INSERT INTO purchase SELECT * FROM gone");
        Assert.Contains("23505", await probe.AskAsync("INSERT INTO line VALUES (1, 1, 1)"));
    }

    [Fact]
    public async Task The_commit_should_refuse_a_child_whose_key_an_orphan_has()
    {
        var (_, follower) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        await RunAsync(probe, "SET session_replication_role = replica; INSERT INTO line VALUES (1, 2, 1)");
        await RunAsync(probe, "RESET session_replication_role");
        Assert.Contains("23505", await probe.AskAsync("BEGIN; INSERT INTO purchase VALUES (1, 2); INSERT INTO line VALUES (1, 2, 1); COMMIT"));
        await probe.AskAsync("ROLLBACK");
        Assert.Equal("1", await probe.RowsAsync("SELECT count(*) FROM line WHERE purchase = 2"));
    }

    private static Task UntilLeasedAsync(LocalNode follower, PgProbe reader)
    {
        return Wait.UntilAsync(async () => await CountRequestsAsync(follower, ReadAsync) < 45, "reads share a lease");

        async Task ReadAsync()
        {
            for (var i = 0; i < 50; i++) Assert.Equal("1|1|1", await reader.RowsAsync("SELECT * FROM line"));
        }
    }

    private async Task<(LocalNode Leader, LocalNode Follower)> CreateAsync()
    {
        var leader = await Voters.LeaderAsync(voters.Nodes);

        // The leader would otherwise follow the work.
        await leader.CallAsync(new { operation = "set_preferred_leaders", nodes = new[] { leader.Address } });
        using var probe = await LogInAsync(leader.Address);
        await RunAsync(probe, Schema);
        await voters.UntilReplicatedAsync();
        return (leader, voters.Nodes.First(node => node != leader));
    }
}
