global using RecordValues = System.Collections.Immutable.ImmutableSortedDictionary<string, System.Text.Json.JsonElement>;

using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Harper.Tests.Model.Expected;

/// <summary>The model keeps every value as JSON, which is how users see it.</summary>
internal static class Json
{
    public static readonly JsonElement Null = JsonElement.Parse("null");

    public static readonly RecordValues NoValues = ImmutableSortedDictionary.Create<string, JsonElement>(StringComparer.Ordinal);

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonElement Of(object? value) => JsonSerializer.SerializeToElement(value, Readable);

    public static string Text(object? value) => JsonSerializer.Serialize(value, Readable);

    public static JsonElement[] All(params object[] values) => [.. values.Select(Of)];

    public static JsonElement[] Parse(string list) => [.. JsonElement.Parse(list).EnumerateArray()];

    public static bool IsNull(this JsonElement value) => value.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined;

    public static JsonElement Member(this JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : Null;

    public static JsonElement Member(this RecordValues attributes, string name) => attributes.TryGetValue(name, out var member) ? member : Null;

    public static RecordValues ToValues(this JsonElement record) =>
        NoValues.SetItems(record.EnumerateObject().Select(member => KeyValuePair.Create(member.Name, member.Value)));

    /// <summary>The order of two values of one type.</summary>
    public static int Compare(JsonElement one, JsonElement other) => one.ValueKind switch
    {
        JsonValueKind.Number => one.GetDouble().CompareTo(other.GetDouble()),
        JsonValueKind.Array => one.EnumerateArray().Zip(other.EnumerateArray(), Compare)
            .FirstOrDefault(order => order != 0, one.GetArrayLength() - other.GetArrayLength()),
        _ => string.CompareOrdinal(one.ToString(), other.ToString()),
    };
}
