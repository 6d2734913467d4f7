using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.TransactionLog;

/// <summary>The log has a change under the names with which it was written. Subscribers get it under those that a read of its record gives.</summary>
internal static class PresentNames
{
    public static LogStretch Of(LogStretch stretch, DatabaseCatalog catalog) => !catalog.HasFormerNames ? stretch : stretch with
    {
        Transactions = [.. stretch.Transactions.Select(entry => Of(entry, catalog))],
    };

    public static LoggedChange Of(LoggedChange logged, Renaming? renaming)
    {
        if (renaming is null || logged is not { IsApplied: true, Change: { Kind: ChangeKind.Put or ChangeKind.Patch } change }) return logged;
        var value = change.Kind == ChangeKind.Put ? renaming.ApplyToPut(change.Value) : renaming.Apply(change.Value);
        return logged with { Change = change with { Value = value } };
    }

    private static LoggedTransaction Of(LoggedTransaction entry, DatabaseCatalog catalog)
    {
        return entry with { Changes = [.. entry.Changes.Select(logged => Of(logged, RenamingOf(logged.Change)))] };

        Renaming? RenamingOf(Change change) => catalog.Find(change.Table) is { } table ? FormerNames.RenamingOf(table) : null;
    }
}
