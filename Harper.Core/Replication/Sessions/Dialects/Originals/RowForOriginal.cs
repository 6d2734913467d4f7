using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sessions;

/// <summary>
/// How a row is copied to an original. If the patches of a row were merged into it, the row would be as new as its newest patch. An original that has that
/// patch would drop the row, and with it older patches that it lacks. An original that has patches which are not here yet would lose them. So it gets the
/// single changes in their order, and sets once more what it has of them.
/// </summary>
/// <remarks>
/// A row with adds to counters goes merged all the same, because an add must not come twice. An original finds out that it has an add already only when the add
/// is not above the version of its row, and a late patch takes that version back.
/// </remarks>
internal static class RowForOriginal
{
    /// <param name="seen">The row as readers see it; null when it is deleted or has expired.</param>
    /// <param name="isMerged">
    /// The row goes as one change. Node records do, because 4.7 takes a patch for all that there is of a node, and then stops dialling it. All rows to v5 do,
    /// because it drops each single change that is not newer than its row: it would take a new patch and drop older ones that it lacks.
    /// </param>
    public static ImmutableArray<CopiedChange> Of(TableDefinition table, RecordKey key, Row row, VisibleRecord? seen, bool isMerged)
    {
        if (seen is not { } visible) return [new CopiedChange(new Change(table.Name, key, ChangeKind.Delete, EncodedRecord.Empty), row.Latest)];

        // The holders of a record that is not here get only what was set since.
        if (Referral.Is(row.Value)) return RowChanges.Of(table.Name, key, row with { Adds = [] })[1..];

        // An original knows no patch of a row that does not exist. So a row that was deleted before it was patched goes as one change.
        if (!isMerged && row.Alive && row.OpenAdds.IsEmpty && row.Base != row.Latest) return RowChanges.Of(table.Name, key, row);
        return [new CopiedChange(new Change(table.Name, key, ChangeKind.Put, visible.Record).Expiring(row.ExpiresAt, row.ExpirySource), row.Latest)];
    }
}
