using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Constraints;

/// <summary>The replica that has reserved values. A clone has another name, and a restored replica has another incarnation.</summary>
internal readonly record struct RangeOwner(NodeName Node, Guid Incarnation);

/// <summary>
/// The values of a <see cref="LocalSequence"/> that one replica has reserved and not used yet. Some are spare, for a node that does not know
/// whether its disk was rolled back, and so whether it has used the regular ones already.
/// </summary>
internal sealed record ReservedValues(RangeOwner Owner, string? Epoch)
{
    private const int SpareFraction = 4, MaxSpareRanges = 32;

    /// <summary>The values that are given out next, in that order.</summary>
    public ImmutableArray<SequenceRange> Ranges => UsesSpare ? Spare : Regular;

    public long Used { get; private init; }

    public long Count => RegularCount + CountOf(Spare);

    public long RegularCount => CountOf(Regular);

    /// <summary>The number of values in <see cref="Ranges"/>.</summary>
    public long Available => CountOf(Ranges);

    private bool UsesSpare { get; init; }

    private ImmutableArray<SequenceRange> Regular { get; init; } = [];

    private ImmutableArray<SequenceRange> Spare { get; init; } = [];

    /// <summary>The first range of the epoch, if this replica got it. No other node has a value before its end.</summary>
    private SequenceRange Lowest { get; init; }

    private string? AppliedFloor { get; init; }

    public static ReservedValues Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        var values = new ReservedValues(new RangeOwner(new NodeName(parser.Name()), parser.Guid()), parser.Text())
        {
            AppliedFloor = parser.Text(),
            Used = parser.Number(),
        };
        var regular = (int)parser.Number();
        List<SequenceRange> ranges = [];
        while (parser.Left > 0) ranges.Add(new SequenceRange(parser.Number(), parser.Number(), parser.Number()));
        return values with { Lowest = ranges[0], Regular = [.. ranges.Skip(1).Take(regular)], Spare = [.. ranges.Skip(1 + regular)] };
    }

    public ByteBuilder Write()
    {
        var to = new ByteBuilder().Text(Owner.Node.Value).Guid(Owner.Incarnation).Text(Epoch).Text(AppliedFloor).Number(Used).Number(Regular.Length);
        foreach (var range in Regular.Prepend(Lowest).Concat(Spare)) to.Number(range.First).Number(range.Count).Number(range.Increment);
        return to;
    }

    /// <summary>Without the values that have become invalid. Returns this instance if nothing has changed.</summary>
    public ReservedValues ValidFor(RangeOwner owner, SequenceDeclaration sequence, SequenceAllocation allocation)
    {
        if (owner != Owner || allocation.Epoch != Epoch) return new(owner, allocation.Epoch) { Used = Used };
        var valid = allocation.Floor is { } floor && floor.Id != AppliedFloor ? After(floor.Value).WithSpare() with { AppliedFloor = floor.Id } : this;
        return valid.Regular.Concat(valid.Spare).All(range => Fitted(range, sequence) == range) ? valid : valid.Map(range => Fitted(range, sequence));
    }

    /// <param name="allocation">As it is after the reservation, and perhaps after a later <c>setval</c>.</param>
    public ReservedValues Add(SequenceRange range, string requestId, SequenceAllocation allocation)
    {
        // No earlier state of this disk had the new range, so it replaces the regular values that are in doubt.
        var added = allocation.Floor is { } floor ? range.After(floor.Value) : range;
        var regular = NonEmpty(UsesSpare ? [added] : Regular.Add(added));
        return (this with { Regular = regular, UsesSpare = false, Lowest = requestId == Epoch ? range : Lowest }).WithSpare(added.Count);
    }

    /// <summary>Moves up to so many values into a list.</summary>
    public ReservedValues Take(int count, out List<long> values)
    {
        values = new List<long>(count);
        foreach (var range in Ranges)
            for (var index = 0; index < range.Count && values.Count < count; index++) values.Add(range[index]);
        return Skip(values.Count) with { Used = Used + values.Count };
    }

    public ReservedValues Skip(long count) => UsesSpare ? this with { Spare = Tail(Spare, count) } : this with { Regular = Tail(Regular, count) };

    /// <summary>Switches to the spare values. It begins at a random one and wraps around, because the same disk image may start twice.</summary>
    public ReservedValues AfterUnconfirmedStart(uint random)
    {
        var spare = Spare.Length < MaxSpareRanges ? Spare : Spare.Remove(Spare.MinBy(range => range.Count));
        var offset = random % Math.Max(1, CountOf(spare));
        return this with { Spare = [.. Tail(spare, offset), .. Head(spare, offset)], UsesSpare = true };
    }

    /// <summary>Returns to the regular values, once peers have ruled out a rollback.</summary>
    public ReservedValues Confirmed() => UsesSpare ? WithSpare() with { UsesSpare = false } : this;

    /// <summary>
    /// Makes so many values available by taking those of the other kind, for a node that cannot reserve. Of the regular values it takes the last
    /// ones, which a lost state of the disk is least likely to have reached.
    /// </summary>
    public ReservedValues Borrowing(long count)
    {
        if (Available >= count || Available == Count) return this;
        return UsesSpare ? MoveToSpare(Math.Max(count - Available, RegularCount / 2)) : this with { Regular = [.. Regular, .. Spare], Spare = [] };
    }

    /// <summary>The result of a <c>setval</c> that concerns no other node, or null if it may.</summary>
    public ReservedValues? TrySet(SequenceDeclaration sequence, SequenceCounter counter)
    {
        var next = counter.Following(sequence).FirstOrDefault();
        if (Lowest.Increment != sequence.Increment || !next.IsGiven) return null;
        var rest = SequenceRange.Between(next.Last, Lowest.Last, sequence.Increment);
        if (rest.Count is 0 or > LocalSequence.MaxSafeInteger) return null;
        var later = After(Lowest.Last);
        return (later with { Regular = [rest, .. later.Regular], UsesSpare = false }).WithSpare(rest.Count);
    }

    private static SequenceRange Fitted(SequenceRange range, SequenceDeclaration sequence) =>
        range.Increment != sequence.Increment || range.First < sequence.Least || range.First > sequence.Most
            ? default : range.UpTo(LocalSequence.EndOf(sequence));

    private static long CountOf(ImmutableArray<SequenceRange> ranges) => ranges.Aggregate(0L, static (sum, range) => sum + range.Count);

    private static ImmutableArray<SequenceRange> NonEmpty(IEnumerable<SequenceRange> ranges) => [.. ranges.Where(static range => range.Count > 0)];

    private static IEnumerable<SequenceRange> Head(ImmutableArray<SequenceRange> ranges, long count)
    {
        for (var index = 0; index < ranges.Length && count > 0; count -= ranges[index++].Count) yield return ranges[index].Take(count);
    }

    private static ImmutableArray<SequenceRange> Tail(ImmutableArray<SequenceRange> ranges, long skipped)
    {
        while (ranges is [var first, ..] && first.Count <= skipped) (ranges, skipped) = (ranges.RemoveAt(0), skipped - first.Count);
        return ranges.IsEmpty ? ranges : ranges.SetItem(0, ranges[0].Skip(skipped));
    }

    /// <summary>Refills the spare values to their share of a total.</summary>
    private ReservedValues WithSpare(long? total = null) => MoveToSpare(((total ?? Count) / SpareFraction) - CountOf(Spare));

    private ReservedValues MoveToSpare(long count)
    {
        var kept = Math.Clamp(RegularCount - count, 0, RegularCount);
        return this with { Regular = [.. Head(Regular, kept)], Spare = [.. Spare, .. Tail(Regular, kept)] };
    }

    private ReservedValues After(long bound) => Map(range => range.After(bound));

    private ReservedValues Map(Func<SequenceRange, SequenceRange> change) =>
        this with { Regular = NonEmpty(Regular.Select(change)), Spare = NonEmpty(Spare.Select(change)) };
}
