using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// Records in a row which increments its counters contain (rule 4). A watermark is the stamp of the newest increment of one origin that was folded into
/// the value. A version vector cannot tell that after a restore, during a copy, or on an edge.
/// </summary>
internal static class CounterWatermarks
{
    /// <summary>
    /// <c>{"value": 0n, "__op__": "add"}</c>, which an earlier release reads as an increment by zero. The increments of a copied row have their
    /// members in the other order.
    /// </summary>
    private static readonly byte[] Encoded =
        [0xd4, 0x72, 0x60, 0x92, 0xa5, .. "value"u8, 0xa6, .. "__op__"u8, 0xd3, 0, 0, 0, 0, 0, 0, 0, 0, 0xa3, .. "add"u8];

    public static bool IsWatermark(CopiedChange copied) =>
        copied.Change.Kind == ChangeKind.Patch && (copied.Change.Value.Values.Span.SequenceEqual(Encoded) || TotalOf(copied) is { IsWatermark: true });

    /// <summary>The watermark of a run also has the total that was folded, in case the rest of the run arrives after its settlement.</summary>
    public static RunningTotal? TotalOf(CopiedChange watermark) => RunningTotal.IncrementIn(watermark.Change.Value.Values.Span)?.Total;

    public static CounterAdd Of(string name, Stamp stamp, RunningTotal? total = null) =>
        new(name, stamp, CounterAdd.TraceAmount) { IsSum = true, Total = total };

    /// <param name="name">Null: for any counter of the row.</param>
    public static bool Has(Row? row, string? name = null)
    {
        foreach (var add in row?.Adds ?? [])
            if (add.IsWatermark && (name is null || add.Name == name)) return true;
        return false;
    }

    /// <summary>Whether a counter of the row has folded this change, or a later one of its origin.</summary>
    /// <param name="name">Null: any counter of the row.</param>
    public static bool Covers(Row? row, Stamp stamp, string? name = null)
    {
        foreach (var add in row?.Adds ?? [])
        {
            if (!add.IsWatermark || (name is not null && add.Name != name)) continue;
            if (add.Stamp.Origin == stamp.Origin && add.Stamp.Version >= stamp.Version) return true;
        }

        return false;
    }

    /// <summary>Folds the increments up to a version. In a row without a base, the stamp of the value already says what it contains.</summary>
    public static Row Settle(Row row, double upTo)
    {
        var settled = Counter.Settle(row, upTo);
        if (!row.Alive) return settled;
        var watermarks = CounterRuns.Due(row.Adds, upTo).Where(add => add.IsWatermark || !add.IsTrace)
            .GroupBy(add => (add.Name, add.Stamp.Origin))
            .Select(folded => folded.MaxBy(add => add.Stamp))
            .Select(last => Of(last.Name, last.Stamp, last.Total is null ? null : FoldedTotal(last)));
        return settled with { Adds = settled.Adds.AddRange(watermarks) };

        static RunningTotal FoldedTotal(CounterAdd last) => last.Total! with { Before = last.TotalAfter, PinnedAt = null, IsWatermark = true };
    }

    /// <summary>The changes of a row for a Harper for .NET node, followed by its watermarks.</summary>
    public static ImmutableArray<CopiedChange> ChangesOf(TableName table, RecordKey key, Row row)
    {
        var changes = RowChanges.Of(table, key, row);
        if (!Has(row)) return changes;
        return changes.AddRange(row.Adds.Where(add => add.IsWatermark).Select(watermark =>
        {
            var value = watermark.Total?.EncodeWith(default) ?? Encoded;
            var patch = new Change(table, key, ChangeKind.Patch, new EncodedRecord(new Shape([watermark.Name]), value));
            return new CopiedChange(patch.Expiring(row.ExpiresAt, row.ExpirySource), watermark.Stamp);
        }));
    }

    /// <summary>
    /// Takes each counter of another node's row that has folded more, and keeps the increments that it lacks. Returns the same instance if there is none.
    /// </summary>
    /// <param name="own">The row after the other node's changes were merged into it.</param>
    /// <param name="isFolded">Tells further increments that the other row contains, because an earlier release has folded them.</param>
    public static Row Merge(Row own, Row theirs, Func<CounterAdd, bool> isFolded)
    {
        foreach (var name in theirs.Adds.Where(add => add.IsWatermark).Select(add => add.Name).Distinct())
        {
            var value = RowOverlay.Find(theirs.Value, name);
            var hasSameStart = own.Alive && theirs.Alive && new AttributeStamps(own, 1).Of(name) == new AttributeStamps(theirs, 1).Of(name);
            if (!hasSameStart || value.IsEmpty || !IsAhead(theirs, own, name)) continue;

            var values = new RowOverlay(own.Value);
            values.Set(name, value);
            var taken = theirs.Adds.RemoveAll(add => add.Name != name);
            var kept = own.Adds.RemoveAll(add => add.Name == name
                && (add.IsTrace || Covers(theirs, add.Stamp, name) || isFolded(add) || taken.Any(other => other.Stamp == add.Stamp)));
            own = own with { Value = values.Build(), Adds = kept.AddRange(taken) };
        }

        return own;
    }

    /// <summary>If both rows or neither have what the other has folded, every node chooses the one with the newer watermarks.</summary>
    private static bool IsAhead(Row row, Row other, string name)
    {
        var (includes, isIncluded) = (HasAllFolded(row, other, name), HasAllFolded(other, row, name));
        if (includes != isIncluded) return includes;
        var (ours, theirs) = (NewestFirst(row, name), NewestFirst(other, name));
        foreach (var (one, rival) in ours.Zip(theirs))
            if (one != rival) return one > rival;
        return ours.Count > theirs.Count;
    }

    private static bool HasAllFolded(Row row, Row other, string name) => NewestFirst(other, name).TrueForAll(
        watermark => Covers(row, watermark, name) || row.OpenAdds.Any(add => add.Name == name && Implies(add, watermark)));

    private static bool Implies(CounterAdd add, Stamp stamp) =>
        add.Stamp == stamp || (add.Stamp.Origin == stamp.Origin && add.Total?.Start <= stamp.Version && stamp < add.Stamp);

    private static List<Stamp> NewestFirst(Row row, string name) =>
        [.. row.Adds.Where(add => add.IsWatermark && add.Name == name).Select(add => add.Stamp).OrderDescending()];
}
