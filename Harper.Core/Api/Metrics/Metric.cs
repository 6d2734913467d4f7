using System.Collections.Immutable;

namespace Harper.Core.Metrics;

public enum MetricKind { Gauge, Counter, Histogram }

public enum MetricUnit { None, Seconds, Bytes }

/// <summary>How values are put together that fall into one series. It is chosen so that the worst of them stays visible.</summary>
public enum MetricFold { Sum, Max, Min }

/// <summary>A figure of a node, with everything that its readers need to know about it. <see cref="MetricCatalogue"/> declares all of them.</summary>
/// <param name="name">As OpenTelemetry names it: with dots, and without the unit.</param>
public sealed class Metric(string name, MetricKind kind, MetricUnit unit, string help, ImmutableArray<string> labels, MetricFold fold)
{
    public string Name => name;

    public MetricKind Kind => kind;

    public MetricUnit Unit => unit;

    public string Help => help;

    public ImmutableArray<string> LabelNames => labels;

    public MetricFold Fold => fold;

    /// <summary>The name that a collector gives the metric when it hands it to Prometheus, so that one board serves both ways.</summary>
    public string PrometheusName => field ??=
        name.Replace('.', '_') + unit switch { MetricUnit.Seconds => "_seconds", MetricUnit.Bytes => "_bytes", _ => "" } + (kind == MetricKind.Counter ? "_total" : "");

    public string KindName => kind switch { MetricKind.Gauge => "gauge", MetricKind.Counter => "counter", _ => "histogram" };
}

/// <summary>The values of a series' labels, in the order of <see cref="Metric.LabelNames"/>. A struct, so that finding a series allocates nothing.</summary>
public readonly record struct Labels(string? First = null, string? Second = null, string? Third = null, string? Fourth = null)
{
    /// <summary>Stands for all values that found no room below a bound of series.</summary>
    public const string Other = "(other)";

    public static Labels Others => new(Other, Other, Other, Other);

    public string this[int index] => index switch { 0 => First, 1 => Second, 2 => Third, _ => Fourth } ?? "";
}
