using System.Net.Http.Json;
using Harper.Core.Metrics;
using Harper.Tests.Support;
using Xunit;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Tests.Monitoring;

/// <summary>Two node processes as their monitoring sees them. They need processes of their own, because tracing is set up for a whole process.</summary>
[StartsProcesses]
public sealed class WatchedClusterSpecs : IAsyncDisposable
{
    private const string A = "127.15.2.1", B = "127.15.2.2", CollectorUrl = "http://127.15.2.9:4318/";
    private const string Trace = "0af7651916cd43dd8448eb211c80319c", CallersSpan = "b7ad6b7169203331";

    private readonly Collector _collector = new(CollectorUrl);
    private readonly HostProcess _a = Node(A, B), _b = Node(B, A);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
        _collector.Dispose();
    }

    [Fact]
    public async Task A_write_should_be_traced_to_every_disk_and_counted_and_a_lost_peer_or_collector_should_show()
    {
        await Task.WhenAll(_a.StartAndWaitAsync(), _b.StartAndWaitAsync());
        await _a.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await _a.CallAsync(Insert(0));
        await UntilAsync(_b, seen => seen.Value(TableRows, new("data", "dog")) == 1 && seen.Total(Copying) == 0, "the peer has the table");
        await UntilAsync(_b, seen => seen.Find(TableSize, new("system", "hdb_user")) is not null, "the tables of the node itself have sizes");
        await UntilAsync(_a, seen => seen.Total(Connected) == 2, "the peer is connected");

        await TraceAsync();
        await ScrapeAsync();
        var (code, output, error) = await HarperCommand.RunAsync(_a.Root, "top");
        Assert.True(code == 0, output + error);
        Assert.Matches($@"(?s)data\.dog .* 2 .*{B} +\d of 2", output);

        _collector.Status = 503;
        await _b.KillAsync();
        await _a.CallAsync(Insert(2));
        await UntilAsync(_a, seen => seen.Find(Connected, new(B, "data")) is { Value: 0 } && seen.Value(BacklogTransactions, new(B, "data")) >= 1, "a write waits for the peer");
        await UntilAsync(_a, seen => seen.Value(PartStatus, new("telemetry")) == 1, "the node says that the collector takes nothing");
    }

    private async Task TraceAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{A}:9925/") { Content = JsonContent.Create(Insert(1)) };
        request.Headers.Authorization = NodeProcess.Basic("admin", SecuredNode.Password);
        request.Headers.Add("traceparent", $"00-{Trace}-{CallersSpan}-01");
        using var answer = (await _a.Client.SendAsync(request, Cancellation)).EnsureSuccessStatusCode();

        await Wait.UntilAsync(() => _collector.Spans.Count >= 5, "both nodes have sent their spans", seen: () => string.Join('\n', _collector.Spans));
        Assert.All(_collector.Spans, span => Assert.Equal(Trace, span.Trace));
        Assert.Equal($"{A} POST insert({A} commit data({A} write batch(), {B} apply data({B} write batch())))", Below(CallersSpan));
        string[] exported = [RequestDuration.Name, Lag.Name, Transactions.Name];
        await Wait.UntilAsync(() => !exported.Except(_collector.Metrics).Any(), "metrics of each kind are exported");

        string Below(string parent) =>
            string.Join(", ", _collector.Spans.Where(span => span.Parent == parent).Select(span => $"{span.Node} {span.Name}({Below(span.Id)})").Order(StringComparer.Ordinal));
    }

    private async Task ScrapeAsync()
    {
        foreach (var (name, operations) in new (string, string[])[] { ("prometheus", ["get_metrics"]), ("reader", ["read_only"]) })
        {
            await _a.CallAsync(new { operation = "add_role", role = name, permission = new { operations } });
            await _a.CallAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
        }
        await _a.RunAsync(new { operation = "made_up" });
        await _a.CallAsync(new { operation = "search_by_value", table = "dog", attribute = "id", value = "*", get_attributes = (string[])["*"] });
        await _a.CallAsync(new { operation = "search_by_id", table = "dog", ids = (int[])[1, 99], get_attributes = (string[])["*"] });

        Assert.Equal((401, 403), ((await ScrapeAsync(null)).Status, (await ScrapeAsync("reader")).Status));
        var (_, text) = await ScrapeAsync("prometheus");
        string[] expected =
        [
            """harper_request_duration_seconds_count{api="operations",route="insert",method="POST",status="200"} 2""",
            """harper_table_records_written_total{database="data",table="dog"} 2""", """harper_table_records_read_total{database="data",table="dog"} 3""",
        ];
        Assert.Empty(expected.Except(text.Split('\n')));
        Assert.Matches("""harper_rocksdb_memtables_bytes{database="data"} [1-9]""", text);
        Assert.DoesNotContain("made_up", text, StringComparison.Ordinal);
    }

    private static async Task<(int Status, string Text)> ScrapeAsync(string? user)
    {
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = user is null ? null : NodeProcess.Basic(user, SecuredNode.Password) } };
        using var answer = await client.GetAsync($"http://{A}:9925/metrics", Cancellation);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }

    private static object Insert(int id) => new { operation = "insert", table = "dog", records = new[] { new { id } } };

    private static Task UntilAsync(HostProcess node, Func<MetricReading, bool> holds, string what) =>
        Wait.UntilAsync(async () => holds(MetricJson.Read(await node.CallAsync(new { operation = "get_metrics" }))), what);

    private static HostProcess Node(string address, string route) => new(
        address, ("REPLICATION_ROUTES", $"[\"{route}\"]"), ("TELEMETRY_ENDPOINT", CollectorUrl), ("TELEMETRY_TRACEONEIN", "0"), ("TELEMETRY_METRICSINTERVAL", "1s"),
        ("OTEL_BSP_SCHEDULE_DELAY", "100"), ("OTEL_EXPORTER_OTLP_TIMEOUT", "60000"));
}
