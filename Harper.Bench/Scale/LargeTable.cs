using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Scale;

internal enum LargeTableStep { Load, Keys, Restart, Dump, Join }

/// <summary>Takes one table through a load, key access, a restart, a node's join and a dump. Two integers and bulk inserts keep the load cheap.</summary>
internal sealed class LargeTable(SystemUnderTest system, HarperTarget target, ScaleMeter meter, string folder)
{
    public const string Schema = "type reading @table { id: Int @primaryKey value: Int }";

    private const int BatchRows = 10_000, MaxRuns = 10_000, WarmUpRounds = 2, Values = 100, LoadSteps = 10;

    private static readonly TimeSpan JoinDeadline = TimeSpan.FromHours(2);

    private readonly Random _random = new(1);
    private int _runs;
    private long _rows;

    public void Run(LargeTableStep[] steps, long rows, TimeSpan loadTime)
    {
        _runs = (int)Math.Clamp(rows / 1000, 10, MaxRuns);
        using (var client = new BenchClient(target.Node.Operations)) _rows = CountAt(client) ?? 0;
        foreach (var step in steps)
        {
            switch (step)
            {
                case LargeTableStep.Load: LoadInSteps(rows, loadTime); break;
                case LargeTableStep.Keys: AccessByKey(); break;
                case LargeTableStep.Restart: Restart(); break;
                case LargeTableStep.Dump: TableDump.Measure(meter, "reading", _rows); break;
                case LargeTableStep.Join: Join(); break;
            }
        }
    }

    private static long? CountAt(BenchClient client) => client.Try("""{"operation":"describe_table","table":"reading"}""") is (200, var body)
        ? JsonElement.Parse(body).GetProperty("record_count").GetInt64() : null;

    /// <summary>Measures the access by key after a hundredth of the rows, for comparison.</summary>
    private void LoadInSteps(long rows, TimeSpan loadTime)
    {
        var watch = Stopwatch.StartNew();
        if (_rows == 0)
        {
            Load(Math.Max(Values, rows / 100));
            AccessByKey();
        }

        for (var step = 1; step <= LoadSteps && watch.Elapsed < loadTime; step++) Load(rows * step / LoadSteps);
        target.Maintain();
    }

    private void Load(long rows)
    {
        if (rows <= _rows) return;
        var watch = Stopwatch.StartNew();
        meter.Measure($"load up to {rows:n0} rows, for 1,000", Math.Max(1, (rows - _rows) / 1000), () => Insert(rows),
            () => $"{FolderSize.Megabytes(target.DataFolder):n0} MiB after {watch.Elapsed.TotalSeconds:n0} s");
    }

    /// <summary>Sends one batch at a time, so that the number of rows tells where an interrupted load continues.</summary>
    private void Insert(long rows)
    {
        using var client = new BenchClient(target.Node.Operations);
        var body = new StringBuilder();
        while (_rows < rows)
        {
            body.Clear().Append("""{"operation":"insert","table":"reading","records":[""");
            for (var end = Math.Min(_rows + BatchRows, rows); _rows < end; _rows++)
                body.Append(CultureInfo.InvariantCulture, $"{{\"id\":{_rows},\"value\":{_rows % Values}}},");
            body.Length--;
            if (client.Try(body.Append("]}").ToString()) is (not 200, var refusal)) throw new BenchFailure($"an insert failed: {refusal}");
        }
    }

    private void AccessByKey()
    {
        using var sql = new ScaleConnection(target);
        Measure("read", _runs, id => $"SELECT value % {Values} FROM reading WHERE id = {id}");
        Measure("update", _runs / 2, id => $"UPDATE reading SET value = value + {Values} WHERE id = {id} RETURNING value % {Values}");

        void Measure(string name, int times, Func<long, string> statement)
        {
            Repeat(WarmUpRounds * times, statement);
            var readBefore = ProcessTree.ReadBytes(target.ProcessId);
            meter.Measure($"{name} by key, {_rows:n0} rows", times, () => Repeat(times, statement),
                () => $"{(ProcessTree.ReadBytes(target.ProcessId) - readBefore) / times:n0} bytes read for each");
        }

        void Repeat(int times, Func<long, string> statement)
        {
            for (var run = 0; run < times; run++)
            {
                var id = _random.NextInt64(_rows);
                sql.Expect(id % Values, statement(id));
            }
        }
    }

    private void Restart()
    {
        target.Node.Stop();
        Print("restart", target.Node, target.Node.Start(), cpuBefore: 0);
        using var sql = new ScaleConnection(target);
        meter.Measure($"first search, {_rows:n0} rows", 1, () => sql.Expect(5, "SELECT value FROM reading WHERE value = 5 LIMIT 1"));
    }

    private void Join()
    {
        using var joining = new BenchNode(system, "joining", "127.0.0.55", folder);
        if (Directory.Exists(joining.DataFolder)) Directory.Delete(joining.DataFolder, recursive: true);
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

        // A kept source must have a quorum by itself.
        source.Run(JsonSerializer.Serialize(new { operation = "remove_node", hostname = joining.Address }));
    }

    private void Print(string name, BenchNode node, TimeSpan elapsed, double cpuBefore) => Console.WriteLine(
        $"| {name}, {_rows:n0} rows | {target.Name} | {1000 * (node.Usage.CpuSeconds - cpuBefore):n0} ms | "
        + $"{ProcessTree.MemoryBytes(node.ProcessId) >> 20:n0} MiB at the end | | "
        + $"{FolderSize.Megabytes(node.DataFolder):n0} MiB after {elapsed.TotalSeconds:n1} s |");
}
