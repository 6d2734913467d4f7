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
        type Plain @table @export { id: Int @primaryKey }
        type Spread @table(replicateTo: 1) @export { id: Int @primaryKey }
        type Agreed @table(consistency: "cluster") @export { id: Int @primaryKey }
        """;

    public static readonly string[] Tables = ["Plain", "Spread", "Agreed"];

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentDictionary<string, bool> _events = new(), _published = new(), _subscribed = new();
    private readonly CancellationTokenSource _ended = new();
    private Task _writers = Task.CompletedTask, _readers = Task.CompletedTask;
    private volatile bool _isWriting = true;
    private int _resets;

    /// <summary>What happens to the cluster now.</summary>
    public string Step { get; set; } = "the start";

    public ConcurrentQueue<string> Failures { get; } = new();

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
            missing = [.. Lacks("the readers of events", _events.Keys), .. Lacks("the MQTT sessions", _published.Keys)];
            foreach (var node in nodes)
                missing.AddRange(Lacks(node.Address, (await Task.WhenAll(Tables.Select(table => KeysAsync(node, table)))).SelectMany(keys => keys)));
            return missing.Count == 0;
        });
        Assert.True(isWhole, $"{string.Join('\n', missing)}\n{this}");
    }

    public override string ToString() =>
        $"{_acknowledged.Count} writes acknowledged, {Failures.Count} failed, {_resets} resets of readers\n{string.Join('\n', Failures.Take(20))}";

    public async ValueTask DisposeAsync()
    {
        _isWriting = false;
        await _ended.CancelAsync();
        await Task.WhenAll(_writers, _readers);
    }

    private static async Task<IEnumerable<string>> KeysAsync(TestNode node, string table) =>
        await node.RunAsync(new { operation = "sql", sql = $"SELECT id FROM data.{table}" }) is (200, var records)
            ? records.EnumerateArray().Select(record => $"{table}/{record.GetProperty("id")}") : [];

    private int CountOf(string table) => _acknowledged.Keys.Count(key => key.StartsWith(table, StringComparison.Ordinal));

    private IEnumerable<string> Lacks(string who, IEnumerable<string> keys) => _acknowledged.Keys.Except(keys).GroupBy(key => _acknowledged[key])
        .Select(lost => $"{who}: {lost.Count()} missing from {lost.Key}, such as {string.Join(' ', lost.Take(5))}");

    private async Task WriteAsync(string table)
    {
        for (var id = 1; _isWriting; id++, await Wait.PassAsync(Pause))
        {
            var answer = await new NodeAt(address).TryAsync(new { operation = "insert", table, records = new[] { new { id } } });
            if (answer.StartsWith("200", StringComparison.Ordinal)) _acknowledged[$"{table}/{id}"] = Step;
            else Failures.Enqueue($"{table}/{id} during {Step}: {answer.ReplaceLineEndings(" ")}");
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
            if (place.Length > 0) request.Headers.TryAddWithoutValidation("Last-Event-ID", place);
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
        if (happened.GetProperty("type").ValueEquals("put")) _events[$"{table}/{happened.GetProperty("id")}"] = true;
        else if (happened.GetProperty("type").ValueEquals("reset")) Interlocked.Increment(ref _resets);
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
        while (true) _published[(await device.HearAsync()).Topic] = true;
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
}
