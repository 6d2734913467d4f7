using System.Text.Json;
using Harper.Core.BulkLoad;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>A file whose records can be read several times.</summary>
internal interface IRecordFile
{
    /// <summary>What the caller should know about the way the file is read.</summary>
    IEnumerable<string> Notes { get; }

    IEnumerable<RecordBatch> Batches();

    /// <summary>Called after all batches were read once. True: they showed that the file must be read again in another way.</summary>
    bool Learn();

    /// <summary>Writes what was recognised about the file, as JSON properties.</summary>
    void Describe(Utf8JsonWriter json);
}
