using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class ClusterPlPgSqlSpecs(Voters voters) : IClassFixture<Voters>
{
    [Fact]
    public async Task Blocks_on_all_nodes_should_catch_conflicts_and_commit_each_step()
    {
        const string Block = """
            DO $$ DECLARE r hit%ROWTYPE; BEGIN FOR i IN 1..10 LOOP
              r := (i, step());
              BEGIN INSERT INTO hit VALUES (r.*);
              EXCEPTION WHEN unique_violation THEN UPDATE hit SET n = n + r.n WHERE page = r.page; END;
              IF i = 5 THEN ROLLBACK; ELSE COMMIT; END IF;
            END LOOP; END $$
            """;
        using var first = await PgProbe.LogInAsync(voters.Nodes[0].Address);
        await first.AskAsync("CREATE TABLE hit (page int PRIMARY KEY, n int)");
        foreach (var step in (int[])[1, 10])
        {
            var define = $"CREATE OR REPLACE FUNCTION step() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN {step}; END'";
            await Wait.UntilAsync(async () => await first.AskAsync(define) == "CREATE FUNCTION; ready I", "all nodes support functions");
            await Task.WhenAll(voters.Nodes.Select(async node =>
            {
                using var probe = await PgProbe.LogInAsync(node.Address);
                Assert.True(await probe.AskAsync(Block) == "DO; ready I", probe.Complaint);
            }));
        }

        Assert.Equal("9|33|33", await first.RowsAsync("SELECT count(*), min(n), max(n) FROM hit"));
    }
}
