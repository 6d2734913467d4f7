using Harper.Migrate;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.PostgresMigration.ChildProcess;
using static Harper.Tests.PostgresMigration.MigratedDatabase;

namespace Harper.Tests.PostgresMigration;

/// <summary>Databases in use move to three nodes and back, with the real command.</summary>
[StartsProcesses]
public sealed class LargeMigrationSpecs : IAsyncLifetime
{
    private const string DistinctSums = """
        SELECT count(DISTINCT total) FROM (SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL SELECT sum(tbalance) FROM pgbench_tellers
        UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL SELECT sum(delta) FROM pgbench_history) sums
        """;

    private readonly MigrationServers _servers = new() { NodeCount = 3 };

    public ValueTask InitializeAsync() => _servers.InitializeAsync();

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [LongRunFact]
    public async Task Pgbench_should_move_and_return_while_all_sides_are_killed()
    {
        await using var database = await _servers.CreateAsync();
        await RunAsync(Pgbench("--initialize", "--init-steps=dtGvp", "--scale=20", database.From));
        await database.SourceAsync("ALTER TABLE pgbench_history REPLICA IDENTITY FULL");
        using (Load(database.From))
        {
            using (var first = database.Command()) await first.UntilPrintedAsync("Copying");
            using var second = database.Command();
            await second.UntilPrintedAsync("Copying");
            await RestartAsync(0);
            await second.UntilPrintedAsync(Following);
            await AssertAdvancesAsync(database.TargetAsync);
            second.AssertMemoryIsBounded();
        }

        using var command = database.Command();
        using (Load(database.From))
        {
            await command.UntilPrintedAsync(Following);
            await RestartAsync(0);
            await AssertAdvancesAsync(database.TargetAsync);
            await _servers.Postgres.CrashAsync();
        }

        using (Load(database.From))
        {
            await RestartAsync(1);
            await AssertAdvancesAsync(database.TargetAsync);
            await AssertFailsAsync("still being written", database.CutOverAsync());
        }

        command.AssertMemoryIsBounded();
        await RunCommandAsync(database, "--cutover", "--reverse");
        await command.EndAsync();
        using (Load(database.UrlOf(_servers.Nodes[2].Address)))
        {
            await AssertAdvancesAsync(database.SourceAsync);
            await RestartAsync(0);
        }

        using (Load(database.UrlOf(_servers.Nodes[1].Address)))
        {
            await _servers.Postgres.CrashAsync();
            await AssertAdvancesAsync(database.SourceAsync);
        }

        await FallBackAsync(database);

        ChildProcess Pgbench(params string[] arguments) => new([Path.Combine(_servers.Postgres.Programs, "pgbench"), .. arguments]);

        ChildProcess Load(string url) => Pgbench("--no-vacuum", "--client=2", "--rate=100", "--time=3600", "--max-tries=10", url);
    }

    [LongRunFact]
    public async Task A_transaction_of_a_million_rows_should_arrive_whole_in_both_directions()
    {
        const string Rows = "SELECT n, md5(n::text) FROM generate_series(1, 1000000) n";
        const string Wide = "INSERT INTO item SELECT (SELECT min(id) FROM item) - n, repeat('x', 5000000) FROM generate_series(1, 20) n";
        await using var database = await _servers.CreateAsync("""
            CREATE TABLE item (id int PRIMARY KEY, name text); CREATE TABLE returned (LIKE item INCLUDING ALL); INSERT INTO item VALUES (0, '')
            """);
        using (var first = database.Command())
        {
            await first.UntilPrintedAsync(Following);
            await database.SourceAsync($"INSERT INTO item {Rows}");
            await UntilWrittenAsync(database.TargetAsync, "item");
            await RestartAsync(0);
        }

        await _servers.Postgres.CrashAsync();
        using var command = database.Command();
        await AssertArrivesWholeAsync(database.TargetAsync, "item");
        foreach (var statement in (string[])["UPDATE item SET name = 'changed' WHERE id % 8 = 0", Wide])
        {
            await database.SourceAsync(statement);
            await database.CatchUpAsync(5 * Wait.Seconds);
            Report($"Applied {statement}");
        }

        command.AssertMemoryIsBounded();
        await RunCommandAsync(database, "--cutover", "--reverse");
        await database.TargetAsync(Wide);
        await database.TargetAsync($"INSERT INTO returned {Rows}");
        await UntilWrittenAsync(database.SourceAsync, "returned");
        await Task.WhenAll(RestartAsync(0), _servers.Postgres.CrashAsync());
        await AssertArrivesWholeAsync(database.SourceAsync, "returned");
        await FallBackAsync(database);
        Assert.Equal("1000041|1000000", await database.SourceAsync("SELECT count(*), (SELECT count(*) FROM returned) FROM item"));
    }

    [LongRunFact]
    public async Task Every_type_and_kind_of_change_should_move_and_return_while_all_sides_are_killed()
    {
        await using var database = await _servers.CreateAsync($"""
            {MigratedRowSpecs.EveryType}; ALTER TABLE item ADD PRIMARY KEY (id); CREATE TABLE emptied (LIKE item INCLUDING ALL);
            CREATE TABLE page (id int PRIMARY KEY, n int, body text); ALTER TABLE page ALTER body SET STORAGE EXTERNAL;
            INSERT INTO page VALUES (1, 0, repeat('ab', 3000000)), (2, 0, repeat('c', 9000))
            """);
        using (var first = database.Command())
        {
            await first.UntilPrintedAsync(Following);
            await WriteAsync(database.SourceAsync);
        }

        using var second = database.Command();
        await second.UntilPrintedAsync(Following);
        await WriteBetweenKillsAsync(database.SourceAsync);
        await database.CatchUpAsync();
        second.AssertMemoryIsBounded();
        await RunCommandAsync(database, "--cutover", "--reverse");
        await database.AssertEqualAsync();
        await WriteBetweenKillsAsync(database.TargetAsync);
        await FallBackAsync(database);

        async Task WriteBetweenKillsAsync(Func<string, Task<string>> execute)
        {
            await WriteAsync(execute);
            await RestartAsync(0);
            await WriteAsync(execute);
            await _servers.Postgres.CrashAsync();
            await WriteAsync(execute);
        }

        static async Task WriteAsync(Func<string, Task<string>> execute)
        {
            await execute("UPDATE item SET c2 = coalesce(c2, 0) + 1; UPDATE page SET n = n + 1");
            await execute("UPDATE item SET id = id + 10; UPDATE page SET id = id + 10");
            await execute("TRUNCATE emptied; INSERT INTO emptied SELECT * FROM item");
        }
    }

    [LongRunFact]
    public async Task Gitea_should_move_and_return_while_it_is_used()
    {
        var scripts = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Applications");
        var installation = Processes.InstallationOf(scripts, "gitea");
        using var work = new TemporaryFolder();
        await using var database = await _servers.CreateAsync();
        await RunAsync(Gitea(_servers.SourceAddress, "install"));
        await RunAsync(Gitea(_servers.SourceAddress, "write"));
        await database.SourceAsync(await database.SourceAsync("""
            SELECT format('ALTER TABLE %I REPLICA IDENTITY FULL;', relname) FROM pg_stat_user_tables
            WHERE relid NOT IN (SELECT indrelid FROM pg_index WHERE indisprimary)
            """) + " SELECT");
        using (var user = Gitea(_servers.SourceAddress, "comment"))
        {
            await user.UntilPrintedAsync("comment 1");
            using (var first = database.Command()) await first.UntilPrintedAsync("Copied");
            using var second = database.Command();
            await second.UntilPrintedAsync(Following);
            await RestartAsync(0);
            await UntilGrowsAsync(database.TargetAsync, "comment");
            await _servers.Postgres.CrashAsync();
        }

        await RunCommandAsync(database, "--cutover", "--reverse");
        using (var user = Gitea(_servers.Nodes[2].Address, "comment"))
        {
            await user.UntilPrintedAsync("comment 3");
            await _servers.Postgres.CrashAsync();
            await UntilGrowsAsync(database.SourceAsync, "comment");
            await RestartAsync(0);
        }

        var pages = await RunAsync(Gitea(_servers.Nodes[1].Address, "read"));
        await FallBackAsync(database);
        Assert.Equal(pages, await RunAsync(Gitea(_servers.SourceAddress, "read")));
        using var returned = Gitea(_servers.SourceAddress, "comment");
        await returned.UntilPrintedAsync("comment 1");

        ChildProcess Gitea(string host, string step) => new(
            "env", $"PGHOST={host}", "PGPORT=5432", $"PGDATABASE={database.Name}", "PGUSER=admin", $"PGPASSWORD={SecuredNode.Password}",
            $"APP={installation}", $"WORK={work.Path}", Path.Combine(scripts, "run.sh"), "gitea", step);
    }

    private static void Report(string step) => TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {step}");

    private static async Task RunCommandAsync(MigratedDatabase database, params string[] options)
    {
        using var command = database.Command(options);
        await command.EndAsync();
        command.AssertMemoryIsBounded();
    }

    private static Task UntilWrittenAsync(Func<string, Task<string>> query, string table)
    {
        var writers = $"SELECT 1 FROM pg_locks WHERE relation = '{table}'::regclass AND mode = 'RowExclusiveLock'";
        return Wait.UntilAsync(async () => await query($"{writers} UNION ALL SELECT 1 FROM {table} WHERE id = 1") != "", $"{table} is written");
    }

    private static async Task AssertArrivesWholeAsync(Func<string, Task<string>> query, string table)
    {
        var (ends, seen) = ($"SELECT count(*) FROM {table} WHERE id IN (1, 1000000)", "0");
        await Wait.UntilAsync(async () => (seen = await query(ends)) != "0", "the rows arrive", 5 * Wait.Seconds);
        Assert.Equal("2", seen);
        Report($"The rows of {table} have arrived");
    }

    private static async Task FallBackAsync(MigratedDatabase database)
    {
        await RunCommandAsync(database, "--fallback");
        await database.AssertEqualAsync();
        await database.AssertSourceIsCleanAsync();
    }

    private static async Task AssertAdvancesAsync(Func<string, Task<string>> query)
    {
        await UntilGrowsAsync(query, "pgbench_history");
        Assert.Equal("1", await query(DistinctSums));
    }

    private static Task UntilGrowsAsync(Func<string, Task<string>> query, string table)
    {
        var counts = new HashSet<string>();
        return Wait.UntilAsync(HasGrownAsync, $"{table} grows");

        async Task<bool> HasGrownAsync()
        {
            try
            {
                return counts.Add(await query($"SELECT count(*) FROM {table}")) && counts.Count > 2;
            }
            catch (Exception failure) when (Failures.IsTransient(failure))
            {
                return false;
            }
        }
    }

    private async Task RestartAsync(int node)
    {
        await _servers.Nodes[node].KillAsync();
        await _servers.Nodes[node].StartAgainAsync();
        Report($"Restarted node {node}");
    }
}
