using System.CommandLine;
using System.Globalization;
using Harper.Bench.Growth;

namespace Harper.Bench.Commands;

/// <summary>Measures what it costs to join a cluster, and to be idle in it. The figures are printed, not published.</summary>
internal static class ClusterCommand
{
    private static readonly Argument<int[]> Sizes = new("nodes") { Description = "The sizes of the clusters", DefaultValueFactory = _ => [6, 24] };

    private static readonly Option<int> Hubs = new("--hubs") { Description = "So many nodes are hubs, and the others their leaves; 0: all dial each other" };

    private static readonly Option<int> Idle = new("--idle")
    {
        Description = "For how many seconds idling is measured, after as long a pause; 0: not at all",
        DefaultValueFactory = _ => 30,
    };

    private static readonly Option<bool> Routed = new("--routed") { Description = "The nodes idle with a routed table" };

    private static readonly Option<string> Network = new("--network")
    {
        Description = "The first three numbers of the nodes' loopback addresses",
        DefaultValueFactory = _ => "127.0.9",
    };

    public static Command Create() => new("cluster", "Nodes join through one, and idle: CPU, bytes and memory of each") { Sizes, Hubs, Idle, Routed, Network };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (sizes, hubs, network) = (parse.GetValue(Sizes)!, parse.GetValue(Hubs), parse.GetValue(Network)!);
        if (sizes.Any(size => size is < 2 or > 250 || size < hubs) || hubs < 0) throw new BenchFailure("a cluster has 2 to 250 nodes, its hubs included");
        if (!network.StartsWith("127.", StringComparison.Ordinal)) throw new BenchFailure("--network must begin with 127.");
        var (system, idle) = (settings.Build(Console.WriteLine), TimeSpan.FromSeconds(parse.GetValue(Idle)));
        Console.WriteLine($"{"nodes",5} {"join, s",8} {"CPU/node, s",12} {"idle, % of a core",18} {"idle, B/s/peer",15} {"MB/node",8}");
        foreach (var size in sizes)
        {
            using var cluster = new JoiningCluster(system, Path.Combine(settings.Folder, $"cluster-{Environment.ProcessId}"), network, size, hubs);
            var (clock, cpu) = cluster.Join();
            if (parse.GetValue(Routed)) cluster.Route();
            var (share, bytes) = idle > TimeSpan.Zero ? cluster.Idle(idle) : (double.NaN, double.NaN);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{size,5} {clock.TotalSeconds,8:n1} {cpu,12:n2} {100 * share,18:n2} {bytes,15:n0} {cluster.Megabytes,8:n0}"));
        }

        return 0;
    }
}
