using System.Diagnostics;
using System.Text.Json;
using Harper.Tests.Support;
using Npgsql;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A node with its ports for PostgreSQL's clients, and the same two tables in a real PostgreSQL once a spec asks for that.</summary>
public sealed class Kennel : IAsyncLifetime
{
    public const string Records = """
        INSERT INTO dog VALUES (1, 'Rex', 3, 12.5, '2020-01-05 10:00:00.25', true, 1, 9007199254740991, '["x", "y"]'::jsonb),
        (2, 'rex', 1, 0.25, '2020-02-29', false, 1, -5, '{"bb": {"c": "d"}, "a": 1}'), (3, 'Bel"la, 🐕', NULL, 30, '1969-12-31 23:59:59.999', NULL, 2, 7, '5'),
        (4, NULL, 3, NULL, NULL, true, NULL, NULL, NULL), (5, '', 0, -2.5, '2023-12-31 23:30', false, 2, 3000000000, '"x"'),
        (6, E'a%\\\n', 12, 7, '2021-07-01 12:00', true, 2, 0, '[]'), (7, 'Élan', -4, 1.5, '2021-01-31', NULL, 7, 1, '{}');
        """;

    private const string Breeds = "INSERT INTO breed VALUES (1, 'collie'), (2, 'pug'), (3, 'akita')";

    private PostgresServer? _postgres;

    internal LocalNode Node { get; } = new(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("POSTGRES_SECUREPORT", "5433"));

    public static IEnumerable<string> Statements =>
        File.ReadLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "statements.sql")).Where(line =>
            !line.StartsWith("--", StringComparison.Ordinal));

    /// <param name="attributes">Such as <c>id:Int name:String! age:Int*</c>, where the name is required and the age is indexed.</param>
    internal static Task CreateAsync(TestNode node, string table, string attributes, string more = "")
    {
        var declared = attributes.Split(' ').Select(one => new
        {
            name = one.Split(':')[0],
            type = one.Split(':')[1].TrimEnd('!', '*', '='),
            nullable = one[^1] != '!',
            indexed = one[^1] == '*',
            unique = one[^1] == '=',
        });

        // A dynamic table gets its types as from an import.
        var list = JsonSerializer.Serialize(declared).Replace("\"type\"", more.Contains("dynamic") ? "\"unchecked_type\"" : "\"type\"");
        return node.CallAsync($$"""{"operation": "create_table", "table": "{{table}}", "primary_key": "id", {{more}} "attributes": {{list}}}""");
    }

    internal static async Task CreateAsync(TestNode node, string more)
    {
        await CreateAsync(node, "dog", "id:Int name:String age:Int* weight:Float born:Date good:Boolean breed:Int chip:Long tags:Any", more);
        await CreateAsync(node, "breed", "id:Int name:String!", more);
    }

    internal static async Task FillAsync(string host)
    {
        using var probe = await PgProbe.LogInAsync(host);
        var answer = await probe.AskAsync(Records + Breeds);
        Assert.True(answer == "INSERT 0 7; INSERT 0 3; ready I", probe.Complaint);
    }

    internal static async Task<NpgsqlConnection> OpenAsync(string host, string more = "")
    {
        var connection = new NpgsqlConnection(
            $"Host={host};Port=5432;Database=data;Username=admin;Password={SecuredNode.Password};Pooling=false;Timeout=60;Gss Encryption Mode=Disable;{more}");
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>What a client prints, also as errors.</summary>
    internal static Task<string> RunAsync(string host, string program, params string[] arguments) => RunAsync(5 * Wait.Deadline, host, program, arguments);

    internal static async Task<string> RunAsync(TimeSpan deadline, string host, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo("sh", ["-c", "exec \"$@\" 2>&1", "sh", program, .. arguments]) { RedirectStandardOutput = true };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("PG", StringComparison.Ordinal)).ToList()) start.Environment.Remove(name);
        foreach (var (name, value) in new[] { ("HOST", host), ("PORT", "5432"), ("DATABASE", "data"), ("USER", "admin"), ("PASSWORD", SecuredNode.Password) })
            start.Environment["PG" + name] = value;
        using var process = Processes.Start(start);
        try
        {
            return await process.StandardOutput.ReadToEndAsync().WaitAsync(deadline);
        }
        finally
        {
            process.Kill();
        }
    }

    /// <summary>The address of the real one.</summary>
    internal async Task<string> PostgresAsync()
    {
        var address = Node.Address[..^1] + "2";
        if (_postgres is not null) return address;
        _postgres = await PostgresServer.StartAsync(address);
        await _postgres.AskAsync(
        [
            $"SET password_encryption = md5; CREATE USER admin SUPERUSER PASSWORD '{SecuredNode.Password}'", "ALTER USER admin SET search_path = data",
            "CREATE DATABASE data TEMPLATE template0 LC_CTYPE 'C.UTF-8'", "\\connect data admin", "CREATE SCHEMA data",
            "CREATE TABLE dog (id int PRIMARY KEY, name text, age int, weight float8, born timestamptz, good bool, breed int, chip int8, tags jsonb)",
            "CREATE INDEX ON dog (age)", "CREATE TABLE breed (id int PRIMARY KEY, name text NOT NULL)",
        ]);
        await FillAsync(address);
        return address;
    }

    public async ValueTask InitializeAsync()
    {
        Node.GiveKey();
        await CreateAsync(await Node.StartAndWaitAsync(), "");
        await FillAsync(Node.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        if (_postgres is not null) await _postgres.DisposeAsync();
    }
}
