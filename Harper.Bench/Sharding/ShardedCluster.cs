using System.Globalization;
using System.Text;
using Harper.Bench.Load;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Sharding;

/// <summary>What one record costs all nodes together.</summary>
internal readonly record struct RecordCost(double CpuMicroseconds, double DiskBytes);

/// <summary>Nodes that all take writes. Their cost is taken from the kernel, so other programs on the machine change it little.</summary>
internal sealed class ShardedCluster(SystemUnderTest system, string folder, string network) : IDisposable
{
    /// <summary>Makes the JSON of a record 500 bytes long.</summary>
    private const int Padding = 410;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>What nodes do after the last confirmation counts too, such as giving up the rows that they wrote for others.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(2.5);

    private readonly List<(BenchNode Node, BenchClient Client)> _nodes = [];
    private int _tables;

    private BenchClient First => _nodes[0].Client;

    public void GrowTo(int size)
    {
        while (_nodes.Count < size)
        {
            var node = new BenchNode(system, $"n{_nodes.Count}", $"{network}.{_nodes.Count + 1}", folder);
            node.Start();
            _nodes.Add((node, new BenchClient(node.Operations)));
            if (_nodes.Count == 1) continue;
            var login = $$"""{"username":"{{BenchNode.User}}","password":"{{BenchNode.Password}}"}""";
            _nodes[^1].Client.Run($$"""{"operation":"add_node","url":"ws://{{_nodes[0].Node.Address}}:9933","authorization":{{login}}}""");
        }
    }

    /// <summary>Inserts records through all nodes at once, into a table of its own.</summary>
    public RecordCost Write(int copies, int records, int batch)
    {
        var table = Create(copies < _nodes.Count ? $$"""{"copies":{{copies}}}""" : null);
        var each = Math.Max(1, records / _nodes.Count / batch) * batch;
        var requests = _nodes.Select((_, index) => ThroughputRun.Requests(table, index * each, each, batch, BenchRecords.RandomKey, Padding)).ToList();
        var (cpu, bytes) = Used();
        Task.WaitAll(_nodes.Select((node, index) =>
            Task.Factory.StartNew(() => LoadRun.Run(node.Node.Operations, requests[index], 1), TaskCreationOptions.LongRunning)));
        var written = each * _nodes.Count;
        foreach (var (_, client) in _nodes) written += Confirm(client, table, written);
        Thread.Sleep(Aftermath);
        var (cpuAfter, bytesAfter) = Used();
        var count = $$"""{"operation":"sql","sql":"SELECT COUNT(*) AS n FROM {{table.Database}}.{{table.Name}}"}""";
        Wait.Until("the table has every record", Deadline, () => First.Run(count)[0].GetProperty("n").GetInt64() == written, pauseMs: 500);
        if (copies < _nodes.Count) Wait.Until("each record has its copies and no more", Deadline, () => Held(table) == copies * written, pauseMs: 500);
        First.Run($$"""{"operation":"drop_table","database":"{{table.Database}}","table":"{{table.Name}}","replicated":true}""");
        return new RecordCost((cpuAfter - cpu) * 1e6 / written, (double)(bytesAfter - bytes) / written);
    }

    /// <summary>Writes a record that belongs on the first node alone, and searches the files of all others for its key and its value.</summary>
    public int CountOutsiders()
    {
        var table = Create($$"""{"nodes":["{{_nodes[0].Node.Address}}"]}""");
        var mark = Guid.NewGuid().ToString("N");
        First.Run($$"""{"operation":"insert","database":"{{table.Database}}","table":"{{table.Name}}","records":[{"id":"{{mark}}","name":"{{mark}}"}]}""");

        // Whatever was to reach the others has done so once they have confirmed a later write.
        Confirm(First, Create(null), 0);
        if (!HasInFiles(_nodes[0].Node, mark)) throw new BenchFailure("the search does not find the record on its holder");
        return _nodes.Skip(1).Count(node => HasInFiles(node.Node, mark));
    }

    public void Dispose()
    {
        Parallel.ForEach(_nodes, node => node.Node.Dispose());
        _nodes.ForEach(node => node.Client.Dispose());
    }

    private static bool HasInFiles(BenchNode node, string mark) => Directory.EnumerateFiles(node.DataFolder, "*", SearchOption.AllDirectories).Any(path =>
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var bytes = new byte[file.Length];
            return bytes.AsSpan(0, file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)).IndexOf(Encoding.ASCII.GetBytes(mark)) >= 0;
        }
        catch (IOException)
        {
            // The file is a lock or a socket, or its store has just removed it.
            return false;
        }
    });

    private static string Status(BenchTable table, bool exact) =>
        $$"""{"operation":"residency_status","database":"{{table.Database}}","table":"{{table.Name}}","exact_count":{{(exact ? "true" : "false")}}}""";

    private long Held(BenchTable table) => _nodes.Sum(node => node.Client.Run(Status(table, exact: true)).GetProperty("tables").EnumerateArray()
        .Single(each => each.GetProperty("table").GetString() == table.Name).GetProperty("held").GetInt64());

    /// <summary>Makes a table, and waits until all nodes are ready for it.</summary>
    private BenchTable Create(string? residency)
    {
        var table = new BenchTable("data", $"t{++_tables}");
        First.Run(residency is null ? table.Create : $"{table.Create[..^1]},\"residency\":{residency}}}");
        foreach (var (_, client) in _nodes)
        {
            var nothing = $$"""{"operation":"delete","table":"{{table.Name}}","ids":["none"],"replicatedConfirmation":{{_nodes.Count - 1}}}""";
            Wait.Until("every node knows the table and all other nodes", Deadline, () => client.Try(nothing).Status == 200, pauseMs: 200);
            if (residency is null) continue;
            var status = Status(table, exact: false);
            Wait.Until("the table is in place", Deadline, () => client.Try(status).Body.Contains("\"in place\"", StringComparison.Ordinal), 200);
        }

        Thread.Sleep(Aftermath);
        return table;
    }

    /// <summary>Inserts enough records for every node to hold one, and waits until they all have confirmed that and all before it.</summary>
    private int Confirm(BenchClient client, BenchTable table, int first)
    {
        var count = 5 * _nodes.Count;
        client.Run($"{table.Insert(first, count, BenchRecords.RandomKey, Padding)[..^1]},\"replicatedConfirmation\":{_nodes.Count - 1}}}");
        return count;
    }

    private (double Cpu, long Bytes) Used() => (_nodes.Sum(node => node.Node.Usage.CpuSeconds), _nodes.Sum(node => long.Parse(
        File.ReadLines($"/proc/{node.Node.ProcessId}/io").First(line => line.StartsWith("write_bytes:", StringComparison.Ordinal)).AsSpan(12),
        CultureInfo.InvariantCulture)));
}
