using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Reads records from a JSON file, which holds one list of records, an object around such a list, or a record on each line.</summary>
internal sealed class JsonRecordFile(LoadedFile file, TableDefinition table, LoadOptions options, int maxRecords, int maxBytes) : IRecordFile
{
    private readonly JsonNames _names = new(options);
    private readonly JsonLayout _layout = options.JsonPath is { } path ? new(path) : FindLayout(file, table);
    private bool _isRead;

    public IEnumerable<string> Notes => _names.Notes.Prepend(_layout.Note).OfType<string>()
        .Concat(options.CsvOptions().Select(name => $"'{name}' is for CSV, and has no effect on this JSON file"));

    public IEnumerable<RecordBatch> Batches()
    {
        var isUnchanged = _isRead && _names.ChangesNothing;
        using var bytes = file.OpenUtf8();
        foreach (var batch in new JsonBatches(maxRecords, maxBytes).Read(bytes, _layout)) yield return isUnchanged ? batch : _names.Apply(batch);
        _isRead = true;
    }

    public bool Learn()
    {
        if (!_names.Learn()) return false;
        _isRead = false;
        return true;
    }

    public void Describe(Utf8JsonWriter json) => json.WriteString("format", "json");

    private static JsonLayout FindLayout(LoadedFile file, TableDefinition table)
    {
        using var bytes = file.OpenUtf8();
        return new JsonLayoutSearch(new JsonCursor(bytes), table).Find();
    }
}
