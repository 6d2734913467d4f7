using System.Diagnostics;
using System.Globalization;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Systems;

namespace Harper.Bench.Rows;

/// <summary>Sends requests to the data port of one node of a pair, as fast as they are answered and then at half of that rate.</summary>
internal static class RestRun
{
    /// <summary>The original answers fewer requests a second, and gets fewer.</summary>
    private const int ShareOfOriginal = 4;

    public static void Prepare(BenchPair pair, RestRow[] rows)
    {
        var table = new BenchTable("bench", RestRow.Table, Typed: true);
        var sent = Stopwatch.GetTimestamp();
        LoadRun.Run(pair.A.Operations, ThroughputRun.Requests(table, 0, RestRow.Rows, 1000, BenchRecords.SequentialKey), 1);
        pair.WaitForAll(table, RestRow.Rows, BenchRecords.SequentialKey, sent);

        // The compilers of both systems see each kind of request before it counts. Ours compiles a method again after hundreds of calls.
        foreach (var row in rows.Where(row => row.Connections == 4)) LoadRun.Run(PortOf(pair, row), Requests(row, pair.System.IsOriginal ? 2000 : 6000), 4);
    }

    public static RestFigures Run(BenchPair pair, RestRow row, double scale)
    {
        var requests = Requests(row, Math.Max(200, (int)(row.Requests * scale / (pair.System.IsOriginal ? ShareOfOriginal : 1))));
        var before = Cpu(pair);
        var load = LoadRun.Run(PortOf(pair, row), requests, row.Connections);
        var cpu = (Cpu(pair) - before) / requests.Length * 1e6;
        var perSecond = requests.Length / load.Elapsed.TotalSeconds;
        var half = PacedRun.Run(PortOf(pair, row), [.. requests.Take((int)Math.Min(requests.Length, perSecond * 2))], row.Connections, perSecond / 2);
        return new RestFigures(perSecond, cpu, load.Answers, Percentiles.Of(half), pair.A.Usage.ResidentBytes);
    }

    public static string Describe(RestFigures figures) => string.Create(CultureInfo.InvariantCulture,
        $"{figures.PerSecond:n0} per second, {figures.CpuMicroseconds:n1} us of CPU each, p99 {figures.Answers.P99:n2} ms, at half load {figures.HalfLoad?.P99:n2} ms, {figures.ResidentBytes / 1e6:n0} MB");

    private static System.Net.IPEndPoint PortOf(BenchPair pair, RestRow row) => row.IsOperation ? pair.A.Operations : pair.A.Rest;

    private static double Cpu(BenchPair pair) => pair.A.Usage.CpuSeconds + pair.B.Usage.CpuSeconds;

    private static byte[][] Requests(RestRow row, int count) => [.. Enumerable.Range(0, count).Select(row.Request)];
}
