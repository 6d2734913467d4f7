using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>
/// Carries the sums of a routed table's counters (rule 46) to nodes that keep its rows. Such a node may have some of the additions already, so it must not
/// take a sum for one more.
/// </summary>
internal static class SummedRows
{
    /// <summary>Marks a sum among the changes of a row, which name no operation otherwise.</summary>
    private const OriginatingOperation Mark = OriginatingOperation.Upsert;

    public static bool IsSum(CopiedChange copied) => copied.Change is { Kind: ChangeKind.Patch, Operation: Mark, Value.Shape.Count: 1 };

    public static bool HasSums(Row row) => row.Adds.Any(static add => add.IsSum);

    /// <summary>The changes of a row for a node of this version, which finds the sums again by <see cref="RowOf"/>.</summary>
    public static ImmutableArray<CopiedChange> Changes(TableName table, RecordKey key, Row row)
    {
        var rest = RowChanges.Of(table, key, row with { Adds = row.Adds.RemoveAll(add => add.IsSum) }).RemoveAll(each => each.Stamp == default);
        return [.. rest, .. row.Adds.Where(add => add.IsSum).Select(sum =>
        {
            var patch = new RowOverlay(EncodedRecord.Empty);
            patch.Set(sum.Name, sum.Increment.Encode());
            return new CopiedChange(new Change(table, key, ChangeKind.Patch, patch.Build(), null, Mark).Expiring(row.ExpiresAt, row.ExpirySource), sum.Stamp);
        })];
    }

    /// <summary>
    /// The same for a copy, in which a change with a blob travels by itself. Those go first, and the values to which the sums add are named once more.
    /// </summary>
    public static ImmutableArray<CopiedChange> Copied(TableName table, RecordKey key, Row row)
    {
        var hasBlob = Changes(table, key, row).ToLookup(each => BlobValue.Files(each.Change.Value) is not null);
        var starts =
            from name in row.Adds.Select(add => add.Name).Distinct()
            from apart in hasBlob[true]
            where apart.Stamp == new AttributeStamps(row, 1).Of(name)
            select apart with { Change = apart.Change with { Kind = ChangeKind.Patch, Value = new EncodedRecord(new Shape([name]), StartOf(row, name)) } };
        return [.. hasBlob[true], .. starts, .. hasBlob[false]];
    }

    /// <summary>The row with those of the additions that it does not count yet.</summary>
    public static Row With(Row row, IEnumerable<CounterAdd> adds) => row with { Adds = RowUnion.Of(row, row with { Adds = [.. adds] }, default).Adds };

    /// <summary>The hub's row; null: it has no sums.</summary>
    public static Row? RowOf(List<CopiedChange> changes, ExpiryRule expiry)
    {
        var sums = changes.Where(IsSum).Select(each => (each.Change.Value.Shape.Names[0], each.Stamp)).ToHashSet();
        if (sums.Count == 0) return null;
        var row = changes.Aggregate((Row?)null, (made, each) => RowMerge.Apply(made, each.Change, each.Stamp, expiry, keepsAdds: true).Row)!;
        return row with { Adds = [.. row.Adds.Select(add => add with { IsSum = sums.Contains((add.Name, add.Stamp)) })] };
    }

    /// <summary>The edge may have added a part of the sums into its values, so the hub's values count.</summary>
    public static Row Unite(Row own, Row hubs, ExpiryRule expiry)
    {
        var values = new RowOverlay(own.Value);
        foreach (var name in hubs.Adds.Select(add => add.Name).Distinct())
        {
            if (new AttributeStamps(own, 1).Of(name) == new AttributeStamps(hubs, 1).Of(name))
                values.Set(name, StartOf(hubs, name));
        }

        return RowUnion.Of(own with { Value = values.Build() }, hubs, expiry);
    }

    /// <summary>The row for a node that knows no sums: each counter is set to what it was at its last sum.</summary>
    public static Row AsSet(Row row)
    {
        if (HasSums(row)) row = row with { Adds = CounterRuns.Summed(row.Adds) };
        foreach (var sums in row.Adds.Where(add => add.IsSum).GroupBy(add => add.Name))
        {
            var (name, at, values) = (sums.Key, sums.Max(sum => sum.Stamp), new RowOverlay(row.Value));
            values.Set(name, Counter.Visible(row with { Adds = row.Adds.RemoveAll(add => add.Stamp > at) }, name));
            var stamps = new AttributeStamps(row, 1);
            stamps.Set(name, at);
            row = row with { Value = values.Build(), Patched = stamps.Build(), Adds = row.Adds.RemoveAll(add => add.Name == name && add.Stamp <= at) };
        }

        return row;
    }

    private static ReadOnlyMemory<byte> StartOf(Row row, string name) =>
        RowOverlay.Find(row.Value, name) is { IsEmpty: false } value ? value : new byte[] { 0 };
}
