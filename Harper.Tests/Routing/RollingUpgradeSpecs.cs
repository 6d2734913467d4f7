using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>
/// Spread tables of an earlier release become routed. <c>HARPER_EARLIER</c> names the <c>harper.dll</c> of such a release, which then runs in processes.
/// Without it, nodes of this version that do not route stand in.
/// </summary>
public sealed class RollingUpgradeSpecs : IAsyncDisposable
{
    private static readonly string? Earlier = Environment.GetEnvironmentVariable("HARPER_EARLIER");
    private static readonly int Rows = Earlier is null ? 100 : 5000;

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly List<TestNode> _nodes = [];
    private readonly ConcurrentDictionary<int, bool> _inserted = [];
    private readonly ConcurrentQueue<string> _refusals = [];
    private int _lastId = Rows - 1, _added, _unsure, _rounds;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    [Fact]
    [StartsProcesses]
    public async Task A_cluster_should_be_upgraded_node_by_node_under_load_and_take_in_an_earlier_node_afterwards()
    {
        while (_nodes.Count < 3) await AddEarlierAsync();
        await _nodes[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", replicateTo = 1 });
        await _nodes[0].CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, Rows).Select(Dog) });
        await UntilInPlaceAsync("data", Rows, isRouted: false);

        using var ended = new CancellationTokenSource();
        var turns = _nodes.ConvertAll(_ => new SemaphoreSlim(1));
        var load = Task.WhenAll(_nodes.Select((node, index) => LoadAsync(node, turns[index], new Random(index), ended.Token)));
        try
        {
            foreach (var (node, turn) in _nodes.Zip(turns))
            {
                await turn.WaitAsync(TestContext.Current.CancellationToken);
                await node.StopAsync();
                (node as HostProcess)?.Program = null;
                node.Start("--REPLICATION_ROUTETOHOLDERS=true");
                await node.WaitUntilAnsweringAsync();
                turn.Release();
                await UntilAllSayAsync("data", status => status.GetProperty("alarms").GetArrayLength() == 0, "the node is back");
                await UntilLoadedAsync(load);
            }

            await UntilAllSayAsync("data", status => IsRouted(status) && !status.TryGetProperty("waits_because", out _), "the table is routed");
            await UntilLoadedAsync(load);
            await AddEarlierAsync();
            await UntilAllSayAsync("data", status => !IsRouted(status) && status.GetProperty("nodes").GetPropertyCount() == 4, "the table has returned");
            await UntilLoadedAsync(load);
        }
        finally
        {
            await ended.CancelAsync();
            await load;
        }

        Console.WriteLine($"{_rounds} rounds of two writes and two reads, {_refusals.Count} refusals\n{string.Join('\n', _refusals.Distinct().Take(10))}");
        var sum = new { operation = "sql", sql = "SELECT id, visits FROM data.dog" };
        foreach (var node in _nodes)
        {
            await Wait.UntilAsync(
                async () => await node.RunAsync(sum) is (200, var rows) && rows.EnumerateArray().ToDictionary(Id, Visits) is var found
                    && Enumerable.Range(0, Rows).Concat(_inserted.Keys).All(found.ContainsKey)
                    && found.Values.Sum() - _added is >= 0 and var more && more <= _unsure,
                $"{node.Address} has every acknowledged write once");
        }

        static int Visits(JsonElement row) => row.GetProperty("visits").GetInt32();
    }

    [Fact]
    public async Task The_spread_table_in_the_folder_of_a_release_should_become_routed_when_a_node_joins()
    {
        var (first, second) = (new LocalNode($"{_prefix}.1"), new LocalNode($"{_prefix}.2"));
        _nodes.AddRange(first, second);
        Directory.CreateDirectory(first.Root);
        await using (var packed = File.OpenRead(Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released", "edfe713.tar.gz")))
        await using (var unpacked = new GZipStream(packed, CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(unpacked, first.Root, overwriteFiles: true, TestContext.Current.CancellationToken);
        Directory.Delete(Path.Combine(first.Root, "components"), recursive: true);
        Directory.Delete(Path.Combine(first.Root, "deployments"), recursive: true);
        await Task.WhenAll(first.StartAndWaitAsync(), second.StartAndWaitAsync());
        var all = new { operation = "sql", sql = "SELECT * FROM spread.notes ORDER BY id" };
        var before = await first.CallAsync(all);

        await JoinAsync(second);
        await UntilInPlaceAsync("spread", null, isRouted: true);
        await first.CallAsync(new { operation = "set_residency", database = "spread", table = "notes", residency = new { copies = 1 } });
        await UntilInPlaceAsync("spread", before.GetArrayLength(), isRouted: true);
        Assert.Equal(before.GetRawText(), (await second.CallAsync(all)).GetRawText());
    }

    private static object Dog(int id) => new { id, name = $"dog {id}", visits = 0 };

    private static int Id(JsonElement row) => row.GetProperty("id").GetInt32();

    private static bool IsRouted(JsonElement status) => status.TryGetProperty("routed", out var routed) && routed.GetBoolean();

    private static async Task<JsonElement?> StatusAsync(TestNode node, string database) =>
        await node.RunAsync(new { operation = "residency_status", database }) is (200, var status) && status.GetProperty("tables").GetArrayLength() > 0
            ? status.GetProperty("tables")[0] : null;

    private async Task AddEarlierAsync()
    {
        var address = $"{_prefix}.{_nodes.Count + 1}";
        TestNode node = Earlier is null ? new LocalNode(address) : new HostProcess(address) { Program = Earlier };
        _nodes.Add(node);
        node.Start(Earlier is null ? ["--REPLICATION_ROUTETOHOLDERS=false"] : []);
        await node.WaitUntilAnsweringAsync();
        if (_nodes.Count > 1) await JoinAsync(node);
    }

    private Task<JsonElement> JoinAsync(TestNode node) => node.CallAsync(
        new { operation = "add_node", url = $"ws://{_nodes[0].Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } });

    private Task UntilInPlaceAsync(string database, int? rows, bool isRouted) => UntilAllSayAsync(
        database,
        status => status.GetProperty("state").ValueEquals("in place") && IsRouted(status) == isRouted
            && status.GetProperty("nodes").GetPropertyCount() == _nodes.Count && (rows is null || status.GetProperty("records").GetInt32() == rows),
        "the records are in place");

    private Task UntilAllSayAsync(string database, Func<JsonElement, bool> holds, string what)
    {
        var said = Array.Empty<JsonElement?>();
        return Wait.UntilAsync(
            async () => (said = await Task.WhenAll(_nodes.Select(node => StatusAsync(node, database)))).All(status => status is { } known && holds(known)),
            what, 3 * Wait.Seconds, () => string.Join('\n', said));
    }

    private Task UntilLoadedAsync(Task load)
    {
        var rounds = Volatile.Read(ref _rounds) + (Rows / 50);
        return Wait.UntilAsync(() => Volatile.Read(ref _rounds) >= rounds || load.IsCompleted, "the load goes on", 3 * Wait.Seconds);
    }

    private async Task LoadAsync(TestNode node, SemaphoreSlim turn, Random random, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            await Task.Delay(Earlier is null ? 250 : 10, CancellationToken.None);
            if (!await turn.WaitAsync(0, CancellationToken.None)) continue;
            try
            {
                var (id, fresh) = (random.Next(Rows), Interlocked.Increment(ref _lastId));
                if (await TryAsync(new { operation = "insert", table = "dog", records = new[] { Dog(fresh) } }) is not null) _inserted[fresh] = true;
                var addition = new { operation = "update", table = "dog", records = new[] { new { id, visits = new { __op__ = "add", value = 1 } } } };
                var isAdded = await TryAsync(addition) is not null;
                Interlocked.Increment(ref isAdded ? ref _added : ref _unsure);
                string[] names = ["id"];
                await FindAsync(new { operation = "search_by_id", table = "dog", ids = new[] { id }, get_attributes = names }, id);
                await FindAsync(new { operation = "search_by_value", table = "dog", attribute = "name", value = $"dog {id}", get_attributes = names }, id);
                Interlocked.Increment(ref _rounds);
            }
            finally
            {
                turn.Release();
            }
        }

        async Task FindAsync(object search, int id)
        {
            if (await TryAsync(search) is { } found) Assert.Equal([id], found.EnumerateArray().Select(Id));
        }

        // A node that has just started may not have reached the holders yet.
        async Task<JsonElement?> TryAsync(object operation)
        {
            var (status, body) = await node.RunAsync(operation);
            Assert.True(status is 200 or 502 or 503, $"{node.Address} answered {status} {body}");
            if (status != 200) _refusals.Enqueue($"{node.Address}: {status} {body}");
            return status == 200 ? body : null;
        }
    }
}
