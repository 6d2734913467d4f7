using Harper.Core.Identity;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Withdraws what this node has written to a table that was already rewritten or replaced, as after a disk rollback (rule 54). By their versions
/// those writes would count for the successor. No peer that has the successor has received them, because its request waits for this.
/// </summary>
internal static class OutdatedWrites
{
    /// <summary>Call when the successor's declaration arrives. All that this node has written under the name until then is for an earlier table.</summary>
    /// <param name="began">When the successor began. Every node ignores older changes anyway.</param>
    /// <returns>Whether there were such writes. The caller saves their rows.</returns>
    public static bool Withdraw(CommitGroup group, TableName name, double began)
    {
        var (self, table) = (group.State.Self, group.State.Tables.GetValueOrDefault(name));
        if (group.Positions.Through.GetValueOrDefault(self) < began || (table is not null && !MayHaveWritesSince(group, table, began))) return false;
        var wasLogged = false;
        foreach (var entry in MissedRows.LoggedAfter(group, Math.BitDecrement(began)))
        {
            if (entry.Stamp.Origin != self || entry.Stamp.Version < began || !entry.Changes.Any(IsOfTable)) continue;

            // The entry stays, so that this origin's changes have no gap.
            group.Withdraw(entry with { Changes = entry.Changes.RemoveAll(IsOfTable) });
            wasLogged = true;
        }

        if (wasLogged || table is null) return wasLogged;

        // The log may have been trimmed.
        return UnseenRows.RowsOf(group, table).SelectMany(each => each.Row.Stamps).Any(stamp => stamp.Origin == self && stamp.Version >= began);

        bool IsOfTable(LoggedChange logged) => logged.Change.Table == name && logged.Change.Kind != ChangeKind.Message;
    }

    /// <summary>Spares an ordinary rewrite the scan of the log, which has all rows of its stage.</summary>
    private static bool MayHaveWritesSince(CommitGroup group, TableState table, double version) =>
        table.Definition.Declaration is { Placement.IsByCluster: false }
        && (table.WrittenTo >= version || group.Touched.Any(row => row.Table == table && row.Changed));
}
