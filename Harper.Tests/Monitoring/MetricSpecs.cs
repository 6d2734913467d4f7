using System.Text.RegularExpressions;
using Harper.Actors.Metrics;
using Harper.Core.Metrics;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Spectre.Console;
using Xunit;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Tests.Monitoring;

/// <summary>Metrics as values, and the files that name them.</summary>
public sealed partial class MetricSpecs
{
    [Fact]
    public void Series_beyond_the_bound_should_become_one_that_shows_the_worst()
    {
        var reading = new MetricReading(0);
        for (var i = 0; i < 5000; i++)
        {
            reading.Add(TableRows, 2, "data", $"t{i}");
            reading.Add(Writable, i != 4000, $"d{i}");
        }

        Assert.Equal((MetricReading.MaxSeries + 1, 10_000d), (reading.Of(TableRows).Count(), reading.Total(TableRows)));
        Assert.Equal(0, reading.Find(Writable, new Labels(Labels.Other))!.Value);
    }

    [Fact]
    public void Errors_beyond_the_bound_of_a_histogram_should_stay_errors()
    {
        var (timings, reading) = (new Timings(), new MetricReading(0));
        for (var i = 0; i < 1000; i++) timings.Add(1, new Labels("rest", $"/r{i}", "GET", i < 990 ? "200" : "500"));
        timings.AddTo(reading, RequestDuration);

        Assert.Equal(Timings.MaxSeries + 2, reading.Of(RequestDuration).Count());
        Assert.Equal(10, reading.Of(RequestDuration).Single(series => series.Labels[3] == "500").Count);
    }

    [Fact]
    public void A_scrape_should_have_growing_buckets_and_keep_names_as_text()
    {
        var (timings, reading) = (new Timings(), new MetricReading(0));
        foreach (var milliseconds in (double[])[250, 500, 100_000]) timings.Add(milliseconds, new Labels("a\"\\\nb"));
        timings.AddTo(reading, ReplicationDelay);
        var lines = PrometheusText.Of(ReplicationDelay, reading.Of(ReplicationDelay)).Split('\n');

        foreach (var (bound, count) in new[] { ("0.1", 0), ("0.25", 1), ("60", 2), ("+Inf", 3) })
            Assert.Contains($$"""harper_replication_delay_seconds_bucket{origin="a\"\\\nb",le="{{bound}}"} {{count}}""", lines);
        Assert.Contains("""harper_replication_delay_seconds_sum{origin="a\"\\\nb"} 100.75""", lines);
    }

    [Fact]
    public void Top_should_show_rates_with_the_busiest_first_and_say_what_it_leaves_out()
    {
        var (before, now) = (new MetricReading(1000), new MetricReading(3000));
        now.Add(NodeInfo, 1, "one", "1.0");
        now.Add(Writable, false, "data");
        foreach (var (table, earlier, later) in new[] { ("idle", 900, 900), ("made anew", 500, 20), ("[red]\ebusy", 100, 300) })
        {
            before.Add(RecordsWritten, earlier, "data", table);
            now.Add(RecordsWritten, later, "data", table);
            now.Add(TableRows, 7, "data", table);
        }
        using var screen = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(screen), Ansi = AnsiSupport.No, Enrichment = { UseDefaultEnrichers = false } });
        console.Profile.Width = 80;
        console.Write(new TopPicture(before, now).Draw(height: 20));

        Assert.Matches(@"(?s)no writes: data.*data\.\[red\]\?busy +0 +100 .*data\.made anew +0 +10 .*and 1 more", screen.ToString());
    }

    [Theory]
    [InlineData("alerts.yml")]
    [InlineData("grafana.json")]
    public void Rules_and_board_should_name_only_metrics_that_exist(string file)
    {
        var known = All.SelectMany(metric => (metric.Kind == MetricKind.Histogram ? ["_bucket", "_sum", "_count"] : (string[])[""]).Select(end => metric.PrometheusName + end));
        var named = MetricName().Matches(Read("deploy/monitoring/" + file)).Select(name => name.Value).ToList();

        Assert.NotEmpty(named);
        Assert.Empty(named.Except(known));
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    [GeneratedRegex(@"\b(harper|process|dotnet)_\w+")]
    private static partial Regex MetricName();
}
