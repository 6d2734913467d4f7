using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The rows with local constraints that a transaction's queries have locked, as those queries read them. Replication ignores the locks, so
/// an update that the client has computed from such a row could undo another node's change (ADR 68).
/// </summary>
internal sealed record LockedRows(ImmutableDictionary<(DatabaseName, TableName, RecordKey), EncodedRecord> Rows, long Bytes)
{
    public static readonly LockedRows None = new([], 0);

    /// <summary>About what the dictionary takes for one row.</summary>
    private const int EntryBytes = 150;

    /// <param name="row">May belong to a snapshot, since it is copied.</param>
    public LockedRows With(PgTable table, RecordKey key, in EncodedRecord row)
    {
        var replaced = Find(table, key) is { } earlier ? EntryBytes + earlier.Values.Length : 0;
        var copy = row with { Values = row.Values.ToArray() };
        var rows = Rows.SetItem((table.Database, table.Definition.Name, key), copy);
        return new(rows, Bytes + EntryBytes + copy.Values.Length - replaced);
    }

    public EncodedRecord? Find(PgTable table, RecordKey key) =>
        !Rows.IsEmpty && Rows.TryGetValue((table.Database, table.Definition.Name, key), out var row) ? row : null;

    /// <summary>
    /// The first column whose replicated change an update would undo, because it writes the earlier value back or assigns a total to a counter.
    /// Any other assignment is a later write, which wins as usual.
    /// </summary>
    /// <param name="stored">The committed row as it is now.</param>
    public static string? UndoneColumn(TableOperation operation, in EncodedRecord locked, in EncodedRecord stored, in EncodedRecord patch)
    {
        foreach (var name in operation.Assigned)
        {
            var earlier = StoredValues.In(locked, name);
            if (StoredValues.AreSame(earlier, StoredValues.In(stored, name))) continue;
            if (operation.Incremented?.Exists(column => column.Name == name) == true) continue;
            var isCounter = operation.Target.Declaration.Find(name)?.IsCounter == true;
            if (isCounter || StoredValues.AreSame(earlier, StoredValues.In(patch, name))) return name;
        }

        return null;
    }
}
