using System.Globalization;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Joins;

/// <summary>Three nodes, of which the first is asked. The large tables are spread with two copies.</summary>
internal sealed class SpreadSide : ITradeSide
{
    private const string Network = "127.0.52";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly BenchNode[] _nodes;
    private readonly BenchClient[] _clients;
    private readonly HashSet<string> _spread;
    private readonly NpgsqlConnection? _port;

    public SpreadSide(SystemUnderTest system, string folder, TradeSet set)
    {
        var (isNew, tables, port) = (!Directory.Exists(folder), set.Tables, set.IsThroughPort ? PortRows.Port : default(int?));
        _spread = [.. tables.Where(table => table.IsLarge).Select(table => table.Name)];
        _nodes = [.. Enumerable.Range(1, 3).Select(number => new BenchNode(system, $"n{number}", $"{Network}.{number}", folder) { PostgresPort = port })];
        _clients = Array.ConvertAll(_nodes, node => new BenchClient(node.Operations));
        var schema = string.Concat(tables.Select(table => table.Schema));
        foreach (var node in _nodes) node.AddApplication("trade", ("schema.graphql", schema), ("config.yaml", "graphqlSchema:\n  files: '*.graphql'\n"));
        Task.WaitAll(_nodes.Select(node => Task.Run(() => node.Start())));
        var last = $$"""{"operation":"describe_table","table":"{{tables[^1].Name}}"}""";
        Wait.Until("the tables exist", Deadline, () => Array.TrueForAll(_clients, client => client.Try(last).Status == 200));
        if (isNew) Join();
        Wait.Until("the large tables are routed", Deadline, () => Array.TrueForAll(_clients, IsInPlace), pauseMs: 200);
        _port = set.IsThroughPort ? PortRows.Open(_nodes[0]) : null;
    }

    public int ProcessId => _nodes[0].ProcessId;

    public int[] ProcessIds => Array.ConvertAll(_nodes, node => node.ProcessId);

    /// <summary>What the kernel has counted at both ends of the connections between the nodes.</summary>
    public long BytesBetween => (Tool.Run("ss", "-tinH", $"( dst {Network}.0/24 and dport = :9933 ) or ( src {Network}.0/24 and sport = :9933 )")
        ?? throw new BenchFailure("ss is missing: install the package iproute2")).Split()
        .Where(word => word.StartsWith("bytes_received:", StringComparison.Ordinal)).Sum(word => long.Parse(word.AsSpan(15), CultureInfo.InvariantCulture));

    public void Load(TradeTable table)
    {
        foreach (var records in table.Rows.Select(row => table.Fields.Select(one => one.Name).Zip(row).ToDictionary()).Chunk(2000))
            _clients[0].Run(JsonSerializer.Serialize(new { operation = "insert", database = "data", table = table.Name, records, replicatedConfirmation = 1 }));
        var (count, rows) = ($"SELECT COUNT(*) AS n FROM {table.Name}", $"{table.Rows.Count()}");
        Wait.Until("every node finds every record", Deadline, () => Array.TrueForAll(_clients, client => OurSide.Rows(client, count)[0][0] == rows), 200);
    }

    public string[][] Rows(string statement) => _port is null ? OurSide.Rows(_clients[0], statement) : PortRows.Ask(_port, statement);

    public void Dispose()
    {
        _port?.Dispose();
        Array.ForEach(_clients, client => client.Dispose());
        Parallel.ForEach(_nodes, node => node.Dispose());
    }

    private void Join()
    {
        var login = new { username = BenchNode.User, password = BenchNode.Password };
        foreach (var client in _clients[1..])
            client.Run(JsonSerializer.Serialize(new { operation = "add_node", url = $"ws://{_nodes[0].Address}:9933", authorization = login }));
        foreach (var table in _spread) _clients[0].Run(JsonSerializer.Serialize(new { operation = "set_residency", table, residency = new { copies = 2 } }));
    }

    private bool IsInPlace(BenchClient client) => client.Run("""{"operation":"residency_status"}""").GetProperty("tables").EnumerateArray()
        .Count(table => table.GetProperty("state").ValueEquals("in place") && table.GetProperty("routed").GetBoolean()) == _spread.Count;
}
