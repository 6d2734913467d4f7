using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Schema changes of tables that are too large to be indexed or rewritten within a commit, on three nodes.</summary>
[Slow]
public sealed class OnlineSchemaSpecs(Voters voters) : IClassFixture<Voters>
{
    [Fact]
    public async Task A_concurrent_unique_index_should_not_wait_for_a_writer_and_should_refuse_its_duplicate()
    {
        using var probe = await FilledAsync("account", 10_500);
        using var writer = await LogInAsync(voters.Nodes[1].Address);
        Assert.Equal("error 23505; ready I", await probe.AskAsync("CREATE UNIQUE INDEX CONCURRENTLY by_n ON account ((n % 10499))"));
        await SucceedAsync(writer, "BEGIN; INSERT INTO account VALUES (0, 10500)");
        await SucceedAsync(probe, "CREATE UNIQUE INDEX CONCURRENTLY by_n ON account (n)");
        Assert.Equal("t|t", await probe.RowsAsync("SELECT indisunique, indisvalid FROM pg_index WHERE indexrelid = 'by_n'::regclass"));
        Assert.Equal("error 23505; ready I", await writer.AskAsync("COMMIT"));

        await SucceedAsync(probe, "BEGIN; CREATE UNIQUE INDEX ON account (note); COMMIT");
        Assert.Empty(Definition(voters.Nodes[0], "account").Builds);
        Assert.Equal("error 23505; ready I", await writer.AskAsync("INSERT INTO account VALUES (0, 0, 'note 10500')"));
        await AssertEverywhereAsync("account", "SELECT id FROM account WHERE n IN (1, 10500) ORDER BY n", "1; 10500");
    }

    [Fact]
    public async Task The_pid_in_the_progress_view_should_cancel_the_build()
    {
        using PgProbe probe = await LogInAsync(voters.Nodes[0].Address), watcher = await LogInAsync(voters.Nodes[0].Address);
        await SucceedAsync(probe, "CREATE TABLE hashed (id int PRIMARY KEY); INSERT INTO hashed SELECT generate_series(1, 20000)");
        var creation = probe.AskAsync("CREATE INDEX CONCURRENTLY ON hashed (md5(repeat(id::text, 50000)))");
        const string Cancel = "SELECT command, pg_cancel_backend(pid) FROM pg_stat_progress_create_index JOIN pg_database d ON d.oid = datid";
        await Wait.UntilAsync(async () => await watcher.RowsAsync(Cancel) == "CREATE INDEX CONCURRENTLY|t", "the build is cancelled");
        Assert.Equal("error 57014; ready I", await creation);
    }

    [Fact]
    public async Task A_running_build_should_be_shown_and_should_not_serve_queries()
    {
        var node = voters.Nodes[0];
        using var probe = await LogInAsync(node.Address);
        await SucceedAsync(probe, "CREATE TABLE visit (id int PRIMARY KEY, n int) WITH (consistency = 'eventual')");
        await SucceedAsync(probe, "INSERT INTO visit SELECT i, i FROM generate_series(1, 10500) i");
        using var watcher = await LogInAsync(node.Address);
        using SemaphoreSlim held = new(0), freed = new(0);
        var database = node.Databases.Find(DatabaseName.Data)!;
        database.SchemaChanged += Hold;
        var creation = probe.AskAsync("CREATE INDEX by_visit ON visit (n)");
        Assert.True(await held.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken));

        var described = await node.CallAsync(new { operation = "describe_table", table = "visit" });
        var progress = await watcher.RowsAsync("SELECT index_relid::regclass, tuples_done, tuples_total FROM pg_stat_progress_create_index");
        var found = await watcher.RowsAsync("SELECT id FROM visit WHERE n = 77");
        freed.Release();
        Assert.Equal("""[{"index":"n","records_done":0,"records_total":10500}]""", described.GetProperty("index_builds").GetRawText());
        Assert.Equal(("by_visit|0|10500", "77"), (progress, found));
        Assert.Equal("CREATE INDEX; ready I", await creation);
        Assert.True(Definition(node, "visit").Find("n")!.Indexed);

        void Hold(IDatabaseHandle _)
        {
            if (Definition(node, "visit").Builds.IsEmpty) return;
            database.SchemaChanged -= Hold;
            held.Release();
            freed.Wait(Wait.Deadline);
        }
    }

    [Fact]
    public async Task Validating_a_constraint_should_not_wait_for_a_writer()
    {
        using var probe = await FilledAsync("part", 10);
        using var writer = await LogInAsync(voters.Nodes[1].Address);
        await SucceedAsync(probe, "ALTER TABLE part ADD CONSTRAINT low CHECK (n < 10) NOT VALID, ADD CONSTRAINT up FOREIGN KEY (n) REFERENCES part NOT VALID");
        await SucceedAsync(writer, "BEGIN; DELETE FROM part WHERE id = 10");
        Assert.Equal("error 23514; ready I", await probe.AskAsync("ALTER TABLE part VALIDATE CONSTRAINT low"));
        await SucceedAsync(probe, "BEGIN; ALTER TABLE part VALIDATE CONSTRAINT up");
        await SucceedAsync(writer, "COMMIT");
        await SucceedAsync(probe, "ALTER TABLE part VALIDATE CONSTRAINT low; COMMIT");
        Assert.Equal("t; t", await probe.RowsAsync("SELECT convalidated FROM pg_constraint WHERE conname IN ('low', 'up')"));
    }

    [Fact]
    public async Task Adding_and_dropping_columns_should_keep_the_stored_rows()
    {
        using var probe = await FilledAsync("sale", 1100);
        var stored = Definition(voters.Nodes[0], "sale").Id;
        Assert.Equal("error 23514; ready I", await probe.AskAsync("ALTER TABLE sale ADD bad int DEFAULT 1 CHECK (bad > 1)"));
        Assert.Equal("error 23505; ready I", await probe.AskAsync("ALTER TABLE sale ADD bad int DEFAULT 1 UNIQUE"));
        Assert.Equal("error 23502; ready I", await probe.AskAsync("ALTER TABLE sale ADD bad int NOT NULL DEFAULT nullif(1, 1)"));
        await SucceedAsync(probe, """
            BEGIN; ALTER TABLE sale ADD gift boolean NOT NULL DEFAULT false, ADD tax int DEFAULT 3 + 4, DROP note;
            ALTER TABLE sale ALTER tax DROP DEFAULT; CREATE INDEX ON sale (tax);
            UPDATE sale SET tax = tax + 1 WHERE id = 1; UPDATE sale SET tax = NULL WHERE id = 2; UPDATE sale SET n = 0 WHERE id = 3;
            DELETE FROM sale WHERE id = 5; INSERT INTO sale (id) VALUES (0); COMMIT
            """);
        await SucceedAsync(probe, "ALTER TABLE sale RENAME tax TO vat");
        await voters.Nodes[0].CallAsync(new { operation = "insert", table = "sale", records = new[] { new { id = 5 } } });
        Assert.Equal(stored, Definition(voters.Nodes[0], "sale").Id);
        var found = await voters.Nodes[0].CallAsync(new { operation = "search_by_id", table = "sale", ids = (int[])[4], get_attributes = (string[])["*"] });
        Assert.Equal("""[{"id":4,"n":4,"gift":false,"vat":7}]""", found.GetRawText());
        await AssertRowsAsync();

        await SucceedAsync(probe, "ALTER TABLE sale ADD note uuid DEFAULT gen_random_uuid()");
        await SucceedAsync(probe, "ALTER TABLE sale ADD chance float8 DEFAULT random()");
        Assert.Equal("1101|1101", await probe.RowsAsync("SELECT count(DISTINCT note), count(DISTINCT chance) FROM sale"));
        await SucceedAsync(probe, "ALTER TABLE sale DROP note, DROP chance");
        await AssertRowsAsync();

        async Task AssertRowsAsync()
        {
            await AssertEverywhereAsync(
                "sale", "SELECT * FROM sale WHERE id < 6 ORDER BY id", "0|null|f|null; 1|1|f|8; 2|2|f|null; 3|0|f|7; 4|4|f|7; 5|null|f|null");
            await AssertEverywhereAsync("sale", "SELECT (SELECT count(*) FROM sale WHERE vat = 7), sum(vat) FROM sale WHERE NOT gift", "1097|7687");
        }
    }

    [Fact]
    public async Task Renaming_tables_should_keep_their_stored_rows_and_their_constraints()
    {
        (await FilledAsync("item_new", 1200)).Dispose();
        using var probe = await FilledAsync("item", 1100);
        await SucceedAsync(probe, "CREATE UNIQUE INDEX ON item (n); CREATE TABLE line (item int REFERENCES item); INSERT INTO line VALUES (7)");
        await AssertEverywhereAsync("line", "SELECT count(*) FROM item", "1100");
        var stored = voters.Nodes.Select(node => (Definition(node, "item").Id, Definition(node, "item_new").Id)).ToList();
        await SucceedAsync(probe, "BEGIN; ALTER TABLE item RENAME TO gone; ROLLBACK");

        await SucceedAsync(probe, "BEGIN; ALTER TABLE item RENAME TO item_old; ALTER TABLE item_new RENAME TO item");
        Assert.Equal("1200|1100", await probe.RowsAsync("SELECT (SELECT count(*) FROM item), count(*) FROM item_old"));
        await SucceedAsync(probe, "DELETE FROM item WHERE id = 7; UPDATE item_old SET n = -1 WHERE n = 1; COMMIT");

        await AssertEverywhereAsync("item", "SELECT (SELECT count(*) FROM item), id FROM item_old WHERE n = -1", "1199|1");
        Assert.Equal(stored, voters.Nodes.Select(node => (Definition(node, "item_old").Id, Definition(node, "item").Id)));
        Assert.Equal("error 23503; ready I", await probe.AskAsync("DELETE FROM item_old WHERE id = 7"));
        Assert.Equal("error 23505; ready I", await probe.AskAsync("INSERT INTO item_old VALUES (0, 2)"));
        Assert.Equal("error 42P01; ready I", await probe.AskAsync("TABLE item_new"));

        await SucceedAsync(probe, "BEGIN; ALTER TABLE item RENAME TO item_new; CREATE TABLE item (id int); ALTER TABLE item_new ALTER n TYPE text; COMMIT");
        await AssertEverywhereAsync("item", "SELECT (SELECT count(*) FROM item), count(n) FROM item_new", "0|1199");
    }

    [Fact]
    public async Task A_rename_should_warn_if_it_gives_a_role_access_to_other_rows()
    {
        (await FilledAsync("salary", 1)).Dispose();
        using var probe = await FilledAsync("notice", 2);
        const string swap = "ALTER TABLE notice RENAME TO spare; ALTER TABLE salary RENAME TO notice; ALTER TABLE spare RENAME TO salary";
        var read = new { read = true, insert = false, update = false, delete = false, attribute_permissions = Array.Empty<object>() };
        await voters.Nodes[0].CallAsync(new { operation = "add_role", role = "staff", permission = new { data = new { tables = new { notice = read } } } });

        await SucceedAsync(probe, $"BEGIN; {swap}; ROLLBACK");
        Assert.Contains("gives role \"staff\" more access", Assert.Single(probe.Notices), StringComparison.Ordinal);
        await SucceedAsync(probe, "CREATE TABLE notice_new AS TABLE notice; DROP TABLE notice; ALTER TABLE notice_new RENAME TO notice");
        Assert.Empty(probe.Notices);

        var tables = new { notice = read, salary = read };
        await voters.Nodes[0].CallAsync(new { operation = "alter_role", id = "staff", permission = new { data = new { tables } } });
        await SucceedAsync(probe, swap);
        Assert.Empty(probe.Notices);
        Assert.Equal("1", await probe.RowsAsync("SELECT count(*) FROM notice"));
    }

    [Fact]
    public async Task A_transaction_should_mix_writes_with_constraints_that_the_leader_validates_in_slices()
    {
        (await FilledAsync("ticket", 10_500)).Dispose();
        using var probe = await LogInAsync(voters.Nodes[1].Address);
        const string unique = "BEGIN; ALTER TABLE ticket ADD UNIQUE (n) DEFERRABLE INITIALLY DEFERRED";

        Assert.EndsWith("error 23505; ready I", await probe.AskAsync($"{unique}; INSERT INTO ticket VALUES (0, 10500); COMMIT"), StringComparison.Ordinal);
        await SucceedAsync(probe, $"{unique}; INSERT INTO ticket VALUES (0, 0); COMMIT");
        await SucceedAsync(probe, """
            BEGIN; CREATE TABLE venue (id int PRIMARY KEY); INSERT INTO venue VALUES (1);
            ALTER TABLE ticket ADD venue int DEFAULT 1 REFERENCES venue; COMMIT
            """);
        await SucceedAsync(probe, "BEGIN; INSERT INTO venue VALUES (2); ALTER TABLE venue ADD chance float8 DEFAULT random(); COMMIT");

        await AssertEverywhereAsync("ticket", "SELECT count(*) FROM ticket WHERE n >= 0 AND venue = 1", "10501");
    }

    [Fact]
    public async Task A_large_write_should_follow_a_rename_of_its_transaction()
    {
        using var probe = await FilledAsync("bulk", 12_000);
        await SucceedAsync(probe, "BEGIN; ALTER TABLE bulk RENAME TO bulky; UPDATE bulky SET n = 1; COMMIT");
        await SucceedAsync(probe, "ALTER TABLE bulky RENAME TO bulkier");
        await Wait.UntilAsync(() => voters.Nodes.All(node => Definition(node, "bulkier") is { RenamedAt: > 0 }), "all nodes have the rename");
        await AssertEverywhereAsync("bulkier", "SELECT count(*), sum(n) FROM bulkier", "12000|12000");
    }

    [Fact]
    public async Task A_rewrite_should_keep_the_foreign_keys_on_both_sides_of_its_table()
    {
        using var probe = await FilledAsync("team", 20);
        using var writer = await LogInAsync(voters.Nodes[1].Address);
        await SucceedAsync(probe, "CREATE TABLE player (team int REFERENCES team, n int); INSERT INTO player VALUES (1, 1)");
        Assert.Equal("error 23503; ready I", await probe.AskAsync("ALTER TABLE team ALTER id TYPE bigint USING id + 1"));
        Assert.Equal("error 23503; ready I", await probe.AskAsync("ALTER TABLE player ALTER team TYPE bigint USING 0"));

        await SucceedAsync(probe, "BEGIN; ALTER TABLE player ALTER n TYPE text");
        await SucceedAsync(writer, "INSERT INTO team VALUES (21)");
        await SucceedAsync(probe, "ALTER TABLE team ALTER id TYPE bigint; COMMIT");

        Assert.Equal("error 23503; ready I", await writer.AskAsync("DELETE FROM team WHERE id = 1"));
        await AssertEverywhereAsync("team", "SELECT count(*), count(player.n) FROM team LEFT JOIN player ON player.team = team.id", "21|1");
    }

    [Theory]
    [InlineData("stock", "REPEATABLE READ", "SELECT tax FROM stock WHERE id = 1")]
    [InlineData("store", "SERIALIZABLE", "SELECT count(*) FROM store WHERE tax = 7")]
    public async Task A_snapshot_from_before_a_column_should_not_read_null_for_its_default(string table, string level, string query)
    {
        using var probe = await FilledAsync(table, 1100);
        using var reader = await LogInAsync(voters.Nodes[0].Address);
        await SucceedAsync(reader, $"BEGIN ISOLATION LEVEL {level}; SELECT n FROM {table} WHERE id = 1");
        await SucceedAsync(probe, $"ALTER TABLE {table} ADD tax int NOT NULL DEFAULT 7");
        Assert.EndsWith("error 40001; ready E", await reader.AskAsync(query), StringComparison.Ordinal);

        await SucceedAsync(reader, $"ROLLBACK; BEGIN ISOLATION LEVEL {level}");
        Assert.Equal("7700", await reader.RowsAsync($"SELECT sum(tax) FROM {table}"));
    }

    private static TableDefinition Definition(LocalNode node, string table) =>
        node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName(table))!;

    private static async Task SucceedAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error", StringComparison.Ordinal), $"{sql}: {probe.Complaint}");

    private async Task<PgProbe> FilledAsync(string table, int rows)
    {
        var probe = await LogInAsync(voters.Nodes[0].Address);
        await SucceedAsync(probe, $"CREATE TABLE {table} (id int PRIMARY KEY, n int, note text)");
        await SucceedAsync(probe, $"INSERT INTO {table} SELECT i, i, 'note ' || i FROM generate_series(1, {rows}) i");
        return probe;
    }

    private async Task AssertEverywhereAsync(string table, string sql, string rows)
    {
        var declared = Definition(voters.Nodes[0], table).Declaration!.ToText();
        foreach (var node in voters.Nodes)
        {
            await Wait.UntilAsync(() => Definition(node, table) is { Builds: [] } own && own.Declaration!.ToText() == declared, "the indexes are built");
            using var probe = await LogInAsync(node.Address);
            Assert.Equal(rows, await probe.RowsAsync(sql));
        }
    }
}
