using Harper.Core.Storage;

namespace Harper.Core.Reading;

/// <summary>One cursor for rows and one for indexes, for walks that follow each other. Each is opened at its first use.</summary>
internal sealed class StoreCursors(TableStore store) : IDisposable
{
    private IStoreCursor? _rows, _index;

    public IStoreCursor Of(Stretch stretch) =>
        stretch.Family == Family.Rows ? _rows ??= store.Snapshot.LiveRows() : _index ??= store.Snapshot.Cursor(Family.Index);

    public void Dispose()
    {
        _rows?.Dispose();
        _index?.Dispose();
    }
}
