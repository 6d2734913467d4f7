using System.Text.Json;

namespace Harper.Core.Analytics;

/// <summary>What one series of <c>get_analytics</c> did in one period. Its attributes are texts and numbers.</summary>
public sealed class AnalyticsRow(string metric)
{
    private readonly List<KeyValuePair<string, object>> _attributes = [];

    public string Metric => metric;

    /// <param name="text">Null: the row does not have the attribute.</param>
    public AnalyticsRow With(string name, string? text)
    {
        if (text is not null) _attributes.Add(new(name, text));
        return this;
    }

    /// <param name="number">Left out if JSON cannot hold it, as with a sum that has overflowed.</param>
    public AnalyticsRow With(string name, double number)
    {
        if (double.IsFinite(number)) _attributes.Add(new(name, number));
        return this;
    }

    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("metric", metric);
        foreach (var (name, value) in _attributes)
        {
            if (value is string text) json.WriteString(name, text);
            else json.WriteNumber(name, (double)value);
        }
        json.WriteEndObject();
    }
}
