using Harper.Core.Commit;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Databases;

/// <summary>
/// Gives the disk back what dropped tables and former lives take. A drop only marks their rows as deleted, and a store that is hardly written to would keep
/// them in its files for ever. Only the actor of the database calls it.
/// </summary>
internal sealed class DroppedRows(IDatabaseEngine engine, IOrderedStore store)
{
    /// <summary>Less goes with the store's own work.</summary>
    private const long WorthItBytes = 1 << 20;

    /// <summary>A long read keeps the rows that it sees, so the tries get rarer, down to one in so many looks.</summary>
    private const int LongestPause = 720;

    private static readonly Family[] Families = [Family.Rows, Family.Index];

    private readonly HashSet<int> _freed = [];
    private Task _freeing = Task.CompletedTask;
    private IEnumerable<StoredTable>? _seen;
    private int _pause, _looks;

    /// <summary>Returns the work that it has begun, on a thread of its own; null: there is none to begin.</summary>
    public Task? Look()
    {
        var (tables, isDue) = (engine.StoredTables, _freeing.IsCompleted && _pause > 0 && ++_looks >= _pause);
        if (!_freeing.IsCompleted || (ReferenceEquals(tables, _seen) && !isDue)) return null;
        var left = tables.Where(table => table.DroppedAt is not null && !_freed.Contains(table.Definition.Id)).Select(table => table.Definition.Id).ToList();
        (_seen, _looks, _pause) = (tables, 0, left is [] ? 0 : Math.Min(isDue ? 2 * _pause : 1, LongestPause));
        return left is [] ? null
            : _freeing = Task.Factory.StartNew(() => left.ForEach(Free), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private void Free(int table)
    {
        var from = StoreKeys.Table(table);
        var to = StoreKeys.After(from);
        var large = Array.FindAll(Families, family => store.ApproximateBytes(family, from, to) >= WorthItBytes);
        foreach (var family in large) store.Reclaim(family, from, to);
        if (large is []) _freed.Add(table);
    }
}
