using System.Runtime.CompilerServices;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Schema;

/// <summary>When the tables last changed that the end of a log names. It is read once for all tables, and again only when the log has grown.</summary>
internal sealed record LoggedChanges(double Head, Dictionary<TableName, double> Versions)
{
    private static readonly ConditionalWeakTable<IDatabaseEngine, LoggedChanges> Known = [];

    public static LoggedChanges Of(IDatabaseEngine engine, int lookBackBytes)
    {
        var head = engine.Positions.Head;
        if (Known.TryGetValue(engine, out var known) && known.Head == head) return known;
        var changes = new LoggedChanges(head, []);
        foreach (var transaction in engine.ReadLogBackwards(double.MaxValue, lookBackBytes).Transactions)
            foreach (var table in transaction.Changes.Where(change => !change.IsMessage).Select(change => change.Change.Table).Distinct())
                changes.Versions[table] = Math.Max(changes.Versions.GetValueOrDefault(table), transaction.Stamp.Version);
        Known.AddOrUpdate(engine, changes);
        return changes;
    }
}
