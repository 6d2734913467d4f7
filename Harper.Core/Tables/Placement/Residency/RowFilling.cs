using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>A row as another node has it.</summary>
/// <param name="Through">The row has all changes up to this vector. An addition below it that the row does not list is part of the counter's value.</param>
public sealed record LentRow(TableName Table, RecordKey Key, Row Row, ImmutableDictionary<NodeName, double> Through);

/// <summary>Gives a partial row the values that another node has.</summary>
public static class RowFilling
{
    /// <summary>An addition that is younger than this counts as not yet settled on any node.</summary>
    private const double UnsettledMs = 2000;

    private static readonly byte[] Zero = [0];

    /// <summary>
    /// False while an addition to a counter could be lost or counted twice. Additions that an original has relayed are in no vector, so an old one that the other
    /// row does not list may be in its value or still on its way.
    /// </summary>
    /// <param name="through">This node's vector.</param>
    public static bool MayStore(Row row, LentRow lent, ImmutableDictionary<NodeName, double> through, double now) =>
        HasEarlySums(row, through, lent.Through) && HasEarlySums(lent.Row, lent.Through, through)
        && row.Adds.All(add => add.Stamp.Version <= lent.Through.GetValueOrDefault(add.Stamp.Origin) || add.Stamp.Version > now - UnsettledMs || lent.Row.Adds.Contains(add));

    /// <summary>Takes the missing values that the other row has under the same stamps. No stamp changes. Returns the same instance when there are none.</summary>
    public static Row Fill(Row row, LentRow lent)
    {
        var overlay = new RowOverlay(row.Value);
        var theirs = new RowOverlay(lent.Row.Value);
        var (stamps, theirStamps) = (new AttributeStamps(row, row.Value.Shape.Count), new AttributeStamps(lent.Row, row.Value.Shape.Count));
        var counters = lent.Row.Adds.IsEmpty ? null : lent.Row.Adds.Select(add => add.Name).ToHashSet(StringComparer.Ordinal);
        HashSet<string>? filled = row.Adds.IsEmpty && counters is null ? null : new(StringComparer.Ordinal);
        var changed = false;
        for (var reader = new RecordReader(row.Value); reader.MoveNext();)
        {
            var name = reader.Name;
            if (!PartialRow.IsElsewhere(reader.Value) || stamps.Of(name) != theirStamps.Of(name)) continue;

            // A counter that began with an addition has no value until its node adds it up.
            var value = theirs.Get(name);
            if (value.IsEmpty && counters?.Contains(name) == true) value = Zero;
            if (value.IsEmpty || PartialRow.IsElsewhere(value.Span)) continue;
            overlay.Set(name, value);
            filled?.Add(name);
            changed = true;
        }

        return changed ? row with { Value = overlay.Build(), Adds = filled is null ? row.Adds : AddsOver(lent, filled, row.Adds) } : row;
    }

    /// <summary>Fills a row for a reader. Where the other node has replaced a missing value already, the reader gets that node's newer changes too.</summary>
    public static Row ForReader(Row row, LentRow lent)
    {
        row = Fill(row, lent);

        if (PartialRow.IsWhole(row.Value) || lent.Row.IsGoneHere) return row;
        var stamps = PartialRow.Without(lent.Row with { Adds = [] }, _ => true);
        foreach (var (change, stamp) in RowChanges.Of(lent.Table, lent.Key, stamps)) row = RowMerge.Apply(row, change, stamp, null).Row;
        return Fill(row, lent);
    }

    /// <summary>Each node adds counters up in its own time. So a lent value comes with its node's additions, and keeps only those that its node has not seen.</summary>
    private static ImmutableArray<CounterAdd> AddsOver(LentRow lent, HashSet<string> names, ImmutableArray<CounterAdd> own) =>
    [
        .. own.Where(add => !names.Contains(add.Name) || add.Stamp.Version > lent.Through.GetValueOrDefault(add.Stamp.Origin))
            .Union(lent.Row.Adds.Where(add => names.Contains(add.Name))),
    ];

    /// <summary>Whether the other node has all additions that a row at its bound has added up early. If not, one of them would be lost or counted twice.</summary>
    private static bool HasEarlySums(Row row, ImmutableDictionary<NodeName, double> own, ImmutableDictionary<NodeName, double> other)
    {
        if (row.Adds.Length < Counter.MaxAdds) return true;
        var summedTo = row.Adds.GroupBy(add => add.Name).Max(counter => counter.Min(add => add.Stamp.Version));
        return own.All(origin => other.GetValueOrDefault(origin.Key) >= Math.Min(origin.Value, summedTo));
    }
}
