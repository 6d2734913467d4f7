using System.Globalization;
using System.Text;

namespace Harper.Core.Metrics;

/// <summary>Writes metrics in the text format that Prometheus scrapes.</summary>
public static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string Of(Metric metric, IEnumerable<Sample> samples)
    {
        var name = metric.PrometheusName;
        var text = new StringBuilder($"# HELP {name} {metric.Help}.\n# TYPE {name} {metric.KindName}\n");
        foreach (var sample in samples)
        {
            string[] labels = [.. metric.LabelNames.Select((label, i) => $"{label}=\"{Escape(sample.Labels[i])}\"")];
            if (sample.Buckets is not { } buckets)
            {
                Line(text, name, labels, sample.Value);
                continue;
            }

            var count = 0L;
            for (var i = 0; i < buckets.Length; i++)
                Line(text, name + "_bucket", [.. labels, $"le=\"{(i < Sample.Bounds.Length ? Number(Sample.Bounds[i]) : "+Inf")}\""], count += buckets[i]);
            Line(text, name + "_sum", labels, sample.Value);
            Line(text, name + "_count", labels, count);
        }
        return text.ToString();
    }

    private static void Line(StringBuilder text, string name, string[] labels, double value)
    {
        text.Append(name);
        if (labels.Length > 0) text.Append('{').AppendJoin(',', labels).Append('}');
        text.Append(' ').Append(Number(value)).Append('\n');
    }

    private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Escape(string value) => value.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n");
}
