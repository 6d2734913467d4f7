using Harper.Actors.Postgres;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;
using static Harper.Tests.Postgres.Regions;

namespace Harper.Tests.Postgres;

/// <summary>Locks, read sets and snapshots of small and large statements, beside savepoints and DDL.</summary>
[Slow]
[Collection(typeof(Alone))]
public sealed class IsolationSpecs(Voters voters) : IClassFixture<Voters>
{
    private const string Children = "INSERT INTO child SELECT i, 1, i FROM generate_series(101, 120) i";
    private const string Rewrite = "DELETE FROM parent WHERE id = 1; ALTER TABLE parent ADD z int DEFAULT 1";

    [Theory]
    [InlineData(Rewrite, Children, "error 23503")]
    [InlineData("DELETE FROM parent WHERE id = 1", Children, "error 23503")]
    [InlineData("DELETE FROM parent WHERE id = 1", "UPDATE child SET up = 1", "error 23503")]
    [InlineData(Rewrite, $"SET CONSTRAINTS ALL DEFERRED; {Children}", "error 23503")]
    [InlineData("SELECT FROM parent WHERE id = 1 FOR UPDATE", Children, "INSERT 0 20; COMMIT")]
    [InlineData("INSERT INTO child VALUES (99, 2, 115)", Children, "error 23505")]
    [InlineData("INSERT INTO child VALUES (99, 2, 115)", $"{Children} ON CONFLICT (u) DO NOTHING", "INSERT 0 19; COMMIT")]
    [InlineData("DELETE FROM child WHERE id = 1", "INSERT INTO child SELECT generate_series(-18, 1)", "INSERT 0 20; COMMIT")]
    [InlineData("DELETE FROM child WHERE id = 1", "INSERT INTO child SELECT i - 9, 1, i FROM generate_series(-18, 1) i", "INSERT 0 20; COMMIT")]
    [InlineData("DELETE FROM child WHERE id = 1", "INSERT INTO child SELECT generate_series(-18, 1) ON CONFLICT DO NOTHING", "INSERT 0 20")]
    [InlineData("INSERT INTO toy VALUES (9)", "UPDATE child SET u = -u WHERE id < 10", "error 23503")]
    [InlineData("DELETE FROM toy", "DELETE FROM child", "DELETE 10; COMMIT")]
    [InlineData(Children, "SELECT FROM parent WHERE id = 1 FOR UPDATE", "SELECT 1; COMMIT")]
    [InlineData(Children, "ALTER TABLE parent ALTER id TYPE bigint USING id * 2 - 2", "error 23503")]
    public async Task A_large_statement_should_conflict_like_a_small_one(string first, string second, string outcome)
    {
        using PgProbe holder = await CreateAsync(), waiter = await LogInAsync(voters.Nodes[2].Address);
        using var buffer = new SmallBuffer();
        await RunAsync(holder, $"BEGIN; {first}");
        var waiting = waiter.AskAsync($"BEGIN; {second}; COMMIT");
        await Wait.UntilAsync(() => waiting.IsCompleted || voters.LockWaiters > 0, "the statement waits");
        Assert.False(waiting.IsCompleted);
        await RunAsync(holder, "COMMIT");
        Assert.Contains(outcome, await waiting);
    }

    [Theory]
    [InlineData("INSERT INTO child VALUES (99, 2)", "DELETE FROM parent WHERE id = 2", "error 40001")]
    [InlineData("INSERT INTO child VALUES (99, 1)", "UPDATE child SET u = -u; DELETE FROM parent WHERE id = 2", "DELETE 1")]
    [InlineData("DELETE FROM parent WHERE id = 1", Children, "error 40001")]
    [InlineData("INSERT INTO parent VALUES (3)", "UPDATE child SET up = 3", "error 23503")]
    [InlineData("UPDATE parent SET balance = 7", Children, "INSERT 0 20")]
    [InlineData("UPDATE parent SET balance = 7", "INSERT INTO parent VALUES (3); UPDATE child SET up = 3", "UPDATE 10")]
    public async Task A_large_statement_should_follow_foreign_keys_within_its_snapshot(string concurrent, string large, string outcome)
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[2].Address);
        using var buffer = new SmallBuffer();
        await RunAsync(probe, "BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM toy");
        await RunAsync(other, concurrent);
        Assert.Contains(outcome, await probe.AskAsync(large));
    }

    [Theory]
    [InlineData("UPDATE parent SET balance = balance - 2 WHERE id = 1", "UPDATE parent SET balance = 5 WHERE id = 1")]
    [InlineData("UPDATE parent SET balance = balance WHERE id = 1", "UPDATE parent SET balance = 5 WHERE id = 1")]
    [InlineData("DELETE FROM child WHERE id = 1", "UPDATE child SET up = 1 WHERE id = 1")]
    [InlineData("INSERT INTO parent VALUES (1) ON CONFLICT (id) DO UPDATE SET balance = parent.balance - 2", "UPDATE parent SET balance = 5")]
    [InlineData("INSERT INTO child VALUES (99, 3)", "INSERT INTO parent VALUES (3)")]
    [InlineData("INSERT INTO child VALUES (99, 1)", "DELETE FROM parent WHERE id = 1")]
    [InlineData("WITH w AS (INSERT INTO toy VALUES (77)) INSERT INTO toy VALUES (1)", "INSERT INTO child VALUES (99, 1, 77)")]
    [InlineData("DELETE FROM child WHERE id = 10", "DELETE FROM toy")]
    [InlineData("INSERT INTO child VALUES (99, 2, 1)", "DELETE FROM child WHERE id = 1")]
    [InlineData("INSERT INTO child SELECT generate_series(101, 120), 3", "INSERT INTO parent VALUES (3)", true)]
    public async Task What_a_rolled_back_write_has_read_should_stay_in_the_read_set(string write, string conflicting, bool isLarge = false)
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[2].Address);
        using var buffer = isLarge ? new SmallBuffer() : null;
        if (!isLarge) Assert.EndsWith("COMMIT; ready I", await CommitBesideAsync("INSERT INTO parent VALUES (50); INSERT INTO child VALUES (50, 50, 50)"));
        Assert.EndsWith("error 40001; ready I", await CommitBesideAsync(conflicting));

        async Task<string> CommitBesideAsync(string concurrent)
        {
            await RunAsync(probe, "BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s");
            await RunAsync(probe, $"DO 'BEGIN {write}; EXCEPTION WHEN integrity_constraint_violation THEN NULL; END'; ROLLBACK TO s");
            await RunAsync(other, $"BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE job; {concurrent}; COMMIT");
            return await probe.AskAsync("INSERT INTO job (n) VALUES (0); COMMIT");
        }
    }

    [Fact]
    public async Task A_released_savepoint_should_add_nothing_to_the_read_set()
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[2].Address);
        await RunAsync(probe, "BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT a; SAVEPOINT b; INSERT INTO child VALUES (99, 1)");
        await RunAsync(probe, "RELEASE b; SAVEPOINT c; ROLLBACK TO c");
        await RunAsync(other, "UPDATE parent SET balance = 5");
        await RunAsync(probe, "COMMIT");
    }

    [Fact]
    public async Task A_reader_of_two_databases_should_fail_only_if_it_has_missed_an_earlier_commit()
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[1].Address);
        await RunAsync(other, "CREATE DATABASE second");
        await RunAsync(other, "CREATE TABLE second.t (n int)");
        var (databases, second) = (voters.Nodes[1].Databases.All, new DatabaseName("second"));

        // A snapshot between these bounds can have the second commit without the first.
        var bounds = new SnapshotBounds(databases);
        await RunAsync(other, "UPDATE parent SET balance = 2");
        await RunAsync(other, "INSERT INTO second.t VALUES (1)");
        bounds.Close();
        Assert.True(bounds.MayLackEarlierCommit(DatabaseName.Data, [second]));

        await Wait.UntilAsync(async () =>
        {
            await probe.AskAsync("BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE parent; TABLE second.t");
            await RunAsync(other, "UPDATE parent SET balance = balance + 1");
            await RunAsync(other, "INSERT INTO second.t VALUES (2)");
            return await probe.AskAsync("COMMIT") == "COMMIT; ready I";
        }, "a reader commits beside later writes");
    }

    [Fact]
    public async Task A_reader_of_two_busy_databases_should_commit_only_with_their_commits_in_order()
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[2].Address);
        await RunAsync(other, "CREATE DATABASE later");
        await RunAsync(other, "CREATE TABLE later.t (n int)");
        await RunAsync(other, "INSERT INTO later.t SELECT balance FROM parent WHERE id = 1");
        const string Query = "SELECT balance - n FROM parent, later.t WHERE id = 1";
        await Wait.UntilAsync(async () => (await probe.AskAsync(Query)).Contains("SELECT 1", StringComparison.Ordinal), "the database arrives");
        var writing = WriteAsync();
        while (!writing.IsCompleted)
        {
            await RunAsync(probe, "BEGIN ISOLATION LEVEL SERIALIZABLE");
            Assert.Matches("^[01] COMMIT|40001", $"{await probe.RowsAsync(Query)} {await probe.AskAsync("COMMIT")}");
        }

        await writing;

        async Task WriteAsync()
        {
            for (var i = 0; i < 80; i++) await RunAsync(other, i % 2 == 0 ? "UPDATE parent SET balance = balance + 1" : "UPDATE later.t SET n = n + 1");
        }
    }

    [Fact]
    public async Task A_snapshot_should_outlast_changes_of_indexes()
    {
        using PgProbe probe = await CreateAsync(), other = await LogInAsync(voters.Nodes[1].Address);
        await RunAsync(other, "CREATE TABLE wide (id int PRIMARY KEY, a int, b int, c text)");
        await RunAsync(other, "INSERT INTO wide SELECT i, i % 10, i, 'x' || i FROM generate_series(1, 1200) i");
        const string Queries = """
            SELECT count(*) FROM wide WHERE a = 3; SELECT id FROM wide WHERE b = 7; SELECT id FROM wide ORDER BY b DESC LIMIT 2;
            SELECT min(a), max(b) FROM wide; SELECT id FROM wide WHERE a = 3 AND c = 'x13'; SELECT id FROM wide WHERE upper(c) = 'X5';
            SELECT count(*) FROM child JOIN wide ON a = child.id; SELECT count(*) FROM wide WHERE c LIKE 'x11%' OR b < 4
            """;
        await RunAsync(probe, "BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK wide IN ACCESS SHARE MODE");
        var before = await probe.AskAsync(Queries);
        await RunAsync(other, "DELETE FROM wide WHERE id BETWEEN 3 AND 20");
        string[] indexes = ["INDEX ON wide (a)", "UNIQUE INDEX ON wide (b)", "UNIQUE INDEX ON wide (a, c)", "INDEX ON wide (upper(c))", "INDEX ON wide (c)"];
        foreach (var index in indexes)
        {
            await RunAsync(other, $"CREATE {index}");
            await RunAsync(other, Queries);
            Assert.Equal(before, await probe.AskAsync(Queries));
        }

        Assert.Equal("UPDATE 1; error 23505; ready E", await probe.AskAsync("UPDATE wide SET a = 0 WHERE b = 1; UPDATE wide SET b = 1 WHERE b = 2"));
        await RunAsync(probe, "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE toy");
        await RunAsync(other, "ALTER TABLE wide DROP a; ALTER TABLE wide ADD a int");
        Assert.Equal("error 40001; ready E", await probe.AskAsync("SELECT max(a) FROM wide"));
    }

    [Fact]
    public async Task A_write_should_not_check_older_rows_against_a_new_constraint()
    {
        using PgProbe probe = await LogInAsync(voters.Nodes[1].Address), other = await LogInAsync(voters.Nodes[1].Address);
        await RunAsync(other, "CREATE TABLE grown (id int PRIMARY KEY, n int, s serial); INSERT INTO grown SELECT generate_series(1, 1100)");
        await RunAsync(other, "SELECT pg_advisory_lock(2)");

        // The statement has guessed a value of the sequence when it waits, and so has to run again after the DDL.
        var upsert = probe.AskAsync("""
            INSERT INTO grown SELECT g FROM generate_series(1, 2) g WHERE pg_advisory_xact_lock(g)::text = ''
            ON CONFLICT (id) DO UPDATE SET n = 1
            """);
        await Wait.UntilAsync(() => upsert.IsCompleted || voters.LockWaiters > 0, "the statement waits");
        await RunAsync(other, "SELECT nextval('grown_s_seq'); ALTER TABLE grown ADD a int NOT NULL DEFAULT 7");
        await RunAsync(other, "SELECT pg_advisory_unlock(2)");
        Assert.Equal("INSERT 0 2; ready I", await upsert);

        (string Ddl, string Write)[] cases =
        [
            ("ALTER TABLE grown ADD b int NOT NULL DEFAULT 7", "INSERT INTO grown VALUES (3) ON CONFLICT (id) DO UPDATE SET a = 1"),
            ("UPDATE grown SET n = 0; COMMIT; ALTER TABLE grown ALTER n SET NOT NULL", "UPDATE grown SET a = 1 WHERE id = 3"),
        ];
        foreach (var (ddl, write) in cases)
        {
            await RunAsync(probe, "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE job");
            await RunAsync(other, ddl);
            Assert.Equal("error 40001; ready E", await probe.AskAsync(write));
        }
    }

    [Fact]
    public async Task An_upsert_after_own_DDL_should_fail_on_a_row_that_its_snapshot_lacks()
    {
        using PgProbe probe = await LogInAsync(voters.Nodes[1].Address), other = await LogInAsync(voters.Nodes[1].Address);
        await RunAsync(other, "CREATE TABLE altered (id int PRIMARY KEY, n int)");
        foreach (var action in new[] { "UPDATE SET n = 2", "NOTHING" })
        {
            await RunAsync(other, "DELETE FROM altered");
            await RunAsync(probe, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE altered");
            await RunAsync(other, "INSERT INTO altered VALUES (1, 1)");
            await RunAsync(probe, "ALTER TABLE altered ADD c int");
            Assert.Equal("error 40001; ready E", await probe.AskAsync($"INSERT INTO altered VALUES (1, 2) ON CONFLICT (id) DO {action}"));
            await RunAsync(probe, "ROLLBACK");
        }
    }

    [Fact]
    public async Task Exists_should_not_evaluate_its_select_list()
    {
        using var probe = await CreateAsync();
        (string Query, string Answer)[] cases =
        [
            ("SELECT 1 / (balance - 1) FROM parent", "; t; "), ("SELECT 1 / 0 FROM parent", "; t; "),
            ("SELECT DISTINCT 1 / (up - 2) FROM child WHERE up = p.id ORDER BY 1 LIMIT 3", "; t; "),
            ("SELECT (SELECT 1 / (up - 2)) FROM child", "; t; "),
            ("SELECT max(id) FROM child WHERE false", "; t; "), ("SELECT 1 FROM child WHERE false ORDER BY count(*)", "; t; "),
            ("SELECT DISTINCT up FROM child OFFSET 1", "; f; "), ("SELECT id FROM child LIMIT 0", "; f; "),
            ("SELECT generate_series(1, up - 2) FROM child", "; f; "), ("SELECT up FROM child EXCEPT SELECT 2", "; f; "),
            ("SELECT sum(1 / (up - 2)) FROM child", "error 22012"), ("SELECT absent FROM child", "error 42703"),
        ];
        await Assert.AllAsync(cases, async one =>
            Assert.Contains(one.Answer, await probe.AskAsync($"SELECT EXISTS ({one.Query}) FROM parent p WHERE id = 2")));
    }

    private async Task<PgProbe> CreateAsync()
    {
        await Wait.UntilAsync(() => voters.Nodes.TrueForAll(node => node.Running.Data!.ClusterRuns(ClusterVersion.V040)), "all nodes have met");
        var probe = await LogInAsync(voters.Nodes[1].Address);
        await RunAsync(probe, """
            DROP TABLE IF EXISTS toy, child, parent;
            CREATE TABLE parent (id int PRIMARY KEY, balance int DEFAULT 1 CHECK (balance >= 0));
            CREATE TABLE child (id int PRIMARY KEY, up int REFERENCES parent ON DELETE CASCADE DEFERRABLE, u int UNIQUE);
            CREATE TABLE toy (owner int REFERENCES child (u));
            INSERT INTO parent VALUES (1), (2);
            INSERT INTO child SELECT i, 2, i FROM generate_series(1, 10) i;
            INSERT INTO toy VALUES (10)
            """);
        await voters.UntilReplicatedAsync();
        return probe;
    }
}
