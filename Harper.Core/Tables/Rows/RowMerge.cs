using System.Collections.Immutable;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// Resolves conflicts: merges a change into a row (rules 1, 2, 4 and 10). The same set of changes gives the same row, in whatever order the changes arrive, and
/// even if some arrive twice. The row alone is enough for this; no earlier changes are read.
/// </summary>
public static class RowMerge
{
    /// <summary>A row that nothing was ever written to.</summary>
    private static readonly Row Nothing = new(default, false, EncodedRecord.Empty, [], [], null);

    /// <summary>Applies one change.</summary>
    /// <param name="row">The row as it is, tombstones included; null when the key was never written.</param>
    /// <param name="expirationMs">The table's expiration, for changes that carry no time of their own (rule 10).</param>
    public static MergeResult Apply(Row? row, in Change change, Stamp stamp, double? expirationMs) =>
        Apply(row, change, stamp, new ExpiryRule(expirationMs, null));

    /// <param name="keepsAdds">No add goes into its value early, because the row will be united with others.</param>
    internal static MergeResult Apply(Row? row, in Change change, Stamp stamp, ExpiryRule expiry, bool keepsAdds = false)
    {
        if (!change.IsExpiryFixed) return Apply(row, expiry.Assume(change, stamp.Version), stamp, expiry, keepsAdds);
        if (CounterRuns.PinnedVersion(change) is { } pinned && pinned < stamp.Version) stamp = stamp with { Version = pinned };
        if (row is not null && stamp <= row.Base) return new MergeResult(row, false);

        // The tombstone of an eviction must not become the base of later patches, or it would pass for a delete.
        var current = row is null || row.IsGoneHere ? Nothing : row;
        if ((change.Kind == ChangeKind.Patch ? Patch(current, change, stamp) : Rebase(current, change, stamp)) is not { } merged)
            return new MergeResult(row ?? Nothing, false);
        if (change.Kind == ChangeKind.Patch && !keepsAdds) merged = Counter.Bound(merged);

        // The change with the greatest stamp decides when the row expires, no matter when it arrives.
        var isLatest = ReferenceEquals(current, Nothing) || stamp > current.Latest;
        merged = !isLatest ? merged.Expiring(current.ExpiresAt, current.ExpirySource)
            : merged.Expiring(change.Kind == ChangeKind.Delete ? null : change.ExpiresAt, change.ExpirySource);

        // A latest put is the whole record as its writer saw it.
        return new MergeResult(isLatest && change.Kind == ChangeKind.Put ? merged : DeviceEdit.KeepDeleted(expiry.Follow(merged)), true);
    }

    /// <summary>
    /// Makes a put or delete that is above the base the new base. Changes with greater stamps stay on top of it, and all others are dropped. So is a patch with
    /// the same stamp: the put is then a merged row that was copied from an original, and it contains the patch.
    /// </summary>
    private static Row Rebase(Row row, in Change change, Stamp stamp)
    {
        var alive = change.Kind == ChangeKind.Put;
        var value = alive ? change.Value : EncodedRecord.Empty;
        return row.Patched.IsEmpty && row.Adds.IsEmpty
            ? new Row(stamp, alive, value, [], [], change.ExpiresAt) { ExpirySource = change.ExpirySource }
            : RebaseBelow(row, stamp, alive, value);
    }

    /// <summary>A method of its own, because the objects for its lambdas are made when a method begins, and nearly every put needs none of them.</summary>
    private static Row RebaseBelow(Row row, Stamp stamp, bool alive, EncodedRecord value)
    {
        var patched = row.Patched.RemoveAll(attribute => attribute.Stamp <= stamp);

        // A folded increment disappears with the value that contained it. Its stamp must go too, or the increment could not be applied again.
        var adds = row.Adds.RemoveAll(add => add.Stamp <= stamp || (add.IsTrace && !patched.Any(attribute => attribute.Name == add.Name)));
        if (!patched.IsEmpty)
        {
            var (overlay, before) = (new RowOverlay(value), new RowOverlay(row.Value));
            foreach (var attribute in patched) overlay.Set(attribute.Name, before.Get(attribute.Name));
            value = overlay.Build();
        }

        return new Row(stamp, alive, value, patched, adds, row.ExpiresAt);
    }

    /// <summary>Merges a patch. For each attribute the greater stamp wins. Adds are kept one by one until they are settled. Null: nothing changes.</summary>
    private static Row? Patch(Row row, in Change change, Stamp stamp)
    {
        var overlay = new RowOverlay(row.Value);
        var patched = new AttributeStamps(row, change.Value.Shape.Count);
        List<CounterAdd>? added = null;
        HashSet<string>? counted = null;
        foreach (var add in row.Adds)
            if (add.Counts(stamp)) (counted ??= new HashSet<string>(StringComparer.Ordinal)).Add(add.Name);
        var (offset, adds) = (0, row.Adds);
        foreach (var name in change.Value.Shape.Names)
        {
            var value = RowOverlay.ValueAt(change.Value.Values, ref offset);
            if (stamp <= patched.Of(name)) continue;
            if (!Increment.TryRead(value.Span, out var increment))
            {
                overlay.Set(name, value);
                patched.Set(name, stamp);
            }
            else if (increment.Total is not null)
            {
                if (!CounterRuns.IsFolded(row, name, stamp)) adds = CounterRuns.With(adds, CounterAdd.Of(name, stamp, increment));
            }
            else if (counted?.Contains(name) != true) (added ??= []).Add(CounterAdd.Of(name, stamp, increment));
        }

        if (!patched.HasChanged && added is null && adds == row.Adds) return null;
        if (patched.HasChanged && !adds.IsEmpty) adds = NotReplaced(adds, change.Value.Shape, stamp, ref patched);
        if (added is not null) adds = adds.AddRange(added);
        return row with { Value = overlay.Build(), Patched = patched.Build(), Adds = adds, IsEvicted = false };
    }

    /// <summary>The adds without those to values that a patch with this stamp has set since.</summary>
    private static ImmutableArray<CounterAdd> NotReplaced(ImmutableArray<CounterAdd> adds, Shape patch, Stamp stamp, ref AttributeStamps patched)
    {
        ImmutableArray<CounterAdd>.Builder? kept = null;
        for (var i = 0; i < adds.Length; i++)
        {
            var add = adds[i];
            if (patch.IndexOf(add.Name) < 0 || (add.Stamp > stamp && !add.IsWatermark) || patched.Of(add.Name) != stamp) kept?.Add(add);
            else kept ??= adds[..i].ToBuilder();
        }

        return kept?.DrainToImmutable() ?? adds;
    }
}
