using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Scale;

/// <summary>Takes one table through a load, key access, a restart, a node's join and a dump. Two integers and bulk inserts keep the load cheap.</summary>
internal sealed class LargeTable(SystemUnderTest system, HarperTarget target, ScaleMeter meter, string folder)
{
    public const string Schema = "type reading @table { id: Int @primaryKey value: Int }";

    private const int BatchRows = 10_000, Loaders = 3, MaxRuns = 10_000, Values = 100, LoadSteps = 10;

    private static readonly TimeSpan JoinDeadline = TimeSpan.FromHours(2);

    private readonly Random _random = new(1);
    private int _runs;
    private long _rows;

    public void Run(long rows, TimeSpan loadTime)
    {
        _runs = (int)Math.Clamp(rows / 1000, 10, MaxRuns);
        var watch = Stopwatch.StartNew();
        Load(Math.Max(Values, rows / 100));
        AccessByKey();
        for (var step = 1; step <= LoadSteps && watch.Elapsed < loadTime; step++) Load(rows * step / LoadSteps);
        target.Maintain();
        AccessByKey();
        Restart();
        using (var sql = new ScaleConnection(target))
            meter.Measure($"first search, {_rows:n0} rows", 1, () => sql.Expect(5, "SELECT value FROM reading WHERE value = 5 LIMIT 1"));
        AccessByKey();
        TableDump.Measure(meter, "reading", _rows);
        Join();
    }

    private static long? CountAt(BenchClient client) => client.Try("""{"operation":"describe_table","table":"reading"}""") is (200, var body)
        ? JsonElement.Parse(body).GetProperty("record_count").GetInt64() : null;

    private void Load(long rows)
    {
        if (rows <= _rows) return;
        var (next, watch) = (_rows, Stopwatch.StartNew());
        meter.Measure($"load up to {rows:n0} rows, for 1,000", Math.Max(1, (rows - _rows) / 1000), () => Parallel.For(0, Loaders, _ => Insert()),
            () => $"{FolderSize.Megabytes(target.DataFolder):n0} MiB after {watch.Elapsed.TotalSeconds:n0} s");
        _rows = rows;

        void Insert()
        {
            using var client = new BenchClient(target.Node.Operations);
            var body = new StringBuilder();
            while (Interlocked.Add(ref next, BatchRows) - BatchRows is var first && first < rows)
            {
                body.Clear().Append("""{"operation":"insert","table":"reading","records":[""");
                for (var id = first; id < Math.Min(first + BatchRows, rows); id++)
                    body.Append(CultureInfo.InvariantCulture, $"{{\"id\":{id},\"value\":{id % Values}}},");
                body.Length--;
                if (client.Try(body.Append("]}").ToString()) is (not 200, var refusal)) throw new BenchFailure($"an insert failed: {refusal}");
            }
        }
    }

    private void AccessByKey()
    {
        using var sql = new ScaleConnection(target);
        Repeat("read", _runs, id => $"SELECT value % {Values} FROM reading WHERE id = {id}");
        Repeat("update", _runs / 2, id => $"UPDATE reading SET value = value + {Values} WHERE id = {id} RETURNING value % {Values}");

        void Repeat(string name, int times, Func<long, string> statement) => meter.Repeat($"{name} by key, {_rows:n0} rows", times, _ =>
        {
            var id = _random.NextInt64(_rows);
            sql.Expect(id % Values, statement(id));
        });
    }

    private void Restart()
    {
        target.Node.Stop();
        Print("restart", target.Node, target.Node.Start(), cpuBefore: 0);
    }

    private void Join()
    {
        using var joining = new BenchNode(system, "joining", "127.0.0.55", folder);
        joining.Start();
        using var client = new BenchClient(joining.Operations);
        var (watch, cpuBefore) = (Stopwatch.StartNew(), joining.Usage.CpuSeconds);
        meter.Measure($"join, {_rows:n0} rows: the source", 1, () =>
        {
            var authorization = new { username = BenchNode.User, password = BenchNode.Password };
            client.Run(JsonSerializer.Serialize(new { operation = "add_node", url = $"ws://{target.Node.Address}:9933", authorization }));
            Wait.Until("the new node has all rows", JoinDeadline, () => CountAt(client) == _rows, pauseMs: 500);
        });
        Print("join: the new node", joining, watch.Elapsed, cpuBefore);

        using var source = new BenchClient(target.Node.Operations);
        var ids = Enumerable.Range(0, 1000).Select(_ => _random.NextInt64(_rows));
        var sample = JsonSerializer.Serialize(new { operation = "search_by_id", table = "reading", ids, get_attributes = (string[])["id", "value"] });
        if (client.Run(sample).GetRawText() != source.Run(sample).GetRawText()) throw new BenchFailure("the new node has other rows than its source");
    }

    private void Print(string name, BenchNode node, TimeSpan elapsed, double cpuBefore) => Console.WriteLine(
        $"| {name}, {_rows:n0} rows | {target.Name} | {1000 * (node.Usage.CpuSeconds - cpuBefore):n0} ms | "
        + $"{ProcessTree.MemoryBytes(node.ProcessId) >> 20:n0} MiB at the end | | "
        + $"{FolderSize.Megabytes(node.DataFolder):n0} MiB after {elapsed.TotalSeconds:n1} s |");
}
