namespace Harper.Core.Commit;

/// <summary>The tables with metadata that is not stored yet, so that a commit need not visit all tables. Safe for any thread.</summary>
internal sealed class DirtyTables
{
    private readonly Lock _lock = new();
    private HashSet<TableState>? _tables;

    public void Add(TableState table)
    {
        lock (_lock) (_tables ??= []).Add(table);
    }

    public TableState[] Take()
    {
        lock (_lock)
        {
            TableState[] taken = _tables is null ? [] : [.. _tables];
            _tables = null;
            return taken;
        }
    }
}
