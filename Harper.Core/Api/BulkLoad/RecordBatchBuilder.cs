using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Core.BulkLoad;

/// <summary>Collects records until they fill a batch.</summary>
internal sealed class RecordBatchBuilder : IDisposable
{
    private readonly int _maxRecords;
    private readonly int _maxBytes;
    private readonly ArrayBufferWriter<byte> _buffer = new(64 * 1024);
    private readonly List<int> _lines = [];
    private readonly List<RefusedLine> _refused = [];

    public RecordBatchBuilder(int maxRecords, int maxBytes)
    {
        (_maxRecords, _maxBytes) = (maxRecords, maxBytes);
        Json = new Utf8JsonWriter(_buffer, new JsonWriterOptions { SkipValidation = true });
        Json.WriteStartArray();
    }

    /// <summary>Where the next record is written to.</summary>
    public Utf8JsonWriter Json { get; }

    public bool IsEmpty => _lines.Count + _refused.Count == 0;

    /// <summary>Refused lines count too, so that a file full of them does not fill the memory.</summary>
    public bool IsFull => Threshold.LoadedRecords.IsReached(_lines.Count + _refused.Count, _maxRecords)
        || Threshold.LoadedBytes.IsReached(_buffer.WrittenCount + Json.BytesPending, _maxBytes);

    public void Written(int line) => _lines.Add(line);

    public void Refuse(int line, string problem) => _refused.Add(new RefusedLine(line, problem));

    public RecordBatch Take()
    {
        Json.WriteEndArray();
        Json.Flush();
        var batch = new RecordBatch(_buffer.WrittenSpan.ToArray(), _lines.Count) { Lines = [.. _lines], Refused = [.. _refused] };
        _buffer.ResetWrittenCount();
        Json.Reset(_buffer);
        Json.WriteStartArray();
        _lines.Clear();
        _refused.Clear();
        return batch;
    }

    public void Dispose() => Json.Dispose();
}
