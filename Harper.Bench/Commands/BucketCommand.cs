using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>
/// Measures what a bucket costs the writes, and a restore against a copy from a peer. The figures are printed. The bucket is a folder, so that no server takes
/// the processor from the nodes.
/// </summary>
internal static class BucketCommand
{
    private const string Passphrase = "the passphrase of the bench";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private static readonly Argument<string[]> Names = new("rows")
    {
        Description = "restore, or rows of the main table",
        DefaultValueFactory = _ => ["dynamic-1000", "typed-1000", "single-4", "restore"],
    };

    private static readonly Option<int> Rounds = new("--rounds") { Description = "How often each write rate is measured", DefaultValueFactory = _ => 3 };

    public static Command Create() => new("bucket", "The write rate with and without a bucket, and a restore against a copy from a peer") { Names, Rounds };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        Directory.CreateDirectory(settings.Folder);
        var system = settings.Build(Console.WriteLine);
        foreach (var name in parse.GetValue(Names)!)
        {
            if (name == "restore") Restore(system, settings);
            else Writes(system, settings, Array.Find(RowSpec.All, row => row.Name == name) ?? throw new BenchFailure($"there is no row '{name}'"),
                parse.GetValue(Rounds));
        }

        return 0;
    }

    /// <summary>The processor time is counted until the bucket has all, since it gets the last writes after their answers.</summary>
    private static void Writes(SystemUnderTest system, BenchSettings settings, RowSpec row, int rounds)
    {
        var runs = new List<(bool HasBucket, double Rate, double Cpu, double Bytes)>();
        for (var round = 0; round < 2 * rounds; round++)
        {
            using var pair = new BenchPair(system, settings.Folder);
            var (table, records, hasBucket) = (pair.MakeTable(row.Typed), settings.Scaled(2 * row.Records, row.Batch), round % 4 is 1 or 2);
            if (hasBucket) Begin(pair);
            ThroughputRun.Run(pair, row, settings.Trial / 4);
            var requests = ThroughputRun.Requests(table, 0, records, row.Batch, BenchRecords.SequentialKey);
            var (bytes, cpu, started) = (UntilWritten(pair), Cpu(pair), Stopwatch.GetTimestamp());
            LoadRun.Run(pair.A.Operations, requests, row.Connections);
            var rate = records / pair.WaitForAll(table, records, BenchRecords.SequentialKey, started, row.Batch).TotalSeconds;

            // The stores go on compacting meanwhile, so both kinds of run wait equally long.
            Thread.Sleep(TimeSpan.FromSeconds(4.5));
            bytes = UntilWritten(pair) - bytes;
            runs.Add((hasBucket, rate, (Cpu(pair) - cpu) / records * 1e6, bytes / records));
        }

        foreach (var kind in runs.GroupBy(run => run.HasBucket))
        {
            Console.WriteLine($"{row.Name,-13} {(kind.Key ? "with" : "without"),-8} {kind.Average(run => run.Rate),8:n0} records/s "
                + $"({kind.Min(run => run.Rate):n0} to {kind.Max(run => run.Rate):n0}), {kind.Average(run => run.Cpu):n1} µs of both nodes "
                + $"and {kind.Average(run => run.Bytes):n0} bytes of one for each record");
        }
    }

    private static void Restore(SystemUnderTest system, BenchSettings settings)
    {
        using var pair = new BenchPair(system, settings.Folder);
        var (table, records, figures) = (pair.MakeTable(), settings.Scaled(1_000_000, 1000), new RoundFigures());
        var url = Begin(pair);
        ThroughputRun.Fill(pair, table, records, sequential: true);
        var digest = TableDigest.Read(pair.ClientA, table);
        UntilWritten(pair);
        Console.WriteLine($"restore of {records:n0} records right after their load: {Restore(pair, url, table, digest)}");
        Console.WriteLine($"restore of {records:n0} records from a base: {Restore(pair, Begin(pair), table, digest)}");
        pair.ClientA.Run("""{"operation":"set_bucket","url":"none"}""");
        JoinRun.Run(pair, table, records, figures);
        Console.WriteLine($"copy of {records:n0} records from a peer: {records / figures.CopyRate:n1} s, "
            + $"{(figures.CopyCpuFrom + figures.CopyCpuTo) * records / 1e6:n1} s of CPU");
    }

    private static string Restore(BenchPair pair, string url, BenchTable table, TableDigest expected)
    {
        using var node = new BenchNode(pair.System, $"r{Guid.NewGuid():N}"[..8], "127.0.0.5", pair.Folder);
        var start = new ProcessStartInfo(pair.System.Program, [.. pair.System.Command.Skip(1), "restore", "--from", url])
        {
            Environment = { ["ROOTPATH"] = node.DataFolder, ["NODE_HOSTNAME"] = node.Address, ["STORAGE_BUCKET_PASSPHRASE"] = Passphrase },
            RedirectStandardOutput = true,
        };
        var (watch, cpu) = (Stopwatch.StartNew(), CpuOfEndedChildren());
        using var restore = Process.Start(start)!;
        var said = restore.StandardOutput.ReadToEnd();
        restore.WaitForExit();
        var seconds = $"{watch.Elapsed.TotalSeconds:n1} s, {CpuOfEndedChildren() - cpu:n1} s of CPU";
        node.Start();
        using var client = new BenchClient(node.Operations);
        return TableDigest.Read(client, table) == expected ? seconds : throw new BenchFailure($"the restored records differ\n{said}");
    }

    private static string Begin(BenchPair pair)
    {
        var url = "file://" + Directory.CreateDirectory(Path.Combine(pair.Folder, $"bucket-{Guid.NewGuid():N}")).FullName;
        pair.ClientA.Run(JsonSerializer.Serialize(new { operation = "set_bucket", url, passphrase = Passphrase }));
        UntilWritten(pair);
        return url;
    }

    private static double CpuOfEndedChildren() => File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[13..15].Sum(double.Parse) / 100;

    private static double Cpu(BenchPair pair) => pair.A.Usage.CpuSeconds + pair.B.Usage.CpuSeconds;

    /// <summary>Waits until the bucket has a whole moment with all writes, and returns how many bytes the first node has written.</summary>
    private static double UntilWritten(BenchPair pair)
    {
        if (Status(pair.ClientA).GetProperty("state").ValueEquals("none")) return 0;
        Wait.Until("the bucket has all", Deadline, () => new[] { Status(pair.ClientA), Status(pair.ClientB) } is var both
            && both.All(status => status.GetProperty("state").ValueEquals("following") && status.GetProperty("lag_ms").GetDouble() == 0)
            && both.Min(status => status.GetProperty("mark").GetDouble()) >= both.Max(status => status.GetProperty("since").GetDouble()), pauseMs: 200);
        return Status(pair.ClientA).GetProperty("bytes_written").GetDouble();
    }

    private static JsonElement Status(BenchClient node) => node.Run("""{"operation":"bucket_status"}""");
}
