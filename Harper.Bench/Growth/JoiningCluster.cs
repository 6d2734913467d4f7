using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Growth;

/// <summary>Nodes that run apart until they join. The first has three databases, and the others join through it, or through their hub.</summary>
internal sealed class JoiningCluster : IDisposable
{
    private const int Records = 100;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(15);
    private static readonly BenchTable[] Tables = [new("first", "t"), new("second", "t"), new("third", "t")];

    private readonly string _folder;
    private readonly List<(BenchNode Node, BenchClient Client)> _nodes = [];
    private readonly Stopwatch _sinceLogIn = Stopwatch.StartNew();
    private int _started;

    /// <param name="hubs">0: all nodes dial each other.</param>
    public JoiningCluster(SystemUnderTest system, string folder, string network, int size, int hubs)
    {
        _folder = folder;
        for (var i = 0; i < size; i++)
        {
            var node = new BenchNode(system, $"n{i}", $"{network}.{i + 1}", folder) { Hubs = hubs > 0 && i >= hubs ? [$"{network}.{(i % hubs) + 1}"] : [] };
            _nodes.Add((node, new BenchClient(node.Operations)));
        }
    }

    public double Megabytes => _nodes.Average(each => each.Node.Usage.ResidentBytes) / 1048576;

    private double CpuPerNode => _nodes.Average(each => each.Node.Usage.CpuSeconds);

    /// <summary>Ends when every connection stands, and every node has the first records and one more from each other node.</summary>
    public (TimeSpan Clock, double CpuPerNode) Join()
    {
        foreach (var (node, client) in _nodes)
        {
            node.Start();
            client.Run("""{"operation":"cluster_status"}""");
            _started++;
            StayLoggedIn();
        }

        foreach (var table in Tables)
        {
            _nodes[0].Client.Run(table.Create);
            _nodes[0].Client.Run(table.Insert(0, Records, BenchRecords.SequentialKey));
        }

        var (watch, cpu) = (Stopwatch.StartNew(), CpuPerNode);
        foreach (var (node, client) in _nodes.Skip(1))
        {
            var url = $"ws://{node.Hubs.FirstOrDefault() ?? _nodes[0].Node.Address}:9933";
            var authorization = new { username = BenchNode.User, password = BenchNode.Password };
            client.Run(JsonSerializer.Serialize(new { operation = "add_node", url, authorization }));
            StayLoggedIn();
        }

        foreach (var (node, client) in _nodes) Wait.Until($"{node.Name} is connected", Deadline, () => IsConnected(node, client), pauseMs: 250);
        foreach (var (index, (_, client)) in _nodes.Index()) client.Run(Tables[0].Insert(Records + index, 1, BenchRecords.SequentialKey));
        foreach (var (node, client) in _nodes)
        {
            bool HasAll(BenchTable table) => client.Count(table) == Records + (table == Tables[0] ? _nodes.Count : 0);
            Wait.Until($"{node.Name} has all records", Deadline, () => Tables.All(HasAll), pauseMs: 250);
        }

        return (watch.Elapsed, CpuPerNode - cpu);
    }

    /// <summary>Gives the records of one table two copies, and waits until they are in place.</summary>
    public void Route()
    {
        var table = $$""" "database":"{{Tables[0].Database}}","table":"{{Tables[0].Name}}" """;
        _nodes[0].Client.Run($$"""{"operation":"set_residency",{{table}},"replicateTo":1}""");
        foreach (var (node, client) in _nodes)
        {
            bool IsRouted() => client.Try($$"""{"operation":"residency_status",{{table}}}""").Body
                .Contains("\"in place\",\"routed\":true", StringComparison.Ordinal);
            Wait.Until($"{node.Name} routes the table", TimeSpan.FromMinutes(2), IsRouted, pauseMs: 250);
        }
    }

    /// <summary>Bytes are what a node sends to one peer, with the headers of TCP and IP. They are the machine's, so nothing else may run.</summary>
    public (double ShareOfCore, double BytesPerPeer) Idle(TimeSpan time)
    {
        Thread.Sleep(time);
        var (watch, cpu, bytes) = (Stopwatch.StartNew(), CpuPerNode, LoopbackBytes());
        Thread.Sleep(time);
        var seconds = watch.Elapsed.TotalSeconds;
        return ((CpuPerNode - cpu) / seconds, (LoopbackBytes() - bytes) / seconds / _nodes.Sum(each => NeighboursOf(each.Node)));
    }

    public void Dispose()
    {
        RunningNodes.KillAll();
        foreach (var (node, client) in _nodes)
        {
            client.Dispose();
            node.Dispose();
        }

        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    /// <summary>A node hashes a password anew after 30 s without its use, which only a larger cluster would pay for.</summary>
    private void StayLoggedIn()
    {
        if (_sinceLogIn.Elapsed.TotalSeconds < 15) return;
        _sinceLogIn.Restart();
        foreach (var (_, client) in _nodes.Take(_started)) client.Run("""{"operation":"user_info"}""");
    }

    private static long LoopbackBytes() => long.Parse(
        File.ReadLines("/proc/net/dev").Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries)).First(fields => fields[0] == "lo")[1],
        CultureInfo.InvariantCulture);

    private int NeighboursOf(BenchNode node) => node.Hubs is [_, ..]
        ? node.Hubs.Length
        : _nodes.Count(other => other.Node != node && (other.Node.Hubs is [] || other.Node.Hubs.Contains(node.Address)));

    private bool IsConnected(BenchNode node, BenchClient client) =>
        client.Run("""{"operation":"cluster_status"}""").GetProperty("connections").EnumerateArray()
            .SelectMany(peer => peer.GetProperty("database_sockets").EnumerateArray())
            .Count(socket => socket.GetProperty("connected").GetBoolean()) == (Tables.Length + 1) * NeighboursOf(node);
}
