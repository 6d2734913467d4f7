namespace Harper.Core.Sql.Postgres;

/// <summary>The rows of a loop or cursor. Their query ends before the next statement runs, so it keeps no snapshot and no deadline.</summary>
internal sealed class PlRowBuffer(IPlHost host, bool maySpill) : IDisposable
{
    private readonly List<object?[]> _rows = [];
    private IRowSpill? _spill;
    private long _bytes;

    public IEnumerable<object?[]> Rows => _spill is null ? _rows : _rows.Concat(_spill.ReadAll());

    public bool Add(PlValue row)
    {
        var fields = (object?[])row.Value!;
        if (maySpill && _bytes > PlLimits.LoopBytes && fields.Length > 0 && host.Session is { } session)
        {
            (_spill ??= session.OpenSpill(fields.Length)).Add(fields);
            return true;
        }

        var size = SqlValue.Size(fields);
        host.Hold(size);
        _bytes += size;
        _rows.Add(fields);
        return true;
    }

    public void Dispose()
    {
        _spill?.Dispose();
        host.Hold(-_bytes);
    }
}
