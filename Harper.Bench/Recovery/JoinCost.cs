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
    private const int Port = 5499, WritePauseMs = 20, PollMs = 200;
    private static readonly TimeSpan Deadline = TimeSpan.FromHours(2);

    public RecoveryFigures OfHarper(SystemUnderTest system, bool usesSnapshots)
    {
        using var source = new HarperTarget(system, folder);
        using var sql = Load(source, isEventual ? " WITH (consistency = eventual)" : "");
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
                return HasAllRows(client) && !IsCopying(client);
            }, PollMs);
        });

        address.Host = joiner.Address;
        Wait.Until("both nodes return the same rows", TimeSpan.FromMinutes(2), () => Sample(address.ToString()) == Sample(source.ConnectionString), PollMs);
        return figures with { Notes = $"{figures.Notes}, {peak >> 20} MiB of memory on the new node" };
    }

    public RecoveryFigures OfPostgres(SystemUnderTest system)
    {
        using var source = new PostgresTarget(system, folder);
        using var sql = Load(source, "");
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

    private bool HasAllRows(BenchClient client) =>
        client.Try("""{"operation":"describe_table","database":"data","table":"orders"}""") is (200, var body)
        && JsonSerializer.Deserialize<JsonElement>(body).GetProperty("record_count").GetInt64() == rows;

    private ScaleConnection Load(IScaleTarget target, string options)
    {
        var sql = new ScaleConnection(target);
        sql.Execute($"CREATE TABLE orders (id bigint PRIMARY KEY, customer int, cents int, note text){options}");
        sql.Execute("CREATE INDEX ON orders (customer)");
        sql.Insert("orders", 0, rows, id => $"{id % 10_000}, {id % 9973}, 'note {id}'");
        sql.Execute("UPDATE orders SET customer = -1 WHERE id = 0");
        target.Maintain();
        return sql;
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
