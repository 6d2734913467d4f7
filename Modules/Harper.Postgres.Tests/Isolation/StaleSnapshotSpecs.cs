using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;
using static Harper.Tests.Postgres.Regions;

namespace Harper.Tests.Postgres;

/// <summary>Snapshots on a follower that lags or is partitioned.</summary>
[Slow]
public sealed class StaleSnapshotSpecs(Regions regions) : IClassFixture<Regions>
{
    private const string Repeatable = "BEGIN ISOLATION LEVEL REPEATABLE READ", Serializable = "BEGIN ISOLATION LEVEL SERIALIZABLE";

    [Fact]
    public async Task A_partitioned_node_should_refuse_only_the_reads_that_must_be_current()
    {
        var (leader, follower, _) = await regions.RolesAsync();
        using PgProbe writer = await LogInAsync(leader.Address), early = await LogInAsync(follower.Address);
        await RunAsync(early, """
            CREATE TABLE t (id int PRIMARY KEY, v int);
            CREATE TABLE e (id int PRIMARY KEY, v int) WITH (consistency = 'eventual');
            CREATE FUNCTION one() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
            CREATE FUNCTION total() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM e WHERE id = 0';
            CREATE FUNCTION v_at(n int) RETURNS int LANGUAGE plpgsql STABLE
                AS 'BEGIN IF n = 1 THEN RETURN -1; END IF; RETURN (SELECT v FROM t); END';
            INSERT INTO t VALUES (1, 0)
            """);
        using var cursor = await LogInAsync(follower.Address);
        (string Sql, string Answer)[] cases =
        [
            ($"{Serializable}; SELECT set_config('app.tenant', '7', true); SELECT v FROM t", "error 57P03; ready E"),
            ($"{Repeatable}; SELECT count(*) FROM e; SELECT v FROM t WHERE id = 1", "error 57P03; ready E"),
            ($"{Repeatable}; SELECT 1; COPY t TO STDOUT", "error 57P03; ready E"),
            ($"{Repeatable}; SELECT v_at(2)", "error 57P03; ready E"),
            ($"{Repeatable}; SELECT 1; INSERT INTO e VALUES (1, 1); TABLE e; COMMIT", "1|1; SELECT 1; COMMIT; ready I"),
            ($"{Repeatable}; SELECT 1; SET harper.read = local; SELECT v FROM t", "; 0; SELECT 1; ready T"),
            ("SELECT one(), total()", "; 1|0; SELECT 1; ready I"),
        ];
        string[] answers;
        string fetched;
        regions.Nodes.CutOff(follower);
        try
        {
            await RunAsync(writer, "UPDATE t SET v = 1");
            var beginning = RunAsync(early, $"{Repeatable}; SELECT 1; SAVEPOINT s");
            var fetching = cursor.AskAsync("BEGIN; DECLARE c CURSOR FOR SELECT v_at(n) FROM generate_series(1, 2) n; FETCH c");
            answers = await Task.WhenAll(cases.Select(async one =>
            {
                using var probe = await LogInAsync(follower.Address);
                return await probe.AskAsync(one.Sql);
            }));
            await beginning;
            fetched = await fetching;
        }
        finally
        {
            regions.Nodes.MendAll();
        }

        Assert.All(cases.Zip(answers), one => Assert.EndsWith(one.First.Answer, one.Second));
        Assert.EndsWith("; -1; FETCH 1; ready T", fetched);

        // The snapshots stay stale after the partition has healed. A dump locks its tables before it reads them.
        await regions.RolesAsync();
        Assert.Equal("error 57P03; ready E", await cursor.AskAsync("FETCH c"));
        Assert.Equal("error 57P03; ready E", await early.AskAsync("LOCK TABLE t IN ACCESS SHARE MODE"));
        Assert.Equal("ROLLBACK; error 57P03; ready E", await early.AskAsync("ROLLBACK TO s; SELECT v FROM t"));
        Assert.EndsWith("; 1; SELECT 1; ready T", await early.AskAsync($"ROLLBACK; {Repeatable}; SELECT v FROM t"));
    }

    [Fact]
    public async Task A_snapshot_should_have_the_earlier_commits_of_every_database()
    {
        var (leader, follower, _) = await regions.RolesAsync();
        using PgProbe writer = await LogInAsync(leader.Address), reader = await LogInAsync(follower.Address);
        await RunAsync(reader, "CREATE DATABASE other");
        await RunAsync(reader, "CREATE TABLE other.far (id int PRIMARY KEY, v int)");
        await RunAsync(reader, "INSERT INTO other.far SELECT generate_series(1, 500), 0");
        for (var value = 1; value <= 15; value++)
        {
            await RunAsync(writer, $"UPDATE other.far SET v = {value}");
            var answer = await reader.AskAsync($"{Serializable}; SELECT 1; SELECT min(v) FROM other.far");
            await RunAsync(reader, "ROLLBACK");

            // A very slow follower may refuse, but it must not return an older value.
            if (!answer.Contains("57P03", StringComparison.Ordinal)) Assert.EndsWith($"; {value}; SELECT 1; ready T", answer);
            else Assert.Equal($"{value}", await reader.RowsAsync("SELECT min(v) FROM other.far"));
        }

        await Wait.UntilAsync(
            async () => (await reader.AskAsync($"ROLLBACK; {Serializable}; SELECT 1; TABLE other.far")).EndsWith('T'),
            "a snapshot covers the other database");
    }
}
