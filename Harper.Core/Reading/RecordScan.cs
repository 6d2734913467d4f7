using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Returns those rows of a scan that readers see, as records.</summary>
internal sealed class RecordScan(RowScan rows, TableDefinition table, VisibleRecords visible, ScanWatch? watch) : IRecordCursor
{
    private VisibleRecord _current;

    public VisibleRecord Current => _current;

    public bool MoveNext()
    {
        while (rows.MoveNext())
        {
            if (visible.TrySee(table, rows.Key, rows.Row, out _current)) return true;
            watch?.Tick();
        }

        return false;
    }

    public void Dispose() => rows.Dispose();
}
