using System.Diagnostics;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Scale;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Recovery;

/// <param name="CpuSeconds">Of all processes on both sides.</param>
internal sealed record RecoveryFigures(double Seconds, double CpuSeconds, string Notes);

/// <summary>Measures what it costs to give a new node a table with one secondary index, while a client updates its rows.</summary>
/// <param name="isEventual">The table is eventually consistent on this system.</param>
internal sealed class JoinCost(string folder, long rows, bool isEventual)
{
    private const int Port = 5499, WritePauseMs = 20, PollMs = 200, BatchRows = 5000, WarmUpWrites = 500;
    private static readonly TimeSpan Deadline = TimeSpan.FromHours(2);

    /// <param name="loaded">The folder of the loaded source. A copy of it is joined, so that later runs can use it again.</param>
    public RecoveryFigures OfHarper(SystemUnderTest system, bool usesSnapshots, string loaded)
    {
        using (var loading = new HarperTarget(system, loaded)) Load(loading);
        Tool.Run("cp", "-aT", loaded, folder);
        using var source = new HarperTarget(system, folder);
        using var sql = new ScaleConnection(source);
        WarmUp(source, sql);
        using var joiner = new BenchNode(system, "joiner", "127.0.0.55", folder) { PostgresPort = Port, UsesSnapshots = usesSnapshots };
        joiner.Start();
        using var client = new BenchClient(joiner.Operations);
        var address = new NpgsqlConnectionStringBuilder(source.ConnectionString);
        var authorization = new { username = BenchNode.User, password = BenchNode.Password };
        var request = JsonSerializer.Serialize(new { operation = "add_node", url = $"ws://{address.Host}:9933", authorization });
        var peak = 0L;
        var figures = UnderWrites(sql, () => ProcessUsage.Of(source.ProcessId).CpuSeconds + joiner.Usage.CpuSeconds, () =>
        {
            client.Run(request);
            Wait.Until("the new node has caught up", Deadline, () =>
            {
                peak = Math.Max(peak, joiner.Usage.ResidentBytes);
                return CountAt(client) == rows && !IsCopying(client);
            }, PollMs);
        });

        address.Host = joiner.Address;
        Wait.Until("both nodes return the same rows", TimeSpan.FromMinutes(2), () => Sample(address.ToString()) == Sample(source.ConnectionString), PollMs);
        return figures with { Notes = $"{figures.Notes}, {peak >> 20} MiB of memory on the new node" };
    }

    public RecoveryFigures OfPostgres(SystemUnderTest system)
    {
        using var source = new PostgresTarget(system, folder);
        using var sql = new ScaleConnection(source);
        CreateTable(sql, "");
        sql.Execute($"INSERT INTO orders SELECT id, id % 10000, id % 9973, 'note ' || id FROM generate_series(0, {rows - 1}) id");
        WarmUp(source, sql);
        var address = new NpgsqlConnectionStringBuilder(source.ConnectionString);
        var (program, copy) = (Path.Combine(Path.GetDirectoryName(system.Program)!, "pg_basebackup"), Path.Combine(folder, "copy"));
        return UnderWrites(sql, () => ProcessUsage.CpuSecondsWithChildren(source.ProcessId) + ProcessUsage.CpuSecondsOfEndedChildren(), () =>
        {
            var output = Tool.Run(program, "-h", address.Host!, "-p", $"{address.Port}", "-U", "postgres", "-D", copy, "--checkpoint=fast");
            if (!File.Exists(Path.Combine(copy, "backup_manifest"))) throw new BenchFailure($"pg_basebackup failed: {output}");
        });
    }

    private static bool IsCopying(BenchClient client) => client.Run("""{"operation":"cluster_status"}""").TryGetProperty("copying", out _);

    /// <summary>Reads the updated rows, and others from all over the table, through the index.</summary>
    private static string Sample(string connectionString)
    {
        using var connection = new NpgsqlConnection(connectionString);
        connection.Open();
        using var command = new NpgsqlCommand("SELECT concat(count(*), ' ', sum(id), ' ', sum(cents)) FROM orders WHERE customer <= 0", connection);
        return (string)command.ExecuteScalar()!;
    }

    private static long CountAt(BenchClient client) => client.Try("""{"operation":"describe_table","table":"orders"}""") is (200, var body)
        ? JsonElement.Parse(body).GetProperty("record_count").GetInt64() : 0;

    private static void CreateTable(ScaleConnection sql, string options)
    {
        sql.Execute($"CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY, customer int, cents int, note text){options}");
        sql.Execute("CREATE INDEX IF NOT EXISTS by_customer ON orders (customer)");
    }

    private static void WarmUp(IScaleTarget target, ScaleConnection sql)
    {
        for (var id = 0; id < WarmUpWrites; id++) sql.Execute($"UPDATE orders SET customer = -1 WHERE id = {id}");
        target.Maintain();
    }

    private void Load(HarperTarget target)
    {
        using var client = new BenchClient(target.Node.Operations);
        var present = CountAt(client);
        if (present == rows) return;
        using (var sql = new ScaleConnection(target)) CreateTable(sql, isEventual ? " WITH (consistency = eventual)" : "");
        for (var first = present; first < rows; first += BatchRows)
        {
            var records = Enumerable.Sequence(first, Math.Min(first + BatchRows, rows) - 1, 1L)
                .Select(id => new { id, customer = id % 10_000, cents = id % 9973, note = $"note {id}" });
            var insert = JsonSerializer.Serialize(new { operation = "insert", table = "orders", records });

            // An overloaded node can miss its deadline. A repeated insert skips the rows that exist.
            Wait.Until("a batch is inserted", TimeSpan.FromMinutes(2), () => client.Try(insert).Status == 200, PollMs);
        }

        target.Maintain();
    }

    private RecoveryFigures UnderWrites(ScaleConnection sql, Func<double> cpuSeconds, Action join)
    {
        var (cpu, watch, random, waits) = (cpuSeconds(), Stopwatch.StartNew(), new Random(1), new List<double>());
        var joining = Task.Factory.StartNew(join, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        do
        {
            var started = watch.Elapsed;
            sql.Execute($"UPDATE orders SET customer = -1 WHERE id = {random.NextInt64(rows)}");
            waits.Add((watch.Elapsed - started).TotalMilliseconds);
        }
        while (Task.WaitAny([joining], WritePauseMs) < 0);
        joining.GetAwaiter().GetResult();
        return new RecoveryFigures(watch.Elapsed.TotalSeconds, cpuSeconds() - cpu, $"the slowest of {waits.Count:n0} updates took {waits.Max():n0} ms");
    }
}
