using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Refuses a client's increment of a value that is no number, or beyond the range of its declared type, as far as this node knows the value.</summary>
internal static class CounterRange
{
    public static CommitResult.Rejected? Refuse(CommitGroup group, ImmutableArray<LocalWrite> writes, TransactionChanges changes)
    {
        var any = false;
        foreach (ref readonly var write in writes.AsSpan()) any |= write.HasAdds;
        if (!any) return null;
        if (writes.Any(HasForgedIncrement)) return new(CommitRejection.InvalidValue, "The names '__exact__' and '__total__' are reserved in an increment");
        if (Rounded(group, writes) is { } name)
            return new(CommitRejection.InvalidValue, $"The amount for property {name} would be rounded: add at most 2^53 at a time");
        for (var i = 0; i < changes.Count; i++)
            if (changes[i].Kind == ChangeKind.Patch && changes.Row(i) is { Current: { } current } row && Refuse(row.Table.Definition, changes[i].Value, current) is { } refusal)
                return refusal;
        return null;
    }

    /// <summary>Only a SQL session may send exact increments, because it knows the column's type and the cluster version.</summary>
    private static bool HasForgedIncrement(LocalWrite write)
    {
        for (var reader = new RecordReader(write.Value); write is { HasAdds: true, Source: WriteSource.Client } && reader.MoveNext();)
            if (Increment.IsExact(reader.Value) || RunningTotal.IncrementIn(reader.Value) is not null) return true;
        return false;
    }

    /// <summary>An attribute whose amount would lose digits, by itself or once the additions of the transaction are joined.</summary>
    private static string? Rounded(CommitGroup group, ImmutableArray<LocalWrite> writes)
    {
        var adds = writes.Length == 1 ? null : new Dictionary<(TableName, RecordKey, string), double>();
        foreach (ref readonly var write in writes.AsSpan())
        {
            for (var reader = new RecordReader(write.Value); write.HasAdds && reader.MoveNext();)
            {
                if (Increment.IsExact(reader.Value) || !Counter.TryReadAdd(reader.Value, out var amount)) continue;
                var earlier = adds?.GetValueOrDefault((write.Table, write.Key, reader.Name)) ?? 0;
                adds?[(write.Table, write.Key, reader.Name)] = earlier + amount;
                if (Counter.IsTooExact(reader.Value, earlier, amount)
                    && group.State.Tables.GetValueOrDefault(write.Table)?.Definition.Find(reader.Name)?.Type != "Float") return reader.Name;
            }
        }

        return null;
    }

    private static CommitResult.Rejected? Refuse(TableDefinition table, in EncodedRecord patch, Row row)
    {
        var (visible, isRead) = (default(RowOverlay), false);
        for (var reader = new RecordReader(patch); reader.MoveNext();)
        {
            if (Increment.IsExact(reader.Value) || !Counter.TryReadAdd(reader.Value, out var amount)) continue;
            if (ReplacesValue(row, reader.Name))
                return new(CommitRejection.InvalidValue, $"Property {reader.Name} holds no number, so nothing can be added to it: set it first");
            if (table.Find(reader.Name) is not { } attribute || NumberTypes.RangeOf(attribute) is not { } range) continue;
            var wanted = attribute.Column is { Narrows: true } column ? column.Wanted() : NumberTypes.Wanted(attribute.Type);
            if (!isRead) (visible, isRead) = (new RowOverlay(Counter.Visible(row)), true);
            var sum = visible.Get(reader.Name).Span;
            if (sum.IsEmpty || PartialRow.IsElsewhere(sum)) continue;
            var number = new ValueReader(sum).ReadNumber();

            // The sum is not named, because the caller's role may not read the value.
            if (amount < 0 ? number < range.Least : number > range.Most)
                return new(CommitRejection.InvalidValue, $"Property {reader.Name} would leave its range and must be {wanted}");
        }

        return null;
    }

    /// <summary>After an earlier addition, such as one of another node, readers see a number already.</summary>
    private static bool ReplacesValue(Row row, string name) =>
        RecordReader.TryFind(row.Value, name, out var value) && !PartialRow.IsElsewhere(value)
        && new ValueReader(value).Kind is not (ValueKind.Number or ValueKind.BigInteger or ValueKind.Null or ValueKind.Undefined)
        && row.Adds.Count(add => add.Name == name) == 1;
}
