using System.Text.Json;

namespace Harper.Core.BulkLoad;

/// <summary>Reads a cell of a record that a client writes as CSV, so that a record that was read as CSV can be written back.</summary>
internal static class BodyCell
{
    /// <summary>Writes the cell as a property, or nothing if it stands for no value. The table converts texts to declared numbers and booleans.</summary>
    /// <param name="type">The attribute's declared type.</param>
    /// <param name="isQuoted">Null: quotes say nothing in this body.</param>
    public static void Write(Utf8JsonWriter json, string name, string cell, string? type, bool? isQuoted)
    {
        if (cell.Length == 0 && !(isQuoted == true && type is null or "Any" or "String" or "Bytes" or "Blob")) return;
        json.WritePropertyName(name);
        if (IsJson(cell, type, isQuoted)) json.WriteRawValue(cell);
        else json.WriteStringValue(cell);
    }

    private static bool IsJson(string cell, string? type, bool? isQuoted) => type switch
    {
        "String" or "ID" => false,
        null or "Any" when isQuoted == false => cell is "true" or "false" || CellCoercion.IsJsonNumber(cell),
        null or "Any" => isQuoted == true && CellCoercion.IsContainer(cell),
        // Any other JSON is the text of the blob.
        "Blob" => (cell.StartsWith("{\"description\":\"Blobs ", StringComparison.Ordinal) || cell.StartsWith("{\"contentType\":", StringComparison.Ordinal))
            && CellCoercion.IsContainer(cell),
        _ => CellCoercion.IsContainer(cell),
    };
}
