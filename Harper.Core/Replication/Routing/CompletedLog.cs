using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;

namespace Harper.Core.Routing;

/// <summary>
/// Puts what origins have written to routed tables into a stretch of this node's log, which has only its share. An entry names the one before it, so the
/// transactions that never came here lie between those two versions. Not safe for two threads at once.
/// </summary>
/// <param name="byVersion">The peer asks by vector. It must not confirm the position of an entry before it has that entry.</param>
internal sealed class CompletedLog(bool byVersion)
{
    private readonly Dictionary<NodeName, (List<LoggedTransaction> Found, double Through)> _origins = [];

    /// <summary>Unless 0, the result has only what lies before the first entry, up to this version of its origin.</summary>
    public double CutAt { get; private set; }

    /// <summary>The last version that such a result has sent; 0: none.</summary>
    public double LastSent { get; private set; }

    /// <summary>Takes the changes of one origin to one table.</summary>
    public void Add(NodeName origin, OriginStretch stretch)
    {
        var (found, through) = _origins.GetValueOrDefault(origin, ([], double.PositiveInfinity));
        found.AddRange(stretch.Transactions);
        _origins[origin] = (found, stretch.HasMore ? Math.Min(through, stretch.Through) : through);
    }

    /// <summary>Ends before the first entry of which not all is known.</summary>
    /// <param name="after">The position after which the stretch begins.</param>
    public LogStretch Of(LogStretch stretch, double after)
    {
        var entries = ImmutableArray.CreateBuilder<LoggedTransaction>();
        var queues = _origins.ToDictionary(origin => origin.Key, origin => new Queue<LoggedTransaction>(origin.Value.Found
            .Where(each => each.Stamp.Version <= origin.Value.Through).GroupBy(each => each.Stamp.Version).OrderBy(same => same.Key)
            .Select(same => same.First() with { Changes = [.. same.SelectMany(each => each.Changes)] })));
        foreach (var entry in stretch.Transactions)
        {
            var (version, origin) = entry.Stamp;
            if (double.IsNaN(entry.Previous) || !queues.TryGetValue(origin, out var queue))
            {
                entries.Add(entry);
                continue;
            }

            var (previous, isCut) = (entry.Previous, version > _origins[origin].Through);
            if (isCut && entries.Count > 0) return new LogStretch(entries.ToImmutable(), entries[^1].Position);
            for (; queue.TryPeek(out var next) && next.Stamp.Version < version; queue.Dequeue())
            {
                if (next.Stamp.Version <= previous) continue;
                entries.Add(next with { Position = byVersion ? Math.BitDecrement(entry.Position) : entry.Position, Previous = previous });
                previous = next.Stamp.Version;
            }

            if (isCut)
            {
                (CutAt, LastSent) = (_origins[origin].Through, previous);
                return new LogStretch(entries.DrainToImmutable(), after);
            }

            var changes = queue.TryPeek(out var whole) && whole.Stamp.Version == version ? United(entry, queue.Dequeue()) : entry.Changes;
            entries.Add(entry with { Previous = previous, Changes = changes });
        }

        return new LogStretch(entries.DrainToImmutable(), stretch.ReadThrough);
    }

    /// <summary>Every log has the published messages, but a note only with its write. A stub does not say whose its row was, so it gives way.</summary>
    private static ImmutableArray<LoggedChange> United(LoggedTransaction here, LoggedTransaction whole)
    {
        var written = whole.Changes.Where(logged => !logged.IsMessage).Select(RowOf).ToHashSet();
        written.IntersectWith(here.Changes.Where(logged => logged is { IsStub: true, IsMessage: false }).Select(RowOf));
        var kept = here.Changes.RemoveAll(logged => !logged.IsPublished && written.Contains(RowOf(logged)));
        var known = kept.Where(logged => !logged.IsMessage).Select(RowOf).ToHashSet();
        return [.. kept, .. whole.Changes.Where(logged => !logged.IsPublished && !known.Contains(RowOf(logged)))];

        static (TableName, RecordKey) RowOf(LoggedChange logged) => (logged.Change.Table, logged.Change.Key);
    }
}
