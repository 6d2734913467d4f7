using Harper.Core.Commit;
using Harper.Core.Schema;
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

    /// <summary>An ID alone is not enough, because installing a snapshot gives it to another table.</summary>
    private readonly HashSet<(int Id, Guid Incarnation)> _freed = [];
    private Task _freeing = Task.CompletedTask;
    private IEnumerable<StoredTable>? _seen;
    private int _pause, _looks;

    /// <summary>Returns the work that it has begun, on a thread of its own; null: there is none to begin.</summary>
    public Task? Look()
    {
        var (tables, isDue) = (engine.StoredTables, _freeing.IsCompleted && _pause > 0 && ++_looks >= _pause);
        if (!_freeing.IsCompleted || (ReferenceEquals(tables, _seen) && !isDue)) return null;
        var dropped = tables.Where(table => table.DroppedAt is not null).Select(table => table.Definition);
        var left = dropped.Where(table => !_freed.Contains((table.Id, table.Incarnation))).ToList();
        (_seen, _looks, _pause) = (tables, 0, left is [] ? 0 : Math.Min(isDue ? 2 * _pause : 1, LongestPause));
        return left is [] ? null
            : _freeing = Task.Factory.StartNew(() => left.ForEach(Free), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private void Free(TableDefinition table)
    {
        var (own, declared) = (StoreKeys.Table(table.Id), StoreKeys.Table(DeclaredIndex.SpaceOf(table.Id)));
        (Family Family, byte[] Prefix)[] ranges = [(Family.Rows, own), (Family.Index, own), (Family.Index, declared)];
        var large = Array.FindAll(ranges, range => store.ApproximateBytes(range.Family, range.Prefix, StoreKeys.After(range.Prefix)) >= WorthItBytes);
        foreach (var (family, prefix) in large) store.Reclaim(family, prefix, StoreKeys.After(prefix));
        if (large is []) _freed.Add((table.Id, table.Incarnation));
    }
}
