using System.CommandLine;
using System.Globalization;
using Harper.Bench.Topology;

namespace Harper.Bench.Commands;

/// <summary>Counts by simulation what one database costs in a full mesh, and with a hub in each region. The figures are printed, not published.</summary>
internal static class TopologyCommand
{
    private static readonly Argument<int[]> Sizes =
        new("nodes") { Description = "The sizes of the clusters", DefaultValueFactory = _ => [20, 30, 35, 40, 50, 200] };

    private static readonly Option<int> Regions = new("--regions") { Description = "The nodes lie evenly in so many regions", DefaultValueFactory = _ => 10 };

    private static readonly Option<int> Writes =
        new("--writes") { Description = "Single records that one node writes in a second", DefaultValueFactory = _ => 100 };

    public static Command Create() => new("topology", "Simulates a full mesh and hubs: sockets, bytes and memory") { Sizes, Regions, Writes };

    public static int Execute(ParseResult parse)
    {
        var (sizes, regions, writes) = (parse.GetValue(Sizes)!, parse.GetValue(Regions), parse.GetValue(Writes));
        if (sizes.Any(size => size is < 2 or > 1000) || regions < 1 || writes < 1)
            throw new BenchFailure("a cluster has 2 to 1,000 nodes, and --regions and --writes are at least 1");
        CheckSampling(regions, writes);
        Console.WriteLine("| Nodes | Links | Sockets | between regions | on one node | Connecting, MB | One write, kB "
            + "| Under load, messages/s | MB/s | between regions | Sessions of one node, MB |\n|---|---|---|---|---|---|---|---|---|---|---|");
        int? turn = null;
        foreach (var size in sizes.Order())
            if (Row(size, regions, writes, hasHubs: false).Messages >= 2 * Row(size, regions, writes, hasHubs: true).Messages) turn ??= size;
        Console.WriteLine(turn is null
            ? "\nAt none of these sizes does the mesh send twice the messages of the hubs."
            : $"\nOf these sizes, hubs should take over at {turn} nodes: there the mesh sends at least twice their messages.");
        return 0;
    }

    /// <summary>A small mesh must cost the same whether all its sessions run or only those of the writer.</summary>
    private static void CheckSampling(int regions, int writes)
    {
        Traffic Of(bool runsAll)
        {
            var cluster = new ModelCluster(8, regions, hasHubs: false, runsAll);
            cluster.Connect();
            return cluster.Load(writes);
        }

        var (all, sampled) = (Of(runsAll: true), Of(runsAll: false));
        if (all != sampled) throw new BenchFailure($"the sessions of the writer do not stand for all: {sampled} against {all}");
    }

    private static Traffic Row(int size, int regions, int writes, bool hasHubs)
    {
        var cluster = new ModelCluster(size, regions, hasHubs);
        var connecting = cluster.Connect();

        // The first record on a socket also brings the names of its table and attributes.
        cluster.Write(1);
        var (lone, load, memory) = (cluster.Write(1), cluster.Load(writes), cluster.Disconnect());
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {size} | {(hasHubs ? "hubs" : "mesh")} | {cluster.Sockets:n0} | {cluster.FarSockets:n0} | {2 * cluster.MostNeighbours} "
            + $"| {connecting.Bytes / 1e6:n1} "
            + $"| {lone.Bytes / 1e3:n0} | {load.Messages:n0} | {load.Bytes / 1e6:n2} | {load.FarBytes / 1e6:n2} | {memory / 1e6:n1} |"));
        return load;
    }
}
