using System.CommandLine;
using Harper.Bench.Sharding;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints what a record costs the whole cluster, with two copies and with one on every node, and whether it stays in its place.</summary>
internal static class ShardingCommand
{
    private static readonly Option<int[]> Nodes = new("--nodes")
    {
        Description = "The sizes of the cluster",
        DefaultValueFactory = _ => [3, 9],
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<int> Records = new("--records") { Description = "How many records are measured", DefaultValueFactory = _ => 90_000 };
    private static readonly Option<int> Batch = new("--batch") { Description = "How many records an insert has", DefaultValueFactory = _ => 500 };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "The last round counts; the others warm up", DefaultValueFactory = _ => 2 };
    private static readonly Option<string> Network = new("--network") { Description = "How the addresses begin", DefaultValueFactory = _ => "127.0.9" };

    private static readonly Option<bool> SpreadOnly = new("--spread-only") { Description = "Leaves out the rows with a copy on every node" };

    public static Command Create() =>
        new("sharding", "CPU and bytes to disks per record of the whole cluster, with and without sharding") { Nodes, Records, Batch, Rounds, Network, SpreadOnly };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (ours, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, $"sharding-{Environment.ProcessId}"));
        var (records, batch, sizes) = (settings.Scaled(parse.GetValue(Records), 1000), parse.GetValue(Batch), parse.GetValue(Nodes)!.Order().ToList());
        if (sizes[0] < 3 || batch < 1) throw new BenchFailure("a cluster needs three nodes or more, and an insert one record or more");
        try
        {
            using var cluster = new ShardedCluster(ours, folder, parse.GetValue(Network)!);
            Console.WriteLine($"| {records:n0} records of 500 B, {batch} in an insert, through all nodes | copies | CPU per record | to disks per record |");
            Console.WriteLine("|---|---|---|---|");
            foreach (var size in sizes)
            {
                cluster.GrowTo(size);
                for (var round = Math.Max(1, parse.GetValue(Rounds)); round > 0; round--)
                {
                    foreach (var copies in parse.GetValue(SpreadOnly) ? [2] : (int[])[size, 2])
                    {
                        // Each process compiles its own code, so a node of a larger cluster must not warm up on fewer records.
                        var cost = cluster.Write(copies, round == 1 ? records : records / sizes[0] * size, batch);
                        var row = $"| {size} nodes | {copies} | {cost.CpuMicroseconds:0} µs | {cost.DiskBytes / 1000:0.0} kB |";
                        if (round == 1) Console.WriteLine(row);
                        else Console.Error.WriteLine($"warming up: {row}");
                    }
                }
            }

            Console.WriteLine($"Nodes outside a record's place that have it in their files: {cluster.CountOutsiders()} of {sizes[^1] - 1}");
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
