using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the additions that a full counter has added up early in their receipts. A change that sets the counter may still come from before them, and they
/// must count on top of it as they do where it came in time (rule 4).
/// </summary>
internal static class EarlySums
{
    /// <summary>Gives receipts for the additions that a full counter no longer lists, before its next row replaces the current one.</summary>
    public static void OnMerged(CommitGroup group, PendingRow row, Row next, in Change change, Stamp stamp)
    {
        if (row.Current is not { } before) return;
        group.Receipts.Add(stamp, row);

        // The new addition may be the oldest itself.
        var adds = before.Adds.ToList();
        for (var reader = new RecordReader(change.Value); change.Kind == ChangeKind.Patch && reader.MoveNext();)
            if (Increment.TryRead(reader.Value, out var amount)) adds.Add(CounterAdd.Of(reader.Name, stamp, amount));

        // Those that stay keep their order.
        var (kept, stamps, full) = (0, new AttributeStamps(before, 1), FullIn(next, above: default));
        foreach (var add in adds)
        {
            if (kept < next.Adds.Length && next.Adds[kept] == add) kept++;
            else if (add.Total is not null || !full.Contains(add.Name)) group.Receipts.Add(add.Stamp, row);
            else Keep(group, row, add, next.Alive ? 0 : SetAt(group, row, add.Name, stamps.Of(add.Name)));
        }
    }

    /// <summary>Merges a change that came in the order of its origin. Any other may be the row of a copy, which contains additions already.</summary>
    public static bool Merge(CommitGroup group, PendingRow row, in Change change, Stamp stamp) =>
        row.Current is { } current && Counter.IsFull(current) && stamp > current.Base && stamp < current.Latest
        && !(change.Kind == ChangeKind.Patch && MergedRows.Holds(current, stamp))
            ? MergeLate(group, row, current, change, stamp) : group.Apply(row, change, stamp);

    private static bool MergeLate(CommitGroup group, PendingRow row, Row current, Change change, Stamp stamp)
    {
        // Only a counter that lists nothing but later additions can have later ones in its value.
        var counters = FullIn(current, above: stamp);
        counters.RemoveWhere(name => change.Kind == ChangeKind.Patch && change.Value.Shape.IndexOf(name) < 0);
        if (counters.Count == 0) return group.Apply(row, change, stamp);

        // In a row without a record below, a sum has the stamp of its newest addition, which would pass for a later write.
        var hiding = current.Patched.RemoveAll(one =>
            one.Stamp <= stamp || !counters.Contains(one.Name) || SetAt(group, row, one.Name, one.Stamp) >= stamp.Version);
        if (!hiding.IsEmpty) group.Replace(row, current with { Patched = current.Patched.RemoveRange(hiding) });
        var changed = group.Apply(row, change, stamp);
        var merged = row.Current!;
        var stamps = new AttributeStamps(merged, 1);
        foreach (var (name, hidden) in hiding)
            if (!Sets(name)) stamps.Set(name, hidden);

        var values = new RowOverlay(merged.Value);
        foreach (var name in changed ? counters : [])
        {
            if (!Sets(name) || stamps.Of(name) != stamp) continue;
            var (sum, newest) = AddAgain(group, row, name, values.Get(name).Span, stamp);
            if (newest.Stamp == default) continue;
            values.Set(name, sum);
            if (merged.Alive) continue;
            stamps.Set(name, newest.Stamp);
            Keep(group, row, newest, setAt: stamp.Version);
        }

        if (changed || !hiding.IsEmpty) group.Replace(row, row.Table.Expiry.Follow(merged with { Value = values.Build(), Patched = stamps.Build() }));
        return changed;

        bool Sets(string name) => change.Kind != ChangeKind.Patch || !Counter.TryReadAdd(RowOverlay.Find(change.Value, name).Span, out _);
    }

    private static HashSet<string> FullIn(Row row, Stamp above) =>
        [.. row.Adds.Where(add => add.Stamp > above).CountBy(add => add.Name).Where(one => one.Value >= Counter.MaxAdds).Select(one => one.Key)];

    /// <summary>Adds to a value what was added up early after its stamp. There may be millions of receipts, so none is held.</summary>
    private static (byte[] Sum, CounterAdd Newest) AddAgain(CommitGroup group, PendingRow row, string name, ReadOnlySpan<byte> value, Stamp stamp)
    {
        var (listed, newest) = (row.Current!.Adds.Where(add => add.Name == name).Select(add => add.Stamp).ToHashSet(), default(CounterAdd));
        var sum = value.ToArray();
        foreach (var (taken, receipt) in group.Receipts.After(stamp, row))
        {
            if (listed.Contains(taken) || Read(receipt).Find(one => one.Name == name) is not { } summed) continue;
            if (taken > newest.Stamp) newest = CounterAdd.Of(name, taken, summed.Amount);
            sum = summed.Amount.AddTo(sum);
        }

        return (sum, newest);
    }

    private static void Keep(CommitGroup group, PendingRow row, CounterAdd add, double setAt)
    {
        var value = new ByteBuilder(32);
        foreach (var summed in Read(group.Receipts.Find(add.Stamp, row)).Where(other => other.Name != add.Name).Append(new(add.Name, add.Increment, setAt)))
        {
            value.Text(summed.Name).Double(summed.Amount.StoredAmount).Double(summed.SetAt);
            if (summed.Amount.Exact?.Encode() is { } exact) value.Number(exact.Length).Bytes(exact);
        }

        group.Receipts.Put(add.Stamp, row, value.Written.ToArray());
    }

    /// <summary>The version of the change that last set an attribute with this stamp.</summary>
    private static double SetAt(CommitGroup group, PendingRow row, string name, Stamp stamp) =>
        (stamp == default ? null : Read(group.Receipts.Find(stamp, row)).Find(summed => summed.Name == name))?.SetAt ?? stamp.Version;

    private static List<Summed> Read(ReadOnlySpan<byte> receipt)
    {
        var all = new List<Summed>();
        for (var from = new ByteParser(receipt); from.Left > 0;)
        {
            var (name, amount, setAt) = (from.Name(), from.Double(), from.Double());
            all.Add(new(name, Increment.IsExactMarker(amount) ? Increment.OfStoredExact(from.Bytes(from.Count())) : new Increment(amount), setAt));
        }

        return all;
    }

    /// <param name="SetAt">In a row without a record below: the version of the change that had last set the counter.</param>
    private sealed record Summed(string Name, Increment Amount, double SetAt);
}
