using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Life;

/// <summary>The clients of <see cref="TheseusSpecs"/>: for each table a writer, a reader of events and a durable MQTT session, at one address.</summary>
internal sealed class Passengers(string address) : IAsyncDisposable
{
    public const string Schema = """
        type Plain @table @export { id: Int @primaryKey, n: Int }
        type Spread @table(replicateTo: 1) @export { id: Int @primaryKey, n: Int }
        type Agreed @table(consistency: "cluster") @export { id: Int @primaryKey, n: Int }
        """;

    public static readonly string[] Tables = ["Plain", "Spread", "Agreed"];

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(600);

    private readonly ConcurrentDictionary<string, Fate> _fates = new();
    private readonly ConcurrentDictionary<string, bool> _subscribed = new();
    private readonly CancellationTokenSource _ended = new();
    private Task _writers = Task.CompletedTask, _readers = Task.CompletedTask;
    private volatile bool _isWriting = true;

    /// <summary>What happens to the cluster now.</summary>
    public string Step { get; set; } = "the start";

    public ConcurrentQueue<string> Failures { get; } = new();

    public ConcurrentQueue<string> Resets { get; } = new();

    public async Task BoardAsync()
    {
        _readers = Task.WhenAll(Tables.SelectMany(table => new[] { ReadEventsAsync(table), RepeatAsync(() => ListenAsync(table)) }));
        await Wait.UntilAsync(() => _subscribed.Count == Tables.Length, "the sessions have subscribed");
        _writers = Task.WhenAll(Tables.Select(WriteAsync));
    }

    public Task UntilAllHaveWrittenAsync()
    {
        var before = Tables.ToDictionary(table => table, CountOf);
        return Wait.UntilAsync(
            () => Tables.All(table => CountOf(table) >= before[table] + 3), $"writes go on after {Step}", seen: () => string.Join('\n', Failures.TakeLast(9)));
    }

    /// <summary>Ends the writes, and waits until every node and every subscriber has all that were acknowledged.</summary>
    public async Task AuditAsync(IEnumerable<TestNode> nodes)
    {
        _isWriting = false;
        await _writers;
        List<string> missing = [];
        var isWhole = await Wait.TryUntilAsync(async () =>
        {
            // A reset stands for the events around it.
            missing =
            [
                .. Wrong("the reader of events has another record", fate => !fate.Allows(fate.Read)),
                .. Wrong("the reader lacks an event", fate => fate.Versions.Count < fate.Acknowledged && !fate.WasReset),
                .. Wrong("the MQTT session lacks a change", fate => !fate.Allows(fate.Heard) || fate.Publishes < fate.Owed),
            ];
            foreach (var node in nodes)
            {
                var stored = (await Task.WhenAll(Tables.Select(table => RecordsAsync(node, table)))).SelectMany(records => records).ToDictionary();
                missing.AddRange(Wrong($"{node.Address} has another record", fate => !fate.Allows(stored.GetValueOrDefault(fate.Key))));
            }

            return missing.Count == 0;
        });
        Assert.True(isWhole, $"{string.Join('\n', missing)}\n{this}");
    }

    public override string ToString() =>
        $"{CountOf("")} writes acknowledged, {Failures.Count} failed, {Resets.Count} resets of readers\n{string.Join('\n', Failures.Take(20).Concat(Resets))}";

    public async ValueTask DisposeAsync()
    {
        _isWriting = false;
        await _ended.CancelAsync();
        await Task.WhenAll(_writers, _readers);
    }

    private static async Task<IEnumerable<(string, int)>> RecordsAsync(TestNode node, string table) =>
        await node.RunAsync(new { operation = "sql", sql = $"SELECT id, n FROM data.{table}" }) is (200, var records)
            ? records.EnumerateArray().Select(record => ($"{table}/{record.GetProperty("id")}", ValueOf(record))) : [];

    private static int ValueOf(JsonElement record) => record.TryGetProperty("n", out var n) && n.ValueKind == JsonValueKind.Number ? n.GetInt32() : 0;

    private IEnumerable<Fate> Of(string table) => _fates.Values.Where(fate => fate.Key.StartsWith(table, StringComparison.Ordinal));

    private int CountOf(string table) => Of(table).Sum(fate => fate.Acknowledged);

    private IEnumerable<string> Wrong(string what, Func<Fate, bool> isWrong) => _fates.Values.Where(isWrong).GroupBy(fate => fate.Step)
        .Select(wrong => $"{what}: {wrong.Count()} from {wrong.Key}, such as {string.Join(' ', wrong.Take(3))}");

    /// <summary>Each record is inserted, and updated or deleted some seconds later, mostly at another node.</summary>
    private async Task WriteAsync(string table)
    {
        for (var id = 1; _isWriting; id++, await Wait.PassAsync(Pause))
        {
            var old = id - 5;
            await SendAsync(id, 1, new { operation = "insert", table, records = new[] { new { id, n = 1 } } });
            if (old < 1) continue;
            if (old % 2 == 0) await SendAsync(old, 2, new { operation = "update", table, records = new[] { new { id = old, n = 2 } } });
            else await SendAsync(old, 0, new { operation = "delete", table, ids = new[] { old } });
        }

        async Task SendAsync(int id, int value, object write)
        {
            var fate = _fates.GetOrAdd($"{table}/{id}", key => new Fate(key));
            (fate.Step, fate.WrittenAt) = (Step, Environment.TickCount64);
            var answer = await new NodeAt(address).TryAsync(write);
            if (!answer.StartsWith("200", StringComparison.Ordinal))
            {
                fate.Possible.Add(value);
                Failures.Enqueue($"{fate.Key} during {fate.Step}: {answer.ReplaceLineEndings(" ")}");
            }

            // A node that has not got the record yet skips its change.
            if (answer.Contains("\"skipped_hashes\":[]", StringComparison.Ordinal)) (fate.Possible, fate.Acknowledged) = ([value], fate.Acknowledged + 1);
        }
    }

    private async Task ReadEventsAsync(string table)
    {
        using var client = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        var place = "";
        await RepeatAsync(async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{address}:9926/{table}/");
            request.Headers.Authorization = TestNode.Basic("admin", SecuredNode.Password);
            request.Headers.Accept.ParseAdd("text/event-stream");
            if (place.Length == 0) Forget(table);
            else request.Headers.TryAddWithoutValidation("Last-Event-ID", place);
            using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, _ended.Token);
            using var lines = new StreamReader(await answer.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(_ended.Token));
            for (var id = place; await lines.ReadLineAsync(_ended.Token) is { } line;)
            {
                if (line.Length == 0) place = id;
                else if (line.StartsWith("id:", StringComparison.Ordinal)) id = line[3..].Trim();
                else if (line.StartsWith("data: {", StringComparison.Ordinal)) Note(table, JsonElement.Parse(line[6..]));
            }
        });
    }

    private void Note(string table, JsonElement happened)
    {
        if (happened.TryGetProperty("reason", out var reason))
        {
            Resets.Enqueue($"{table} during {Step}: {reason}");
            Forget(table);
            foreach (var recent in Of(table).Where(each => Environment.TickCount64 - each.WrittenAt < 5000)) recent.WasReset = true;
        }
        else if (happened.TryGetProperty("id", out var id) && _fates.TryGetValue($"{table}/{id}", out var fate))
        {
            fate.Read = happened.TryGetProperty("value", out var record) ? ValueOf(record) : 0;
            fate.Versions.Add(happened.GetProperty("version").GetDouble());
        }
    }

    private void Forget(string table)
    {
        foreach (var fate in Of(table)) fate.Read = 0;
    }

    /// <summary>It subscribes only once, so a session that is lost hears nothing more.</summary>
    private async Task ListenAsync(string table)
    {
        await using var socket = await MqttProbe.DialAsync(address);
        using var ending = _ended.Token.Register(socket.Close);
        using var device = await new MqttProbe(socket).GreetAsync(MqttProbe.Hello(table, expiry: 3600));
        var welcome = device.Welcome;
        TestContext.Current.TestOutputHelper!.WriteLine($"The session of {table} connects: {welcome.ReasonCode}, resumed: {welcome.IsSessionPresent}");
        if (!_subscribed.ContainsKey(table) && await device.SubscribeAsync($"{table}/#") == 1) _subscribed[table] = true;
        while (await device.HearAsync() is var publish)
        {
            if (!_fates.TryGetValue(publish.Topic, out var fate)) continue;
            fate.Heard = MqttProbe.TextOf(publish) is ['{', ..] record ? ValueOf(JsonElement.Parse(record)) : 0;
            fate.Publishes++;
        }
    }

    private async Task RepeatAsync(Func<Task> connect)
    {
        for (; !_ended.IsCancellationRequested; await Wait.PassAsync(Pause))
        {
            try
            {
                await connect();
            }
            catch (Exception cut) when (cut is HttpRequestException or IOException or SocketException or InvalidOperationException
                or OperationCanceledException or TimeoutException)
            {
                // The node has gone, and the balancer leads to another.
            }
        }
    }

    /// <summary>What was written to one record, and what its subscribers have made of that. The value 0 stands for no record.</summary>
    private sealed record Fate(string Key)
    {
        public string Step = "";
        public long WrittenAt;
        public int Acknowledged, Read, Heard, Publishes;
        public bool WasReset;

        /// <summary>The value of the last acknowledged write, and those of the failed ones since.</summary>
        public List<int> Possible = [0];

        public HashSet<double> Versions { get; } = [];

        /// <summary>A node may hear of a delete before the insert at another node, which must not be published then.</summary>
        public int Owed => Heard == 0 ? Math.Min(1, Acknowledged) : Acknowledged;

        public bool Allows(int value) => Possible.Contains(value);
    }
}
