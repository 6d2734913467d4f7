namespace Harper.Core.Metrics;

/// <summary>The metrics of a node at one moment. One thread fills it; after that it is only read.</summary>
/// <param name="atMs">Milliseconds since 1970.</param>
public sealed class MetricReading(double atMs)
{
    /// <summary>Further series of a metric are put together into one, so that a node with very many tables cannot flood its monitoring.</summary>
    public const int MaxSeries = 2000;

    private readonly Dictionary<Metric, Dictionary<Labels, Sample>> _series = [];

    public double AtMs => atMs;

    /// <summary>The metrics that have series, in the order of the catalogue.</summary>
    public IEnumerable<Metric> Metrics => MetricCatalogue.All.Where(_series.ContainsKey);

    /// <param name="value">Null: not known, so there is no series.</param>
    public void Add(Metric metric, double? value, string? first = null, string? second = null)
    {
        if (value is { } known && double.IsFinite(known)) Add(metric, new Sample(new Labels(first, second), known));
    }

    public void Add(Metric metric, bool value, string? first = null, string? second = null) => Add(metric, value ? 1 : 0, first, second);

    public void Add(Metric metric, Sample sample)
    {
        if (!_series.TryGetValue(metric, out var series)) _series[metric] = series = [];
        if (series.Count >= MaxSeries && !series.ContainsKey(sample.Labels))
            sample = sample with { Labels = new Labels(Labels.Other, sample.Labels.Second is null ? null : Labels.Other) };
        series[sample.Labels] = series.TryGetValue(sample.Labels, out var present) ? present.With(sample, metric.Fold) : sample;
    }

    public IEnumerable<Sample> Of(Metric metric) => _series.TryGetValue(metric, out var series) ? series.Values : [];

    public Sample? Find(Metric metric, Labels labels = default) => _series.GetValueOrDefault(metric)?.GetValueOrDefault(labels);

    /// <summary>The value of a series; 0 if there is none.</summary>
    public double Value(Metric metric, Labels labels = default) => Find(metric, labels)?.Value ?? 0;

    public double Total(Metric metric) => Of(metric).Sum(sample => sample.Value);

    /// <summary>Gauges as they are now, counters and histograms by how much they grew after an earlier reading.</summary>
    public MetricReading Since(MetricReading earlier)
    {
        var growth = new MetricReading(atMs);
        foreach (var (metric, series) in _series)
            foreach (var sample in series.Values)
                growth.Add(metric, metric.Kind == MetricKind.Gauge ? sample : sample.Since(earlier.Find(metric, sample.Labels)));
        return growth;
    }
}
