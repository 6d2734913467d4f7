using System.Text.Json;

namespace Harper.Core.Metrics;

/// <summary>A reading as <c>get_metrics</c> answers it.</summary>
public static class MetricJson
{
    public static void Write(MetricReading reading, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteNumber("time", reading.AtMs);
        json.WriteStartArray("bounds");
        foreach (var bound in Sample.Bounds) json.WriteNumberValue(bound);
        json.WriteEndArray();
        json.WriteStartObject("metrics");
        foreach (var metric in reading.Metrics)
        {
            json.WriteStartArray(metric.PrometheusName);
            foreach (var sample in reading.Of(metric)) Write(metric, sample, json);
            json.WriteEndArray();
        }
        json.WriteEndObject();
        json.WriteEndObject();
    }

    /// <summary>Reads the metrics that this version knows.</summary>
    public static MetricReading Read(JsonElement answer)
    {
        var reading = new MetricReading(answer.GetProperty("time").GetDouble());
        foreach (var metric in MetricCatalogue.All)
            if (answer.GetProperty("metrics").TryGetProperty(metric.PrometheusName, out var series))
                foreach (var sample in series.EnumerateArray()) reading.Add(metric, Read(metric, sample));
        return reading;
    }

    private static void Write(Metric metric, Sample sample, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        for (var i = 0; i < metric.LabelNames.Length; i++) json.WriteString(metric.LabelNames[i], sample.Labels[i]);
        json.WriteNumber("value", sample.Value);
        if (sample.Buckets is { } buckets)
        {
            json.WriteStartArray("buckets");
            foreach (var count in buckets) json.WriteNumberValue(count);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    private static Sample Read(Metric metric, JsonElement sample)
    {
        string? Label(int i) => i < metric.LabelNames.Length ? Json.JsonMembers.Text(sample, metric.LabelNames[i]) : null;
        return new Sample(
            new Labels(Label(0), Label(1), Label(2), Label(3)), sample.GetProperty("value").GetDouble(),
            sample.TryGetProperty("buckets", out var buckets) ? [.. buckets.EnumerateArray().Select(count => count.GetInt64())] : null);
    }
}
