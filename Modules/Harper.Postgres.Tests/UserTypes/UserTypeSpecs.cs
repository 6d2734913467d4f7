using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Npgsql;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Compares composite types, domains and unusual values with PostgreSQL, and reads and writes them through other clients.</summary>
[Slow]
[StartsProcesses]
public sealed partial class UserTypeSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData("composites", @"\d rich")]
    [InlineData("values", @"\d clock")]
    [InlineData("domains", @"\dD code")]
    public async Task A_script_and_its_dump_should_give_the_same_as_in_PostgreSQL(string name, string describe)
    {
        var pair = await CompareAsync(name);
        DatabasePair.AssertSame(await pair.RunAsync(pair.Real, "psql", "-Xc", describe), await pair.RunAsync(pair.Ours, "psql", "-Xc", describe));

        // PostgreSQL's dump goes into the node, and the node's dump of that goes back.
        var (copy, direct) = (await DatabasePair.CreateAsync(kennel, name + "_copy"), await DatabasePair.CreateAsync(kennel, name + "_direct"));
        await CopyAsync(pair, pair.Real, copy, copy.Ours);
        await CopyAsync(copy, copy.Ours, copy, copy.Real);
        await CopyAsync(pair, pair.Ours, direct, direct.Real);
        DatabasePair.AssertSame(await DumpAsync(pair), await DumpAsync(copy));
        DatabasePair.AssertSame(await DumpAsync(pair), await DumpAsync(direct));
    }

    [Theory]
    [InlineData("dependencies")]
    [InlineData("zeros")]
    public async Task Each_statement_should_give_the_same_as_in_PostgreSQL(string name) => await CompareAsync(name);

    [Fact]
    public async Task Npgsql_should_load_the_types_and_exchange_their_binary_values()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE DOMAIN zip AS int CHECK (VALUE > 0); CREATE TYPE address AS (street text, zip zip)");
        var builder = new NpgsqlDataSourceBuilder(
            $"Host={kennel.Node.Address};Database=data;Username=admin;Password={SecuredNode.Password};Timeout=60;Gss Encryption Mode=Disable");
        builder.MapComposite<Address>("address");
        await using var source = builder.Build();
        Assert.Equal([new("Elm", 1), new(null, 2)], await EchoAsync([new("Elm", 1), new(null, 2)]));
        Assert.Equal("23514", (await Assert.ThrowsAsync<PostgresException>(() => EchoAsync([new("Elm", 0)]))).SqlState);

        await using var echo = source.CreateCommand("SELECT concat_ws(' ', $1, $2, $3)");
        object[] values = [new[,] { { 1, 2 }, { 3, 4 } }, double.NaN];
        foreach (var value in values) echo.Parameters.Add(new NpgsqlParameter { Value = value });
        echo.Parameters.Add(new NpgsqlParameter { Value = DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(2)), DataTypeName = "timetz" });
        Assert.Equal("{{1,2},{3,4}} NaN 02:00:00+02", await echo.ExecuteScalarAsync(TestContext.Current.CancellationToken));

        async Task<Address[]> EchoAsync(Address[] addresses)
        {
            await using var command = source.CreateCommand("SELECT array_agg(a ORDER BY zip) FROM unnest($1) a");
            command.Parameters.Add(new NpgsqlParameter { Value = addresses });
            return (Address[])(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!;
        }
    }

    [Theory]
    [InlineData("cluster")]
    [InlineData("eventual")]
    public async Task An_operation_should_obey_domains_and_the_types_of_fields(string name)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"""
            CREATE DOMAIN {name}_n AS int NOT NULL DEFAULT 5 CHECK (VALUE > 0); CREATE TYPE {name}_p AS (n {name}_n, price numeric, day date);
            CREATE TABLE {name} (id int PRIMARY KEY, n {name}_n, p {name}_p, ps {name}_p[]) WITH (consistency = '{name}')
            """);
        Assert.Equal(200, await WriteAsync("insert", """ "p": {"price": 1.50, "n": 1} """));
        string[] invalid =
        [
            """ "n": 0 """, """ "n": null """, """ "p": {"n": 0} """, """ "p": {} """, """ "p": "(1,,)" """, """ "p": {"n": 1, "other": 1} """,
            """ "p": {"n": "x"} """, """ "p": {"n": 1, "day": "x"} """, """ "ps": [{"n": 1}, {"n": 0}] """, """ "n": {"__op__": "add", "value": -9} """,
        ];
        foreach (var values in invalid) Assert.True(await WriteAsync("update", values) is 400 or 409, values);
        Assert.Equal("1|5|(1,1.50,)|null", await probe.RowsAsync($"TABLE {name}"));
        var rows = await kennel.Node.CallAsync(new { operation = "sql", sql = $"SELECT p FROM data.{name}" });
        Assert.Equal("""[{"p":{"n":1,"price":"1.50","day":null}}]""", rows.GetRawText());

        async Task<int> WriteAsync(string operation, string values) =>
            (await kennel.Node.RunAsync($$"""{"operation": "{{operation}}", "table": "{{name}}", "records": [{"id": 1, {{values}} }]}""")).Status;
    }

    [Fact]
    public async Task A_row_type_should_show_a_role_only_the_tables_and_columns_that_it_may_know()
    {
        using var admin = await PgProbe.LogInAsync(kennel.Node.Address);
        await admin.AskAsync("CREATE TABLE staff (id int PRIMARY KEY, name text, salary int); CREATE TABLE hidden (id int)");
        await kennel.Node.CallAsync("""
            {"operation": "add_role", "role": "clerk", "permission": {"data": {"tables": {"staff": {"read": true, "insert": false, "update": false,
            "delete": false, "attribute_permissions": [{"attribute_name": "name", "read": true, "insert": false, "update": false}]}}}}}
            """);
        await kennel.Node.CallAsync(new { operation = "add_user", role = "clerk", username = "sue", password = SecuredNode.Password, active = true });
        using var clerk = await PgProbe.LogInAsync(kennel.Node.Address, "sue");
        Assert.StartsWith("id:23,name:25;", await clerk.AskAsync("SELECT (NULL::staff).*"));
        Assert.Equal("staff", await clerk.RowsAsync("SELECT typname FROM pg_type WHERE typname IN ('staff', 'hidden')"));
        Assert.Equal("error 42704; ready I", await clerk.AskAsync("SELECT NULL::hidden"));
        Assert.Equal("error 42501; ready I", await clerk.AskAsync("CREATE TEMP TABLE own (s staff)"));
        Assert.Equal("error 42501; ready I", await clerk.AskAsync("CREATE DOMAIN own AS int"));
    }

    [Theory]
    [InlineData("r a")]
    [InlineData("ARRAY[r] a")]
    [InlineData("r a, r b")]
    public async Task A_loop_should_not_grow_a_row_type_without_limit(string fields)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        var loop = $"FOR i IN 1..1000 LOOP SELECT {fields} INTO r WHERE false; END LOOP";
        Assert.Equal("error 54000; ready I", await probe.AskAsync($"DO 'DECLARE r record; BEGIN SELECT 1 a INTO r; {loop}; END'"));
        Assert.Contains("a row type", probe.Complaint);
    }

    private async Task<DatabasePair> CompareAsync(string name)
    {
        var pair = await DatabasePair.CreateAsync(kennel, name);
        using PgProbe real = await PgProbe.LogInToAsync(pair.Real, name), ours = await PgProbe.LogInToAsync(pair.Ours, name);
        var path = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "UserTypes", name + ".sql");
        List<string> differences = [];
        foreach (var sql in File.ReadLines(path).Where(line => !line.StartsWith("--", StringComparison.Ordinal)))
        {
            var expected = sql[0] == '!' ? "error 0A000; ready I" : await AskAsync(real, sql);
            var actual = await AskAsync(ours, sql.TrimStart('!'));
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual}\n  {ours.Complaint}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        return pair;
    }

    private static async Task<string> AskAsync(PgProbe probe, string sql)
    {
        var answer = await probe.AskAsync(sql);
        if (answer.EndsWith("ready E", StringComparison.Ordinal)) await probe.AskAsync("ROLLBACK");
        return UserOid().Replace(answer, ":user");
    }

    private static async Task CopyAsync(DatabasePair from, string source, DatabasePair to, string target)
    {
        using var folder = new TemporaryFolder();
        Assert.Equal("", await from.RunAsync(source, "pg_dump", "--file", folder.Below("dump.sql")));
        var output = await to.LoadAsync(target, folder.Below("dump.sql"), "--quiet");
        Assert.False(output.Contains("ERROR", StringComparison.Ordinal), output);
    }

    /// <summary>The lines are sorted, since rows have no order. Comments and the random key of the dump are left out.</summary>
    private static async Task<string> DumpAsync(DatabasePair pair) => string.Join(
        '\n', (await pair.RunAsync(pair.Real, "pg_dump", "--no-owner")).Split('\n')
            .Where(line => line is not ("" or ['-', '-', ..] or ['\\', 'r' or 'u', ..])).Order(StringComparer.Ordinal));

    [GeneratedRegex(@":\d{5,}(?=[,;])")]
    private static partial Regex UserOid();

    public sealed record Address(string? Street, int Zip);
}
