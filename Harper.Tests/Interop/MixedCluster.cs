using System.Diagnostics;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>Nodes of both kinds on one prefix of loopback addresses, and what every spec about them asks.</summary>
internal sealed class MixedCluster : IAsyncDisposable
{
    /// <summary>How long a wait may take: the machine may be busy, and an original stalls for seconds while it takes much in.</summary>
    public const int Patience = 120;

    private readonly List<TestNode> _nodes = [];
    private readonly string _prefix = Loopback.TakePrefixForOriginals();

    public IReadOnlyList<TestNode> Nodes => _nodes;

    public string At(int last) => $"{_prefix}.{last}";

    /// <summary>The setting with which a node names itself to others by where its links can be cut.</summary>
    public (string, string)[] Behind(int last) => [("REPLICATION_URL", CuttableLinks.UrlOf(At(last)))];

    public OriginalNode Original(int last, params int[] routes) => Original(last, routes, []);

    public OriginalNode Original(int last, int[] routes, params (string, string)[] settings) =>
        Keep(new OriginalNode(At(last), [.. Routes(routes), .. settings]));

    public LocalNode Ours(int last, params int[] routes) => Ours(last, routes, []);

    public LocalNode Ours(int last, int[] routes, params (string, string)[] settings) => Keep(new LocalNode(At(last), [.. Routes(routes), .. settings]));

    /// <summary>One of ours that the spec can kill, or whose memory it measures.</summary>
    public HostProcess OurProcess(int last, params (string, string)[] settings) => Keep(new HostProcess(At(last), settings));

    public async Task StartAsync()
    {
        foreach (var node in _nodes) node.Start();
        foreach (var node in _nodes) await node.WaitUntilAnsweringAsync();
    }

    /// <summary>The one call that makes two nodes one cluster.</summary>
    public static Task<JsonElement> IntroduceAsync(TestNode who, TestNode target) => who.CallAsync(new
    {
        operation = "add_node", url = $"ws://{target.Address}:9933", authorization = new { username = "admin", password = "Abc1234!" },
    });

    /// <summary>Everybody sees everybody, connected for every database named; the cluster starts serving from there.</summary>
    public Task UntilMeshedAsync(params string[] databases)
    {
        HashSet<TestNode> restarted = [];
        var waited = Stopwatch.StartNew();
        return UntilAsync("everybody is connected with everybody", async () =>
        {
            if (await IsMeshedAsync(databases)) return true;

            // A restart changes what a spec observes, so it is the last resort.
            if (waited.Elapsed < Wait.Deadline / 4) return false;
            foreach (var original in _nodes.OfType<OriginalNode>().Where(original => !restarted.Contains(original)))
                if (await RestartIfUnawareAsync(original, databases)) restarted.Add(original);
            return false;
        });
    }

    /// <summary>What the status of a node says about another: every socket connected, those of the databases named among them.</summary>
    public static async Task<bool> ConnectedAsync(TestNode node, TestNode other, params string[] databases)
    {
        if (await SocketsAsync(node, other) is not { } sockets) return false;
        return databases.All(sockets.ContainsKey) && sockets.Count > 0 && sockets.Values.All(connected => connected);
    }

    public static async Task<Dictionary<string, bool>?> SocketsAsync(TestNode node, TestNode other)
    {
        var status = await node.CallAsync(new { operation = "cluster_status" });
        foreach (var connection in status.GetProperty("connections").EnumerateArray())
        {
            if (!connection.TryGetProperty("name", out var name) || name.GetString() != other.Address) continue;
            if (!connection.TryGetProperty("database_sockets", out var sockets)) return null;
            var found = new Dictionary<string, bool>();
            // An original keeps what it once had beside what it has: one that is connected counts.
            foreach (var socket in sockets.EnumerateArray())
            {
                var database = socket.GetProperty("database").GetString()!;
                found[database] = found.GetValueOrDefault(database) || (socket.TryGetProperty("connected", out var connected) && connected.GetBoolean());
            }

            return found;
        }

        return null;
    }

    public Task UntilAsync(string what, Func<Task<bool>> condition, int seconds = Patience) => UntilAsync(what, condition, () => Task.FromResult(string.Empty), seconds);

    /// <param name="detail">What to say beside the state of all nodes when it does not come true.</param>
    public Task UntilAsync(string what, Func<Task<bool>> condition, Func<Task<string>> detail, int seconds = Patience) =>
        Wait.UntilAsync(condition, $"{what} (nodes {_prefix}.*)", seconds, ask: detail);

    /// <summary>A row can be read on a node, and an attribute of it says this.</summary>
    public Task UntilReadsAsync(TestNode node, string database, string table, object id, string attribute, object? value)
    {
        JsonElement? seen = null;
        return UntilAsync($"{node.Address} reads {table} {id}: {attribute} = {value}", async () =>
        {
            seen = await ReadAsync(node, database, table, id);
            return seen is { } row && row.TryGetProperty(attribute, out var found) && found.ToString() == Convert.ToString(value, System.Globalization.CultureInfo.InvariantCulture);
        }, () => Task.FromResult($"It reads {seen?.GetRawText() ?? "no such row"}"));
    }

    public static async Task<JsonElement?> ReadAsync(TestNode node, string database, string table, object id)
    {
        var (status, rows) = await node.RunAsync(new { operation = "search_by_id", database, table, ids = new[] { id }, get_attributes = new[] { "*" } });
        return status == 200 && rows.ValueKind == JsonValueKind.Array && rows.GetArrayLength() == 1 && rows[0].ValueKind == JsonValueKind.Object ? rows[0] : null;
    }

    /// <summary>Rows of a table, or -1 where the table is not there yet.</summary>
    public static async Task<long> CountAsync(TestNode node, string database, string table)
    {
        var (status, body) = await node.RunAsync(new { operation = "describe_table", database, table, exact_count = true });
        return status == 200 && body.TryGetProperty("record_count", out var count) ? count.GetInt64() : -1;
    }

    /// <summary>A table of any database, on every node.</summary>
    public async Task CreateTableAsync(TestNode on, string table, string database = "data")
    {
        await on.CallAsync(new { operation = "create_table", database, table, primary_key = "id" });
        foreach (var node in _nodes) await UntilAsync($"{node.Address} has {table}", async () => await CountAsync(node, database, table) >= 0);
    }

    public static Task InsertAsync(TestNode on, string table, int first, int count = 1) => on.CallAsync(new
    {
        operation = "insert", database = "data", table, records = Enumerable.Range(first, count).Select(id => new { id, name = $"row {id}" }),
    });

    public Task UntilHasAsync(TestNode node, string table, int id) => UntilReadsAsync(node, "data", table, id, "name", $"row {id}");

    public Task UntilCountsAsync(TestNode node, string table, long rows, int seconds = Patience) =>
        UntilAsync($"{node.Address} has {rows} rows of {table}", async () => await CountAsync(node, "data", table) == rows, seconds);

    /// <summary>A line for each row of a table of <c>data</c>: what specs write into it, whatever else the node adds.</summary>
    public static async Task<string> RowsAsync(TestNode node, string table, params string[] attributes)
    {
        string[] names = attributes.Length > 0 ? attributes : ["id", "name", "age"];
        var (status, rows) = await node.RunAsync(new { operation = "search_by_value", database = "data", table, search_attribute = "id", search_value = "*", get_attributes = new[] { "*" } });
        return status != 200 ? "" : string.Concat(rows.EnumerateArray()
            .Select(row => string.Join(' ', names.Select(name => row.TryGetProperty(name, out var value) ? value.GetRawText() : "null")) + '\n').Order(StringComparer.Ordinal));
    }

    /// <summary>One figure of all sockets that a node of ours dialled, summed up.</summary>
    public static async Task<long> FigureAsync(TestNode node, string figure)
    {
        var status = await node.CallAsync(new { operation = "cluster_status" });
        return status.GetProperty("connections").EnumerateArray().SelectMany(connection => connection.GetProperty("database_sockets").EnumerateArray())
            .Sum(socket => socket.TryGetProperty(figure, out var value) ? value.GetInt64() : 0);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private async Task<bool> IsMeshedAsync(string[] databases)
    {
        foreach (var node in _nodes)
            foreach (var other in _nodes.Where(other => other != node))
                if (!await ConnectedAsync(node, other, databases)) return false;
        return true;
    }

    /// <summary>
    /// The main thread of an original opens the subscriptions, and can overlook a database that its worker has just created. The worker signals the table
    /// before it asks that thread for the status, so a status that lacks a described database shows that the chance has passed.
    /// </summary>
    private async Task<bool> RestartIfUnawareAsync(OriginalNode original, string[] databases)
    {
        foreach (var database in databases)
        {
            var (status, tables) = await original.RunAsync(new { operation = "describe_database", database });
            if (status != 200 || !tables.EnumerateObject().Any()) continue;
            foreach (var peer in _nodes.Where(peer => peer != original))
            {
                if (await SocketsAsync(original, peer) is not { } sockets || !sockets.ContainsKey("system") || sockets.ContainsKey(database)) continue;
                TestContext.Current.TestOutputHelper?.WriteLine($"{original.Address} has overlooked the database {database}, and is restarted");
                await original.StopAsync();
                await original.StartAgainAsync();
                return true;
            }
        }

        return false;
    }

    private T Keep<T>(T node) where T : TestNode
    {
        _nodes.Add(node);
        return node;
    }

    private (string, string)[] Routes(int[] routes) =>
        routes.Length == 0 ? [] : [("REPLICATION_ROUTES", $"[{string.Join(',', routes.Select(route => $"\"ws://{At(route)}:9933\""))}]")];
}
