using Akka.Actor;
using Harper.Actors.Metrics;
using Harper.Actors.Node;
using Harper.Actors.Operations.Status;
using Harper.Core.Analytics;
using Harper.Core.Metrics;

namespace Harper.Actors.Analytics;

public sealed record AnalyticsSettings(TimeSpan Period, TimeSpan Retention, long MaxBytes);

/// <summary>
/// Takes what applications record, and at the end of each period writes it down together with the node's own figures. It rests until analytics are first used.
/// </summary>
public sealed class AnalyticsFeature(AnalyticsSettings settings, AnalyticsFiles files, NodeMeters meters) : IAnalyticsRecorder
{
    /// <summary>Every so many periods, sizes are written although they have not changed, and old days are removed.</summary>
    private const int ThoroughEvery = 10;

    private readonly Lock _gate = new(), _ending = new();
    private Action<TimeSpan>? _endPeriod;
    private RecordedSeries? _recorded;
    private MetricReading? _before;
    private long _periods;

    public PartStatus? Trouble => Failure is { } failure ? new("analytics", PartStatus.Warning, failure) : null;

    /// <summary>Why the last period could not be written; null: it was.</summary>
    internal string? Failure { get; private set; }

    internal bool IsOn { get; private set; }

    /// <param name="read">Reads the metrics of the process, the databases and the traffic between nodes.</param>
    public Props Props(NodeServices node, Func<MetricReading> read)
    {
        _endPeriod = queued => Write(node, read(), queued);
        return ActorProps.Of(() => new AnalyticsActor(this, settings.Period)).WithDeploy(Deploy.Local);
    }

    public void TurnOn()
    {
        IsOn = true;
        meters.TurnOn();
    }

    /// <summary>Called before analytics are read. The first reader finds the time since the start as one period, instead of nothing.</summary>
    internal void Asked()
    {
        using var turn = _ending.EnterScope();
        TurnOn();
        if (_periods == 0) EndPeriod(TimeSpan.Zero);
    }

    /// <param name="queued">How long this call has waited for a thread.</param>
    internal void EndPeriod(TimeSpan queued)
    {
        using var turn = _ending.EnterScope();
        try
        {
            _endPeriod?.Invoke(queued);
            Failure = null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Failure = $"Analytics cannot be written: {failure.Message}";
        }
    }

    public void Record(double value, string metric, string? path = null, string? method = null, string? type = null)
    {
        if (double.IsFinite(value)) Add(new SeriesName(metric, path, method, type), value);
    }

    public void Record(bool value, string metric, string? path = null, string? method = null, string? type = null) =>
        Add(new SeriesName(metric, path, method, type, CountsOnly: true), value ? 1 : 0);

    private void Add(SeriesName name, double value)
    {
        TurnOn();
        lock (_gate) (_recorded ??= new RecordedSeries()).Of(name).Add(value);
    }

    private void Write(NodeServices node, MetricReading now, TimeSpan queued)
    {
        RecordedSeries? recorded;
        lock (_gate) (recorded, _recorded) = (_recorded, null);
        var timed = new RecordedSeries();
        meters.Requests.TakePeriod(timed.AddRequests);
        meters.ReplicationDelays.TakePeriod((origin, delays) => timed.Of(new SeriesName("replication-latency", origin[0], Type: "ingest")).Add(delays));

        var before = _before ?? new MetricReading(now.Value(MetricCatalogue.Started) * 1000);
        _before = now;
        var isThorough = _periods++ % ThoroughEvery == 0;
        var (growth, time) = (now.Since(before), Math.Floor(now.AtMs));
        var periodMs = now.AtMs > before.AtMs ? Math.Ceiling(now.AtMs - before.AtMs) : settings.Period.TotalMilliseconds;
        List<AnalyticsRow> rows =
        [
            .. NodeAnalytics.OfProcess(growth, periodMs, queued.TotalMilliseconds), .. NodeAnalytics.OfTraffic(growth),
            .. NodeAnalytics.OfStorage(now, isThorough ? null : before), .. timed.Rows(), .. recorded?.Rows() ?? [],
        ];
        if (isThorough) files.Trim(time - settings.Retention.TotalMilliseconds, settings.MaxBytes);
        files.Append(time, rows.Select(row => row.With("period", periodMs).With("time", time).With("id", time).With("node", node.Self.Value)));
    }
}
