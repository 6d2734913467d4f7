using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Returns those rows of a scan that readers see, as records.</summary>
internal sealed class RecordScan(RowScan rows, TableDefinition table, VisibleRecords visible, ScanWatch? watch) : IRecordCursor
{
    private readonly PlainRows _plain = new(table, rows.Names);
    private VisibleRecord _current;

    public VisibleRecord Current => _current;

    public bool MoveNext()
    {
        while (rows.MoveNext(out var stored))
        {
            if (_plain.ShapeOf(stored.Span, out var head) is { } shape)
            {
                _current = new VisibleRecord(rows.Key, new EncodedRecord(shape, stored[head.Length..]), head.Version, head.ExpiresAt);
                if (!(head.ExpiresAt <= visible.Now)) return true;
            }
            else if (RowCodec.Read(stored, rows.Names) is { IsPassing: false } row && visible.TrySee(table, rows.Key, row, out _current)) return true;
            watch?.Tick();
        }

        return false;
    }

    public void Dispose() => rows.Dispose();
}
