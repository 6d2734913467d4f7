using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Reads rows as objects. SQL has null for an attribute that a record lacks, so a property that cannot be null keeps its initial value.</summary>
internal static class SqlRows
{
    public static IAsyncEnumerable<T> Read<T>(HarperClient client, SqlText select)
    {
        var (type, operation) = (client.Json.Info<T>(), select.ToRead(client));
        if (type.Kind != JsonTypeInfoKind.Object) return Answers.ReadAsync<T>(client, operation, default);
        var neverNull = NeverNull(type);
        return Answers.ReadAsync<JsonElement>(client, operation, default).Select(row => (T)ToObject(row, type, neverNull));
    }

    public static HashSet<string> NeverNull(JsonTypeInfo type) => type.Stored().Where(property => !property.IsSetNullable).Select(property => property.Name)
        .ToHashSet(type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);

    public static object ToObject(JsonElement row, JsonTypeInfo type, HashSet<string> neverNull)
    {
        if (!row.EnumerateObject().Any(IsAbsent)) return row.Deserialize(type)!;
        var present = RecordJson.Object(json =>
        {
            foreach (var column in row.EnumerateObject().Where(column => !IsAbsent(column))) column.WriteTo(json);
        });
        return JsonSerializer.Deserialize(present.Span, type)!;

        bool IsAbsent(JsonProperty column) => column.Value.ValueKind == JsonValueKind.Null && neverNull.Contains(column.Name);
    }

    /// <summary>What a property holds in a record that lacks its attribute; null: nothing, or the type cannot be made without its attributes.</summary>
    public static object? InitialValue(JsonTypeInfo type, JsonPropertyInfo property)
    {
        try
        {
            return property.Get!(JsonSerializer.Deserialize("{}"u8, type)!);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }
}
