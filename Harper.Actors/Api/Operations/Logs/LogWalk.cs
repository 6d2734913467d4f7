using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Operations.Logs;

/// <summary>The changes of one transaction to one table.</summary>
internal sealed record TableTransaction(LoggedTransaction Transaction, IReadOnlyList<LoggedChange> Changes);

/// <summary>Reads the log of a database for one table, oldest first, in stretches that hold the store only briefly.</summary>
internal static class LogWalk
{
    private const int StretchBytes = 1 << 20;

    public static IEnumerable<TableTransaction> Of(IDatabaseHandle database, TableName table, double from, double to)
    {
        var definition = database.Engine.Catalog.Find(table);
        var life = definition?.Declaration?.Life;
        var renaming = definition is null ? null : FormerNames.RenamingOf(definition)?.KeepingDropped();

        // A position is never below its version, so all changes since the first wanted time come after this position.
        var after = Math.BitDecrement(Math.Max(from, double.Epsilon));
        while (true)
        {
            var stretch = database.Engine.ReadLog(after, StretchBytes);
            foreach (var transaction in stretch.Transactions)
            {
                if (transaction.Stamp.Version < from || transaction.Stamp.Version > to) continue;

                // The rows that a rewrite has copied are nobody's writes.
                if (transaction.Stamp.Version < life?.SwappedAt) continue;
                var name = life is null ? table : new TableName(life.NameAt(transaction.Stamp.Version));
                var changes = transaction.Changes.Where(change => change.Change.Table == name && IsShown(change))
                    .Select(change => PresentNames.Of(change, renaming)).ToList();
                if (changes.Count > 0) yield return new TableTransaction(transaction, changes);
            }

            if (stretch.Transactions.IsEmpty || stretch.ReadThrough <= after) yield break;
            after = stretch.ReadThrough;
        }
    }

    /// <summary>The same for a routed table, from the logs of all nodes, in the order of the versions.</summary>
    public static IAsyncEnumerable<TableTransaction> Of(RoutedTable routed, double from, double to, CancellationToken cancellation) =>
        RoutedAudit.ReadAsync(routed, from, to, cancellation)
            .Select(transaction => new TableTransaction(transaction, [.. transaction.Changes.Where(change => IsShown(change))]))
            .Where(found => found.Changes.Count > 0);

    private static bool IsShown(in LoggedChange logged) => logged.IsApplied || logged.IsPublished;
}
