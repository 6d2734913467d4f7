using System.Diagnostics;
using System.Diagnostics.Metrics;
using Harper.Actors.Metrics;
using Harper.Core.Metrics;

namespace Harper.Host.Monitoring;

/// <summary>Offers every metric of the catalogue as an instrument of .NET, which is what the SDK of OpenTelemetry collects.</summary>
internal sealed class MetricInstruments : IDisposable
{
    private readonly Meter _meter = new(TelemetryExport.Scope, Version.Text);
    private readonly HashSet<Metric> _served = [];
    private readonly Func<MetricReading> _read;
    private MetricReading? _reading;

    public MetricInstruments(NodeMeters meters, Func<MetricReading> read)
    {
        _read = read;
        foreach (var metric in MetricCatalogue.All)
        {
            if (metric.Kind == MetricKind.Gauge) _meter.CreateObservableGauge(metric.Name, () => Observe(metric), UnitOf(metric), metric.Help);
            if (metric.Kind == MetricKind.Counter) _meter.CreateObservableCounter(metric.Name, () => Observe(metric), UnitOf(metric), metric.Help);
        }

        var advice = new InstrumentAdvice<double> { HistogramBucketBoundaries = Sample.Bounds.ToArray() };
        foreach (var (metric, timings) in meters.Histograms)
        {
            var histogram = _meter.CreateHistogram(metric.Name, UnitOf(metric), metric.Help, tags: null, advice);
            timings.Observed += (seconds, labels) => histogram.Record(seconds, TagsOf(metric, labels));
        }
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>One reading serves a whole collection. The next one has begun when a metric is asked for again.</summary>
    private IEnumerable<Measurement<double>> Observe(Metric metric)
    {
        lock (_served)
        {
            if (_reading is null || _served.Contains(metric))
            {
                _reading = _read();
                _served.Clear();
            }
            _served.Add(metric);
            return _reading.Of(metric).Select(sample => new Measurement<double>(sample.Value, TagsOf(metric, sample.Labels)));
        }
    }

    private static TagList TagsOf(Metric metric, Labels labels)
    {
        var tags = new TagList();
        for (var i = 0; i < metric.LabelNames.Length; i++) tags.Add(metric.LabelNames[i], labels[i]);
        return tags;
    }

    private static string? UnitOf(Metric metric) => metric.Unit switch { MetricUnit.Seconds => "s", MetricUnit.Bytes => "By", _ => null };
}
