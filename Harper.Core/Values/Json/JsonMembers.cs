using System.Text.Json;

namespace Harper.Core.Json;

/// <summary>
/// Reads members of JSON objects that were not checked before. A member of an unexpected type counts as missing. Made for <c>using static</c>.
/// </summary>
public static class JsonMembers
{
    /// <summary>The member, unless it is missing or null.</summary>
    public static JsonElement? Find(JsonElement holder, string name) =>
        holder.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string? Text(JsonElement holder, string name) =>
        holder.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public static bool Flag(JsonElement holder, string name) => holder.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;

    public static double? Number(JsonElement holder, string name) =>
        holder.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? value.GetDouble() : null;
}
