using System.Diagnostics;
using Harper.Bench.Ceilings;
using Harper.Bench.Load;
using Harper.Bench.Results;

namespace Harper.Bench.Rivals;

/// <summary>A load that every contender gets, whatever its protocol.</summary>
/// <param name="Batch">Records of one insert; 0: the row reads records by key.</param>
internal sealed record RivalRow(string Name, string Title, int Batch, int Connections, int Records, bool Indexed = false)
{
    private const int RowsToRead = 10_000;

    /// <summary>The loads that come before the measured ones, so that compilers and caches have seen each kind of request.</summary>
    public static readonly RivalRow[] WarmUp = [new("", "", 1000, 4, 30_000, Indexed: true), new("", "", 1, 1, 10_000), new("", "", 1, 64, 20_000), new("", "", 0, 4, 40_000)];

    public static readonly RivalRow[] All =
    [
        new("single-1", "single inserts, 1 connection", 1, 1, 10_000),
        new("single-4", "single inserts, 4 connections", 1, 4, 20_000),
        new("single-64", "single inserts, 64 connections", 1, 64, 40_000),
        new("read-1", "reads by key, 1 connection", 0, 1, 30_000),
        new("read-4", "reads by key, 4 connections", 0, 4, 60_000),
        new("read-64", "reads by key, 64 connections", 0, 64, 60_000),
        new("bulk", "batches of 1,000, no index, 4 connections", 1000, 4, 300_000),
        new("bulk-indexed", "batches of 1,000, every attribute indexed, 4 connections", 1000, 4, 150_000, Indexed: true),
        new("catch-up", "catching up on batches of 100, including the second node's startup", 100, 4, 500_000) { CatchesUp = true },
    ];

    /// <summary>Such a row comes after all others, because it leaves the second node young.</summary>
    public bool CatchesUp { get; private init; }

    /// <summary>The part of the way that <see cref="Limit"/> measures by itself.</summary>
    public string LimitTitle => Batch switch
    {
        0 => ExchangeCeiling.Title,
        1 => "HTTP and a shared fsync",
        _ => "RocksDB alone",
    };

    public string LimitName => Batch == 0 ? ExchangeCeiling.NameFor(Connections) : "rivals-" + Name;

    public static string Describe(RivalFigures figures) =>
        $"{figures.PerSecond:n0} per second, CPU {figures.CpuMicroseconds:n1} us (client {figures.CpuOfLoad:n1} us), p99 {figures.Answers.P99:n2} ms";

    public double Limit(string folder) => Batch switch
    {
        0 => ExchangeCeiling.Run(Connections),
        1 => 1 / ((1 / HttpCeiling.Run(Connections, 1)) + (1 / (SyncCeiling.Overwriting(folder) * Connections))),
        _ => StoreCeiling.Run(folder, indexes: Indexed ? 5 : 0),
    };

    /// <param name="scale">Share of the row's records.</param>
    public RivalFigures Run(IContender contender, double scale)
    {
        var table = contender.MakeTable(Indexed);
        var requests = Math.Max(Connections, (int)(Records * scale) / Math.Max(1, Batch));
        if (CatchesUp) return CatchUpRun.Run(contender, table, requests, Batch, Connections);
        return Batch == 0 ? Read(contender, table, requests) : Insert(contender, table, requests, Batch);
    }

    private RivalFigures Insert(IContender contender, IContenderTable table, int requests, int batch)
    {
        var records = requests * batch;
        var figures = Measure(contender, table.Inserts(records, batch), requests, records, () =>
        {
            // Connections overtake each other, so the last request of each must have arrived.
            for (var request = requests; request > Math.Max(0, requests - Connections); request--) table.WaitFor(BenchRecords.SequentialKey((request * batch) - 1));
        });
        table.Verify(records);
        return figures;
    }

    private RivalFigures Read(IContender contender, IContenderTable table, int requests)
    {
        Insert(contender, table, RowsToRead / 1000, 1000);
        var keys = Enumerable.Range(0, requests).Select(number => BenchRecords.SequentialKey(number * 7919L % RowsToRead)).ToList();
        return Measure(contender, table.Reads(keys), requests, requests, () => { });
    }

    private RivalFigures Measure(IContender contender, Func<LoadClient> connect, int requests, int records, Action awaitReplica)
    {
        using var run = new LoadRun(connect, Connections);
        var (cpu, started) = (contender.CpuSeconds, Stopwatch.GetTimestamp());
        var load = run.Send(requests);
        awaitReplica();
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        return new RivalFigures(records / seconds, (contender.CpuSeconds - cpu) / records * 1e6, load.ClientCpuSeconds / records * 1e6, load.Answers);
    }
}
