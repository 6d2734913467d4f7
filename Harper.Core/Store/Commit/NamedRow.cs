using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Finds the row that a client's write means.</summary>
internal static class NamedRow
{
    /// <summary>
    /// Returns the row under the given key. If none exists there, returns the row under another form of the same key (<see cref="KeyName"/>).
    /// </summary>
    public static (PendingRow Row, bool Exists) Find(CommitGroup group, TableState table, in LocalWrite write, RecordKey sentKey, TransactionChanges changes)
    {
        var row = group.Find(table, write.Key);
        if (changes.Exists(row) ?? row.IsVisible(group.Now)) return (row, true);
        var definition = table.Definition;
        foreach (var other in new KeyName(write.Key, sentKey).Others(definition.KeyType, table.Rules.MayHaveTextKeys(group, table)))
        {
            // An insert says that the record is new, so a row that shares only the rounded form of the key is another record.
            if (write.Mode == WriteMode.Insert && other.IsRounded) continue;
            if (table.Rules.FindOther(group, table, other.Key) is not { } found) continue;
            if (!(changes.Exists(found) ?? found.IsVisible(group.Now))) continue;
            var record = changes.Of(found) is { Kind: ChangeKind.Put } put ? put.Value : found.Current?.Value;
            if (record is not { } known || other.Fits(known, definition.PrimaryKey)) return (found, true);
        }

        return (row, false);
    }

    /// <summary>Adapts a written record to the key under which its row is stored: a patch loses the key, a whole record gets the stored one.</summary>
    public static EncodedRecord WithItsKey(CommitGroup group, PendingRow row, ChangeKind kind, in EncodedRecord value)
    {
        var name = row.Table.Definition.PrimaryKey;
        if (kind == ChangeKind.Patch) return RecordBuilder.Without(value, name, group.Shapes);
        if (kind == ChangeKind.Delete) return value;
        var key = new RecordBuffer(32);
        KeyCodec.ToValue(row.Key.Span, key);
        var builder = new RecordBuilder(group.Shapes);
        builder.AddAll(value);
        builder.Set(name, key.Written);
        return builder.Build();
    }
}
