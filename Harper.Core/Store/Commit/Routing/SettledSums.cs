using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Takes the value of a counter from the source of a copy, where both nodes have it under one stamp but have added up different additions (rule 22). Merged
/// by stamps alone, this node would lack what the source has added up, or count again what came added up from another source.
/// </summary>
internal static class SettledSums
{
    private static readonly byte[] Zero = [0];

    /// <summary>Called for each watermark among copied changes, and acts on the last one of a row. Returns whether readers see another value.</summary>
    public static bool TakeByWatermarks(CommitGroup group, ReadOnlySpan<CopiedChange> changes, int index, CopyCursor? copy)
    {
        var (last, first) = (changes[index].Change, index);
        if (RowHealing.OfOneRow(changes[index..]).Length > 1) return false;
        if (group.State.Tables.GetValueOrDefault(last.Table) is not { Rules: WholeRowRules } table) return false;
        if (group.Find(table, last.Key) is not { Current: { } own } row) return false;
        while (first > 0 && changes[first - 1].Change is var earlier && earlier.Key == last.Key && earlier.Table == last.Table) first--;

        var theirs = Merged(row, changes[first..(index + 1)]);
        var merged = CounterWatermarks.Merge(own, theirs, add => copy is not null && HasSummed(copy, theirs, add, table.Name));
        if (ReferenceEquals(merged, own)) return false;

        // An increment that is ahead of the clock comes out of the quarantine with its patch (rule 8). Alone, it would revive a deleted SQL row.
        merged = merged with { Adds = merged.Adds.RemoveAll(IsDeferred) };
        group.Replace(row, merged);
        return !Counter.Visible(merged).Values.Span.SequenceEqual(Counter.Visible(own).Values.Span);

        bool IsDeferred(CounterAdd add) => !add.IsTrace && add.Stamp.Version - group.State.Settings.MaxClockAheadMs > group.Now
            && !own.Adds.Any(known => !known.IsTrace && known.Name == add.Name && known.Stamp == add.Stamp);
    }

    /// <summary>Decides by the vectors, for counters without watermarks. Called before the changes of one row are merged. True: a value was replaced.</summary>
    /// <param name="mayGoOn">Additions of the row may come in a later commit: behind the end of a message, or behind a put with blobs.</param>
    public static bool Take(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes, CopyCursor copy, bool mayGoOn)
    {
        // A full counter adds up early what not every node has.
        if (row.Current is not { Alive: true, Adds.Length: < Counter.MaxAdds } own || own.Base != changes[0].Stamp || changes.Length > Counter.MaxAdds)
            return false;
        var theirs = Merged(row, changes);
        if (own.Value.Values.Span.SequenceEqual(theirs.Value.Values.Span)) return false;

        // An earlier release, and a node beside a Harper node, fold without leaving watermarks.
        var hasWatermarks = copy.Purges is not null && group.Positions.Cursors.IsEmpty;
        var counters = Differing(own, theirs).FindAll(name => !(hasWatermarks && CounterWatermarks.Has(own, name)));
        if (counters.Count == 0) return false;
        var summedBefore = counters.Max(OldestSummedOnlyAtSource);
        if (!HasAllThatIsAddedUp(copy, group.Positions, row.Table.Name, summedBefore) || own.Adds.Any(add => add.IsSum)) return false;
        foreach (ref readonly var copied in changes)
            if (RowHealing.IsAddedUp(group, row, row.Stored, copied)) return false;

        // A patch with a blob has come ahead of the row, and its additions do not follow.
        if (own.Patched.Any(patch => own.Adds.Any(add => add.Stamp == patch.Stamp) && HasBlob(own, patch.Name))) return false;

        // Where both sums agree, this node keeps its additions. They let it know one that a relay repeats before this node has settled.
        var summed = own with { Adds = own.Adds.RemoveAll(add => !IsAtSource(add) || theirs.Adds.Contains(add)) };
        counters.RemoveAll(name => Counter.Visible(summed, name).Span.SequenceEqual(RowOverlay.Find(theirs.Value, name).Span));
        if (counters.Count == 0) return false;

        var values = new RowOverlay(own.Value);
        foreach (var name in counters) values.Set(name, RowOverlay.Find(theirs.Value, name) is { IsEmpty: false } value ? value : Zero);

        // What the source has is in its value, or follows among its changes.
        var adds = own.Adds.RemoveAll(add => counters.Contains(add.Name) && (add.IsWatermark || IsAtSource(add)));
        group.Replace(row, own with { Value = values.Build(), Adds = adds });
        if (mayGoOn) group.State.TakenSums.Add((row.Table.Id, new RecordKey(row.Key.Span.ToArray())));
        return true;

        bool IsAtSource(CounterAdd add) => HasReceived(copy, add, row.Table.Name);

        // Increments are summed oldest first, so the sum here has none that is newer than one which is still listed.
        double OldestSummedOnlyAtSource(string name) => own.Adds
            .Where(add => add.Name == name && HasSummed(copy, theirs, add, row.Table.Name))
            .Select(add => add.Stamp.Version).DefaultIfEmpty(double.PositiveInfinity).Min();
    }

    /// <summary>
    /// Removes the increments that a newer value from the source already contains. A restored node can have an increment without the
    /// write before it, and the merge would keep that increment on top of the sum.
    /// </summary>
    public static void RemoveSummed(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes, CopyCursor copy)
    {
        if (row.Current is not { Adds.IsEmpty: false } own || own.Base > changes[0].Stamp || own.Adds.Any(add => add.IsSum)) return;
        if (changes.Length > Counter.MaxAdds) return;
        var theirs = Merged(row, changes);
        var kept = own.Adds.RemoveAll(add => HasSummed(copy, theirs, add, row.Table.Name) && IsNewerAtSource(add.Name));
        if (kept.Length < own.Adds.Length) group.Replace(row, own with { Adds = kept });

        bool IsNewerAtSource(string name) => new AttributeStamps(theirs, 1).Of(name) > new AttributeStamps(own, 1).Of(name);
    }

    /// <summary>
    /// The stamps of the source's additions that the value here already contains, because it came summed from a third node. No vector shows
    /// that to an edge or about one, but the values do: under one stamp, they differ by exactly the oldest additions.
    /// </summary>
    public static HashSet<Stamp>? SummedHere(PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        if (changes.Length is 1 or > Counter.MaxAdds || row.Current is not { Alive: true } own || own.Base != changes[0].Stamp) return null;
        var theirs = Merged(row, changes);
        if (theirs.Adds.IsEmpty || own.Adds.Any(add => add.IsSum)) return null;

        HashSet<Stamp>? summed = null;
        var listed = own.OpenAdds.Select(add => add.Stamp).ToHashSet();
        foreach (var name in Differing(own, theirs).Where(name => !CounterWatermarks.Has(own, name)))
        {
            var unlisted = theirs.Adds.Where(add => add.Name == name && !listed.Contains(add.Stamp)).OrderBy(add => add.Stamp).ToList();
            if (unlisted is []) continue;

            // If the source has folded older increments that are still listed here, a match below would be a coincidence.
            var older = own with { Adds = own.Adds.RemoveAll(add => add.Stamp > unlisted[0].Stamp || theirs.Adds.Contains(add)) };
            if (Counter.Visible(older, name).Span.SequenceEqual(RowOverlay.Find(theirs.Value, name).Span)) continue;
            var sum = theirs;
            for (var count = 1; count <= unlisted.Count; count++)
            {
                sum = Counter.Settle(sum with { Adds = [unlisted[count - 1]] }, double.PositiveInfinity);
                if (!RowOverlay.Find(sum.Value, name).Span.SequenceEqual(RowOverlay.Find(own.Value, name).Span)) continue;
                (summed ??= []).UnionWith(unlisted.Take(count).Select(add => add.Stamp));
                break;
            }
        }

        return summed;
    }

    /// <summary>
    /// Whether the row here has folded none of the increments that the source lists, although its vector may cover them. Folding would have left a
    /// watermark, and a sum from an earlier release would differ from the source's value.
    /// </summary>
    public static bool HasFoldedNone(CommitGroup group, PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        if (changes.Length is 1 or > Counter.MaxAdds || row.Current is not { Alive: true } own || own.Base != changes[0].Stamp) return false;
        if (changes[1].Stamp.Version <= group.Positions.WatermarksAfter || own.Adds.Any(add => add.IsSum)) return false;
        if (changes[1].Stamp.Version > group.Positions.SettledTo) return false;
        var theirs = Merged(row, changes);
        return !CounterWatermarks.Has(theirs) && Differing(own, theirs) is [] && !theirs.Adds.Any(add => HasOtherExactSum(own, theirs, add.Name));
    }

    /// <summary>A numeric with more digits than a float holds is stored as text.</summary>
    private static bool HasOtherExactSum(Row own, Row theirs, string name)
    {
        var (here, there) = (RowOverlay.Find(own.Value, name), RowOverlay.Find(theirs.Value, name));
        if (PartialRow.IsElsewhere(here.Span) || PartialRow.IsElsewhere(there.Span)) return false;
        return new AttributeStamps(own, 1).Of(name) == new AttributeStamps(theirs, 1).Of(name) && !here.Span.SequenceEqual(there.Span);
    }

    private static Row Merged(PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        Row? merged = null;
        foreach (var copied in changes)
        {
            var (change, stamp) = (row.Table.Present(copied.Change), copied.Stamp);
            if (merged is null || !CounterWatermarks.IsWatermark(copied))
                merged = RowMerge.Apply(merged, change, stamp, row.Table.Expiry, keepsAdds: true).Row;
            else if (change.Value.Shape.Names is [var name])
                merged = merged with { Adds = merged.Adds.Add(CounterWatermarks.Of(name, stamp, CounterWatermarks.TotalOf(copied))) };
        }

        return merged!;
    }

    private static bool HasReceived(CopyCursor copy, CounterAdd add, TableName table) =>
        !add.IsTrace && add.Stamp.Version <= (copy.EdgeVector?.VersionOf(add.Stamp.Origin, table) ?? Has(copy, add.Stamp.Origin, table));

    /// <summary>The vector alone is no proof, because that of a rolled-back source covers writes that it has lost.</summary>
    private static bool HasSummed(CopyCursor copy, Row theirs, CounterAdd add, TableName table) =>
        add.Stamp.Version <= copy.Purges?.PurgedTo.GetValueOrDefault(add.Stamp.Origin) && HasReceived(copy, add, table)
        && !theirs.Adds.Any(other => other == add || CounterRuns.AreSame(other, add)) && IsNumber(RowOverlay.Find(theirs.Value, add.Name).Span);

    private static List<string> Differing(Row own, Row theirs)
    {
        var names = theirs.Value.Shape.Names.Union(theirs.Adds.Select(add => add.Name)).Where(name => !CounterWatermarks.Has(theirs, name)).ToList();
        var (here, there) = (new RowOverlay(own.Value), new RowOverlay(theirs.Value));
        var (stamps, theirStamps) = (new AttributeStamps(own, names.Count), new AttributeStamps(theirs, names.Count));
        return names.FindAll(name => stamps.Of(name) == theirStamps.Of(name) && AreOtherSums(here.Get(name).Span, there.Get(name).Span));
    }

    private static bool HasBlob(Row row, string name) =>
        BlobValue.Files(new EncodedRecord(new Shape([name]), RowOverlay.Find(row.Value, name))) is not null;

    /// <summary>A counter may have begun with any value, or with none.</summary>
    private static bool AreOtherSums(ReadOnlySpan<byte> here, ReadOnlySpan<byte> there) =>
        (IsNumber(here) || IsNumber(there)) && !here.SequenceEqual(there) && !PartialRow.IsElsewhere(here) && !PartialRow.IsElsewhere(there);

    private static bool IsNumber(ReadOnlySpan<byte> value) => !value.IsEmpty && new ValueReader(value).Kind is ValueKind.Number or ValueKind.BigInteger;

    /// <summary>Sums here come from this node's settlement or from earlier copies. Behind a closed direction the source may lack their additions.</summary>
    /// <param name="summedBefore">No sum from an earlier copy has a newer increment.</param>
    private static bool HasAllThatIsAddedUp(CopyCursor copy, ReplicationPositions positions, TableName table, double summedBefore) =>
        positions.Through.All(origin =>
        {
            var copied = Math.Min(positions.Floor.GetValueOrDefault(origin.Key), summedBefore);
            var summed = Math.Max(positions.Settled.GetValueOrDefault(origin.Key).Through, copied);
            return Has(copy, origin.Key, table) >= Math.Min(origin.Value, summed);
        });

    private static double Has(CopyCursor copy, NodeName origin, TableName table) =>
        copy.Brought(origin).Allows(table) ? copy.Vector.GetValueOrDefault(origin) : 0;
}
