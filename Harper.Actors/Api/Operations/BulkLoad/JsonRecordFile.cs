using System.Text.Json;
using Harper.Core.BulkLoad;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Reads records from a JSON file, which holds either one list of records or a record on each line.</summary>
internal sealed class JsonRecordFile(LoadedFile file, int maxRecords, int maxBytes) : IRecordFile
{
    public IEnumerable<string> Notes => [];

    public IEnumerable<RecordBatch> Batches()
    {
        using var bytes = file.OpenUtf8();
        foreach (var batch in new JsonBatches(maxRecords, maxBytes).Read(bytes)) yield return batch;
    }

    public bool Learn() => false;

    public void Describe(Utf8JsonWriter json) => json.WriteString("format", "json");
}
