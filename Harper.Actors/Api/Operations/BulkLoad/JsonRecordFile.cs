using System.Text.Json;
using Harper.Core.BulkLoad;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Reads records from a JSON file, which holds either one list of records or a record on each line.</summary>
internal sealed class JsonRecordFile(LoadedFile file, LoadOptions options, int maxRecords, int maxBytes) : IRecordFile
{
    private readonly JsonNames _names = new(options);
    private bool _isRead;

    public IEnumerable<string> Notes => _names.Notes;

    public IEnumerable<RecordBatch> Batches()
    {
        var isUnchanged = _isRead && _names.ChangesNothing;
        using var bytes = file.OpenUtf8();
        foreach (var batch in new JsonBatches(maxRecords, maxBytes).Read(bytes)) yield return isUnchanged ? batch : _names.Apply(batch);
        _isRead = true;
    }

    public bool Learn()
    {
        if (!_names.Learn()) return false;
        _isRead = false;
        return true;
    }

    public void Describe(Utf8JsonWriter json) => json.WriteString("format", "json");
}
