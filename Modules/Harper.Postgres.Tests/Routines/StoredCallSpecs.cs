using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class StoredCallSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Limit = "100000 steps";

    private const string Spin = """
        CREATE OR REPLACE FUNCTION spin(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
        BEGIN
          WHILE n = -1 LOOP END LOOP;
          WHILE n = -2 LOOP n := n + 0 * length(md5(repeat(n::text, 100000))); END LOOP;
          RETURN n;
        EXCEPTION WHEN query_canceled THEN RETURN 0;
        END $$
        """;

    [Theory]
    [InlineData("checked", "ALTER TABLE checked ADD CHECK (spin(n) < 9)")]
    [InlineData("indexed", "CREATE INDEX ON indexed (spin(n))")]
    [InlineData("partial", "CREATE INDEX CONCURRENTLY ON partial (id) WHERE spin(n) > 0")]
    [InlineData("derived", "ALTER TABLE derived ADD g int GENERATED ALWAYS AS (spin(n)) STORED")]
    public async Task An_endless_function_should_fail_the_request_that_brings_its_row(string table, string definition)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, $"{Spin}; CREATE TABLE {table} (id int PRIMARY KEY, n int DEFAULT -1); INSERT INTO {table} VALUES (1, -1)");

        // A rewrite computes the new column in a query of the session, which has no budget of steps.
        if (table == "derived") await FailAsync(probe, $"BEGIN; SET LOCAL statement_timeout = 200; {definition}", "57014", "timeout");
        else await FailAsync(probe, definition, "57014", Limit);
        await RunAsync(probe, $"UPDATE {table} SET n = 1");
        await RunAsync(probe, definition);

        // Before COMMIT, a statement has not reached the writer.
        await FailAsync(probe, $"BEGIN; INSERT INTO {table} VALUES (2, -1)", "57014", Limit);
        await FailAsync(probe, $"BEGIN; UPDATE {table} SET n = -1", "57014", Limit);
        await FailAsync(probe, $"BEGIN; SET LOCAL statement_timeout = 50; UPDATE {table} SET n = -2", "57014", "timeout");

        // The writer would skip the first record, whose key exists. Only the writer knows the default of the second.
        foreach (var record in new object[] { new { id = 1, n = -1 }, new { id = 2 } })
        {
            var (status, body) = await kennel.Node.RunAsync(new { operation = "insert", table, records = new[] { record } });
            Assert.True(status == 400 && body.ToString().Contains(Limit), $"{status} {body}");
        }

        await kennel.Node.CallAsync(new { operation = "insert", table, records = new[] { new { id = 3, n = 3 } } });
        Assert.Equal("1; 3", await probe.RowsAsync($"SELECT id FROM {table} WHERE spin(n) > 0 ORDER BY id"));
    }

    [Fact]
    public async Task An_index_that_replaces_one_of_the_same_name_should_check_the_existing_rows()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, $"{Spin}; CREATE TABLE again (id int PRIMARY KEY, n int); INSERT INTO again VALUES (1, -1)");
        await RunAsync(probe, "CREATE INDEX same ON again (spin(id))");
        await FailAsync(probe, "BEGIN; DROP INDEX same; CREATE INDEX same ON again (spin(n)); COMMIT", "57014", Limit);
    }

    [Fact]
    public void A_pause_of_the_process_should_not_use_up_a_budget_but_slow_steps_should()
    {
        var budget = CallBudget.OfValue();
        foreach (var now in (long[])[0, 60_000, 60_900]) budget.Step(now);
        Assert.Throws<OperationError>(() => budget.Step(61_800));
    }

    [Fact]
    public async Task A_change_of_columns_should_not_change_the_meaning_of_an_unquoted_body()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, "CREATE TABLE box (a int, b int); CREATE FUNCTION sized(wanted int) RETURNS int RETURN (SELECT a FROM box WHERE a = wanted)");
        foreach (var change in (string[])["RENAME a TO c", "RENAME b TO wanted", "ADD wanted int", "ALTER a TYPE bigint"])
            await FailAsync(probe, $"ALTER TABLE box {change}", "0A000", "function");
    }

    [Theory]
    [InlineData("star", "SELECT count(*) FROM (SELECT DISTINCT * FROM star) x", true)]
    [InlineData("dotted", "SELECT count(*) FROM (SELECT DISTINCT dotted.* FROM dotted) x", true)]
    [InlineData("product", "SELECT count(*) * 2 FROM product", false)]
    public async Task A_new_column_should_not_widen_a_star_in_an_unquoted_body(string table, string query, bool isRefused)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, $"CREATE TABLE {table} (a int); CREATE FUNCTION of_{table}() RETURNS bigint RETURN ({query})");
        if (isRefused) await FailAsync(probe, $"ALTER TABLE {table} ADD b int", "0A000", "function");
        else await RunAsync(probe, $"ALTER TABLE {table} ADD b int");
    }

    [Fact]
    public async Task A_change_of_columns_should_not_break_a_view_of_a_function_that_returns_the_row_type()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await RunAsync(probe, """
            CREATE TABLE part (a int, b int); INSERT INTO part VALUES (1, 2);
            CREATE FUNCTION parts() RETURNS SETOF part LANGUAGE sql AS 'TABLE part';
            CREATE VIEW all_columns AS SELECT * FROM parts(); CREATE VIEW one_column AS SELECT b FROM parts()
            """);
        await FailAsync(probe, "ALTER TABLE part ADD c int", "0A000", "all_columns");
        await RunAsync(probe, "DROP VIEW all_columns; ALTER TABLE part ADD c int");
        foreach (var change in (string[])["DROP b", "RENAME b TO d", "ALTER b TYPE text"])
            await FailAsync(probe, $"ALTER TABLE part {change}", "0A000", "one_column");
        Assert.Equal("2", await probe.RowsAsync("TABLE one_column"));
    }

    private static async Task RunAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error "), $"{sql}: {probe.Complaint}");

    private static async Task FailAsync(PgProbe probe, string sql, string state, string words)
    {
        var answer = await probe.AskAsync(sql);
        Assert.True(answer.Contains($"error {state}") && probe.Complaint.Contains(words), $"{sql}: {answer} {probe.Complaint}");
        await probe.AskAsync("ROLLBACK");
    }
}
