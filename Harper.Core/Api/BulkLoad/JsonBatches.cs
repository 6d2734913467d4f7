using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Cuts a JSON file into batches of records while reading it. The file is a list of objects, or objects one after the other (JSON Lines). The bytes of each
/// record stay as they are.
/// </summary>
public sealed class JsonBatches(int maxRecords, int maxBytes)
{
    internal const int MaxRecordBytes = 64_000_000;

    /// <summary>Whether a text begins like a JSON file with records.</summary>
    public static bool IsJson(string sample)
    {
        var text = sample.AsSpan().TrimStart('\uFEFF').TrimStart();
        if (text.IsEmpty || text[0] is not ('[' or '{')) return false;
        var next = text[1..].TrimStart();
        return next.IsEmpty ? text.Length == 1 : text[0] == '{' ? next[0] is '"' or '}' : next[0] is '{' or ']' || BeginsAList(text);
    }

    /// <summary>A header of CSV may begin with a bracket too, but is then no JSON.</summary>
    private static bool BeginsAList(ReadOnlySpan<char> text)
    {
        try
        {
            var json = new Utf8JsonReader(System.Text.Encoding.UTF8.GetBytes(text.ToString()), isFinalBlock: false, default);
            while (json.Read()) continue;
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>The first line, if it is a comment or the fence of a code block above the JSON; null: there is no such line.</summary>
    public static string? LineAbove(string sample)
    {
        var text = sample.AsSpan().TrimStart('\uFEFF').TrimStart();
        var end = text.IndexOfAny('\r', '\n');
        var isForeign = text.StartsWith("```", StringComparison.Ordinal) || text.StartsWith("//", StringComparison.Ordinal) || text.StartsWith("/*", StringComparison.Ordinal) || text.StartsWith("#", StringComparison.Ordinal);
        return isForeign && end > 0 && IsJson(text[end..].ToString()) ? text[..Math.Min(end, 60)].ToString() : null;
    }

    /// <exception cref="OperationError">400: the file contains something that is not JSON, or ends too early.</exception>
    public IEnumerable<RecordBatch> Read(Stream utf8) => Read(utf8, JsonLayout.Plain);

    internal IEnumerable<RecordBatch> Read(Stream utf8, JsonLayout layout)
    {
        using var batch = new RecordBatchBuilder(maxRecords, maxBytes);
        var cursor = new JsonCursor(utf8);
        foreach (var record in layout.Records(cursor))
        {
            if (record.Span[0] == (byte)'{')
            {
                batch.Json.WriteRawValue(record.Span, skipInputValidation: true);
                batch.Written(cursor.Line);
            }
            else batch.Refuse(cursor.Line, "is not an object with names and values, as a record must be");
            if (batch.IsFull) yield return batch.Take();
        }
        if (!batch.IsEmpty) yield return batch.Take();
    }
}
