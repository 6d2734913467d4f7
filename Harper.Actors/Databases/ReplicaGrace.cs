using System.Collections.Concurrent;
using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Actors.Databases;

/// <summary>
/// Lets requests wait during the first seconds in which a replica is incomplete, which is enough to copy a new or small database. Later requests fail at once,
/// so that their clients turn to another node. Safe for any thread.
/// </summary>
internal sealed class ReplicaGrace
{
    private const long PeriodMs = 5000;

    private readonly ConcurrentDictionary<IDatabaseHandle, long> _ends = new();
    private long _lastEnd;

    public bool IsRunning => Environment.TickCount64 < Volatile.Read(ref _lastEnd);

    public void Begin(IDatabaseHandle database)
    {
        var now = Environment.TickCount64;
        foreach (var ended in _ends.Where(each => each.Value <= now)) _ends.TryRemove(ended);
        Volatile.Write(ref _lastEnd, _ends[database] = now + PeriodMs);
    }

    /// <summary>Lets a write wait for a short backlog, after which it has its usual result.</summary>
    public async ValueTask WaitForBacklogAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (!_ends.TryGetValue(database, out var end)) return;
        var left = TimeSpan.FromMilliseconds(end - Environment.TickCount64);
        await database.WaitUntilAsync(() => !database.Replica().AwaitsBacklog, left, cancellation).ConfigureAwait(false);
    }

    /// <param name="named">The tables that the request needs, or null if it may need any.</param>
    public async ValueTask WaitAsync(List<(DatabaseName Database, TableName Table)>? named, CancellationToken cancellation)
    {
        foreach (var (database, end) in _ends)
        {
            var left = TimeSpan.FromMilliseconds(end - Environment.TickCount64);
            await database.WaitUntilAsync(() => IsReadable(database), left, cancellation).ConfigureAwait(false);
        }

        bool IsReadable(IDatabaseHandle database) => named is null
            ? database.Replica().Allows(ReplicaUse.Read)
            : named.TrueForAll(one => one.Database != database.Name || database.Replica().Allows(ReplicaUse.Read, database.Engine.Catalog.Find(one.Table)));
    }
}
