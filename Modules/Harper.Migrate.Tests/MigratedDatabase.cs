using System.Collections.Concurrent;
using Harper.Migrate;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.PostgresMigration;

/// <summary>A database of the same name on both sides, and its migration.</summary>
internal sealed class MigratedDatabase(MigrationServers servers, string name) : IAsyncDisposable
{
    public const string Following = "Following the source's changes";

    private readonly ConcurrentQueue<string> _lines = new();
    private CancellationTokenSource _stop = new();

    public string Name => name;

    public string From => UrlOf(servers.SourceAddress);

    public string To => UrlOf(string.Join(',', servers.Nodes.Select(node => node.Address)));

    public string Output => string.Join('\n', _lines);

    public Migration Migration => new(new ServerUrl(From, "--from"), new ServerUrl(To, "--to"), _lines.Enqueue)
    {
        PgDump = Path.Combine(servers.Postgres.Programs, "pg_dump"),
    };

    public Task Running { get; private set; } = Task.CompletedTask;

    public static async Task AssertFailsAsync(string part, Task action)
    {
        var failure = await Assert.ThrowsAsync<MigrationException>(() => action.WaitAsync(Wait.Deadline));
        Assert.True(failure.Message.Contains(part, StringComparison.Ordinal), failure.Message);
    }

    public string UrlOf(string hosts) => $"postgres://admin:{SecuredNode.Password}@{hosts}/{name}";

    public async Task<string> SourceAsync(string sql) => string.Join('\n', await RowsAsync(Migration.Source, sql));

    public async Task<string> TargetAsync(string sql) => string.Join('\n', await RowsAsync(Migration.Target, sql));

    public Task Start(params string[] excluded)
    {
        _lines.Clear();
        return Running = (Migration with { Excluded = excluded }).RunAsync(_stop.Token);
    }

    public Task FollowAsync(params string[] excluded)
    {
        _ = Start(excluded);
        return UntilPrintedAsync(Following);
    }

    public Task UntilPrintedAsync(string text) => UntilAsync(() => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)), text);

    public async Task UntilAsync(Func<Task<bool>> condition, string what, int seconds = Wait.Seconds)
    {
        await Wait.UntilAsync(async () => Running.IsFaulted || await condition(), what, seconds, () => Output);
        Assert.False(Running.IsFaulted, $"{Output}\n{Running.Exception}");
    }

    public async Task CatchUpAsync(int seconds = Wait.Seconds)
    {
        var position = await SourceAsync("SELECT pg_logical_emit_message(true, '', '') - '0/0'");
        await UntilAsync(HasArrivedAsync, "the target catches up", seconds);

        async Task<bool> HasArrivedAsync()
        {
            try
            {
                return await TargetAsync($"SELECT lsn >= {position} FROM harper_migrate.state") == "t";
            }
            catch (Npgsql.PostgresException error) when (error.SqlState == "57P03")
            {
                // A node that has restarted has no leader yet.
                return false;
            }
        }
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        (_stop, Running) = (new(), Task.CompletedTask);
    }

    public Task CutOverAsync(bool reverses = false) => Migration.CutOverAsync(compares: true, reverses ? Migration.To : null, default);

    /// <summary>Does not rely on the command's own comparison.</summary>
    public async Task AssertEqualAsync()
    {
        var tables = await RowsAsync(Migration.Source, "SELECT format('%I.%I', schemaname, relname) FROM pg_stat_user_tables");
        Assert.NotEmpty(tables);
        foreach (var query in tables.Select(table => $"SELECT * FROM {table}"))
        {
            var (expected, actual) = (await RowsAsync(Migration.Source, query), await RowsAsync(Migration.Target, query));
            Assert.Equal((query, expected.Count), (query, actual.Count));
            foreach (var (one, other) in expected.Zip(actual)) Assert.Equal(one, other);
        }
    }

    public async Task AssertSourceIsCleanAsync() => Assert.Equal("", await SourceAsync($"""
        SELECT pubname FROM pg_publication UNION SELECT slot_name FROM pg_replication_slots WHERE database = '{name}'
        UNION SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = '{name}'
        """));

    public ChildProcess Command(params string[] options) => new(
        ["dotnet", typeof(Harper.Host.HostStartException).Assembly.Location, "migrate", "--from", From, "--to", To, "--pg-dump", Migration.PgDump, .. options]);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private static async Task<List<string>> RowsAsync(Server server, string sql)
    {
        await using var session = await (server with { KeepsDefaults = true, Timeout = 2 * Wait.Deadline }).OpenAsync(default);
        var rows = await session.StreamAsync(sql).Select(row => string.Join('|', row.Select(value => value ?? "(null)"))).ToListAsync();
        rows.Sort(StringComparer.Ordinal);
        return rows;
    }
}
