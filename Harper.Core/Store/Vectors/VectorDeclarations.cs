using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Vectors;

/// <summary>
/// Which attributes of a table have an index of vectors, and its measure. They stand in <see cref="TableDefinition.NestedTypes"/> under <c>vectors</c>, and
/// are stored and announced with it.
/// </summary>
internal static class VectorDeclarations
{
    /// <summary>The original's name for an index of vectors.</summary>
    public const string Type = "HNSW";

    private static readonly ConditionalWeakTable<string, ImmutableDictionary<string, VectorMeasure>> Known = [];

    public static ImmutableDictionary<string, VectorMeasure> Of(TableDefinition table) =>
        table.NestedTypes is { } text ? Known.GetValue(text, Read) : ImmutableDictionary<string, VectorMeasure>.Empty;

    /// <summary>Null: the attribute has no index of vectors.</summary>
    public static VectorMeasure? Find(TableDefinition table, string attribute) => Of(table).TryGetValue(attribute, out var measure) ? measure : null;

    /// <summary>The text for <see cref="TableDefinition.NestedTypes"/> with these declarations.</summary>
    public static string? AddTo(string? nestedTypes, IReadOnlyDictionary<string, VectorMeasure> vectors)
    {
        if (vectors.Count == 0) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? """{"attributes":{},"types":{}}""")!;
        root["vectors"] = new JsonObject(vectors.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value.Name())));
        return root.ToJsonString();
    }

    public static bool MayHoldVectors(AttributeDefinition attribute) =>
        attribute is { Type: null or "Any" } or { Type: AttributeTypes.Array, Elements: null or "Any" or "Float" or "Int" or "Long" };

    /// <summary>Whether an index with a type is made as an ordinary one. One that names a measure is not, since searches would go by another.</summary>
    public static bool IsOrdinary(AttributeDefinition attribute, string type, string? distance) =>
        distance is null && (type != Type || !MayHoldVectors(attribute) || attribute.IsPrimaryKey);

    /// <summary>Reads the declaration of an index with a type.</summary>
    /// <param name="problem">Says why there is no such index, if null is returned.</param>
    public static VectorMeasure? Read(AttributeDefinition attribute, string type, string? distance, out string problem)
    {
        var measure = distance is null ? VectorMeasure.Cosine : VectorMeasures.Find(distance);
        problem = type != Type ? $"there is no index of type {type}, only {Type}"
            : !MayHoldVectors(attribute) || attribute.IsPrimaryKey ? $"an index of type {Type} needs a list of numbers, such as [Float], that is not the key"
            : measure is null ? $"its distance is {VectorMeasures.Known}, not '{distance}'"
            : "";
        return problem.Length == 0 ? measure : null;
    }

    /// <summary>Writes the member <c>indexed</c> of an attribute's description, if it has an index.</summary>
    public static void Describe(TableDefinition table, AttributeDefinition attribute, Utf8JsonWriter json)
    {
        if (Find(table, attribute.Name) is { } measure)
        {
            json.WriteStartObject("indexed");
            json.WriteString("type", Type);
            json.WriteString("distance", measure.Name());
            json.WriteEndObject();
        }
        else if (attribute.Indexed) json.WriteBoolean("indexed", true);
    }

    /// <summary>The text may come from a peer, so what cannot be understood declares nothing.</summary>
    private static ImmutableDictionary<string, VectorMeasure> Read(string text)
    {
        var found = ImmutableDictionary<string, VectorMeasure>.Empty;
        try
        {
            if (!JsonElement.Parse(text).TryGetProperty("vectors", out var vectors)) return found;
            foreach (var one in vectors.EnumerateObject())
                if (VectorMeasures.Find(one.Value.GetString()) is { } measure) found = found.SetItem(one.Name, measure);
            return found;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return found;
        }
    }
}
