using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Edges;

/// <summary>
/// The rows that an edge had withheld until a logged write made them match its sending filter. Its copy names that write in an empty patch after the row,
/// because a hub cannot otherwise tell the row's older values from ones that it has deleted and purged (rule 50).
/// </summary>
internal sealed class ReleasedRows(RowFilter filter)
{
    /// <summary>Limits the memory of a copy. A hub may quarantine the older values of further rows.</summary>
    private const int MaxRows = 100_000;

    /// <summary>The first write that moved each row into or out of the filter. Null: it moved the row out, so the older values were sent.</summary>
    private readonly Dictionary<(TableName Table, RecordKey Key), Stamp?> _firstMoves = [];

    public void Read(LogStretch stretch)
    {
        foreach (var entry in stretch.Transactions)
        {
            foreach (var logged in entry.Changes)
            {
                if (logged.Note is not { } note || !note.Kind.HasFlag(RowNoteKind.Given)) continue;
                if (filter.Up.GetValueOrDefault(logged.Change.Table) is not { } condition || _firstMoves.Count >= MaxRows) continue;
                var matches = condition.IsAmong(note.After);
                if (matches == condition.IsAmong(note.Before) || (matches && note.Kind.HasFlag(RowNoteKind.Whole))) continue;
                _firstMoves.TryAdd((logged.Change.Table, CopyWalk.Owned(logged.Change.Key)), matches ? entry.Stamp : null);
            }
        }
    }

    /// <summary>Null: the log does not show that the row was withheld.</summary>
    public CopiedChange? MarkerOf(TableName table, RecordKey key, Row row)
    {
        if (_firstMoves.GetValueOrDefault((table, key)) is not { } released) return null;

        // A hub of an earlier version merges this patch, which must not change when the row expires.
        var patch = new Change(table, CopyWalk.Owned(key), ChangeKind.Patch, EncodedRecord.Empty);
        return new CopiedChange(patch.Expiring(row.ExpiresAt, row.ExpirySource), released);
    }
}
