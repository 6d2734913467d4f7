using System.Collections.Concurrent;

namespace Harper.Core.Reading;

/// <summary>The memory for the <see cref="KeptColumns"/> of all tables of a node. Safe for any thread.</summary>
internal sealed class ColumnRoom(long limit)
{
    private readonly ConcurrentDictionary<KeptColumns, bool> _tables = new();
    private long _used;
    private long _turn;

    public long Used => Interlocked.Read(ref _used);

    public long Free => limit - Used;

    public bool IsEmpty => _tables.IsEmpty;

    /// <summary>Scans are numbered as they begin.</summary>
    public long NextTurn() => Interlocked.Increment(ref _turn);

    /// <summary>
    /// Drops the columns that have waited longest, but none that this scan or a later one uses: a scan of more than fits would else keep nothing.
    /// </summary>
    public bool MakeRoom(long bytes, long turn)
    {
        while (Used + bytes > limit)
        {
            if (_tables.Keys.MinBy(table => table.OldestUse()) is not { } oldest || oldest.OldestUse() is var used && used >= turn) return false;
            oldest.ForgetUpTo(used);
        }
        return true;
    }

    /// <summary>Drops the columns that no later scan has used.</summary>
    public void ForgetUpTo(long turn)
    {
        foreach (var table in _tables.Keys) table.ForgetUpTo(turn);
    }

    /// <inheritdoc cref="KeptColumns.Names"/>
    public HashSet<ColumnName> Names() => [.. _tables.Keys.SelectMany(table => table.Names())];

    public void Count(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Enter(KeptColumns table) => _tables[table] = true;

    public void Leave(KeptColumns table) => _tables.TryRemove(table, out _);
}
