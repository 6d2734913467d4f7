using System.Buffers;
using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Gives the members of JSON records their names in the table: those of the option <c>columns</c>, and fit ones in place of unfit ones.</summary>
internal sealed class JsonNames(LoadOptions options)
{
    /// <summary>A table lists no more attributes than this, and the memory stays bounded.</summary>
    private const int MostNames = 10_000;

    private readonly HashSet<string> _written = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _renamed = new(StringComparer.Ordinal);
    private ColumnNames _names = new();

    public IEnumerable<string> Notes => _names.Notes.Concat(
        from name in options.Columns.Keys
        where _written.Count < MostNames && !_written.Contains(name)
        select $"'columns' names '{name}', which no record has");

    /// <summary>Once all records were seen, whether they can be loaded as they are.</summary>
    public bool ChangesNothing => _renamed.Count == 0 && options.Columns.Count == 0;

    /// <summary>Called when all records were seen. True: a later record has a name that an earlier one was given, so all are named anew.</summary>
    public bool Learn()
    {
        if (!_renamed.Values.Any(_written.Contains)) return false;
        _renamed.Clear();
        _names = new ColumnNames();
        return true;
    }

    public RecordBatch Apply(RecordBatch batch)
    {
        if (batch.Count == 0 || !NeedsChange(batch.Json.Span)) return batch;
        var records = batch.Json.Span;
        var changed = new ArrayBufferWriter<byte>(records.Length);
        using (var output = new Utf8JsonWriter(changed))
        {
            var json = ReaderOf(records);
            output.WriteStartArray();
            while (json.Read() && json.TokenType == JsonTokenType.StartObject) WriteRecord(ref json, records, output);
            output.WriteEndArray();
        }

        return batch with { Json = changed.WrittenMemory };
    }

    private static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> records)
    {
        var json = new Utf8JsonReader(records, new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth + 1 });
        json.Read();
        return json;
    }

    private bool NeedsChange(ReadOnlySpan<byte> records)
    {
        var needsChange = false;
        var json = ReaderOf(records);
        while (json.Read())
        {
            if (json.TokenType != JsonTokenType.PropertyName) continue;
            string name;
            try
            {
                name = json.GetString()!;
            }
            catch (InvalidOperationException)
            {
                // The table's own check names the record whose name is no valid text.
                return false;
            }

            if (_written.Count < MostNames) _written.Add(name);
            needsChange |= options.Columns.ContainsKey(name) || !ColumnNames.IsFit(name);
            json.Skip();
        }

        return needsChange;
    }

    private void WriteRecord(ref Utf8JsonReader json, ReadOnlySpan<byte> records, Utf8JsonWriter output)
    {
        output.WriteStartObject();
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var name = NameOf(json.GetString()!);
            json.Read();
            var start = (int)json.TokenStartIndex;
            json.Skip();
            if (name is null) continue;
            output.WritePropertyName(name);
            output.WriteRawValue(records[start..(int)json.BytesConsumed], skipInputValidation: true);
        }

        output.WriteEndObject();
    }

    /// <summary>Null: the caller leaves the member out.</summary>
    private string? NameOf(string written)
    {
        if (options.Columns.TryGetValue(written, out var name) || _renamed.TryGetValue(written, out name)) return name;
        if (ColumnNames.IsFit(written) || _renamed.Count == MostNames) return written;
        return _renamed[written] = _names.Rename(written, IsTaken);
    }

    private bool IsTaken(string name) => _written.Contains(name) || _renamed.ContainsValue(name) || options.Columns.Values.Contains(name);
}
