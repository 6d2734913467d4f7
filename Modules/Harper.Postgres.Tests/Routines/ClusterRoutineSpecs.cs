using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Functions that read, lock and write within other statements, on three nodes.</summary>
[Slow]
[Collection(typeof(Alone))]
public sealed class ClusterRoutineSpecs(Voters voters) : IClassFixture<Voters>
{
    private static readonly object Everything =
        new { read = true, insert = true, update = true, delete = true, attribute_permissions = Array.Empty<object>() };

    [Fact]
    public async Task Retried_statements_should_keep_the_writes_of_each_call_exactly_once()
    {
        const int rounds = 10;
        using var admin = await OpenAsync(0);
        await RunAsync(admin, """
            CREATE TABLE counter (id int PRIMARY KEY, n int); INSERT INTO counter VALUES (1, 0);
            CREATE TABLE seen (id serial PRIMARY KEY, n int); CREATE TABLE ticket (id serial PRIMARY KEY, copy int);
            CREATE FUNCTION step(int) RETURNS int LANGUAGE sql AS 'INSERT INTO seen (n) VALUES ($1) RETURNING n + 1';
            CREATE FUNCTION bump() RETURNS int LANGUAGE sql AS 'UPDATE counter SET n = step(n) RETURNING n';
            CREATE FUNCTION drawn() RETURNS int LANGUAGE sql AS $$SELECT currval('ticket_id_seq')$$
            """);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async node =>
        {
            using var probe = await OpenAsync(node);
            for (var round = 0; round < rounds; round++)
            {
                await RunAsync(probe, "UPDATE counter SET n = step(n) WHERE id = 1");
                await RunAsync(probe, "SELECT bump()");
                await RunAsync(probe, "INSERT INTO ticket SELECT nextval('ticket_id_seq'), drawn() FROM generate_series(1, 3)");
            }
        }));
        Assert.Equal("60|60|60", await admin.RowsAsync("SELECT count(*), count(DISTINCT n), (SELECT n FROM counter) FROM seen"));
        Assert.Equal("90", await admin.RowsAsync("SELECT count(*) FROM ticket WHERE id = copy"));
    }

    [Fact]
    public async Task Every_node_should_call_a_replaced_function_at_once()
    {
        using PgProbe one = await OpenAsync(0), two = await OpenAsync(1), three = await OpenAsync(2);
        for (var version = 1; version < 5; version++)
        {
            await RunAsync(one, $"CREATE OR REPLACE FUNCTION edition() RETURNS int IMMUTABLE RETURN {version}");
            Assert.Equal($"{version}", await two.RowsAsync("SELECT edition()"));
            Assert.Equal($"{version}", await three.RowsAsync("SELECT edition()"));
        }
    }

    [Fact]
    public async Task Only_a_volatile_function_should_see_a_commit_during_its_statement_and_a_timeout_should_undo_it()
    {
        using PgProbe writer = await OpenAsync(0), reader = await OpenAsync(1);
        await RunAsync(writer, """
            CREATE TABLE gauge (n int); INSERT INTO gauge VALUES (1); CREATE TABLE visit (n int);
            CREATE FUNCTION fixed() RETURNS int STABLE RETURN (SELECT n FROM gauge);
            CREATE FUNCTION waiting() RETURNS int LANGUAGE sql AS 'INSERT INTO visit VALUES (1); SELECT n FROM gauge FOR UPDATE'
            """);
        await RunAsync(writer, "BEGIN; UPDATE gauge SET n = 2");
        var reading = reader.RowsAsync("SELECT waiting(), fixed()");
        await Wait.UntilAsync(() => reading.IsCompleted || voters.LockWaiters > 0, "the function waits for the row");
        await RunAsync(writer, "COMMIT");
        Assert.Equal("2|1", await reading);

        await RunAsync(writer, "BEGIN; UPDATE gauge SET n = 3");
        Assert.Contains("error 57014", await reader.AskAsync("SET statement_timeout = 200; INSERT INTO visit SELECT waiting()"));
        await RunAsync(writer, "ROLLBACK");
        Assert.Equal("1", await reader.RowsAsync("SELECT count(*) FROM visit"));
    }

    [Fact]
    public async Task Functions_should_write_more_rows_than_the_buffer_holds()
    {
        using var probe = await OpenAsync(1);
        await RunAsync(probe, """
            CREATE TABLE heap (id serial PRIMARY KEY, n int); CREATE FUNCTION same(int) RETURNS int RETURN $1;
            CREATE FUNCTION size() RETURNS bigint STABLE RETURN (SELECT count(*) FROM heap);
            CREATE FUNCTION fill(int) RETURNS int LANGUAGE sql AS 'INSERT INTO heap (n) SELECT same(1) FROM generate_series(1, $1); SELECT 1'
            """);
        using var buffer = new SmallBuffer();
        await RunAsync(probe, "BEGIN; SELECT fill(10)");
        Assert.Equal("10|10", await probe.RowsAsync("SELECT sum(fill(2)), max(size()) FROM heap"));
        await RunAsync(probe, "UPDATE heap SET n = same(n) + 1; SAVEPOINT s; SELECT fill(9); ROLLBACK TO s");
        await RunAsync(probe, "INSERT INTO heap (n) SELECT fill(5) FROM generate_series(1, 5); COMMIT");
        Assert.Equal("60|90", await probe.RowsAsync("SELECT count(*), sum(n) FROM heap"));
    }

    [Fact]
    public async Task An_immutable_function_should_serve_indexes_and_checks_on_every_node_and_API()
    {
        using PgProbe one = await OpenAsync(0), two = await OpenAsync(2);
        await RunAsync(one, """
            CREATE SCHEMA util; CREATE FUNCTION util.parse(v text) RETURNS timestamp LANGUAGE sql IMMUTABLE AS 'SELECT v::timestamp';
            CREATE FUNCTION moment(v text) RETURNS timestamp LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN util.parse(v); END';
            CREATE TABLE event (id int PRIMARY KEY, at text CHECK (moment(at) > '2000-01-01')); CREATE INDEX by_moment ON event (moment(at));
            INSERT INTO event SELECT n, date '2020-01-01' + n FROM generate_series(1, 300) n
            """);
        Assert.Equal(200, (await InsertAsync(1000, "2019-01-01")).Status);
        Assert.NotEqual(200, (await InsertAsync(1001, "1999-01-01")).Status);
        const string query = "SELECT id FROM event WHERE moment(at) < '2020-01-01'";
        Assert.Equal("1000", await two.RowsAsync(query));
        Assert.Contains("by_moment", await two.AskAsync("EXPLAIN " + query));
        Assert.Contains("0A000", await one.AskAsync("ALTER FUNCTION util.parse RENAME TO former"));
        Assert.Contains("2BP01", await one.AskAsync("DROP FUNCTION util.parse"));
        Assert.Contains("0A000", await one.AskAsync("CREATE OR REPLACE FUNCTION util.parse(v text) RETURNS timestamp IMMUTABLE RETURN v::date"));
        Assert.Contains("0A000", await one.AskAsync("CREATE FUNCTION few() RETURNS bool RETURN EXISTS (TABLE event); ALTER TABLE event ADD CHECK (few())"));
        await RunAsync(one, """
            DROP INDEX by_moment; CREATE OR REPLACE FUNCTION util.parse(v text) RETURNS timestamp IMMUTABLE RETURN v::date - 2;
            CREATE INDEX by_moment ON event (moment(at))
            """);
        Assert.Equal("1", await two.RowsAsync("SELECT id FROM event WHERE moment(at) = '2019-12-31'"));

        Task<(int Status, System.Text.Json.JsonElement Body)> InsertAsync(int id, string at) =>
            voters.Nodes[0].RunAsync(new { operation = "insert", table = "event", records = new[] { new { id, at } } });
    }

    [Fact]
    public async Task A_function_should_have_the_rights_of_its_caller_or_of_its_definer()
    {
        using var admin = await OpenAsync(0);
        await RunAsync(admin, """
            CREATE TABLE secret (id serial PRIMARY KEY, who text);
            CREATE FUNCTION enter(n int) RETURNS text LANGUAGE sql
            AS 'INSERT INTO secret (who) VALUES (concat(current_user, 1 / n, session_user)) RETURNING who';
            CREATE FUNCTION pin() RETURNS int IMMUTABLE RETURN 7; REVOKE ALL ON FUNCTION pin FROM PUBLIC
            """);
        using var ann = await NewUserAsync("ann", new { data = new { tables = new { job = Everything } } });
        using var builder = await NewUserAsync("builder", new { structure_user = true });
        await DeniedAsync(ann, "SELECT enter(1)", "SELECT pin()", "SELECT 1 LIMIT pin()", "GRANT EXECUTE ON FUNCTION pin TO ann");
        await DeniedAsync(builder, "CREATE TABLE leak (n int DEFAULT pin())", "ALTER FUNCTION enter SECURITY DEFINER", "DROP FUNCTION enter");
        await DeniedAsync(builder, "CREATE FUNCTION via() RETURNS int IMMUTABLE RETURN pin(); CREATE TABLE leak (n int CHECK (n > via()))");

        await RunAsync(admin, "ALTER FUNCTION enter SECURITY DEFINER; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO ann");
        await RunAsync(ann, "CREATE TEMP TABLE secret (who text)");
        Assert.Equal("admin1ann|7|ann", await ann.RowsAsync("SELECT enter(1), pin(), current_user"));
        Assert.Equal("admin1ann", await admin.RowsAsync("SELECT who FROM secret"));
        await DeniedAsync(ann, "DO 'BEGIN PERFORM enter(0); EXCEPTION WHEN division_by_zero THEN PERFORM who FROM public.secret; END'");
        await DeniedAsync(builder, "CREATE FUNCTION mine() RETURNS int SECURITY DEFINER RETURN 1; ALTER FUNCTION mine OWNER TO admin");
        await RunAsync(admin, "CREATE DATABASE elsewhere");
        using var elsewhere = await LogInToAsync(voters.Nodes[0].Address, "elsewhere");
        Assert.Contains("error 0A000", await elsewhere.AskAsync("SELECT data.enter(1)"));
        await RunAsync(admin, "ALTER FUNCTION enter OWNER TO nobody");
        await DeniedAsync(ann, "SELECT enter(1)");

        static async Task DeniedAsync(PgProbe probe, params string[] statements)
        {
            foreach (var sql in statements) Assert.True((await probe.AskAsync(sql)).Contains("error 42501"), $"{sql}: {probe.Complaint}");
        }
    }

    [Fact]
    public async Task A_definer_should_bypass_a_policy_without_letting_its_caller_do_so()
    {
        using var admin = await OpenAsync(0);
        await RunAsync(admin, """
            CREATE TABLE mail (id serial PRIMARY KEY, owner text);
            ALTER TABLE mail ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON mail USING (owner = current_user);
            CREATE FUNCTION post(n int) RETURNS bigint LANGUAGE sql SECURITY DEFINER
            AS $$INSERT INTO mail (owner) SELECT 'other' FROM generate_series(1, n); SELECT count(*) FROM mail$$
            """);
        using var bob = await NewUserAsync("bob", new { data = new { tables = new { mail = Everything } } });
        using var buffer = new SmallBuffer();
        Assert.Equal("1|2", await bob.RowsAsync("SELECT post(1), post(1)"));
        Assert.Contains("error 0A000", await bob.AskAsync("SELECT post(1); SELECT * FROM mail"));
        Assert.Contains("error 42501", await bob.AskAsync("INSERT INTO mail (owner) VALUES ('forged'); SELECT post(20)"));
        await RunAsync(bob, "INSERT INTO mail (owner) VALUES ('bob'); SELECT post(20)");
        Assert.Equal("bob", await bob.RowsAsync("SELECT owner FROM mail"));
        Assert.Equal("23", await admin.RowsAsync("SELECT count(*) FROM mail"));
    }

    [Fact]
    public async Task Dropping_a_user_on_any_node_should_revoke_its_grants_everywhere()
    {
        using var admin = await OpenAsync(0);
        await RunAsync(admin, "CREATE FUNCTION lent() RETURNS int RETURN 1");
        foreach (var node in voters.Nodes)
        {
            var user = new { operation = "add_user", role = "super_user", username = "guest", password = SecuredNode.Password, active = true };
            await node.CallAsync(user);
            using var local = await LogInAsync(node.Address);
            await RunAsync(local, "GRANT EXECUTE ON FUNCTION lent TO guest");
            await node.CallAsync(new { operation = "drop_user", user.username });
            Assert.DoesNotContain("guest", await admin.RowsAsync("SELECT lent(), proacl FROM pg_proc WHERE proname = 'lent'"));
        }
    }

    private async Task<PgProbe> NewUserAsync(string name, object permission)
    {
        var node = voters.Nodes[0];
        await node.CallAsync(new { operation = "add_role", role = name, permission });
        await node.CallAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
        return await LogInAsync(node.Address, name);
    }

    private static async Task RunAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error "), $"{sql}: {probe.Complaint}");

    private Task<PgProbe> OpenAsync(int node) => LogInAsync(voters.Nodes[node].Address);
}
