using System.Buffers;
using System.Text.Json;

namespace Harper.Core.Permissions;

/// <summary>
/// A role as it is stored and sent to other nodes. An earlier release would pass over <c>rows</c> and serve the whole table. So the rights on such a table lie
/// one level deeper, where that release finds none.
/// </summary>
internal static class SealedRole
{
    private const string Field = "with_rows";

    /// <summary>The rights on a table lie below its database, <c>tables</c> and its name.</summary>
    private const int TableDepth = 3;

    public static JsonElement Seal(JsonElement permission) =>
        Map(permission, table => TableRule.In(table) is null ? table : JsonElement.Parse($$"""{"{{Field}}":{{table.GetRawText()}}}"""));

    public static JsonElement Open(JsonElement permission) => Map(permission, table => table.TryGetProperty(Field, out var inner) ? inner : table);

    private static JsonElement Map(JsonElement permission, Func<JsonElement, JsonElement> ofTable)
    {
        if (permission.ValueKind != JsonValueKind.Object) return permission;
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes)) Write(permission, 0, json);
        return JsonElement.Parse(bytes.WrittenSpan, new JsonDocumentOptions { MaxDepth = Operations.OperationEnvelope.MaxDepth });

        void Write(JsonElement value, int depth, Utf8JsonWriter json)
        {
            if (value.ValueKind != JsonValueKind.Object || depth == TableDepth)
            {
                (value.ValueKind == JsonValueKind.Object ? ofTable(value) : value).WriteTo(json);
                return;
            }
            json.WriteStartObject();
            foreach (var member in value.EnumerateObject())
            {
                json.WritePropertyName(member.Name);
                Write(member.Value, depth + 1, json);
            }
            json.WriteEndObject();
        }
    }
}
