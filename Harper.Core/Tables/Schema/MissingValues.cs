using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>
/// The values that rows get on reading for columns that were added after them. They are kept in <see cref="TableDefinition.NestedTypes"/>, so that a table
/// which is set aside without its declaration still has them.
/// </summary>
internal static class MissingValues
{
    private const string Member = "missingValues";

    public static string? AddTo(string? nestedTypes, TableDeclaration table)
    {
        if (!table.HasMissingValues) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? NestedColumnTypes.NoTypes)!;
        var columns = table.Columns.Where(column => column.MissingValue is not null);
        root[Member] = new JsonObject(columns.Select(column => KeyValuePair.Create(column.Name, (JsonNode?)column.MissingValue)));
        return root.ToJsonString();
    }

    /// <summary>The text may come from a peer, so what cannot be understood gives no values.</summary>
    public static (string Name, byte[] Value)[] In(string nestedTypes)
    {
        try
        {
            if (!nestedTypes.Contains(Member, StringComparison.Ordinal) || !JsonElement.Parse(nestedTypes).TryGetProperty(Member, out var all)) return [];
            var values = all.EnumerateObject().Select(one => (one.Name, Value: one.Value.GetBytesFromBase64()));
            return [.. values.Where(one => one.Value.Length > 0 && ValueLength.Of(one.Value) == one.Value.Length)];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException or ValueFormatException)
        {
            return [];
        }
    }

    /// <summary>A new row names each such column, or it would be read like one from before the column.</summary>
    public static EncodedRecord WithNulls(TableDeclaration table, in EncodedRecord row, ShapeCache shapes)
    {
        RecordBuilder? nulls = null;
        foreach (var column in table.Columns)
            if (column.MissingValue is not null && row.Shape.IndexOf(column.Name) < 0) (nulls ??= new(shapes)).SetNull(column.Name);
        return nulls is null ? row : RecordBuilder.Overlay(row, nulls.Build(), shapes);
    }
}
