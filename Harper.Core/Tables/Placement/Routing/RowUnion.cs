using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>
/// Unites two forms of one row into the row that all their changes make. Neither order nor grouping nor repetition matters, so nodes may hand rows to
/// each other at any time.
/// </summary>
internal static class RowUnion
{
    private static readonly byte[] Zero = [0];

    /// <summary>Returns <paramref name="own"/> itself when the other row adds nothing to it.</summary>
    [return: NotNullIfNotNull(nameof(own))]
    [return: NotNullIfNotNull(nameof(other))]
    public static Row? Of(Row? own, Row? other, ExpiryRule expiry)
    {
        if (other is null) return own;

        // The tombstone of an eviction is no delete, so it counts as no row (rule 10).
        if (other.IsGoneHere) return own is null || (own.IsGoneHere && other.Base > own.Base) ? other : own;
        if (own is null || own.IsGoneHere) return other.IsEvicted ? DeviceEdit.KeepDeleted(other with { IsEvicted = false }) : other;

        // A referral gives way to the values of its version (rule 32).
        if (own.Base.Version == other.Base.Version && own.Alive && other.Alive && Referral.Is(own.Value) != Referral.Is(other.Value))
            (own, other) = Referral.Is(own.Value) ? (own with { Base = default }, other) : (own, other with { Base = default });
        var print = Fingerprint(own);
        if (print == Fingerprint(other)) return own;
        var united = Timed(Merged(WithoutSumsListedBy(other, own), WithoutSumsListedBy(own, other)), own, other, expiry);
        return Fingerprint(united) == print ? own : DeviceEdit.KeepDeleted(united);
    }

    /// <summary>Equal for rows of which neither adds anything to the other; 0: there is no row.</summary>
    public static ulong Fingerprint(Row? row) => Fingerprint(row, asWhole: false);

    /// <summary>The fingerprint that a partial row would have with its values.</summary>
    public static ulong WholeFingerprint(Row row) => Fingerprint(row, asWhole: true);

    private static ulong Fingerprint(Row? row, bool asWhole)
    {
        if (row is null || row.IsGoneHere) return 0;
        var sum = StableHash.Mix(PartialRow.Fingerprint(row) + (row.Alive ? 1UL : 0));
        if (row.HasValues) sum += StableHash.Mix(StableHash.Mix(BitConverter.DoubleToUInt64Bits(row.ExpiresAt ?? 0)) + (ulong)row.ExpirySource);
        foreach (var add in row.Adds)
        {
            if (add.IsTrace) continue;
            var stamp = StableHash.Mix(BitConverter.DoubleToUInt64Bits(add.Stamp.Version) ^ StableHash.Of(add.Stamp.Origin.Value));
            var entry = StableHash.Mix(stamp + StableHash.Of(add.Name));
            sum += add.IsSum ? StableHash.Mix(entry ^ BitConverter.DoubleToUInt64Bits(add.Amount)) : entry;
        }

        for (var reader = new RecordReader(row.Value); !asWhole && reader.MoveNext();)
            if (PartialRow.IsElsewhere(reader.Value)) sum += StableHash.Of(reader.Name);
        return sum | 1;
    }

    /// <summary>
    /// Before the table was routed, a row without a living base gave a counter the stamp of the newest add in its value. That is no patch if the other row
    /// still lists the add, and the other row then has all that is in the value.
    /// </summary>
    private static Row WithoutSumsListedBy(Row other, Row row)
    {
        if (row.Alive || other.Adds.IsEmpty) return row;
        var patched = row.Patched.RemoveAll(attribute => other.Adds.Any(add => add.Name == attribute.Name && !add.IsTrace && add.Counts(attribute.Stamp))
            && new AttributeStamps(other, 1).Of(attribute.Name) < attribute.Stamp);
        if (patched.Length == row.Patched.Length) return row;
        var values = new RowOverlay(EncodedRecord.Empty);
        foreach (var attribute in patched) values.Set(attribute.Name, RowOverlay.Find(row.Value, attribute.Name));
        return row with { Value = values.Build(), Patched = patched };
    }

    private static Row Merged(Row own, Row other)
    {
        // The row with the newer base says which attributes there are, apart from those that were patched later.
        var (under, over) = other.Base > own.Base ? (other, own) : (own, other);
        var asked = under.Value.Shape.Count + over.Value.Shape.Count;
        var (values, theirs) = (new RowOverlay(under.Value), new RowOverlay(over.Value));
        var (stamps, theirStamps) = (new AttributeStamps(under, asked), new AttributeStamps(over, asked));
        foreach (var attribute in over.Patched)
        {
            if (attribute.Stamp <= stamps.Of(attribute.Name)) continue;
            values.Set(attribute.Name, theirs.Get(attribute.Name));
            stamps.Set(attribute.Name, attribute.Stamp);
        }

        foreach (var name in under.Value.Shape.Names.Union(over.Value.Shape.Names, StringComparer.Ordinal))
        {
            if (stamps.Of(name) != theirStamps.Of(name)) continue;
            var (here, there) = (values.Get(name), theirs.Get(name));
            if (!here.Span.SequenceEqual(there.Span) && IsBetter(name, over, there.Span, under, here.Span)) values.Set(name, there.IsEmpty ? Zero : there);
        }

        var adds = own.Adds.IsEmpty && other.Adds.IsEmpty ? [] : AddsOf(own.Adds.AddRange(other.Adds), ref stamps);
        return new Row(under.Base, under.Alive, values.Build(), stamps.Build(), adds, null);
    }

    /// <summary>
    /// Chooses between two values of one stamp. A mark gives way to a value. Before the table was routed, each node added counters up in its own time: the
    /// value of the row that still lists the oldest add has none of the listed adds in it. A sum hides its oldest add, but was made from such a row.
    /// </summary>
    private static bool IsBetter(string name, Row row, ReadOnlySpan<byte> value, Row rival, ReadOnlySpan<byte> rivalValue)
    {
        if (PartialRow.IsElsewhere(value)) return rivalValue.IsEmpty && OldestAdd(rival, name) is null;
        var oldest = OldestAdd(row, name);
        if (PartialRow.IsElsewhere(rivalValue)) return !value.IsEmpty || oldest is not null;
        if (HasSum(row, name) != HasSum(rival, name)) return HasSum(row, name);
        var rivalOldest = OldestAdd(rival, name);
        return oldest == rivalOldest ? rivalValue.IsEmpty : rivalOldest is null || oldest < rivalOldest;
    }

    private static bool HasSum(Row row, string name) => row.Adds.Any(add => add.IsSum && add.Name == name);

    private static Stamp? OldestAdd(Row row, string name) =>
        row.Adds.Where(add => add.Name == name && !add.IsTrace).Select(add => (Stamp?)add.Stamp).Min();

    /// <summary>Each add once, unless its attribute was set later or a sum of its origin counts it.</summary>
    private static ImmutableArray<CounterAdd> AddsOf(ImmutableArray<CounterAdd> all, ref AttributeStamps stamps)
    {
        var sums = new Dictionary<(string, NodeName), CounterAdd>();
        foreach (var add in all)
        {
            if (!add.IsSum) continue;
            var known = sums.GetValueOrDefault((add.Name, add.Stamp.Origin));
            if ((add.Stamp, add.Amount).CompareTo((known.Stamp, known.Amount)) > 0) sums[(add.Name, add.Stamp.Origin)] = add;
        }

        var (kept, seen) = (ImmutableArray.CreateBuilder<CounterAdd>(), new HashSet<(string, Stamp)>());
        foreach (var add in all)
        {
            if (add.IsTrace || add.Stamp <= stamps.Of(add.Name)) continue;
            var counting = sums.TryGetValue((add.Name, add.Stamp.Origin), out var sum) && sum.Counts(add.Stamp) ? sum : add;
            if (seen.Add((counting.Name, counting.Stamp))) kept.Add(counting);
        }

        return kept.DrainToImmutable();
    }

    /// <summary>The latest change decides when the row expires (rule 10). Of two times for the same change, rule 34 chooses.</summary>
    private static Row Timed(Row united, Row own, Row other, ExpiryRule expiry)
    {
        if (!united.HasValues) return united;
        var deciding = Rank(other).CompareTo(Rank(own)) > 0 ? other : own;
        united = united.Expiring(deciding.ExpiresAt, deciding.ExpirySource);
        return united.Latest == united.Base ? united : expiry.Follow(united);

        static (Stamp, ExpirySource, double) Rank(Row row) => (row.Latest, row.ExpirySource, row.ExpiresAt ?? ExpiryRule.Never);
    }
}
