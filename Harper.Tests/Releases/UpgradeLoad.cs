using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Releases;

/// <summary>A client on each node that inserts, adds and reads by operations that every release has, and remembers what was acknowledged.</summary>
/// <param name="kinds">The names of the tables: <c>ordinary</c>, <c>spread</c> or <c>agreed</c>.</param>
internal sealed class UpgradeLoad(string[] kinds, int rows, int pauseMs)
{
    private static readonly string[] Shown = ["id", "visits"];

    private readonly Written[] _tables = Array.ConvertAll(kinds, kind => new Written(kind));
    private readonly ConcurrentDictionary<TestNode, SemaphoreSlim> _turns = [];
    private readonly ConcurrentQueue<string> _refusals = [];
    private Task _clients = Task.CompletedTask;
    private int _newIds, _rounds;

    public int Rows => rows;

    public async Task FillAsync(IReadOnlyList<TestNode> nodes)
    {
        foreach (var table in kinds)
        {
            await nodes[0].CallAsync(table switch
            {
                "spread" => new { operation = "create_table", table, primary_key = "id", replicateTo = 1 },
                "agreed" => new { operation = "create_table", table, primary_key = "id", consistency = "cluster" },
                _ => (object)new { operation = "create_table", table, primary_key = "id" },
            });
            var insert = new { operation = "insert", table, records = Enumerable.Range(0, rows).Select(Dog) };
            await Wait.UntilAsync(async () => (await nodes[0].RunAsync(insert)).Status == 200, $"the {table} table is filled");
        }

        foreach (var node in nodes) await UntilAllIsOnAsync(node);
    }

    public async Task RunAsync(TestNode[] nodes, Func<Task> meanwhile)
    {
        using var ended = new CancellationTokenSource();
        _clients = Task.WhenAll(nodes.Select((node, index) => ServeAsync(node, _turns[node] = new SemaphoreSlim(1), new Random(index), ended.Token)));
        try
        {
            await meanwhile();
        }
        finally
        {
            await ended.CancelAsync();
            await _clients;
        }

        Console.WriteLine($"{_rounds} rounds of two writes and two reads, {_refusals.Count} refusals\n{string.Join('\n', _refusals.Distinct().Take(10))}");
    }

    /// <summary>Lets the client of one node rest meanwhile.</summary>
    public async Task WithoutAsync(TestNode node, Func<Task> meanwhile)
    {
        await _turns[node].WaitAsync();
        await meanwhile();
        _turns[node].Release();
    }

    /// <summary>Waits until every table has taken further writes.</summary>
    public Task UntilItHasGoneOnAsync()
    {
        var goals = Array.ConvertAll(_tables, table => table.Inserted.Count + (rows / 50 / _tables.Length));
        return Wait.UntilAsync(
            () => _tables.Zip(goals).All(pair => pair.First.Inserted.Count >= pair.Second) || _clients.IsCompleted,
            "the load goes on", 3 * Wait.Seconds, () => string.Join('\n', _refusals.TakeLast(3)));
    }

    public async Task UntilAllIsOnAsync(TestNode node)
    {
        foreach (var table in _tables)
        {
            var all = new { operation = "search_by_value", table = table.Name, attribute = "id", value = "*", get_attributes = Shown };
            await Wait.UntilAsync(
                async () => await node.RunAsync(all) is (200, var answer) && answer.EnumerateArray().ToDictionary(Id, Visits) is var found
                    && Enumerable.Range(0, rows).Concat(table.Inserted.Keys).All(found.ContainsKey)
                    && found.Values.Sum() - table.Added.Count is >= 0 and var more && more <= table.Unsure.Count,
                $"{node.Address} has every acknowledged write to the {table.Name} table once", 3 * Wait.Seconds);
        }
    }

    private static object Dog(int id) => new { id, name = $"dog {id}", visits = 0 };

    private static int Id(JsonElement row) => row.GetProperty("id").GetInt32();

    private static int Visits(JsonElement row) => row.GetProperty("visits").GetInt32();

    private async Task ServeAsync(TestNode node, SemaphoreSlim turn, Random random, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            await Task.Delay(pauseMs, CancellationToken.None);
            if (!await turn.WaitAsync(0, CancellationToken.None)) continue;
            try
            {
                await WriteAndReadAsync(node, _tables[random.Next(_tables.Length)], random.Next(rows));
                Interlocked.Increment(ref _rounds);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    private async Task WriteAndReadAsync(TestNode node, Written written, int id)
    {
        var (table, fresh) = (written.Name, rows + Interlocked.Increment(ref _newIds));
        if (await TryAsync(new { operation = "insert", table, records = new[] { Dog(fresh) } }) is not null) written.Inserted[fresh] = true;
        var addition = new { operation = "update", table, records = new[] { new { id, visits = new { __op__ = "add", value = 1 } } } };
        (await TryAsync(addition) is null ? written.Unsure : written.Added).Add(id);
        await FindAsync(new { operation = "search_by_id", table, ids = new[] { id }, get_attributes = Shown });
        await FindAsync(new { operation = "search_by_value", table, attribute = "name", value = $"dog {id}", get_attributes = Shown });

        async Task FindAsync(object search)
        {
            if (await TryAsync(search) is { } found) Assert.Equal([id], found.EnumerateArray().Select(Id));
        }

        // A node that has just started may not have reached the holders or the leader yet.
        async Task<JsonElement?> TryAsync(object operation)
        {
            var (status, body) = await node.RunAsync(operation);
            Assert.True(status is 200 or 502 or 503, $"{node.Address} answered {status} {body}");
            if (status != 200) _refusals.Enqueue($"{node.Address}: {status} {body}");
            return status == 200 ? body : null;
        }
    }

    private sealed record Written(string Name)
    {
        public ConcurrentDictionary<int, bool> Inserted { get; } = [];

        /// <summary>The keys of the acknowledged additions.</summary>
        public ConcurrentBag<int> Added { get; } = [];

        /// <summary>The keys of the additions that may or may not have counted.</summary>
        public ConcurrentBag<int> Unsure { get; } = [];
    }
}
