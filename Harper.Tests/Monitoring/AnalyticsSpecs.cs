using System.Text.Json.Nodes;
using Harper.Actors.Analytics;
using Harper.Core.Analytics;
using Harper.Core.Metrics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Monitoring;

/// <summary><c>get_analytics</c>, <c>list_metrics</c> and <c>describe_metric</c> (R-SYS-05).</summary>
public sealed class AnalyticsSpecs
{
    private const double Day = 86_400_000;

    [Fact]
    public async Task A_node_should_keep_nothing_until_it_is_asked_and_then_answer_at_once_in_the_forms_of_the_original()
    {
        await using var node = await SecuredNode.StartAsync("127.15.1.1");
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        Assert.False(Directory.Exists(Path.Combine(node.Root, "analytics")));

        var builtIn = await node.DoAsync("""{"operation":"list_metrics"}""");
        Assert.Equal("""["table-size","database-size","storage-volume","main-thread-utilization","resource-usage","utilization"]""", builtIn.ToJsonString());
        foreach (var metric in builtIn.AsArray()) Assert.Equal("127.15.1.1", (string?)(await RowsAsync(node, (string)metric!))[0]!["node"]);
        var described = (await node.DoAsync("""{"operation":"describe_metric","metric":"table-size"}"""))["attributes"]!.AsArray();
        string[] ofOriginal = ["node string", "metric string", "database string", "table string", "id object", "size number"];
        Assert.Empty(ofOriginal.Except(described.Select(attribute => $"{attribute!["name"]} {attribute["type"]}")));
        Assert.Equal("{}", (await node.DoAsync("""{"operation":"describe_metric"}""")).ToJsonString());
        Assert.Empty(await RowsAsync(node, "../nope"));
        Assert.Null((await node.DoAsync("""{"operation":"get_metrics"}"""))["metrics"]!["harper_request_duration_seconds"]!.AsArray()
            .FirstOrDefault(series => (string?)series!["route"] == "create_table"));

        foreach (var wrong in (string[])["", ""","metric":"memory","start_time":"yesterday" """, ""","metric":"memory","conditions":7""", ""","metric":"memory","conditions":[7]"""])
            Assert.Equal(400, (await node.CallAsync($$"""{"operation":"get_analytics"{{wrong}}}""", SecuredNode.Basic("admin"))).Status);
    }

    [Fact]
    public async Task Periods_should_add_up_to_what_was_done_and_be_found_by_time_and_by_conditions()
    {
        const string inserts = ""","conditions":[{"attribute":"path","comparator":"equals","value":"insert"}]""";
        await using var node = await SecuredNode.StartAsync("127.15.1.2", ("ANALYTICS_AGGREGATEPERIOD", "1"));
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        for (var id = 1; id <= 3; id++) await node.DoAsync($$"""{"operation":"insert","table":"dog","records":[{"id":{{id}}},{"id":{{-id}}}]}""");
        await node.CallAsync("""{"operation":"insert","table":"cat","records":[{}]}""", SecuredNode.Basic("admin"));

        await Wait.UntilAsync(async () => await SumAsync("duration", "count", inserts) == 4 && await SumAsync("success", "count", inserts) == 4, "the inserts are written down");
        Assert.Equal(3, await SumAsync("success", "total", inserts));
        await Wait.UntilAsync(async () => await SumAsync("db-write", "count", "") == 6, "the records are written down");
        var time = (double)(await RowsAsync(node, "memory"))[0]!["id"]!;
        var chosen = Assert.Single(await RowsAsync(node, "memory", $$""","start_time":{{time}},"end_time":{{time + 1}},"get_attributes":["rss"]"""));
        Assert.Equal(["rss", "id"], chosen!.AsObject().Select(attribute => attribute.Key));
        Assert.Empty(await RowsAsync(node, "memory", $$""","end_time":{{time}}"""));
        Assert.Contains("\"db-write\"", (await node.DoAsync("""{"operation":"list_metrics","metric_types":["custom"]}""")).ToJsonString(), StringComparison.Ordinal);

        async Task<int> SumAsync(string metric, string attribute, string more) => (await RowsAsync(node, metric, more)).Sum(row => (int)row![attribute]!);
    }

    [Fact]
    public void The_history_should_outlive_a_torn_line_and_lose_its_oldest_days_first()
    {
        using var folder = new TemporaryFolder();
        var files = new AnalyticsFiles(folder.Below("analytics"));
        void Append(int day) => files.Append(day * Day, [new AnalyticsRow("a/B").With("id", day)]);
        int Count(int fromDay) => files.Read("a/B", fromDay * Day, double.PositiveInfinity).Count();

        Append(1);
        var file = new FileInfo(Directory.GetFiles(folder.Below("analytics"), "*", SearchOption.AllDirectories).Single());
        var oneDay = file.Length;
        File.AppendAllText(file.FullName, "\n{\"path\":\"{x}");
        for (var day = 1; day <= 4; day++) Append(day);
        Assert.Equal((5, "a/B"), (Count(0), files.Metrics().Single()));
        files.Trim(2.5 * Day, long.MaxValue);
        Assert.Equal(3, Count(0));
        files.Trim(0, oneDay);
        Assert.Equal((1, 1), (Count(0), Count(4)));
    }

    [Fact]
    public void Percentiles_should_be_near_the_true_ones()
    {
        var (chance, distribution) = (new Random(1), new Distribution());
        var values = Enumerable.Range(0, 10_000).Select(_ => Math.Exp(chance.NextDouble() * 20) - 50).ToList();
        foreach (var value in values) distribution.Add(value);
        values.Sort();

        foreach (var rank in (int[])[100, 2500, 5000, 9900]) Assert.InRange(distribution.Percentile(rank / 10_000d) / values[rank - 1], 0.968, 1.032);
    }

    [Fact]
    public void An_application_that_makes_up_names_should_get_a_bounded_number_of_rows()
    {
        var recorded = new RecordedSeries();
        for (var i = 0; i < 20_000; i++) recorded.Of(new SeriesName($"m{i % 400}", $"p{i}")).Add(1);

        Assert.InRange(recorded.Rows().Count(), RecordedSeries.MaxSeries, RecordedSeries.MaxSeries + RecordedSeries.MaxMetrics + 1);
        Assert.Equal(10_000, recorded.Of(new SeriesName(Labels.Other)).Count);
    }

    private static async Task<JsonArray> RowsAsync(SecuredNode node, string metric, string more = "") =>
        (await node.DoAsync($$"""{"operation":"get_analytics","metric":"{{metric}}"{{more}}}""")).AsArray();
}
