using Harper.Actors.Analytics;
using Harper.Actors.Backups;
using Harper.Actors.Certificates;
using Harper.Actors.Cluster;
using Harper.Actors.Metrics;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Monitoring;
using Harper.Actors.Operations.Status;
using Harper.Core.Certificates;
using Harper.Core.Configuration;
using Harper.Core.Metrics;
using Harper.Host.Configuration;
using Harper.Host.Monitoring;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Builds what looks after a running node: meters, analytics, the export to a collector, and backups on a schedule.</summary>
internal sealed class MonitoringComposition : IDisposable
{
    private readonly HarperConfig _config;
    private readonly CertificateView _certificates;
    private readonly AnalyticsFiles _history;
    private readonly AnalyticsFeature? _analytics;
    private readonly TelemetryExport? _export;
    private readonly BackupFeature? _backups;

    /// <summary>Counters begin anew with the node, also when a restart has kept its process.</summary>
    private readonly long _startedAt = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    private Func<MetricReading>? _read;
    private Action<MetricReading>? _ofModules;

    public MonitoringComposition(HarperConfig config, CertificateView certificates, ILoggerFactory loggers)
    {
        (_config, _certificates) = (config, certificates);
        _history = new AnalyticsFiles(Path.Combine(config.RootPath, "analytics"));
        if (config.Get<string>(ConfigCatalogue.TelemetryEndpoint) is { Length: > 0 }) _export = new TelemetryExport(config, loggers.CreateLogger<TelemetryExport>());
        if (MonitoringKeys.BackupsOf(config) is { } backups) _backups = new BackupFeature(backups);
        Meters = new NodeMeters { Traces = _export is null ? null : new WriteTraces(_export.Source) };
        if (_export is not null) Meters.TurnOn();
        if (MonitoringKeys.AnalyticsOf(config) is not { } analytics) return;
        _analytics = new AnalyticsFeature(analytics, _history, Meters);
        // Every configuration file names the period of a minute, so only another one shows that the operator wants analytics.
        if (_history.Exist || analytics.Period != TimeSpan.FromMinutes(1)) _analytics.TurnOn();
    }

    public NodeMeters Meters { get; }

    public IAnalyticsRecorder Recorder => (IAnalyticsRecorder?)_analytics ?? NoAnalytics.Instance;

    public NodeChildren AddActors(NodeChildren children, ClusterFeature cluster) => children with
    {
        Analytics = _analytics is null ? null : node => _analytics.Props(node, () => ReadUsage(node, cluster, ProcessMetrics.StartedAt)),
        Backups = _backups is null ? null : _backups.Props,
    };

    /// <summary>Called once, when the node runs: from then on its metrics can be read.</summary>
    public void Watch(NodeComposition node, NodeParts parts)
    {
        parts.Add(() => new[] { _analytics?.Trouble, _export?.Status, _backups?.Status }.OfType<PartStatus>());
        if (_backups is not null) node.Cluster.AddAlarms(() => _backups.Status.Message is { } alarm ? [alarm] : []);
        node.Cluster.AddAlarms(Http.Sockets.DescriptorReserve.Alarms);
        _read = () => ReadAll(node, parts);
        _export?.ExportMetrics(Meters, _read);
    }

    /// <summary>Lets a module add its metrics to each reading. Called while the node starts.</summary>
    public void AddMetrics(Action<MetricReading> source) => _ofModules += source;

    public MetricReading Read() => _read!();

    public RequestDelegate Measure(string api, RequestDelegate handle) => new RequestMeter(api, Meters, handle).HandleAsync;

    public IOperationFamily CreateOperations(OperationSettings settings, IOperationForwarding others, ILoggerFactory loggers) =>
        new MonitoringOperations(Read, _analytics, _history, settings, others, loggers.CreateLogger<MonitoringOperations>());

    public void Dispose() => _export?.Dispose();

    /// <summary>The part of the metrics that analytics keep. It reads no log and no row.</summary>
    private static MetricReading ReadUsage(NodeServices node, ClusterFeature cluster, long startedAt)
    {
        var reading = new MetricReading(node.Clock.NowMs);
        ProcessMetrics.AddUsage(reading, startedAt);
        DatabaseMetrics.AddTo(reading, node);
        ReplicationMetrics.AddTraffic(reading, cluster.Board);
        return reading;
    }

    private MetricReading ReadAll(NodeComposition node, NodeParts parts)
    {
        Meters.TurnOn();
        var reading = ReadUsage(node.Running.Services, node.Cluster, _startedAt);
        reading.Add(MetricCatalogue.NodeInfo, 1, _config.NodeName, Version.Text);
        foreach (var part in parts.Read())
            reading.Add(MetricCatalogue.PartStatus, part.Status switch { PartStatus.Healthy => 0, PartStatus.Error => 2, _ => 1 }, part.Name);
        ProcessMetrics.AddRuntime(reading);
        Meters.AddTo(reading);
        node.Cluster.AddMetrics(node.Running.Databases, reading);
        if (_certificates.Current is { } snapshot) AddCertificates(reading, snapshot);
        _backups?.AddTo(reading);
        _ofModules?.Invoke(reading);
        return reading;
    }

    private static void AddCertificates(MetricReading reading, CertificateSnapshot certificates)
    {
        void Add(string name, string kind, CertificateFacts facts) =>
            reading.Add(MetricCatalogue.CertificateLeft, facts.ValidTo.ToUnixTimeSeconds() - Math.Floor(reading.AtMs / 1000), name, kind);

        foreach (var stored in certificates.All) Add(stored.Row.Name, stored.Row.IsAuthority ? "authority" : "certificate", stored.Facts);
        foreach (var authority in certificates.Authorities) Add(authority.Name, "authority", authority.Facts);
    }
}
