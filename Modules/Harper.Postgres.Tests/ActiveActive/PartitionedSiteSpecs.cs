using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;

namespace Harper.Tests.Postgres;

/// <summary>What an application can do at a site without its link, and how the writes of two sites merge (ADR 68).</summary>
[Slow]
public sealed class PartitionedSiteSpecs(Sites sites) : IClassFixture<Sites>
{
    [Fact]
    public async Task A_partitioned_site_should_run_everything_but_DDL_without_a_request_to_the_leader()
    {
        await sites.PrepareAsync(
            "CREATE TABLE product (id int PRIMARY KEY, code text UNIQUE, stock numeric(8,2) CHECK (stock >= 0))",
            "CREATE TABLE line (sale int, product int REFERENCES product ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED, PRIMARY KEY (sale, product))",
            "CREATE TABLE journal (product int)", "CREATE VIEW stocked AS SELECT * FROM product",
            "CREATE MATERIALIZED VIEW report AS SELECT 1", "CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1'",
            """
            CREATE FUNCTION sell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              UPDATE product SET stock = stock - 0.1 WHERE id = NEW.product; INSERT INTO journal VALUES (NEW.product); NOTIFY sold; RETURN NEW;
            END $$
            """,
            "CREATE TRIGGER sell AFTER INSERT ON line FOR EACH ROW EXECUTE FUNCTION sell()", "INSERT INTO product VALUES (1, 'tea', 10), (2, 'jam', 10)");
        using PgProbe here = await PgProbe.LogInAsync(sites.Shop.Address), there = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(there, "LISTEN closed");
        var requests = sites.Shop.Running.Data!.Writes.Agreed!.Locks.Requests;

        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(here, "LISTEN sold", "TABLE report");
            await RunAsync(
                sites.Shop, "SELECT one(), * FROM stocked, report, pg_class", "SELECT pg_advisory_lock(1)", "INSERT INTO line VALUES (1, 1), (1, 2)",
                "BEGIN; LOCK product; SELECT * FROM product FOR UPDATE; SAVEPOINT a; DELETE FROM product; ROLLBACK TO a", "COMMIT",
                "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM line; INSERT INTO line VALUES (2, 1); SET CONSTRAINTS ALL IMMEDIATE", "COMMIT",
                "INSERT INTO product VALUES (3, 'tea', 1) ON CONFLICT (code) DO UPDATE SET stock = product.stock + 1",
                "INSERT INTO product VALUES (3, 'tea', 1) ON CONFLICT DO NOTHING", "DELETE FROM product WHERE id = 2",
                "UPDATE product SET code = '' WHERE id = 9",
                "CREATE TEMP TABLE basket (id int); INSERT INTO basket VALUES (1)", "DO $$ BEGIN NOTIFY closed; END $$");
            Assert.StartsWith("error 23505", await AskAsync(sites.Shop, "INSERT INTO line VALUES (1, 1)"));
            Assert.Contains("error 23503", await AskAsync(sites.Shop, "INSERT INTO line VALUES (1, 9)"));
            Assert.StartsWith("error 23514", await AskAsync(sites.Shop, "UPDATE product SET stock = stock - 99"));
            Assert.StartsWith("error 42P01", await AskAsync(sites.Shop, "TABLE unknown"));
            await RunAsync(sites.Shop, "CREATE TABLE IF NOT EXISTS journal (product int)");
            Assert.Contains("sold", await here.ReceiveAsync());
            await RunAsync(sites.Office, "SELECT pg_advisory_lock(1)", "INSERT INTO line VALUES (3, 1)");
        });

        Assert.Equal(requests, sites.Shop.Running.Data!.Writes.Agreed!.Locks.Requests);
        await sites.ExpectAsync("SELECT stock, (SELECT count(*) FROM line), (SELECT count(*) FROM journal) FROM product", "10.70|3|4");
        Assert.Contains("closed", await there.ReceiveAsync());
    }

    [Theory]
    [InlineData("a", "READ COMMITTED", "UPDATE @ SET price = 12, stock = stock - 5, sold = 5", "COMMIT", "12|94|6")]
    [InlineData("b", "REPEATABLE READ", "UPDATE @ SET price = 12", "error 40001", "12|100|0")]
    [InlineData("c", "READ COMMITTED", "UPDATE @ SET id = 2", "error 40001", "10|100|0")]
    public async Task A_replicated_change_of_a_locked_row_should_merge_or_fail_the_commit(
        string name, string level, string remote, string outcome, string rows)
    {
        var table = $"locked_{name}";
        await sites.PrepareAsync(
            $"CREATE TABLE {table} (id int PRIMARY KEY, price int, stock int, sold int) WITH (counters = sold); INSERT INTO {table} VALUES (1, 10, 100, 0)");
        using var session = await PgProbe.LogInAsync(sites.Shop.Address);
        await RunAsync(session, $"BEGIN ISOLATION LEVEL {level}; UPDATE {table} SET price = 10, stock = stock - 1, sold = 1; SELECT * FROM {table}");

        await sites.PrepareAsync(remote.Replace("@", table, StringComparison.Ordinal));

        Assert.StartsWith(outcome, await session.AskAsync("COMMIT"));
        await sites.ExpectAsync($"SELECT price, stock, sold FROM {table}", rows);
    }

    [Theory]
    [InlineData("a", "stock = 99", "error 40001", "12|70")]
    [InlineData("b", "stock = 70", "error 40001", "12|70")]
    [InlineData("c", "price = 10, stock = stock - 1", "error 40001", "12|70")]
    [InlineData("d", "price = 11, stock = stock - 1", "UPDATE 1", "11|69")]
    public async Task An_update_should_not_undo_what_has_arrived_since_its_row_was_locked(string name, string assignments, string outcome, string rows)
    {
        var table = $"saved_{name}";
        await sites.PrepareAsync(
            $"CREATE TABLE {table} (id int PRIMARY KEY, price int, stock int) WITH (counters = stock); INSERT INTO {table} VALUES (1, 10, 100)");
        using var session = await PgProbe.LogInAsync(sites.Shop.Address);
        await RunAsync(session, $"BEGIN; SELECT * FROM {table} WHERE id = 1 FOR UPDATE");

        await sites.PrepareAsync($"UPDATE {table} SET price = 12, stock = stock - 30");

        Assert.StartsWith(outcome, await session.AskAsync($"UPDATE {table} SET {assignments} WHERE id = 1"));
        await RunAsync(session, "COMMIT");
        await sites.ExpectAsync($"SELECT price, stock FROM {table}", rows);
    }

    [Fact]
    public async Task Generated_columns_should_follow_the_merged_row()
    {
        await sites.PrepareAsync(
            "CREATE TABLE lot (id int PRIMARY KEY, cost int, units int, price int GENERATED ALWAYS AS (cost / units) STORED)",
            "CREATE INDEX ON lot (price); INSERT INTO lot VALUES (1, 100, 10), (2, 100, 2)");

        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(sites.Office, "UPDATE lot SET cost = 400, units = units - 1");
            await RunAsync(sites.Shop, "UPDATE lot SET units = units - 1");
        });

        const string Violations = "SELECT count(*), min(constraint_type) FROM harper_constraint_violations WHERE table_name = 'lot'";
        await sites.ExpectAsync("SELECT * FROM lot WHERE price = 50", "1|400|8|50");
        await sites.ExpectAsync(Violations, "1|GENERATED");
        await RunAsync(sites.Shop, "UPDATE lot SET units = 4 WHERE id = 2", "ALTER TABLE lot ADD twice int GENERATED ALWAYS AS (2 * units) STORED");
        await sites.UntilReplicatedAsync();
        await RunAsync(sites.Office, "ALTER TABLE lot ALTER price DROP EXPRESSION", "UPDATE lot SET units = units + 1");
        await sites.ExpectAsync("SELECT price, twice FROM lot ORDER BY id", "50|18; 100|10");
        await sites.ExpectAsync(Violations, "0|null");
    }

    [Fact]
    public async Task The_upsert_operation_should_find_rows_by_a_composite_key()
    {
        await sites.PrepareAsync("CREATE TABLE shelf (shop text, item int, n int, PRIMARY KEY (shop, item)); INSERT INTO shelf VALUES ('a', 1, 0)");
        var records = new[] { new { shop = "a", item = 1, n = 1 }, new { shop = "a", item = 2, n = 2 }, new { shop = "a", item = 2, n = 3 } };

        await sites.PartitionedAsync(() => sites.Shop.CallAsync(new { operation = "upsert", table = "shelf", records }));

        await sites.ExpectAsync("SELECT item, n FROM shelf ORDER BY 1", "1|1; 2|3");
    }

    [Fact]
    public async Task Concurrent_sessions_of_one_node_should_lose_no_update()
    {
        await sites.PrepareAsync("CREATE TABLE tally (id int PRIMARY KEY, marks text); INSERT INTO tally VALUES (1, '')");
        const string Append = "UPDATE tally SET marks = marks || 'x' WHERE id = 1";
        string[] turn = [Append, "BEGIN", Append, "SELECT * FROM tally", "COMMIT"];

        await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => RunAsync(sites.Shop, [.. Enumerable.Repeat(turn, 20).SelectMany(each => each)])));

        await sites.ExpectAsync("SELECT length(marks) FROM tally", "240");
    }

    [Fact]
    public async Task Many_other_conflicts_should_not_push_out_an_overwritten_insert()
    {
        await sites.PrepareAsync("CREATE TABLE card (id int PRIMARY KEY, site text); INSERT INTO card SELECT generate_series(1, 1100)");

        await sites.PartitionedAsync(async () =>
        {
            foreach (var (node, name) in new[] { (sites.Shop, "shop"), (sites.Office, "office") })
                await RunAsync(node, $"INSERT INTO card VALUES (0, '{name}')", $"UPDATE card SET site = '{name}'");
        });

        await ExpectAsync(sites.Office, "SELECT lost_values ->> 'site' FROM harper_conflicts WHERE lost_operation = 'INSERT'", "shop");
    }

    [Fact]
    public async Task Other_APIs_should_obey_constraints_and_wait_for_locks()
    {
        await sites.PrepareAsync(
            "CREATE TABLE team (id int PRIMARY KEY, name text UNIQUE); CREATE TABLE player (id int PRIMARY KEY, team int REFERENCES team ON DELETE SET NULL)",
            "INSERT INTO team VALUES (1, 'red'), (2, 'blue'); INSERT INTO player VALUES (1, 1), (2, 1)");

        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(sites.Office, "DELETE FROM player WHERE id = 2");
            Assert.Equal(409, (await sites.Shop.RunAsync("""{"operation": "insert", "table": "team", "records": [{"id": 3, "name": "red"}]}""")).Status);
            Assert.Equal(409, (await sites.Shop.RunAsync("""{"operation": "update", "table": "player", "records": [{"id": 1, "team": 9}]}""")).Status);
            await sites.Shop.CallAsync("""{"operation": "delete", "table": "team", "ids": [1]}""");

            using var session = await PgProbe.LogInAsync(sites.Shop.Address);
            await RunAsync(session, "BEGIN; DELETE FROM team WHERE id = 2");
            var inserting = sites.Shop.RunAsync("""{"operation": "insert", "table": "player", "records": [{"id": 3, "team": 2}]}""");
            await Wait.UntilAsync(() => inserting.IsCompleted || sites.Shop.Running.Data!.Writes.Agreed!.LockWaiters > 0, "the insert waits");
            await RunAsync(session, "COMMIT");
            Assert.NotEqual(200, (await inserting).Status);
        });

        await sites.ExpectAsync("SELECT id, team IS NULL FROM player", "1|t");
    }

    [Fact]
    public async Task A_site_should_work_after_a_restart_within_a_partition()
    {
        await sites.PrepareAsync("CREATE TABLE visit (name text UNIQUE); INSERT INTO visit VALUES ('ann')");

        await sites.PartitionedAsync(async () =>
        {
            await sites.Shop.StopAsync();
            await sites.Shop.StartAndWaitAsync();
            await RunAsync(sites.Shop, "BEGIN; SELECT * FROM visit FOR UPDATE; UPDATE visit SET name = 'bob'; INSERT INTO visit VALUES ('ann'); COMMIT");
            Assert.StartsWith("error 23505", await AskAsync(sites.Shop, "INSERT INTO visit VALUES ('bob')"));
            await RunAsync(sites.Shop, "CREATE TABLE IF NOT EXISTS visit (name text)");
        });

        await sites.ExpectAsync("SELECT name FROM visit ORDER BY 1", "ann; bob");
    }

    [Theory]
    [InlineData("CREATE TABLE no (a int UNIQUE) WITH (constraints = cluster)", "constraints = local")]
    [InlineData("CREATE TABLE no (a int) WITH (consistency = cluster, constraints = local)", "needs consistency = eventual")]
    [InlineData("CREATE TABLE no (a int) WITH (constraints = none)", "must be 'local' or 'cluster'")]
    [InlineData("CREATE TABLE no (a int, b int GENERATED ALWAYS AS (a) STORED) WITH (counters = b)", "it is generated")]
    [InlineData("CREATE TABLE up (a int PRIMARY KEY); CREATE TABLE no (a int REFERENCES up) WITH (consistency = cluster)", "the same consistency")]
    public async Task What_cannot_hold_should_be_refused_by_name(string sql, string words) => Assert.Contains(words, await AskAsync(sites.Office, sql));
}
