using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Core.Routing.Following;

/// <summary>
/// A subscriber's place within a transaction is the number of a change, and each node has other writes of routed tables in it. So subscribers read those
/// last, and all other changes have the same numbers on every node.
/// </summary>
internal static class SharedOrder
{
    public static LogStretch Of(LogStretch stretch, DatabaseCatalog catalog) =>
        catalog.HasRoutedTables ? stretch with { Transactions = [.. stretch.Transactions.Select(entry => Of(entry, catalog))] } : stretch;

    private static LoggedTransaction Of(LoggedTransaction entry, DatabaseCatalog catalog)
    {
        var isMixed = entry.Changes.Length > 1 && entry.Changes.SkipWhile(logged => !IsRouted(logged)).Any(logged => !IsRouted(logged));
        return isMixed ? entry with { Changes = [.. entry.Changes.OrderBy(IsRouted)] } : entry;

        bool IsRouted(LoggedChange logged) =>
            catalog.Find(logged.Change.Table)?.IsRouted == true && !logged.IsPublished;
    }
}
