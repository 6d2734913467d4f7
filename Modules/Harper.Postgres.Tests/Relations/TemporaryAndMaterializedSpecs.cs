using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow, StartsProcesses]
public sealed class TemporaryAndMaterializedSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly string _host = kennel.Node.Address;

    [Fact]
    public async Task Temporary_tables_should_behave_as_in_PostgreSQL() => await ScriptComparison.AssertSameAsync(
        await DatabasePair.CreateAsync(kennel, "scratch"), "Relations/temporary.sql", isExtended: true, kennel.Node);

    [Fact]
    public async Task A_temporary_table_should_be_private_and_leave_nothing_in_the_log()
    {
        const string Count = "SELECT count(*) FROM shared";
        using PgProbe owner = await LogInAsync(_host), other = await LogInAsync(_host);
        await owner.AskAsync("CREATE TABLE shared (id int PRIMARY KEY); INSERT INTO shared VALUES (1)");
        var engine = kennel.Node.Databases.Find(DatabaseName.Data)!.Engine;
        var head = engine.Positions.Head;
        var permanent = await owner.AskInStepsAsync(Count);
        await owner.AskAsync("CREATE TEMP TABLE shared (id serial PRIMARY KEY, secret text)");
        var copied = await owner.SendAsync(Message('Q', "COPY shared (secret) FROM STDIN"), Message('d', "a\nb\n"u8.ToArray()), Message('c'));
        Assert.Equal("COPY 2; ready I", copied);
        Assert.Contains("0000000000000002", await owner.AskInStepsAsync(Count));
        Assert.Equal(permanent, await other.AskInStepsAsync(Count));
        Assert.Equal("1", await owner.RowsAsync("SELECT count(*) FROM pg_attribute WHERE attname = 'secret'"));
        Assert.Equal("0", await other.RowsAsync("SELECT count(*) FROM pg_attribute WHERE attname = 'secret'"));
        Assert.Equal("error 42P01; ready I", await other.AskAsync("TABLE pg_temp_1.shared"));
        Assert.DoesNotContain("pg_temp", (await kennel.Node.CallAsync(new { operation = "describe_all" })).ToString());
        Assert.Equal("error 0A000; ready I", await owner.AskAsync("CREATE VIEW lasting AS TABLE shared"));
        Assert.Equal("error 0A000; ready I", await owner.AskAsync("CREATE TABLE lasting (LIKE shared INCLUDING ALL)"));
        Assert.Equal(head, engine.Positions.Head);
        Assert.Equal(
            "DELETE 1; UPDATE 1; ready I", await owner.AskAsync("DELETE FROM shared WHERE id = 1; UPDATE dog SET age = 9 WHERE id IN (SELECT id FROM shared)"));
    }

    [Fact]
    public async Task A_reader_should_have_temporary_tables_and_gain_no_privilege_by_them()
    {
        using var admin = await LogInAsync(_host);
        await admin.AskAsync("CREATE TABLE open (id serial); INSERT INTO open DEFAULT VALUES; CREATE TABLE closed (id serial)");
        await admin.AskAsync("CREATE MATERIALIZED VIEW summary AS SELECT count(*) FROM closed");
        var open = new { read = true, insert = false, update = false, delete = false, attribute_permissions = Array.Empty<object>() };
        await kennel.Node.CallAsync(new { operation = "add_role", role = "reader", permission = new { data = new { tables = new { open, summary = open } } } });
        await kennel.Node.CallAsync(new { operation = "add_user", role = "reader", username = "sue", password = SecuredNode.Password, active = true });
        using var sue = await LogInAsync(_host, "sue");
        Assert.Equal("SELECT 1; ALTER TABLE; ready I", await sue.AskAsync("CREATE TEMP TABLE own AS TABLE open; ALTER TABLE own ADD n serial"));
        Assert.Equal("0|2", await sue.RowsAsync("INSERT INTO own TABLE summary RETURNING *"));
        string[] denied =
        [
            "CREATE TEMP TABLE x AS TABLE closed", "CREATE TEMP TABLE x (LIKE closed)", "CREATE TEMP TABLE x (LIKE open INCLUDING DEFAULTS)",
            "CREATE TEMP VIEW x AS TABLE open", "ALTER TABLE own SET SCHEMA public", "DROP TABLE own, open", "REFRESH MATERIALIZED VIEW summary",
        ];
        foreach (var sql in denied) Assert.Equal($"{sql}: error 42501; ready I", $"{sql}: {await sue.AskAsync(sql)}");
        Assert.Equal("DROP TABLE; ready I", await sue.AskAsync("DROP TABLE own"));
    }

    [Fact]
    public async Task Materialized_views_should_behave_as_in_PostgreSQL_and_survive_a_dump_to_it_and_back()
    {
        var (pair, copy) = (await DatabasePair.CreateAsync(kennel, "materialized"), await DatabasePair.CreateAsync(kennel, "restored"));
        await ScriptComparison.AssertSameAsync(pair, "Relations/materialized.sql", isExtended: true, kennel.Node);
        string[] report =
        [
            "psql", "-X", @"-c\dm *.*", @"-c\d report.sums", "-cTABLE report.sums ORDER BY 1", "-cTABLE best",
            "-cSELECT count(*) FROM pg_matviews WHERE ispopulated", "-cTABLE above_key", "-cTABLE stored_by_key",
        ];
        var expected = await pair.RunAsync(pair.Real, report);
        using var folder = new TemporaryFolder();
        var direct = await DatabasePair.CreateAsync(kennel, "restored_directly");
        var routes = new[] { (pair, pair.Ours, copy, copy.Real), (copy, copy.Real, copy, copy.Ours), (pair, pair.Ours, direct, direct.Ours) };
        foreach (var (from, source, to, target) in routes)
        {
            Assert.Equal("", await from.RunAsync(source, "pg_dump", "--file", folder.Below("dump.sql")));
            var said = await to.LoadAsync(target, folder.Below("dump.sql"), "--quiet");
            Assert.False(said.Contains("ERROR", StringComparison.Ordinal), said);
            DatabasePair.AssertSame(expected, await to.RunAsync(target, report));
        }
    }

    [Fact]
    public async Task A_refresh_should_run_with_the_rights_of_the_creator()
    {
        await kennel.Node.CallAsync("""{"operation": "add_role", "role": "builder", "permission": {"structure_user": ["data"]}}""");
        foreach (var username in (string[])["bob", "eve"])
            await kennel.Node.CallAsync(new { operation = "add_user", role = "builder", username, password = SecuredNode.Password, active = true });
        using PgProbe admin = await LogInAsync(_host), bob = await LogInAsync(_host, "bob"), eve = await LogInAsync(_host, "eve");
        Assert.DoesNotContain("error", await bob.AskAsync("""
            CREATE FUNCTION peek() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM system.hdb_user); END';
            CREATE MATERIALIZED VIEW peeked AS SELECT peek() WITH NO DATA;
            CREATE MATERIALIZED VIEW author AS SELECT current_user::text WITH NO DATA
            """));
        Assert.Equal("error 42501; ready I", await admin.AskAsync("REFRESH MATERIALIZED VIEW peeked"));
        Assert.Equal("error 42501; ready I", await eve.AskAsync("REFRESH MATERIALIZED VIEW author"));
        Assert.Contains("bob|admin", await admin.AskAsync("REFRESH MATERIALIZED VIEW author; SELECT *, current_user FROM author"));

        Assert.Equal("error 42501; ready I", await bob.AskAsync("ALTER MATERIALIZED VIEW peeked OWNER TO admin"));
        Assert.DoesNotContain("error", await admin.AskAsync("ALTER MATERIALIZED VIEW author OWNER TO eve; ALTER TABLE author OWNER TO nobody"));
        Assert.Equal("eve", await admin.RowsAsync("SELECT pg_get_userbyid(relowner) FROM pg_class WHERE relname = 'author'"));
        Assert.Equal("error 42501; ready I", await bob.AskAsync("REFRESH MATERIALIZED VIEW author"));
        Assert.Contains("eve|admin", await admin.AskAsync("REFRESH MATERIALIZED VIEW author; SELECT *, current_user FROM author"));
    }

    [Fact]
    public async Task No_operation_should_read_an_unpopulated_view()
    {
        using var admin = await LogInAsync(_host);
        foreach (var sql in (string[])["CREATE MATERIALIZED VIEW later AS SELECT 1 n WITH NO DATA", "CREATE UNIQUE INDEX ON later (n)", "ANALYZE"])
            Assert.DoesNotContain("error", await admin.AskAsync(sql));
        object[] reads =
        [
            new { operation = "sql", sql = "SELECT count(*) FROM data.later" },
            new { operation = "search_by_value", table = "later", search_attribute = "n", search_value = 1, get_attributes = (string[])["*"] },
        ];
        foreach (var read in reads) Assert.Contains("has not been populated", (await kennel.Node.RunAsync(read)).Body.ToString());
        await kennel.Node.CallAsync(new { operation = "describe_all" });
        await admin.AskAsync("REFRESH MATERIALIZED VIEW later");
        foreach (var read in reads) Assert.Equal(1, (await kennel.Node.CallAsync(read)).GetArrayLength());
    }

    [Fact]
    public async Task No_operation_should_write_a_materialized_view()
    {
        using var admin = await LogInAsync(_host);
        await admin.AskAsync("CREATE MATERIALIZED VIEW breeds AS TABLE breed");
        object[] writes =
        [
            new { operation = "insert", table = "breeds", records = new[] { new { id = 9 } } },
            new { operation = "sql", sql = "UPDATE data.breeds SET name = 'x'" },
            new { operation = "sql", sql = "DELETE FROM data.breeds" },
        ];
        foreach (var write in writes) Assert.Contains("is a materialized view", (await kennel.Node.RunAsync(write)).Body.ToString());
        Assert.Equal(400, (await kennel.Node.RunAsync(new { operation = "drop_table", table = "breeds" })).Status);
        Assert.Equal(3, (await kennel.Node.CallAsync(new { operation = "sql", sql = "SELECT name FROM data.breeds" })).GetArrayLength());
    }
}
