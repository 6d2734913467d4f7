using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.TransactionLog;

/// <summary>The log has a change under the names with which it was written. Subscribers get it under those that a read of its record gives.</summary>
internal static class PresentNames
{
    public static LogStretch Of(LogStretch stretch, DatabaseCatalog catalog) => !catalog.HasFormerNames ? stretch : stretch with
    {
        Transactions = [.. stretch.Transactions.Select(entry => entry with { Changes = [.. entry.Changes.Select(logged => Of(logged, catalog))] })],
    };

    private static LoggedChange Of(LoggedChange logged, DatabaseCatalog catalog) =>
        logged is { IsApplied: true, Change: { Kind: ChangeKind.Put or ChangeKind.Patch } change }
        && catalog.Find(change.Table) is { } table && FormerNames.RenamingOf(table) is { } renaming
            ? logged with { Change = change with { Value = renaming.Apply(change.Value) } }
            : logged;
}
