using System.Text;
using Harper.Core.Metrics;

namespace Harper.Core.Analytics;

/// <param name="CountsOnly">Its values are 1 and 0, for "it happened" and "it did not", so that percentiles would say nothing.</param>
public sealed record SeriesName(string Metric, string? Path = null, string? Method = null, string? Type = null, bool CountsOnly = false);

/// <summary>The values that were recorded in one period, by series. Not safe for several threads.</summary>
public sealed class RecordedSeries
{
    public const int MaxSeries = 2000, MaxMetrics = 200;

    /// <summary>The name of a metric becomes that of a file, in which a byte may take three characters.</summary>
    public const int MaxMetricBytes = 80;

    private const int MaxLabelChars = 256;

    private readonly Dictionary<SeriesName, Distribution> _series = [];
    private readonly HashSet<string> _metrics = [];

    public static bool IsMetricName(string? name) => name is { Length: > 0 } && Encoding.UTF8.GetByteCount(name) <= MaxMetricBytes;

    /// <summary>The values of a series. What exceeds a bound is counted under <see cref="Labels.Other"/>.</summary>
    public Distribution Of(SeriesName name)
    {
        if (_series.TryGetValue(name, out var values)) return values;
        if (!IsMetricName(name.Metric) || (_metrics.Count >= MaxMetrics && !_metrics.Contains(name.Metric)))
            name = new SeriesName(Labels.Other, CountsOnly: name.CountsOnly);
        else if (_series.Count >= MaxSeries || name.Path?.Length > MaxLabelChars || name.Method?.Length > MaxLabelChars || name.Type?.Length > MaxLabelChars)
            name = new SeriesName(name.Metric, Labels.Other, CountsOnly: name.CountsOnly);
        _metrics.Add(name.Metric);
        return _series.TryGetValue(name, out values) ? values : _series[name] = new Distribution();
    }

    /// <summary>Adds requests under the names that the original gives them.</summary>
    /// <param name="labels">Those of <see cref="MetricCatalogue.RequestDuration"/>.</param>
    public void AddRequests(Labels labels, Distribution milliseconds)
    {
        var (api, route, method, status) = (labels[0], labels[1], labels[2], labels[3]);
        var name = api != RequestApi.Operations ? new SeriesName("duration", route.TrimStart('/'), method)
            : route.StartsWith('/') ? new SeriesName("duration", route, method, "fastify-route")
            : new SeriesName("duration", route, Type: "operation");
        Of(name).Add(milliseconds);
        Of(name with { Metric = "success", CountsOnly = true }).Add(status[0] < '4' ? 1 : 0, milliseconds.Count);
        Of(name with { Metric = "response_" + status, CountsOnly = true }).Add(1, milliseconds.Count);
    }

    public IEnumerable<AnalyticsRow> Rows()
    {
        foreach (var (name, values) in _series)
        {
            var row = new AnalyticsRow(name.Metric).With("path", name.Path).With("method", name.Method).With("type", name.Type).With("count", values.Count);
            yield return name.CountsOnly
                ? row.With("total", values.Sum).With("ratio", values.Sum / values.Count)
                : row.With("mean", values.Sum / values.Count)
                    .With("p1", values.Percentile(0.01)).With("p10", values.Percentile(0.1)).With("p25", values.Percentile(0.25))
                    .With("median", values.Percentile(0.5)).With("p75", values.Percentile(0.75)).With("p90", values.Percentile(0.9))
                    .With("p95", values.Percentile(0.95)).With("p99", values.Percentile(0.99)).With("p999", values.Percentile(0.999));
        }
    }
}
