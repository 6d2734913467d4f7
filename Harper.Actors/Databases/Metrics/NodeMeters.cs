using Harper.Core.Metrics;

namespace Harper.Actors.Metrics;

/// <summary>What a node has to measure while it happens. All other metrics are read from their owners when somebody asks.</summary>
public sealed class NodeMeters
{
    private int _activeRequests;

    /// <summary>False until metrics or analytics are first asked for, so that a node that nobody watches measures nothing.</summary>
    public bool IsOn { get; private set; }

    public Timings Requests { get; } = new();

    public Timings Commits { get; } = new();

    public Timings ReplicationDelays { get; } = new();

    /// <summary>Null: the node does not trace.</summary>
    public WriteTraces? Traces { get; init; }

    public IEnumerable<(Metric Metric, Timings Timings)> Histograms =>
        [(MetricCatalogue.RequestDuration, Requests), (MetricCatalogue.CommitDuration, Commits), (MetricCatalogue.ReplicationDelay, ReplicationDelays)];

    public void TurnOn() => IsOn = true;

    public void RequestBegan() => Interlocked.Increment(ref _activeRequests);

    public void RequestEnded() => Interlocked.Decrement(ref _activeRequests);

    public void AddTo(MetricReading reading)
    {
        reading.Add(MetricCatalogue.ActiveRequests, Volatile.Read(ref _activeRequests));
        foreach (var (metric, timings) in Histograms) timings.AddTo(reading, metric);
    }
}
