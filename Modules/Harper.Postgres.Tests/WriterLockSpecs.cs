using System.Text;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.ConstraintSpecs;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Locks, isolation and the replica role where PostgreSQL cannot be the reference: other APIs, roles and mixed releases.</summary>
[Slow]
public sealed class WriterLockSpecs(Voters voters) : IClassFixture<Voters>
{
    private const string Insert2 = "INSERT INTO p VALUES (2)", Insert3 = "INSERT INTO p VALUES (3)";

    private const string Tables = """
        CREATE TABLE IF NOT EXISTS p (id bigint PRIMARY KEY, u text UNIQUE, n int); CREATE INDEX IF NOT EXISTS p_n ON p (n);
        CREATE TABLE IF NOT EXISTS c (id int PRIMARY KEY, p bigint REFERENCES p ON DELETE CASCADE, body text);
        DELETE FROM c; DELETE FROM p; INSERT INTO p VALUES (1, 'a', 10), (5, 'b', 50); INSERT INTO c VALUES (1, 1)
        """;

    [Theory]
    [InlineData("INSERT INTO p VALUES (2, 'x')", "insert", "p", """{"id": 3, "u": "x"}""", 409)]
    [InlineData("DELETE FROM p WHERE id = 1", "insert", "p", """{"id": 3, "u": "a"}""", 200)]
    [InlineData("SELECT 1 FROM p FOR UPDATE", "insert", "c", """{"id": 2, "p": 5}""", 200)]
    [InlineData("INSERT INTO c VALUES (2, 5)", "update", "p", """{"id": 5, "u": "x"}""", 200)]
    [InlineData("UPDATE c SET body = 'x' RETURNING id", "delete", "p", "1", 200)]
    public async Task An_operation_should_wait_for_unique_values_parents_and_cascades(string sql, string verb, string table, string item, int status)
    {
        using var holder = await FilledAsync();
        await SucceedAsync(holder, $"BEGIN; {sql}");
        var writing = await voters.BlockedAsync(() => WriteAsync(verb, table, item));
        Assert.Equal("COMMIT", await AnswerAsync(holder, "COMMIT"));
        Assert.Equal(status, await writing);
    }

    [Fact]
    public async Task The_unique_attribute_of_a_schema_file_should_be_locked_like_a_unique_column()
    {
        await voters.Nodes[2].CallAsync(Writing.WritingNode.Declaring("""
            type login @table(consistency: "cluster") { id: Int @primaryKey  name: String @unique }
            """).Deployment("login"));
        using PgProbe holder = await OpenAsync(2), other = await OpenAsync(2);
        await SucceedAsync(holder, "BEGIN; INSERT INTO login VALUES (1, 'a')");
        var writing = await voters.BlockedAsync(() => WriteAsync("insert", "login", """{"id": 2, "name": "a"}"""));
        await SucceedAsync(holder, "COMMIT");
        Assert.Equal(409, await writing);

        foreach (var (held, inserted) in new[] { ("DELETE FROM login", 1), ("DELETE FROM login; COMMIT; BEGIN; INSERT INTO login VALUES (4, 'a')", 0) })
        {
            await SucceedAsync(holder, $"BEGIN; {held}");
            var inserting = AnswerAsync(other, "INSERT INTO login VALUES (3, 'a') ON CONFLICT DO NOTHING");
            await Wait.UntilAsync(() => inserting.IsCompleted || voters.LockWaiters > 0, "the insert waits");
            await SucceedAsync(holder, "COMMIT");
            Assert.Equal($"INSERT 0 {inserted}", await inserting);
        }
    }

    [Fact]
    public async Task Concurrent_upserts_of_the_same_values_should_never_fail()
    {
        using var reader = await FilledAsync();
        await Task.WhenAll(Enumerable.Range(1, 6).Select(async client =>
        {
            using var probe = await OpenAsync(client % 3);
            for (var turn = 0; turn < 15; turn++)
            {
                var upsert = $"INSERT INTO p VALUES ({(100 * client) + turn}, 'v{turn}', 1) ON CONFLICT (u) DO UPDATE SET n = p.n + 1 RETURNING id";
                await SucceedAsync(probe, client % 2 == 0 ? upsert : $"BEGIN; {upsert}; COMMIT");
            }
        }));
        Assert.Equal("15|6|6", await reader.RowsAsync("SELECT count(*), min(n), max(n) FROM p WHERE id > 5"));
    }

    [Theory]
    [InlineData("id = 1", "UPDATE p SET n = 0 WHERE id = 5", "UPDATE p SET n = 0 WHERE id = 1")]
    [InlineData("id IN (2, 3)", "INSERT INTO p VALUES (4)", "INSERT INTO p VALUES (3)")]
    [InlineData("id > 1 AND id < 5", "UPDATE p SET n = 0", "INSERT INTO p VALUES (4)")]
    [InlineData("id <= 1", "INSERT INTO p VALUES (2)", "INSERT INTO p VALUES (-9007199254740993)")]
    [InlineData("id >= 5", "DELETE FROM p WHERE id = 1", "INSERT INTO p VALUES (9007199254740993)")]
    [InlineData("u = 'x'", "INSERT INTO p VALUES (2, 'y')", "UPDATE p SET u = 'x' WHERE id = 5")]
    [InlineData("n BETWEEN 5 AND 10", "UPDATE p SET n = 11 WHERE id = 5", "UPDATE p SET n = 11 WHERE id = 1")]
    [InlineData("n > 50", "INSERT INTO p VALUES (2, 'y', 50)", "INSERT INTO p VALUES (3, 'z', 70000)")]
    [InlineData("id = 1 OR id = 5", "DELETE FROM c", "DELETE FROM p WHERE id = 5")]
    [InlineData("id = 7 OR u = 'b'", "DELETE FROM p WHERE id = 1", "DELETE FROM p WHERE id = 5")]
    [InlineData("id = 7 OR n + 1 = 51", "DELETE FROM c", "DELETE FROM p WHERE id = 5")]
    [InlineData("id = ANY ('{1, 3}')", "INSERT INTO p VALUES (2)", "INSERT INTO p VALUES (3)")]
    [InlineData("id = ANY (ARRAY[1, 3]::bigint[])", "INSERT INTO p VALUES (2)", "INSERT INTO p VALUES (3)")]
    [InlineData("id <> ALL ('{1}')", "DELETE FROM c", "INSERT INTO p VALUES (3)")]
    [InlineData("u = ANY ('{\"x,y\"}')", "DELETE FROM c", "INSERT INTO p VALUES (3, 'x,y')")]
    [InlineData("u = 'xyz'::varchar(1)", "DELETE FROM c", "INSERT INTO p VALUES (3, 'x')")]
    [InlineData("'3' = id", "INSERT INTO p VALUES (2)", "INSERT INTO p VALUES (3)")]
    [InlineData("2::int < id", "INSERT INTO p VALUES (2)", "INSERT INTO p VALUES (3)")]
    [InlineData("id = 1 AND n < (SELECT max(n) FROM p)", "DELETE FROM c", "DELETE FROM p WHERE id = 5")]
    public Task A_serializable_transaction_should_conflict_only_over_what_it_has_read(string read, string outside, string inside) =>
        A_serializable_statement_should_conflict_over_each_mention_of_a_table($"SELECT * FROM p WHERE {read}", outside, inside);

    [Theory]
    [InlineData("SELECT EXISTS (SELECT FROM p WHERE id = 3)", Insert2, Insert3)]
    [InlineData("WITH x AS (SELECT n FROM p WHERE id = 3) TABLE x UNION SELECT n FROM p WHERE id = 1", Insert2, Insert3)]
    [InlineData("UPDATE p SET n = (SELECT n FROM p WHERE id = 3) WHERE id = 1", Insert2, Insert3)]
    [InlineData("UPDATE p SET n = o.n FROM p o WHERE p.id = 1 AND o.id = 3", Insert2, Insert3)]
    [InlineData("WITH x AS (DELETE FROM p WHERE id = 3 RETURNING id) TABLE x", Insert2, Insert3)]
    [InlineData("INSERT INTO p (id) SELECT 9 WHERE NOT EXISTS (SELECT FROM p WHERE id IN (3, 9))", Insert2, Insert3)]
    [InlineData("SELECT FROM p a LEFT JOIN p b ON b.id = 3 WHERE a.id = 1", Insert2, Insert3)]
    [InlineData("SELECT FROM p, generate_series(1, 2) WHERE id = 3", Insert2, Insert3)]
    [InlineData("SELECT FROM third, p WHERE p.id = 1", Insert2, Insert3)]
    [InlineData("SELECT FROM data.p WHERE data.p.id = 3", Insert2, Insert3)]
    [InlineData("SELECT FROM p a LEFT JOIN p b ON a.id = 1 AND b.id = 1", "DELETE FROM c", Insert3)]
    [InlineData("SELECT FROM p a RIGHT JOIN p b ON a.id = 1 AND b.id = 1", "DELETE FROM c", Insert3)]
    [InlineData("SELECT FROM p a, p b WHERE a.id = 1 OR b.id = 1", "DELETE FROM c", Insert3)]
    [InlineData("SELECT (SELECT count(*) FROM p b WHERE p.id = 1) FROM p WHERE id = 1", "DELETE FROM c", Insert3)]
    [InlineData("SELECT (SELECT count(*) FROM (p CROSS JOIN (SELECT 1) x) j WHERE p.id = 1) FROM p WHERE id = 1", "DELETE FROM c", Insert3)]
    [InlineData("SELECT FROM (SELECT id FROM p ORDER BY id LIMIT 2) p WHERE id = 5", "DELETE FROM c", Insert3)]
    [InlineData("SELECT * FROM p WHERE id = 1 UNION TABLE p", "DELETE FROM c", Insert3)]
    public async Task A_serializable_statement_should_conflict_over_each_mention_of_a_table(string read, string outside, string inside)
    {
        using PgProbe reader = await FilledAsync(), writer = await OpenAsync(1);
        if (read.Contains("third")) await SucceedAsync(reader, "CREATE VIEW third AS SELECT id FROM p WHERE id = 3");
        foreach (var (write, answer) in new[] { (outside, "COMMIT"), (inside, "error 40001") })
        {
            await SucceedAsync(reader, $"BEGIN ISOLATION LEVEL SERIALIZABLE; {read}; INSERT INTO job (n) VALUES (0)");
            await SucceedAsync(writer, write);
            Assert.Equal($"{answer}; ready I", await reader.AskAsync("COMMIT"));
        }
    }

    [Theory]
    [InlineData("a = 0 AND b = 'x'", "UPDATE k SET n = 1 WHERE b = 'xy'", "UPDATE k SET n = 1 WHERE a = 0 AND b = 'x'")]
    [InlineData("a = 0 AND b IN ('', 'z')", "INSERT INTO k VALUES (256, '')", "INSERT INTO k VALUES (0, '')")]
    [InlineData("a = 256", "DELETE FROM k WHERE a = 0", "DELETE FROM k WHERE a = 256")]
    [InlineData("a = 7", "INSERT INTO k VALUES (8, 'x')", "UPDATE k SET a = 7 WHERE a = 256")]
    [InlineData("a = 7", "INSERT INTO k VALUES (8, 'x')", "INSERT INTO k VALUES (7, repeat('x', 300))")]
    [InlineData("b = 'z'", "DELETE FROM c", "INSERT INTO k VALUES (9, 'z')")]
    public async Task A_serializable_read_by_a_composite_key_should_conflict_only_over_its_prefix(string read, string outside, string inside)
    {
        using PgProbe reader = await FilledAsync(), writer = await OpenAsync(1);
        await SucceedAsync(reader, "CREATE TABLE IF NOT EXISTS k (a int, b text, n int, PRIMARY KEY (a, b))");
        await SucceedAsync(reader, "DELETE FROM k; INSERT INTO k VALUES (0, 'x'), (0, 'xy'), (256, 'x')");
        foreach (var (write, answer) in new[] { (outside, "COMMIT"), (inside, "error 40001") })
        {
            await SucceedAsync(reader, $"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM k WHERE {read}; INSERT INTO job (n) VALUES (0)");
            await SucceedAsync(writer, write);
            Assert.Equal($"{answer}; ready I", await reader.AskAsync("COMMIT"));
        }
    }

    [Theory]
    [InlineData(2, "COMMIT")]
    [InlineData(3, "error 40001")]
    public async Task A_serializable_read_should_conflict_only_over_the_keys_of_an_array_parameter(int inserted, string answer)
    {
        using PgProbe reader = await FilledAsync(), writer = await OpenAsync(1);
        await SucceedAsync(reader, "BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO job (n) VALUES (0)");
        var read = await reader.SendAsync(
            Message('P', "", "SELECT n FROM p WHERE id = ANY ($1)", (short)0),
            Message('B', "", "", (short)0, (short)1, 5, "{1,3}"u8.ToArray(), (short)0), Message('E', "", 0), Message('S'));
        Assert.Equal("10; SELECT 1; ready T", read);
        await SucceedAsync(writer, $"INSERT INTO p VALUES ({inserted})");
        Assert.Equal($"{answer}; ready I", await reader.AskAsync("COMMIT"));
    }

    [Fact]
    public async Task Serializable_transactions_on_different_keys_should_all_commit()
    {
        using var reader = await FilledAsync();
        await Task.WhenAll(Enumerable.Range(11, 6).Select(async id =>
        {
            using var probe = await OpenAsync(id % 3);
            await SucceedAsync(probe, $"INSERT INTO p VALUES ({id}, NULL, 0)");
            for (var turn = 0; turn < 5; turn++)
            {
                await SucceedAsync(probe, "BEGIN ISOLATION LEVEL SERIALIZABLE");
                var read = await probe.SendAsync(
                    Message('P', "", "SELECT n FROM p WHERE id = $1", (short)0),
                    Message('B', "", "", (short)0, (short)1, 2, Encoding.UTF8.GetBytes($"{id}"), (short)0), Message('E', "", 0), Message('S'));
                Assert.Equal($"{turn}; SELECT 1; ready T", read);
                await SucceedAsync(probe, $"UPDATE p SET n = n + 1 WHERE id = {id}; COMMIT");
            }
        }));
        Assert.Equal("30", await reader.RowsAsync("SELECT sum(n) FROM p WHERE id > 5"));
    }

    [LongRunFact]
    public async Task A_writer_that_has_waited_longer_than_a_read_may_take_should_succeed()
    {
        using PgProbe holder = await FilledAsync(), byKey = await OpenAsync(1), bySearch = await OpenAsync(2);
        await SucceedAsync(holder, "BEGIN; UPDATE p SET n = n + 1");
        var writing = Task.WhenAll(
            byKey.RowsAsync("UPDATE p SET n = n + 1 WHERE id = 1 RETURNING n"), bySearch.RowsAsync("DELETE FROM p WHERE u = 'b' RETURNING n"));
        await Wait.PassAsync(TimeSpan.FromSeconds(32), writing);
        await SucceedAsync(holder, "COMMIT");
        Assert.Equal(["12", "51"], await writing);
    }

    [Theory]
    [Sampled]
    [InlineData(2)]
    [SlowData(1200)]
    public async Task The_replica_role_of_the_startup_options_should_hold_for_COPY(int rows)
    {
        using PgProbe reader = await FilledAsync(), probe = await ConnectAsync(voters.Nodes[1].Address);
        Assert.Equal("ready I", await StartAsReplicaAsync(probe, "admin"));
        var lines = Enumerable.Range(2, rows).Select(id => Message('d', Encoding.UTF8.GetBytes($"{id}\t9\t{new string('x', 10_000)}\n")));
        Assert.Equal($"COPY {rows}; ready I", await probe.SendAsync([Message('Q', "COPY c FROM STDIN"), .. lines, Message('c')]));
        Assert.Equal($"{rows}", await reader.RowsAsync("SELECT count(*) FROM c WHERE p = 9"));
        await SucceedAsync(reader, "TRUNCATE c");
    }

    [Fact]
    public async Task The_replica_role_should_be_refused_to_other_users_and_beside_a_voter_of_an_earlier_release()
    {
        var node = voters.Nodes[0];
        await node.CallAsync(new { operation = "add_role", role = "plain", permission = new { structure_user = true } });
        await node.CallAsync(new { operation = "add_user", role = "plain", username = "ann", password = SecuredNode.Password, active = true });
        using PgProbe admin = await FilledAsync(), ann = await LogInAsync(node.Address, "ann"), starting = await ConnectAsync(node.Address);
        Assert.Equal("error 42501; ready I", await ann.AskAsync("SET session_replication_role = replica"));
        Assert.Equal("error 42501; closed", await StartAsReplicaAsync(starting, "ann"));

        var cluster = node.Running.Data!.Writes.Agreed!;
        var announced = cluster.LacksReplicaRole;
        cluster.LacksReplicaRole = peer => peer.Value == voters.Nodes[1].Address;
        var answer = await AnswerAsync(admin, "SET session_replication_role = replica; DELETE FROM p");
        cluster.LacksReplicaRole = announced;
        Assert.Matches($"error 0A000 .*session_replication_role.*{voters.Nodes[1].Address}", answer);
        Assert.Equal("1", await admin.RowsAsync("SELECT count(*) FROM p JOIN c ON c.p = p.id"));
    }

    private static Task<string> StartAsReplicaAsync(PgProbe probe, string user) => probe.SendAsync(
        Message(' ', 3 << 16, "user", user, "options", "-c session_replication_role=replica", "")[1..], Message('p', SecuredNode.Password));

    private static async Task SucceedAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error", StringComparison.Ordinal), $"{sql}: {probe.Complaint}");

    private async Task<PgProbe> FilledAsync()
    {
        var probe = await OpenAsync(0);
        await SucceedAsync(probe, Tables);
        await voters.UntilReplicatedAsync();
        return probe;
    }

    private Task<PgProbe> OpenAsync(int node) => LogInAsync(voters.Nodes[node].Address);

    private Task<(int Status, JsonElement Body)> WriteAsync(string verb, string table, string item) => voters.Nodes[2].RunAsync(
        JsonElement.Parse($$"""{"operation": "{{verb}}", "table": "{{table}}", "{{(verb == "delete" ? "ids" : "records")}}": [{{item}}]}"""));
}
