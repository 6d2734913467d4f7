using System.Collections;
using System.Text.Json;
using GraphQL;
using GraphQL.Execution;

namespace Harper.Host.GraphQl;

/// <summary>Writes the result of a query as JSON.</summary>
internal static class ResultWriter
{
    public const int MaxErrors = 100;

    public static void Write(ExecutionResult result, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        if (result.Errors is { Count: > 0 } errors) Write("errors", errors.Take(MaxErrors).Select(Describe), json);
        if (result.Executed) Write("data", (result.Data as ExecutionNode)?.ToValue(), json);
        json.WriteEndObject();
    }

    private static Dictionary<string, object?> Describe(ExecutionError error)
    {
        var described = new Dictionary<string, object?> { ["message"] = error.Message };
        if (error.Locations is { } places) described["locations"] = places.Select(place => new { line = place.Line, column = place.Column });
        if (error.Path is { } path) described["path"] = path;
        if (error.Extensions is { } more) described["extensions"] = more;
        return described;
    }

    private static void Write(string name, object? value, Utf8JsonWriter json)
    {
        json.WritePropertyName(name);
        Write(value, json);
    }

    private static void Write(object? value, Utf8JsonWriter json)
    {
        switch (value)
        {
            case null: json.WriteNullValue(); break;
            case string text: json.WriteStringValue(text); break;
            case bool truth: json.WriteBooleanValue(truth); break;
            case int whole: json.WriteNumberValue(whole); break;
            case double number: json.WriteNumberValue(number); break;
            case JsonElement stored: stored.WriteTo(json); break;
            case IDictionary<string, object?> members:
                json.WriteStartObject();
                foreach (var (name, member) in members) Write(name, member, json);
                json.WriteEndObject();
                break;
            case IEnumerable items:
                json.WriteStartArray();
                foreach (var item in items) Write(item, json);
                json.WriteEndArray();
                break;
            default: JsonSerializer.Serialize(json, value); break;
        }
    }
}
