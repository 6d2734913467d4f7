using Harper.Core.Metrics;
using Harper.Core.Values;

namespace Harper.Actors.Metrics;

/// <summary>Counts the records that are read from and written to one table.</summary>
internal sealed class TableCounts
{
    private long _recordsRead, _bytesRead, _recordsWritten, _bytesWritten;

    public long RecordsRead => Volatile.Read(ref _recordsRead);

    /// <summary>Safe for any thread.</summary>
    public void Read(in EncodedRecord record) => Read(1, record.Values.Length);

    public void Read(int records, long bytes)
    {
        Interlocked.Add(ref _recordsRead, records);
        Interlocked.Add(ref _bytesRead, bytes);
    }

    /// <summary>Called by the writer alone.</summary>
    public void Written(in EncodedRecord record)
    {
        _recordsWritten++;
        _bytesWritten += record.Values.Length;
    }

    public void AddTo(MetricReading reading, string database, string table)
    {
        reading.Add(MetricCatalogue.RecordsRead, _recordsRead, database, table);
        reading.Add(MetricCatalogue.BytesRead, _bytesRead, database, table);
        reading.Add(MetricCatalogue.RecordsWritten, _recordsWritten, database, table);
        reading.Add(MetricCatalogue.BytesWritten, _bytesWritten, database, table);
    }
}
