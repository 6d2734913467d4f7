using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Npgsql.Replication;
using Xunit;
using static Harper.Tests.Postgres.Sites;
using static Harper.Tests.Postgres.SlotConsumer;

namespace Harper.Tests.Postgres;

public sealed class PublicationSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Theory]
    [InlineData("a", "UPDATE a SET v = 'z' WHERE id = 1; DELETE FROM a WHERE id = 2", "delete 2|null|null; update 1|1|z")]
    [InlineData("b", "UPDATE b SET id = 3 WHERE id = 1", "delete 1|null|null; insert b 3|1|x")]
    [InlineData("c", "ALTER TABLE c REPLICA IDENTITY FULL / UPDATE c SET v = NULL WHERE id = 1", "update 1|1|x to 1|1|null")]
    [InlineData("d", "TRUNCATE d; INSERT INTO d VALUES (5)", "truncate d; insert d 5|null|null")]
    [InlineData("e", "UPDATE e SET u = 3 WHERE id = 2; UPDATE e SET u = 2 WHERE id = 1", "delete 2|null|null; update 1|2|x; insert e 2|3|y")]
    [InlineData("f", "ALTER TABLE f ALTER u TYPE numeric(3, 1) / UPDATE f SET v = '' WHERE id = 1", "update 1|1.0|")]
    [InlineData("g", "DELETE FROM g WHERE id = 1; ALTER TABLE g ALTER v SET NOT NULL; ALTER TABLE g RENAME v TO w", "truncate g; insert g 2|2|y")]
    [InlineData("h", "INSERT INTO h VALUES (3, 3, 'z') / ALTER TABLE h DROP v / DROP TABLE h", "insert h 3|3|z")]
    [InlineData("i", "ALTER TABLE i RENAME TO i2 / INSERT INTO i2 VALUES (3, 3, 'z')", "insert i2 3|3|z")]
    [InlineData("j", "ALTER PUBLICATION j SET TABLE j (id, v) / INSERT INTO j VALUES (3, 3, 'z')", "insert j 3|z")]
    [InlineData("k", "ALTER PUBLICATION k SET (publish = 'insert, update, delete') / TRUNCATE k / INSERT INTO k VALUES (1)", "insert k 1|null|null")]
    [InlineData("l", "ALTER TABLE l DROP CONSTRAINT l_pkey / DELETE FROM l WHERE id = 1", "delete 1|1|x")]
    [InlineData("m", "BEGIN; DELETE FROM m; ROLLBACK / NOTIFY m / UPDATE m SET u = -u WHERE id = 2", "update 2|-2|y")]
    [InlineData("n", "ALTER TABLE n RENAME v TO w / UPDATE n SET u = 7 WHERE id = 1 / ALTER TABLE n RENAME w TO z", "update 1|7|x")]
    [InlineData("o", "DROP PUBLICATION o", "error 42704: publication \"o\" does not exist")]
    [InlineData("p", "DROP PUBLICATION p / COMMENT ON TABLE p IS '' / CREATE PUBLICATION p FOR TABLE p / TRUNCATE p", "truncate p")]
    [InlineData("q", "ALTER PUBLICATION q DROP TABLE q; DELETE FROM q; ALTER PUBLICATION q OWNER TO admin / ALTER PUBLICATION q ADD TABLE q / TRUNCATE q",
        "truncate q")]
    public async Task A_slot_should_send_each_change_under_the_schema_of_its_time(string name, string transactions, string first)
    {
        await PublishAsync(name);
        await RunAsync(_node, transactions.Split(" / "));
        Assert.Equal(first, await PeekAsync(_node.Address, name));
    }

    [Theory]
    [InlineData("renamed", "ALTER PUBLICATION renamed RENAME TO former / DELETE FROM renamed / ALTER PUBLICATION former RENAME TO renamed")]
    [InlineData("dropped", "DROP PUBLICATION dropped / DELETE FROM dropped / CREATE PUBLICATION dropped FOR TABLE dropped")]
    [InlineData("emptied", "DROP PUBLICATION emptied / TRUNCATE emptied / CREATE PUBLICATION emptied FOR TABLE emptied")]
    public async Task A_slot_should_fail_at_a_change_for_which_its_publication_did_not_exist(string name, string transactions)
    {
        await PublishAsync(name);
        await RunAsync(_node, [.. transactions.Split(" / "), $"INSERT INTO {name} VALUES (4)"]);
        Assert.StartsWith($"error 42704: publication \"{name}\" did not exist", await PeekAsync(_node.Address, name));
    }

    [Theory]
    [InlineData("r", "INSERT INTO r VALUES (3); ALTER PUBLICATION r DROP TABLE r")]
    [InlineData("s", "TRUNCATE s; DROP PUBLICATION s; CREATE PUBLICATION s")]
    [InlineData("u", "TRUNCATE u; ALTER PUBLICATION u SET (publish = 'insert, update, delete')")]
    public async Task A_transaction_should_not_remove_its_own_changes_from_a_publication(string name, string transaction)
    {
        await PublishAsync(name);
        Assert.Contains("commit first", await AskAsync(_node, transaction));
    }

    [Fact]
    public async Task A_slot_should_have_one_consumer_and_resume_after_what_it_has_confirmed()
    {
        await PublishAsync("resumed");
        await RunAsync(_node, "DELETE FROM resumed WHERE id = 1", "DELETE FROM resumed");
        await using (var consumer = new SlotConsumer(_node.Address, "resumed"))
        {
            Assert.Equal("delete 1|null|null", await consumer.NextAsync());
            await consumer.ConfirmAsync();
            const string Status = "SELECT active, confirmed_flush_lsn, lag_seconds > 0 FROM pg_replication_slots WHERE slot_name = 'resumed'";
            await ExpectAsync(_node, Status, $"t|{new Lsn((ulong)consumer.End!.Value)}|t");
            Assert.StartsWith("error 55006", await PeekAsync(_node.Address, "resumed"));
        }

        await ExpectAsync(_node, "SELECT active FROM pg_replication_slots WHERE slot_name = 'resumed'", "f");
        Assert.Equal("delete 2|null|null", await PeekAsync(_node.Address, "resumed"));
        await ExpectAsync(_node, "SELECT active FROM pg_replication_slots WHERE slot_name = 'resumed'", "f");
        await RunAsync(_node, "SELECT pg_replication_slot_advance('resumed', pg_current_wal_lsn())", "TRUNCATE resumed");
        Assert.Equal("truncate resumed", await PeekAsync(_node.Address, "resumed"));
        await RunAsync(_node, Create("kept"), "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'resumed'");
        await ExpectAsync(_node, "SELECT slot_name FROM pg_replication_slots WHERE slot_name IN ('kept', 'resumed')", "kept");
    }

    [Fact]
    public async Task An_exported_snapshot_should_end_where_its_slot_begins()
    {
        await PublishAsync("exported");
        await using (var consumer = new SlotConsumer(_node.Address, "exported"))
        {
            await consumer.Connection.Open();
            Assert.Equal("data", (await consumer.Connection.IdentifySystem()).DbName);
            var slot = await consumer.Connection.CreatePgOutputReplicationSlot("passing", temporarySlot: true, LogicalSlotSnapshotInitMode.Export);
            using var probe = await PgProbe.LogInAsync(_node.Address);
            await RunAsync(probe, "DELETE FROM exported", "BEGIN ISOLATION LEVEL REPEATABLE READ", $"SET TRANSACTION SNAPSHOT '{slot.SnapshotName}'");
            Assert.Equal("2", await probe.RowsAsync("SELECT count(*) FROM exported"));
            Assert.Equal("x", await probe.RowsAsync("SELECT v FROM exported WHERE id = 1"));
        }

        await ExpectAsync(_node, "SELECT count(*) FROM pg_replication_slots WHERE temporary", "0");
    }

    [Fact]
    public async Task A_consumer_should_need_its_own_right_and_bypass_no_permission_or_policy()
    {
        await PublishAsync("open");
        await PublishAsync("closed");
        await RunAsync(_node, "DELETE FROM open WHERE id = 1", "DELETE FROM closed");
        var data = new { tables = new { open = new { read = true, insert = false, update = false, delete = false, attribute_permissions = (int[])[] } } };
        foreach (var (role, replication) in new[] { ("reader", false), ("feed", true) })
        {
            await _node.CallAsync(new { operation = "add_role", role, permission = new { data, replication } });
            await _node.CallAsync(new { operation = "add_user", role, username = role, password = SecuredNode.Password, active = true });
        }

        using var reader = await PgProbe.LogInAsync(_node.Address, "reader");
        foreach (var sql in (string[])[Create("own"), "SELECT pg_drop_replication_slot('open')", "DROP PUBLICATION open"])
            Assert.Contains("error 42501", await reader.AskAsync(sql));
        Assert.StartsWith("error 42501", await PeekAsync(_node.Address, "open", "reader"));
        Assert.StartsWith("error 42501", await PeekAsync(_node.Address, "closed", "feed"));

        await using var consumer = new SlotConsumer(_node.Address, "open", "feed");
        Assert.Equal("delete 1|null|null", await consumer.NextAsync());
        await RunAsync(_node, "ALTER TABLE open ENABLE ROW LEVEL SECURITY", "INSERT INTO open VALUES (9)");
        Assert.Contains("would bypass row-level security", await consumer.NextAsync());
    }

    [Theory]
    [InlineData("CREATE PUBLICATION x FOR TABLE dog", "0A000")]
    [InlineData("""CREATE TABLE sharded (id int PRIMARY KEY) WITH (residency = '{"replicateTo": 1}'); CREATE PUBLICATION x FOR TABLE sharded""", "0A000")]
    [InlineData("CREATE PUBLICATION x FOR TABLE nothing", "42P01")]
    [InlineData("CREATE PUBLICATION x FOR TABLE t WHERE (id > 1)", "0A000")]
    [InlineData("CREATE PUBLICATION x FOR TABLE t (v)", "42P10")]
    [InlineData("CREATE PUBLICATION x FOR TABLE t (id, v); ALTER TABLE t DROP v", "2BP01")]
    [InlineData("CREATE PUBLICATION x WITH (publish = 'all')", "42601")]
    [InlineData("CREATE PUBLICATION x FOR TABLE t WITH (publish = 'insert, update')", "0A000")]
    [InlineData("CREATE PUBLICATION x; ALTER PUBLICATION x SET (publish = 'insert, delete, truncate')", "0A000")]
    [InlineData("CREATE PUBLICATION x; CREATE PUBLICATION x", "42710")]
    [InlineData("CREATE PUBLICATION x; ALTER PUBLICATION x DROP TABLE t", "42704")]
    [InlineData("CREATE PUBLICATION x FOR ALL TABLES; ALTER PUBLICATION x ADD TABLE t", "55000")]
    [InlineData("CREATE PUBLICATION x FOR TABLE t; CREATE TABLE t2 (t int REFERENCES t); INSERT INTO t VALUES (1); ALTER TABLE t DROP v", "0A000")]
    [InlineData("SELECT pg_create_logical_replication_slot('x', 'wal2json')", "0A000")]
    [InlineData("SELECT pg_create_logical_replication_slot('X y', 'pgoutput')", "42602")]
    [InlineData("SELECT pg_create_logical_replication_slot(name, 'pgoutput', own) FROM (VALUES ('twice', false), ('twice', true)) v (name, own)", "42710")]
    [InlineData("SELECT pg_drop_replication_slot('nothing')", "42704")]
    public async Task What_cannot_work_should_be_refused(string sql, string state)
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await RunAsync(probe, "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY, v text)");
        Assert.EndsWith($"error {state}; ready I", await probe.AskAsync(sql));
    }

    [Fact]
    public async Task A_later_table_that_cannot_be_published_should_raise_a_warning()
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await RunAsync(probe, "BEGIN; CREATE SCHEMA depot; CREATE PUBLICATION depot FOR TABLES IN SCHEMA depot");
        await RunAsync(probe, "CREATE TABLE depot.whole (id int PRIMARY KEY)");
        await RunAsync(probe, """CREATE TABLE depot.sharded (id int PRIMARY KEY) WITH (residency = '{"replicateTo": 1}')""");
        Assert.Contains("sharded\" is not published", Assert.Single(probe.Notices));
    }

    [Fact]
    public async Task Dropping_a_database_should_drop_its_slots_and_publications()
    {
        for (var round = 0; round < 2; round++)
        {
            await RunAsync(_node, "DROP DATABASE IF EXISTS again", "CREATE DATABASE again");
            using var probe = await PgProbe.LogInToAsync(_node.Address, "again");
            await RunAsync(probe, "CREATE PUBLICATION again FOR ALL TABLES", Create("again"));
        }
    }

    private Task PublishAsync(string name) => RunAsync(
        _node, $"CREATE TABLE {name} (id int PRIMARY KEY, u int UNIQUE, v text)", $"INSERT INTO {name} VALUES (1, 1, 'x'), (2, 2, 'y')",
        $"CREATE PUBLICATION {name} FOR TABLE {name}", Create(name));
}
