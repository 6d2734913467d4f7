using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Core.Queries;

/// <summary>Writes the query of a URL as <see cref="JsonQueryReader"/> reads it, so that an application can look at it and change it.</summary>
public static class JsonQueryWriter
{
    public static void Write(RecordQuery query, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        // All of the outermost conditions must hold, so that a client's "or" cannot get around one that the application adds.
        Conditions(query.Condition switch { null => [], QueryCondition.All all => all.Parts, var one => [one] }, json);
        if (query.Limit is { } limit) json.WriteNumber("limit", limit);
        if (query.Offset > 0) json.WriteNumber("offset", query.Offset);
        if (query.Explain) json.WriteBoolean("explain", true);
        if (query.Select is { } select) Select(select, json);
        Sort("sort", query.Sort.AsSpan(), json);
        json.WriteEndObject();
    }

    private static void Conditions(ImmutableArray<QueryCondition> conditions, Utf8JsonWriter json)
    {
        json.WriteStartArray("conditions");
        foreach (var condition in conditions)
        {
            json.WriteStartObject();
            switch (condition)
            {
                case QueryCondition.All all:
                    Conditions(all.Parts, json);
                    break;
                case QueryCondition.Any any:
                    json.WriteString("operator", "or");
                    Conditions(any.Parts, json);
                    break;
                case QueryCondition.Test { Value: QueryValue.Text text } test:
                    Attribute(test.Path, json);
                    json.WriteString("comparator", JsonNamingPolicy.SnakeCaseLower.ConvertName(test.Comparator.ToString()));
                    json.WriteString("value", text.Value);
                    json.WriteString("urlType", text.Type ?? "");
                    break;
                default:
                    throw new ArgumentException("The query is not from a URL.", nameof(conditions));
            }
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void Sort(string name, ReadOnlySpan<QuerySort> terms, Utf8JsonWriter json)
    {
        if (terms.IsEmpty) return;
        json.WriteStartObject(name);
        Attribute(terms[0].Path, json);
        json.WriteBoolean("descending", terms[0].Descending);
        Sort("next", terms[1..], json);
        json.WriteEndObject();
    }

    private static void Attribute(ImmutableArray<string> path, Utf8JsonWriter json)
    {
        json.WritePropertyName("attribute");
        if (path.Length > 1) json.WriteStartArray();
        foreach (var name in path) json.WriteStringValue(name);
        if (path.Length > 1) json.WriteEndArray();
    }

    private static void Select(Selection select, Utf8JsonWriter json)
    {
        if (select is { Form: SelectionForm.Value, Attributes: [{ Inner: null } only] })
        {
            json.WriteString("select", only.Name);
            return;
        }
        if (select.Form == SelectionForm.List) json.WriteBoolean("selectAsArray", true);
        json.WriteStartArray("select");
        foreach (var attribute in select.Attributes)
        {
            if (attribute.Inner is null)
            {
                json.WriteStringValue(attribute.Name);
                continue;
            }
            json.WriteStartObject();
            json.WriteString("name", attribute.Name);
            Select(attribute.Inner, json);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
