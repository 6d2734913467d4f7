using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Host.BulkLoad;

namespace Harper.Host.Http.ContentTypes;

/// <summary>
/// Writes CSV as the original does. Texts are in quotes, numbers and booleans are bare, null is empty, objects and arrays are JSON in quotes, and no line end
/// follows the last row. The header has the names of all rows, so rows wait until the last one is known, unless the answer says which columns it has.
/// </summary>
internal sealed class CsvAnswer(CsvStyle style) : IAnswerForm, IDisposable
{
    private readonly OrderedDictionary<string, int> _columns = [];
    private readonly List<JsonElement> _cells = [];
    private readonly ArrayBufferWriter<byte> _row = new();
    private HeldRows? _held;
    private bool _hasHeader;

    public void BeginArray(IBufferWriter<byte> output)
    {
    }

    public void EndArray(IBufferWriter<byte> output)
    {
    }

    public void Element(ReadOnlySpan<byte> json, IBufferWriter<byte> output)
    {
        var reader = JsonPieces.Reader(json);
        using var document = JsonDocument.ParseValue(ref reader);
        if (!_hasHeader)
            foreach (var name in style.Columns ?? []) PlaceOf(name);
        _cells.Clear();
        if (document.RootElement.ValueKind != JsonValueKind.Object) Put("value", document.RootElement);
        else
            foreach (var property in document.RootElement.EnumerateObject()) Put(property.Name, property.Value);
        if (style.Columns is null)
        {
            _row.ResetWrittenCount();
            WriteCells(_cells.Count, _row);
            (_held ??= new HeldRows(style.Folder)).Add(_row.WrittenSpan, _cells.Count);
            return;
        }
        if (!_hasHeader) WriteHeader(output);
        output.Write("\n"u8);
        WriteCells(_columns.Count, output);
    }

    public void Finish(IBufferWriter<byte> output)
    {
        if (_held is not null) WriteHeader(output);
    }

    public bool WriteMore(IBufferWriter<byte> output) => _held?.Give(_columns.Count, output) == true;

    public void Dispose() => _held?.Dispose();

    private static void Quote(ReadOnlySpan<byte> text, bool isGuarded, IBufferWriter<byte> output)
    {
        output.Write(isGuarded ? "\"'"u8 : "\""u8);
        for (int at; (at = text.IndexOf((byte)'"')) >= 0; text = text[(at + 1)..])
        {
            output.Write(text[..(at + 1)]);
            output.Write("\""u8);
        }
        output.Write(text);
        output.Write("\""u8);
    }

    private void Put(string name, JsonElement value)
    {
        var place = PlaceOf(name);
        while (_cells.Count <= place) _cells.Add(default);
        _cells[place] = value;
    }

    private int PlaceOf(string name)
    {
        if (_columns.TryGetValue(name, out var place)) return place;
        if (_hasHeader) throw new InvalidOperationException($"A row has '{name}', which the answer did not name among its columns.");
        if (style.Columns is null && _columns.Count == BoundedRows.MaxColumns)
            throw new OperationError(413, $"The records have more than {BoundedRows.MaxColumns} attributes, which is as many columns as CSV gets: name the attributes, or ask for JSON");
        return _columns[name] = _columns.Count;
    }

    private void WriteHeader(IBufferWriter<byte> output)
    {
        _hasHeader = true;
        foreach (var (name, place) in _columns)
        {
            if (place > 0) output.Write(","u8);
            WriteText(name, output);
        }
    }

    private void WriteCells(int count, IBufferWriter<byte> output)
    {
        for (var place = 0; place < count; place++)
        {
            if (place > 0) output.Write(","u8);
            var value = place < _cells.Count ? _cells[place] : default;
            if (value.ValueKind == JsonValueKind.String) WriteText(value.GetString()!, output);
            else if (value.ValueKind is JsonValueKind.Object or JsonValueKind.Array) Quote(JsonMarshal.GetRawUtf8Value(value), isGuarded: false, output);
            else if (value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined)) output.Write(JsonMarshal.GetRawUtf8Value(value));
        }
    }

    private void WriteText(string text, IBufferWriter<byte> output) => Quote(Encoding.UTF8.GetBytes(text), style.IsGuarded && FormulaGuard.IsNeeded(text), output);
}
