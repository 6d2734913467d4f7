using System.Buffers;
using System.Collections.Frozen;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Turns the records of an export into plain JSON, with the contents of their blobs, and finds out in what a load of the file would differ from them.
/// </summary>
/// <param name="table">Null: the records come from a statement, so the declared types are unknown.</param>
/// <param name="readContent">Reads a blob that is stored beside its record; null: the content is not on this node, or too long.</param>
internal sealed class ExportedRecords(bool isCsv, TableDefinition? table, Func<string, byte[]?> readContent)
{
    /// <summary>The most content of blobs in one record, because a record is in memory as a whole.</summary>
    private const int MaxContentBytes = 64 << 20;

    private const int MaxColumns = 10_000, MaxNamed = 5;

    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private readonly OrderedDictionary<string, ExportedColumn> _columns = [];
    private readonly ArrayBufferWriter<byte> _plain = new();
    private long _records, _tooLong, _content;
    private bool _hasBareCells;

    public bool IsCsv { get; } = isCsv;

    /// <summary>Names under which a statement may have blobs. It gives those of text as plain texts.</summary>
    public IReadOnlySet<string> MayBeBlobs { get; init; } = FrozenSet<string>.Empty;

    /// <param name="record">An object that may hold <see cref="ExactValue"/>s.</param>
    /// <returns>Valid until the next call.</returns>
    public ReadOnlySpan<byte> Plain(ReadOnlySpan<byte> record)
    {
        _records++;
        // The writer of exact values escapes more than people like to read.
        var isPlain = !record.Contains((byte)0xFF) && record.IndexOf("\\u"u8) < 0;
        if (!isPlain)
        {
            _plain.ResetWrittenCount();
            _content = 0;
            using var output = new Utf8JsonWriter(_plain, Relaxed);
            Walk(record, output);
        }
        else if (IsCsv || MayBeBlobs.Count > 0) Walk(record, null);
        var plain = isPlain ? record : _plain.WrittenSpan;
        if (plain.Length > JsonBatches.MaxRecordBytes) _tooLong++;
        return plain;
    }

    /// <summary>What the file lacks, and what its load must be told.</summary>
    public IEnumerable<string> Notes()
    {
        const string declare = "unless the table declares the type";
        if (Counted(column => column.LostBlobs, "blob") is { } lost)
            yield return $"{lost} that the file has as null, because the content is not on this node"
                + $" or is above {MaxContentBytes >> 20} MiB in one record: a backup has all";
        if (Counted(column => column.Unwritable, "value") is { } odd)
            yield return $"{odd} that the file has as null, because it has no form for them, such as infinite numbers";
        if (_tooLong > 0) yield return $"Records above {JsonBatches.MaxRecordBytes / 1_000_000} MB cannot be loaded, and the file has {_tooLong}";
        if (Counted(column => column.IsTyped ? 0 : column.Dates, "date") is { } dates) yield return $"{dates} that a load reads as text, {declare} Date";
        if (Counted(column => column.IsTyped ? 0 : column.Binaries, "binary value") is { } bytes)
            yield return $"{bytes} that a load reads as text, {declare} Bytes";
        if (Counted(column => column.IsTyped ? 0 : column.Blobs, "blob") is { } blobs) yield return $"{blobs} that a load reads as an object, {declare} Blob";
        if (Counted(column => MayBeBlobs.Contains(column.Name) ? column.Texts : 0, "text") is { } plain)
            yield return $"{plain} without a content type, as SQL gives blobs of text: export a search to keep the type";
        if (!IsCsv) yield break;
        if (Counted(column => column.JsonTexts, "text") is { } texts)
        {
            var first = _columns.Values.First(column => column.JsonTexts > 0).Name;
            yield return $"{texts} that a load reads as JSON, unless it is told 'types': {{\"{first}\": \"String\"}}. An export as JSON keeps them apart";
        }
        if (_columns.Values.FirstOrDefault(column => column.HasListsAsKeys) is { } key)
            yield return $"'{key.Name}' has lists that a load reads as text: export as JSON";
        if (_columns.Keys.FirstOrDefault(name => name != CsvColumns.Clean(name)) is { } spaced)
            yield return $"A load takes the spaces from around the name '{spaced}',"
                + $" unless it is told 'columns': {{\"{CsvColumns.Clean(spaced)}\": \"{spaced}\"}}";
        var hasAbsent = _columns.Values.Any(column => column.Present < _records);
        if (!_hasBareCells && !hasAbsent && _columns.Values.Any(column => column.NeedsQuotes))
            yield return "Every value stands in quotes, so a load may take texts for numbers, booleans or null, unless it is told 'quotes': 'text'";
        if (Counted(column => _records - column.Present, "absent value") is { } absent)
            yield return $"{absent} that a load reads as null, since CSV writes both as an empty cell. With 'skip_empty': true it reads both as absent";
    }

    private string? Counted(Func<ExportedColumn, long> count, string what)
    {
        var found = _columns.Values.Where(column => count(column) > 0).ToList();
        var named = found.Take(MaxNamed).Select(column => $"'{column.Name}' has {count(column)} {what}{(count(column) == 1 ? "" : "s")}");
        return found.Count == 0 ? null : string.Join(", ", named) + (found.Count > MaxNamed ? $", and {found.Count - MaxNamed} more attributes have some" : "");
    }

    /// <param name="output">Null: the record is only looked at.</param>
    private void Walk(ReadOnlySpan<byte> record, Utf8JsonWriter? output)
    {
        var json = new Utf8JsonReader(record, new JsonReaderOptions { MaxDepth = 2 * OperationFields.MaxDepth });
        ExportedColumn? column = null;
        while (json.Read())
        {
            if (json is { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName }) (column = ColumnOf(json.GetString()!)).Present++;
            else if (ExactValue.Is(ref json))
            {
                WriteExact(ExactValue.Read(json.ValueSpan), column!, isCell: json.CurrentDepth == 1, output!);
                continue;
            }
            else if (json.CurrentDepth == 1 && (IsCsv || MayBeBlobs.Contains(column!.Name))) LookAtCell(ref json, column!);
            if (output is not null) Copy(ref json, output);
        }
    }

    private void LookAtCell(ref Utf8JsonReader json, ExportedColumn column)
    {
        if (json.TokenType == JsonTokenType.String) column.AddText(json.GetString()!);
        else if (json.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject or JsonTokenType.EndArray or JsonTokenType.EndObject)
            column.HasContainers = true;
        else _hasBareCells = true;
    }

    private ExportedColumn ColumnOf(string name)
    {
        // Records may have any number of names, so those beyond the limit are counted together.
        if (_columns.Count >= MaxColumns && !_columns.ContainsKey(name)) name = "...";
        if (_columns.TryGetValue(name, out var known)) return known;
        var declared = table?.Find(name);
        var isList = declared?.Type == AttributeTypes.Array;
        return _columns[name] = new ExportedColumn(name, isList ? declared!.Elements : declared?.Type) { IsList = isList };
    }

    private void WriteExact(byte[] value, ExportedColumn column, bool isCell, Utf8JsonWriter output)
    {
        var reader = new ValueReader(value);
        switch (reader.Kind)
        {
            case ValueKind.Blob:
                WriteBlob(value, column, output);
                return;
            case ValueKind.Date when !double.IsNaN(reader.ReadDate()):
                column.Dates++;
                break;
            case ValueKind.Binary:
                column.Binaries++;
                break;
            case ValueKind.BigInteger:
                _hasBareCells |= isCell;
                break;
            default:
                column.Unwritable++;
                _hasBareCells |= isCell;
                break;
        }
        JsonRecordWriter.WriteValue(value, output);
    }

    private void WriteBlob(byte[] value, ExportedColumn column, Utf8JsonWriter output)
    {
        var content = !BlobValue.TryRead(value, out var blob) || _content + blob.Size > MaxContentBytes ? null
            : blob.Content ?? (readContent(blob.File!) is { } stored ? stored : default(ReadOnlyMemory<byte>?));
        if (content is not { } bytes)
        {
            column.LostBlobs++;
            output.WriteNullValue();
            return;
        }
        column.Blobs++;
        _content += bytes.Length;
        output.WriteStartObject();
        output.WriteString("contentType", blob.Type);
        output.WriteBase64String("base64", bytes.Span);
        output.WriteEndObject();
    }

    private static void Copy(ref Utf8JsonReader json, Utf8JsonWriter output)
    {
        switch (json.TokenType)
        {
            case JsonTokenType.StartObject: output.WriteStartObject(); break;
            case JsonTokenType.EndObject: output.WriteEndObject(); break;
            case JsonTokenType.StartArray: output.WriteStartArray(); break;
            case JsonTokenType.EndArray: output.WriteEndArray(); break;
            case JsonTokenType.PropertyName: output.WritePropertyName(json.GetString()!); break;
            case JsonTokenType.String when json.ValueIsEscaped: output.WriteStringValue(json.GetString()); break;
            case JsonTokenType.String: output.WriteStringValue(json.ValueSpan); break;
            default: output.WriteRawValue(json.ValueSpan, skipInputValidation: true); break;
        }
    }
}
