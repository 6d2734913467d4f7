using System.Text.RegularExpressions;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Changes of schema that meet each other, and writes, on three nodes.</summary>
public sealed partial class MigrationSpecs(Voters voters) : IClassFixture<Voters>
{
    [Fact]
    public async Task The_same_migration_should_be_applied_once_if_all_nodes_begin_it_at_once()
    {
        const string database = "together";
        using (var first = await LogInAsync(voters.Nodes[0].Address)) await SucceedAsync(first, $"CREATE DATABASE {database}");
        await Task.WhenAll(voters.Nodes.Select(async node =>
        {
            using var probe = await LogInToAsync(node.Address, database);
            await SucceedAsync(probe, "CREATE TABLE IF NOT EXISTS applied (name text PRIMARY KEY)");
            await SucceedAsync(probe, """
                BEGIN; LOCK TABLE applied;
                DO $$ BEGIN IF NOT EXISTS (SELECT 1 FROM applied) THEN
                    CREATE TABLE visit (id serial PRIMARY KEY); INSERT INTO applied VALUES ('1'); END IF; END $$;
                COMMIT
                """);
            await SucceedAsync(probe, "INSERT INTO visit DEFAULT VALUES");
        }));
        using var last = await LogInToAsync(voters.Nodes[2].Address, database);
        Assert.Equal("1|6", await last.RowsAsync("SELECT (SELECT count(*) FROM applied), sum(id) FROM visit"));
    }

    [Fact]
    [Sampled]
    public async Task Writers_on_other_nodes_should_neither_fail_nor_lose_a_row_while_their_table_is_rewritten()
    {
        var rounds = SampledAttribute.Share(3);
        using var migrator = await LogInAsync(voters.Nodes[0].Address);
        await SucceedAsync(migrator, "CREATE TABLE tally (id serial PRIMARY KEY, n int); INSERT INTO tally (n) VALUES (0)");
        var migration = MigrateAsync();
        var written = await Task.WhenAll(voters.Nodes.Skip(1).Select(WriteAsync));
        await migration;
        Assert.Equal($"{written.Sum() + 1}|{written.Sum()}", await migrator.RowsAsync("SELECT count(*), sum(n) FROM tally"));

        async Task MigrateAsync()
        {
            string[] steps = ["ADD note text DEFAULT 'x'", "RENAME note TO remark", "ALTER n TYPE bigint", "DROP remark", "ALTER n TYPE int"];
            foreach (var step in Enumerable.Repeat(steps, rounds).SelectMany(all => all)) await SucceedAsync(migrator, $"ALTER TABLE tally {step}");
        }

        async Task<int> WriteAsync(LocalNode node)
        {
            using var probe = await LogInAsync(node.Address);
            var count = 0;
            for (; !migration.IsCompleted; count++)
            {
                string[] writes = ["INSERT INTO tally (n) VALUES (0)", "UPDATE tally SET n = n + 1 WHERE id = 1"];
                foreach (var sql in count % 2 == 0 ? writes : [string.Join("; ", writes)]) await SucceedAsync(probe, sql);
            }

            return count;
        }
    }

    [LongRunFact]
    public async Task A_definition_should_wait_for_its_outcome_and_keep_its_advisory_lock_while_the_writer_is_busy()
    {
        var leader = await Voters.LeaderAsync(voters.Nodes);
        using var probe = await LogInAsync(leader.Address);
        await SucceedAsync(probe, "CREATE TABLE slow (id int, n int); SELECT pg_advisory_lock(7)");
        await SucceedAsync(probe, "BEGIN; CREATE INDEX ON slow (n)");

        // The writer stands still as it does over a large table, until the commit has been sent for the fourth time.
        using SemaphoreSlim held = new(0), freed = new(0);
        var database = leader.Databases.Find(DatabaseName.Data)!;
        database.SchemaChanged += Hold;
        var other = leader.RunAsync(new { operation = "create_table", table = "other", primary_key = "id" });
        await held.WaitAsync(TestContext.Current.CancellationToken);
        var commit = probe.AskAsync("COMMIT");
        await Wait.UntilAsync(
            async () => commit.IsCompleted || ThreeWaiting().IsMatch(await leader.AdminAsync("actors")),
            "three repeats wait");
        freed.Release();
        await other;
        Assert.Equal("COMMIT; ready I", await commit);
        Assert.Equal("t|slow_n_idx", await probe.RowsAsync("SELECT pg_advisory_unlock(7), indexname FROM pg_indexes WHERE tablename = 'slow'"));

        void Hold(IDatabaseHandle _)
        {
            database.SchemaChanged -= Hold;
            held.Release();
            freed.Wait(TimeSpan.FromMinutes(1));
        }
    }

    [GeneratedRegex(@"waitingWrites\W+3")]
    private static partial Regex ThreeWaiting();

    private static async Task SucceedAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error", StringComparison.Ordinal), $"{sql}: {probe.Complaint}");
}
