using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Where a JSON file has its records.</summary>
/// <param name="Path">Member names, joined by dots, that lead to a list. A final <c>*</c> stands for the members of an object.</param>
/// <param name="Note">What the caller of the load should know.</param>
internal sealed record JsonLayout(string Path, string? Note = null)
{
    public const string Root = ".", EachMember = "*", KeyAttribute = "_key";

    public static readonly JsonLayout Plain = new(Root);

    /// <summary>The records are GeoJSON features, whose properties become attributes.</summary>
    public bool IsGeoJson { get; init; }

    /// <summary>Each record is valid until the next one is read.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Records(JsonCursor cursor)
    {
        if (Path == Root && cursor.Peek() == '[')
        {
            foreach (var record in cursor.Elements()) yield return record;
            if (cursor.Peek() is not null) throw cursor.Problem("something follows the end of the list");
        }

        while (cursor.Peek() is not null)
        {
            if (Path == Root)
            {
                cursor.Take();
                yield return cursor.Value;
                continue;
            }

            foreach (var record in Below(cursor, Path)) yield return IsGeoJson ? Rewrite(cursor, WriteFeature) : record;
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> Below(JsonCursor cursor, string path)
    {
        if (cursor.Peek() != '{') throw NotFound();
        var isFound = path == EachMember;
        foreach (var name in cursor.Members())
        {
            var records = path == EachMember ? Keyed(cursor, name)
                : path == name && cursor.Peek() == '[' ? cursor.Elements()
                : path.StartsWith(name + ".", StringComparison.Ordinal) && cursor.Peek() == '{' ? Below(cursor, path[(name.Length + 1)..])
                : null;
            if (records is null) cursor.Skip();
            else isFound = true;
            foreach (var record in records ?? []) yield return record;
        }

        if (!isFound) throw NotFound();
    }

    private OperationError NotFound() => OperationError.Bad(
        $"'json_path' names '{Path}', where the file has no list: give the names that lead to it from the outer object, as in result.items");

    private static IEnumerable<ReadOnlyMemory<byte>> Keyed(JsonCursor cursor, string key)
    {
        cursor.Take();
        yield return Rewrite(cursor, (record, json) =>
        {
            var name = KeyAttribute;
            while (record.TryGetProperty(name, out _)) name = "_" + name;
            json.WriteString(name, key);
            foreach (var member in record.EnumerateObject()) Copy(member.Name, member.Value, json);
        });
    }

    /// <summary>A property that has the name of one of the feature's own members gets a prefix, so that no value is lost.</summary>
    private static void WriteFeature(JsonElement feature, Utf8JsonWriter json)
    {
        var hasProperties = feature.TryGetProperty("properties", out var properties) && properties.ValueKind == JsonValueKind.Object;
        var own = feature.EnumerateObject().Where(member => member.Name switch
        {
            "type" => false,
            "properties" => member.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null),
            _ => true,
        }).ToList();
        foreach (var property in hasProperties ? properties.EnumerateObject().ToList() : [])
        {
            var name = property.Name;
            while (own.Exists(member => member.NameEquals(name)) || (name != property.Name && properties.TryGetProperty(name, out _)))
                name = "properties_" + name;
            Copy(name, property.Value, json);
        }

        foreach (var member in own) Copy(member.Name, member.Value, json);
    }

    private static ReadOnlyMemory<byte> Rewrite(JsonCursor cursor, Action<JsonElement, Utf8JsonWriter> writeMembers)
    {
        if (cursor.Value.Span[0] != '{') return cursor.Value;
        var record = new ArrayBufferWriter<byte>(cursor.Value.Length);
        try
        {
            using var document = JsonDocument.Parse(cursor.Value);
            using var json = new Utf8JsonWriter(record);
            json.WriteStartObject();
            writeMembers(document.RootElement, json);
            json.WriteEndObject();
        }
        catch (InvalidOperationException)
        {
            throw cursor.Problem("a name is no valid text");
        }

        return record.WrittenMemory;
    }

    private static void Copy(string name, JsonElement value, Utf8JsonWriter json)
    {
        json.WritePropertyName(name);
        json.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
    }
}
