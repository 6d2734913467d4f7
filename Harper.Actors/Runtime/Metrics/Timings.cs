using Harper.Core.Analytics;
using Harper.Core.Metrics;

namespace Harper.Actors.Metrics;

/// <summary>The series of one histogram while they are counted. Safe for any thread. A value like one that was seen before allocates nothing.</summary>
public sealed class Timings
{
    /// <summary>Lower than the bound of other metrics, because each series is some twenty lines of a scrape.</summary>
    public const int MaxSeries = 500;

    private readonly Lock _gate = new();
    private readonly Dictionary<Labels, Series> _series = [];

    /// <summary>Raised with every value in seconds, for an exporter that keeps histograms of its own.</summary>
    public event Action<double, Labels>? Observed;

    public void Add(double milliseconds, Labels labels = default)
    {
        var seconds = milliseconds / 1000;
        var bounds = Sample.Bounds;
        var bucket = 0;
        while (bucket < bounds.Length && seconds > bounds[bucket]) bucket++;
        lock (_gate)
        {
            if (!_series.TryGetValue(labels, out var series))
            {
                // The last label is the status of a request. It stays, so that errors are counted as errors beyond the bound too.
                if (_series.Count >= MaxSeries) labels = Labels.Others with { Fourth = labels.Fourth };
                if (!_series.TryGetValue(labels, out series)) _series[labels] = series = new Series();
            }
            series.Buckets[bucket]++;
            series.Seconds += seconds;
            (series.Period ??= new Distribution()).Add(milliseconds);
        }
        Observed?.Invoke(seconds, labels);
    }

    public void AddTo(MetricReading reading, Metric metric)
    {
        lock (_gate)
            foreach (var (labels, series) in _series) reading.Add(metric, new Sample(labels, series.Seconds, [.. series.Buckets]));
    }

    /// <summary>Hands over the milliseconds since the last call, which analytics need more finely than the buckets have them.</summary>
    internal void TakePeriod(Action<Labels, Distribution> take)
    {
        lock (_gate)
        {
            foreach (var (labels, series) in _series)
            {
                if (series.Period is { } period) take(labels, period);
                series.Period = null;
            }
        }
    }

    private sealed class Series
    {
        public long[] Buckets { get; } = new long[Sample.Bounds.Length + 1];

        public double Seconds { get; set; }

        public Distribution? Period { get; set; }
    }
}
