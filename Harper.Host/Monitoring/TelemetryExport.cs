using System.Diagnostics;
using Harper.Actors.Metrics;
using Harper.Actors.Operations.Status;
using Harper.Core.Configuration;
using Harper.Core.Metrics;
using Harper.Host.Configuration;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Harper.Host.Monitoring;

/// <summary>Sends traces and metrics to an OpenTelemetry collector. Only this class names the SDK, so a node without a collector never loads it.</summary>
internal sealed class TelemetryExport : IDisposable
{
    public const string Scope = "Harper";

    /// <summary>A collector that does not answer must not hold up the node's stop.</summary>
    private const int LastExportMs = 1000;

    private readonly HarperConfig _config;
    private readonly CollectorWatch _traceWatch, _metricWatch;
    private readonly TracerProvider _traces;
    private MeterProvider? _metrics;
    private MetricInstruments? _instruments;

    public TelemetryExport(HarperConfig config, ILogger log)
    {
        (_config, _traceWatch, _metricWatch) = (config, new CollectorWatch("traces", log), new CollectorWatch("metrics", log));
        var oneIn = config.Get<long>(ConfigCatalogue.TraceOneIn);
        _traces = Sdk.CreateTracerProviderBuilder().SetResourceBuilder(Resource()).AddSource(Scope)
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(oneIn == 0 ? 0 : 1d / oneIn)))
            .AddOtlpExporter(options => Aim(options, _traceWatch)).Build();
    }

    public ActivitySource Source { get; } = new(Scope, Version.Text);

    public PartStatus Status => (_traceWatch.Failure ?? _metricWatch.Failure) is { } failure ? new("telemetry", PartStatus.Warning, failure) : new("telemetry");

    public void ExportMetrics(NodeMeters meters, Func<MetricReading> read)
    {
        var interval = (int)_config.Get<TimeSpan>(ConfigCatalogue.MetricsInterval).TotalMilliseconds;
        if (interval == 0) return;
        _instruments = new MetricInstruments(meters, read);
        _metrics = Sdk.CreateMeterProviderBuilder().SetResourceBuilder(Resource()).AddMeter(Scope)
            .AddView("*", new MetricStreamConfiguration { CardinalityLimit = MetricReading.MaxSeries + 1 })
            .AddOtlpExporter((options, reader) =>
            {
                Aim(options, _metricWatch);
                reader.PeriodicExportingMetricReaderOptions.ExportIntervalMilliseconds = Math.Max(1000, interval);
            }).Build();
    }

    public void Dispose()
    {
        _traces.Shutdown(LastExportMs);
        _metrics?.Shutdown(LastExportMs);
        foreach (var part in (IDisposable?[])[_traces, _metrics, _instruments, Source, _traceWatch, _metricWatch]) part?.Dispose();
    }

    /// <summary>OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come last, so that they count most.</summary>
    private ResourceBuilder Resource() => ResourceBuilder.CreateEmpty()
        .AddService("harper", serviceVersion: Version.Text, serviceInstanceId: _config.NodeName).AddTelemetrySdk().AddEnvironmentVariableDetector();

    private void Aim(OtlpExporterOptions options, CollectorWatch watch)
    {
        options.Protocol = OtlpExportProtocol.HttpProtobuf;
        options.Endpoint = new Uri($"{_config.Get<string>(ConfigCatalogue.TelemetryEndpoint)!.TrimEnd('/')}/v1/{watch.Signal}");
        options.HttpClientFactory = () => new HttpClient(watch, disposeHandler: false) { Timeout = TimeSpan.FromMilliseconds(options.TimeoutMilliseconds) };
    }
}
