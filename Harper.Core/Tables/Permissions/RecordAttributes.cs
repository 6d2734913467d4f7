using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.Permissions;

/// <summary>Finds the attributes that the records of a write name, for roles that may write only some attributes.</summary>
public static class RecordAttributes
{
    /// <param name="records">A JSON array of objects, or one object. Other JSON names no attributes here, and the write itself refuses it.</param>
    public static IReadOnlySet<string> Of(ReadOnlySpan<byte> records)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        var json = new Utf8JsonReader(records, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        var depth = 0;
        while (json.Read())
        {
            if (depth == 0) depth = json.TokenType == JsonTokenType.StartObject ? 1 : 2;
            if (json.TokenType != JsonTokenType.PropertyName || json.CurrentDepth != depth) continue;
            names.Add(json.GetString()!);
        }
        return names;
    }
}
