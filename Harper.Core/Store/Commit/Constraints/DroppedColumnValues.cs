using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Saves what a node has written to a column before it learned that the column was dropped. A migration may have copied the column's other values
/// elsewhere, so these go into a local table, which raises an alarm (rule 54).
/// </summary>
internal static class DroppedColumnValues
{
    /// <summary>A copy also brings the changes that this node had before the drop, which need no saving.</summary>
    public static void SaveCopied(CommitGroup group, PendingRow row, in CopiedChange copied)
    {
        var (change, stamp) = copied;
        if (row.Table.Renaming is null || row.Current?.Has(stamp) == true) return;
        if (stamp.Version > group.Positions.Through.GetValueOrDefault(stamp.Origin)) Save(group, row.Table, change, stamp);
    }

    public static void Save(CommitGroup group, TableState state, in Change change, Stamp stamp)
    {
        if (state is not { Renaming: { } renaming, Definition: { HasLocalConstraints: true } table }) return;
        if (AgreedOrigin.Is(stamp.Origin) || !HasDroppedValue(renaming, change.Value)) return;

        var saved = TableFor(group, table, renaming);
        group.Apply(group.Find(saved, change.Key), ForSaving(group, table, saved, renaming, change), stamp);
    }

    /// <param name="rows">One put for each row. They are enumerated when the group is sealed.</param>
    public static void SaveStreamed(CommitGroup group, TableState state, IEnumerable<CopiedChange> rows)
    {
        if (state is not { Renaming: { } renaming, Definition: var table } || !rows.Any()) return;
        var (saved, earlier) = (TableFor(group, table, renaming), group.StreamedRows);
        group.StreamedRows = (earlier ?? []).Concat(rows.TakeWhile(_ => !saved.IsDropped).Select(Merged));
        group.OnUndo(() => group.StreamedRows = earlier);

        PendingRow Merged(CopiedChange put)
        {
            var key = put.Change.Key;
            var row = new PendingRow().Become(saved, key, group.HasUsed(saved, key) ? group.Find(saved, key).Current : null);
            row.Current = RowMerge.Apply(row.Stored, ForSaving(group, table, saved, renaming, put.Change), put.Stamp, expirationMs: null).Row;
            return row;
        }
    }

    /// <summary>The saved row may lack the value that increments add to. They get a column of their own, or their sum would pass for that value.</summary>
    private static Change ForSaving(CommitGroup group, TableDefinition table, TableState saved, Renaming renaming, in Change change)
    {
        var values = new RecordBuilder(group.Shapes);
        values.Set(table.PrimaryKey, RowSpace.ValueOf(table, change.Key));
        for (var reader = new RecordReader(change.Value); reader.MoveNext();)
        {
            var name = renaming.Present(reader.Name) ?? reader.Name;
            if (name == table.PrimaryKey || name == DeviceEdit.Attribute) continue;
            var increments = $"{name} (increment)";
            if (Increment.TryRead(reader.Value, out var added))
            {
                if (saved.Definition.Find(increments) is null) TableChanges.AddAttribute(group, saved, new AttributeDefinition(0, increments));
                values.Set(increments, new Increment(added.Amount, added.Exact).Encode());
                continue;
            }

            values.Set(name, reader.Value);

            // An assignment replaces the earlier increments, in any order of arrival.
            if (change.Kind == ChangeKind.Patch) values.Set(increments, DeviceEdit.NoValue);
        }

        return new Change(saved.Name, change.Key, change.Kind, values.Build());
    }

    private static bool HasDroppedValue(Renaming renaming, in EncodedRecord record)
    {
        if (record.Values.IsEmpty || renaming.Relabel(record.Shape) is not null) return false;
        foreach (var name in record.Shape.Names)
            if (renaming.Present(name) is null && !StoredValues.IsNull(StoredValues.In(record, name))) return true;
        return false;
    }

    private static TableState TableFor(CommitGroup group, TableDefinition table, Renaming renaming)
    {
        var name = DisplacedTables.NameOfDropped(table.Name, group.State.Schema.Versions[table.Declaration!.RowKey]);
        if (group.State.Tables.TryGetValue(name, out var known)) return known;
        var dropped = renaming.Former.Where(former => former.Value is null).Select(former => former.Key).Order(StringComparer.Ordinal);
        var spec = UnseenRows.SpecOf(table, name);
        var attributes = spec.Attributes.AddRange(dropped.Select(column => new AttributeDefinition(0, column)));
        return TableChanges.MakeAnew(group, spec with { Attributes = attributes, NestedTypes = null }, declared: true);
    }
}
