using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Search;

/// <summary>A scan of an index in its order, on which the reader relies. So no other plan can take its place.</summary>
internal sealed record OrderedIndexScan(IndexSpans Spans)
{
    public bool IsBackward { get; init; }

    /// <summary>The primary keys of equal entries come against the direction of the scan.</summary>
    public bool ReversesTies { get; init; }

    /// <summary>A bit for each column whose nulls are wanted at the other end than the one where the index has them.</summary>
    public ulong MovedNulls { get; init; }

    private static ReadOnlySpan<byte> Terminator => [0, 0];

    public SearchPlan PlanIn(IReadView view, TableDefinition table, SearchCondition? filter)
    {
        var layers = Array.ConvertAll(view.LayersOf(table), store => (this with { Spans = Spans.In(store.Table) ?? throw Stale() }).PathIn(store));
        AccessPath path = layers is [var only] ? only : layers is [] ? throw Stale() : new AccessPath.Layered(layers, this);
        return new SearchPlan(table, path, filter, IsBackward, []) { TurnsTies = ReversesTies };

        OperationError Stale() => new(412, $"Table '{table.Name}' {WriteCondition.StaleRead}");
    }

    /// <summary>Whether the scan meets one entry before another. They may belong to different layers.</summary>
    public bool Precedes(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        one = one[StoreKeys.IndexPrefix..];
        other = other[StoreKeys.IndexPrefix..];
        for (var column = 0; column < Spans.Ranges[0].Values; column++)
        {
            var length = one.IndexOf(Terminator) + Terminator.Length;
            if (!other.StartsWith(one[..length]))
            {
                var isMoved = ((MovedNulls >> column) & 1) != 0 && (IsNull(one[0]) || IsNull(other[0]));
                return (one.SequenceCompareTo(other) < 0) ^ IsBackward ^ isMoved;
            }

            one = one[length..];
            other = other[length..];
        }

        return (one.SequenceCompareTo(other) < 0) ^ IsBackward ^ ReversesTies;

        static bool IsNull(byte first) => first is DeclaredIndex.Missing or TypedEntries.NullLast;
    }

    private AccessPath.Entries PathIn(TableStore store) => new(store, Spans.Ranges) { Sequence = RangesInOrder(store) };

    private static List<Stretch> Clip(List<Stretch> ranges, byte[] start, byte[] end) =>
    [
        .. from range in ranges
           where Compare(range.From, end) < 0 && Compare(range.To, start) > 0
           select range with { From = Compare(range.From, start) < 0 ? start : range.From, To = Compare(range.To, end) > 0 ? end : range.To },
    ];

    private static int Compare(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other);

    private IEnumerable<Stretch> RangesInOrder(TableStore store)
    {
        using var cursors = new StoreCursors(store);
        List<Stretch> ranges = [.. IsBackward ? Spans.Ranges.Reverse() : Spans.Ranges];
        foreach (var range in Reordered(ranges, Spans.Prefix, column: 0, cursors)) yield return range;
    }

    /// <param name="prefix">The index and the values of the earlier columns, with which all the ranges begin.</param>
    private IEnumerable<Stretch> Reordered(List<Stretch> ranges, byte[] prefix, int column, StoreCursors cursors)
    {
        if (((MovedNulls >> column) & 1) == 0) return ByValue(ranges, column, cursors);
        byte[] firstValue = [.. prefix, DeclaredIndex.Missing + 1], endOfValues = [.. prefix, TypedEntries.NullLast];
        List<Stretch>[] groups = [Clip(ranges, prefix, firstValue), Clip(ranges, firstValue, endOfValues), Clip(ranges, endOfValues, [.. prefix, 0xFF])];
        if (!IsBackward) Array.Reverse(groups);
        return groups.SelectMany(group => ByValue(group, column, cursors));
    }

    /// <summary>The nulls of a later column must be moved once for each value of this one.</summary>
    private IEnumerable<Stretch> ByValue(List<Stretch> ranges, int column, StoreCursors cursors)
    {
        while (MovedNulls >> (column + 1) != 0 && ranges is [var first, ..])
        {
            var walk = new EntryWalk(cursors.Of(first), first, IsBackward);
            if (!walk.MoveNext())
            {
                ranges = ranges[1..];
                continue;
            }

            var value = walk.Entry[..(first with { Values = column + 1 }).KeyAt(walk.Entry)].ToArray();
            var next = StoreKeys.After(value);
            foreach (var range in Reordered(Clip(ranges, value, next), value, column + 1, cursors)) yield return range;
            ranges = IsBackward ? Clip(ranges, Spans.Prefix, value) : Clip(ranges, next, [.. Spans.Prefix, 0xFF]);
        }

        foreach (var range in ranges) yield return range;
    }
}
