using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Indexes on expressions together with other features.</summary>
public sealed class TypedIndexSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task An_index_should_follow_writes_of_the_operations_API_and_serve_parameters()
    {
        using var probe = await FilledAsync("contact", "(lower(name)) WHERE n > 0", "USING gin (doc)");
        var records = new[] { new { id = 7, name = "Ann", doc = new { tags = (double[])[1.5] } } };
        await kennel.Node.CallAsync(new { operation = "update", table = "contact", records });
        await kennel.Node.CallAsync(new { operation = "delete", table = "contact", ids = (int[])[8] });
        await AssertIndexedAsync(probe, """SELECT id FROM contact WHERE doc @> '{"tags": [1.50]}'""", "7");
        await AssertIndexedAsync(probe, "SELECT count(*) FROM contact WHERE lower(name) IN ('n7', 'n8', 'n9') AND n > 0", "1");

        await RunAsync(probe, "PREPARE find (text, int) AS SELECT id FROM contact WHERE lower(name) = lower($1) AND n >= $2");
        var rowsRead = await RowsRead.CounterAsync(kennel.Node, "contact");
        Assert.Equal("7", await probe.RowsAsync("EXECUTE find ('ANN', 1)"));
        Assert.Equal("9", await probe.RowsAsync("EXECUTE find ('n9', 2)"));
        Assert.Equal(2, rowsRead());
        Assert.Equal("0", await probe.RowsAsync("EXECUTE find ('n0', 0)"));
    }

    [Fact]
    public async Task A_scan_that_changes_to_an_expression_index_should_lose_no_row()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, """
            CREATE TABLE skewed (id int PRIMARY KEY, name text, kind int, rank int NOT NULL);
            CREATE INDEX ON skewed (lower(name)); CREATE INDEX ON skewed (rank)
            """);
        await RunAsync(probe, "INSERT INTO skewed SELECT i, CASE WHEN i = 2 OR i > 1400 THEN 'A' ELSE 'B' END, i % 10, i FROM generate_series(1, 2000) i");
        foreach (var order in (string[])["id", "rank", "rank, kind"])
        {
            foreach (var test in (string[])["= 'a'", "< 'b'"])
            {
                var query = $"SELECT id FROM skewed WHERE lower(name) {test} AND kind = 2 ORDER BY {order} LIMIT 2";
                Assert.Equal(("2; 1402", "1412; 1422"), (await probe.RowsAsync(query), await probe.RowsAsync($"{query} OFFSET 2")));
            }
        }
    }

    [Fact]
    public async Task An_index_should_outlast_changes_of_its_table()
    {
        using var probe = await FilledAsync("draft", "((draft.n * 2) DESC, lower(name))");
        await RunAsync(probe, "ALTER TABLE draft RENAME n TO rank; UPDATE draft SET rank = 1000 WHERE id = 1");
        await AssertIndexedAsync(probe, "SELECT id FROM draft ORDER BY rank * 2 DESC LIMIT 2", "1; 299");
        await RunAsync(probe, "ALTER TABLE draft ALTER rank TYPE numeric USING -rank");
        await RunAsync(probe, "ALTER TABLE draft RENAME TO final");
        await AssertIndexedAsync(probe, "SELECT id FROM final ORDER BY rank * 2 LIMIT 2", "1; 299");
        await RunAsync(probe, "ALTER TABLE final ADD tags int[] DEFAULT '{1}'; CREATE INDEX typed_tags ON final USING gin (tags)");
        await RunAsync(probe, "UPDATE final SET tags = '{2}' WHERE id > 1");
        await AssertIndexedAsync(probe, "SELECT id FROM final WHERE tags @> '{1}'", "0; 1");
    }

    [Fact]
    public async Task An_index_on_an_enum_of_another_schema_should_follow_an_added_label()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, """
            CREATE SCHEMA queue; CREATE TYPE queue.state AS ENUM ('new', 'active', 'done');
            CREATE TABLE queue.task (id int PRIMARY KEY, state queue.state);
            INSERT INTO queue.task SELECT i, CASE i WHEN 7 THEN 'new' ELSE 'done' END::queue.state FROM generate_series(1, 300) i;
            CREATE INDEX typed_task ON queue.task (state) WHERE state < 'active'::queue.state
            """);
        await RunAsync(probe, "ALTER TYPE queue.state ADD VALUE 'urgent' BEFORE 'new'");
        await RunAsync(probe, "UPDATE queue.task SET state = 'urgent' WHERE id = 9");
        await AssertIndexedAsync(probe, "SELECT id FROM queue.task WHERE state <= 'new' ORDER BY state LIMIT 5", "9; 7");
    }

    [Fact]
    public async Task An_index_should_not_show_rows_or_the_order_of_columns_that_a_role_cannot_read()
    {
        using var admin = await FilledAsync("letter", "(lower(name))", "((id % 2), n DESC)");
        await kennel.Node.CallAsync("""
            {"operation": "add_role", "role": "reader", "permission": {"data": {"tables": {"letter": {
            "read": true, "insert": false, "update": false, "delete": false, "rows": {"read": "id >= 20"},
            "attribute_permissions": [{"attribute_name": "name", "read": true, "insert": false, "update": false}]}}}}}
            """);
        await kennel.Node.CallAsync(new { operation = "add_user", role = "reader", username = "ann", password = SecuredNode.Password, active = true });
        using var ann = await PgProbe.LogInAsync(kennel.Node.Address, "ann");
        await AssertIndexedAsync(ann, "SELECT count(*) FROM letter WHERE lower(name) IN ('n5', 'n25')", "1");
        await AssertIndexedAsync(ann, "SELECT id FROM letter ORDER BY lower(name) LIMIT 2 OFFSET 1", "101; 102");
        Assert.Equal("20; 22", await ann.RowsAsync("SELECT id FROM letter ORDER BY id % 2 LIMIT 2"));
    }

    [Fact]
    public async Task A_row_whose_expression_fails_should_not_be_left_out_silently()
    {
        using var probe = await FilledAsync("ratio", "((1000 / n))");
        Assert.Equal("error 22012; ready I", await probe.AskAsync("SELECT count(*) FROM ratio WHERE 1000 / n = 500"));
        await RunAsync(probe, "UPDATE ratio SET n = 2 WHERE id = 0");
        await AssertIndexedAsync(probe, "SELECT count(*) FROM ratio WHERE 1000 / n = 500", "2");
    }

    [Fact]
    public async Task An_index_that_depends_on_the_time_zone_should_not_be_used()
    {
        using var probe = await FilledAsync("event");
        await RunAsync(probe, "ALTER TABLE event ADD at timestamptz; UPDATE event SET at = '2024-01-01 23:30+00' WHERE id = 1");
        var answer = await probe.AskAsync("CREATE INDEX ON event ((at::date))");
        Assert.Matches("error 42P17|makes no query faster", answer + string.Concat(probe.Notices));
        await RunAsync(probe, "SET timezone = 'Europe/Berlin'");
        Assert.Equal("1", await probe.RowsAsync("SELECT id FROM event WHERE at::date = '2024-01-02'"));
    }

    [Fact]
    public async Task An_index_beyond_the_limits_of_a_table_should_say_what_it_serves()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        var columns = Enumerable.Range(0, 33).Select(number => $"c{number}").ToArray();
        await RunAsync(probe, $"BEGIN; CREATE TABLE many (n int, {string.Join(" int, ", columns)} int)");
        await probe.AskAsync($"CREATE INDEX ON many ({string.Join(", ", columns[..9])})");
        Assert.Contains("its first 8 columns", string.Concat(probe.Notices), StringComparison.Ordinal);
        foreach (var column in columns[1..])
        {
            await probe.AskAsync($"CREATE INDEX ON many (n, {column})");
            Assert.Equal(column == columns[^1], string.Concat(probe.Notices).Contains("its first column:", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Only_an_unknown_operator_class_should_get_a_warning()
    {
        using var probe = await FilledAsync("classes");
        await probe.AskAsync("CREATE INDEX ON classes (name varchar_pattern_ops, n int4_ops); CREATE INDEX ON classes USING gin (doc jsonb_path_ops)");
        Assert.Empty(probe.Notices);
        await probe.AskAsync("CREATE INDEX ON classes (name txet_ops)");
        Assert.Contains("\"txet_ops\" does not exist", string.Concat(probe.Notices), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_total_size_of_a_table_should_include_its_indexes()
    {
        using var probe = await FilledAsync("sized", "(repeat(md5(name), 4))");
        await RunAsync(probe, "INSERT INTO sized SELECT i, i, 'N' || i FROM generate_series(300, 1999) i");
        Assert.Equal("t", await probe.RowsAsync("SELECT pg_relation_size('typed_sized0') > 0 AND pg_indexes_size('sized') > 0 "
            + "AND pg_total_relation_size('sized') > pg_table_size('sized') AND pg_relation_size('sized_pkey') = 0"));
    }

    [Fact]
    public async Task An_index_should_find_its_first_row_without_a_key_after_queries_found_none()
    {
        using var probe = await FilledAsync("unkeyed", "(lower(name))");
        const string Last = "SELECT id FROM unkeyed WHERE lower(name) > 'n' ORDER BY lower(name) DESC LIMIT 1";
        await AssertIndexedAsync(probe, Last, "99");
        await RunAsync(probe, "UPDATE unkeyed SET name = repeat('Z', 5000) WHERE id = 7");
        Assert.Equal("7", await probe.RowsAsync(Last));
    }

    [Fact]
    public async Task A_snapshot_from_before_an_index_should_not_use_it()
    {
        using var probe = await FilledAsync("early");
        using var other = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM early");
        await RunAsync(other, "CREATE INDEX ON early (lower(name))");
        Assert.Equal("1; 10", await probe.RowsAsync("SELECT id FROM early WHERE lower(name) > 'n0' ORDER BY lower(name) LIMIT 2"));
    }

    [Fact]
    public async Task Do_nothing_should_skip_a_duplicate_in_a_unique_index_that_is_being_validated()
    {
        using var probe = await FilledAsync("badge", "(n)");
        var (writes, database) = kennel.Node.Running.Data!.Writes.Begin(DatabaseName.Data, 404);
        var schema = database.Engine.Catalog.Schema;
        var table = schema.Table("badge")!;
        var validating = table.Indexes[1] with { Role = IndexRole.UniqueIndex, Phase = IndexPhase.Validation };
        foreach (var write in PendingSchema.None.With(schema, schema.With(table with { Indexes = [table.Indexes[0], validating] })).Writes) writes.Add(write);
        await kennel.Node.Running.Data.CommitAsync(new Caller(null, SuperUser: true), database, writes, default, TestContext.Current.CancellationToken);

        Assert.Equal("error 23505; ready I", await probe.AskAsync("INSERT INTO badge (id, n) VALUES (1000, 5)"));
        Assert.Equal("INSERT 0 1; ready I", await probe.AskAsync("INSERT INTO badge (id, n) VALUES (1000, 5), (1001, 1001) ON CONFLICT DO NOTHING"));
    }

    private static async Task RunAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error ", StringComparison.Ordinal), $"{sql}: {probe.Complaint}");

    private static async Task AssertIndexedAsync(PgProbe probe, string query, string expected)
    {
        Assert.Equal(expected, await probe.RowsAsync(query));
        Assert.Contains("index typed_", await probe.RowsAsync($"EXPLAIN {query}"), StringComparison.Ordinal);
    }

    private async Task<PgProbe> FilledAsync(string table, params string[] indexes)
    {
        var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, $"CREATE TABLE {table} (id int PRIMARY KEY, n int, name text, doc jsonb)");
        await RunAsync(probe, $"INSERT INTO {table} SELECT i, i, 'N' || i, to_jsonb(i) FROM generate_series(0, 299) i");
        foreach (var (number, index) in indexes.Index()) await RunAsync(probe, $"CREATE INDEX typed_{table}{number} ON {table} {index}");
        return probe;
    }
}
