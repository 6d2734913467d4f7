using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Values;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Keeps a node that was restored or mended from bringing back records whose tombstones have gone since (rule 47). In doubt a record waits in the
/// quarantine for an operator.
/// </summary>
/// <param name="witnesses">The other nodes that answer.</param>
/// <param name="purgedTo">The version up to which some node has purged tombstones. All changes up to it have reached their replicas.</param>
internal sealed class DeletedRows(TableRouting routing, List<RoutedHeader> witnesses, double purgedTo)
{
    /// <summary>Whether this node has begun a new life since the last proof, with rows of the old one.</summary>
    public static bool MayBeHere(RoutedTable routed, TableRouting routing) => HasOtherLife(routing.Relied, routed.Self, routed.Table.Life);

    /// <summary>The same for the node that has sent an answer. A proof shows that it has removed such rows, even before the proof is stored.</summary>
    public static bool MayBeOn(RoutedHeader node) => !node.IsProven && HasOtherLife(node.Relied, node.Node, node.Life);

    /// <summary>Whether a restored peer has yet to check its rows under this layout.</summary>
    public static bool AreUncheckedOn(NodeName node, RoutingReport? report) =>
        report is { Walked: false, Routing: { } routing } && HasOtherLife(routing.Relied, node, report.Life);

    /// <summary>The changes of a row that are too recent to have outlasted a tombstone. Null: it has none.</summary>
    public static Row? RecentPartOf(Row row, double now, ExpiryRule expiry)
    {
        var oldest = row.Latest with { Version = now - RoutedKeeper.SettleMarginMs };
        if (row.Base > oldest || !row.HasValues) return row;
        return RowUnion.Of(row, TombstoneAt(oldest), expiry) is { HasValues: true } recent ? recent with { Base = default } : null;
    }

    /// <summary>Whether a row may have outlasted its tombstone. One that has changed since the restore or just now may be on its way.</summary>
    public static bool IsOld(RoutedTable routed, Row row) => row.Latest.Version <= Math.Min(routed.FilesTo, routed.Table.Now - RoutedKeeper.SettleMarginMs);

    /// <summary>
    /// Judges a row of which no other node has anything. What was settled had reached its holders, so one that has held the row ever since would still have it.
    /// </summary>
    public bool WasDeleted(RecordKey key, Row row) => row.Latest.Version <= purgedTo && HasWitness(key, row);

    /// <summary>Whether the other nodes would have such a row if it existed, and none has held the key for long enough to say why they lack it.</summary>
    public bool IsInDoubt(RecordKey key, Row row) => WouldKnow(key, row) && !HasWitness(key, row);

    /// <summary>Whether the witnesses include a replica under each layout that one of them relies on. These can be different nodes.</summary>
    public bool WouldKnow(RecordKey key, Row row) => witnesses.Exists(witness =>
        !witness.Relied.IsEmpty && witness.Relied.All(layout => witnesses.Exists(other => MayBeReplica(other, layout, key, row))));

    public bool IsPartlySettled(Row row) => row.Stamps.Any(stamp => stamp.Version <= purgedTo);

    /// <summary>Whether the row may have been deleted although no witness knows of that, because only nodes that are away had its tombstone.</summary>
    public bool MayBePurgedByOthers(RecordKey key, Row row, double now) =>
        !ProvesMissedDelete(key, row) && row.Stamps.Any(stamp => stamp.Version > purgedTo && stamp.Version <= now - RoutedKeeper.SettleMarginMs);

    /// <summary>
    /// A key that is patched after its delete has a row again, in which the deleted values must not show. Returns a tombstone just after the last
    /// settled change that the other nodes lack, or null if they lack none.
    /// </summary>
    public Row? FindMissedDelete(Row own, Row? theirs)
    {
        // A newer base replaces the old values anyway.
        if (theirs is { Alive: true }) return null;
        var last = ChangesMissingFrom(theirs, own).Where(stamp => stamp.Version <= purgedTo).DefaultIfEmpty().Max();
        if (last == default) return null;
        var deleted = last with { Version = Math.BitIncrement(last.Version) };
        var hasOlderValues = theirs is not null && theirs.Stamps.Any(stamp => stamp != theirs.Base && stamp <= deleted);
        return hasOlderValues ? null : TombstoneAt(deleted);
    }

    /// <summary>Where an attribute determines the replicas, a patch may have moved the row to a witness that never had the old values.</summary>
    public bool ProvesMissedDelete(RecordKey key, Row row) => !routing.Relied.Any(layout => layout.IsScattered) && HasWitness(key, row);

    private static Row TombstoneAt(Stamp stamp) => new(stamp, Alive: false, EncodedRecord.Empty, [], [], null);

    private static bool HasOtherLife(ImmutableArray<Layout> relied, NodeName node, string life)
    {
        foreach (var layout in relied)
            if (layout.IndexOf(node) >= 0 && !layout.Has(node, life)) return true;
        return false;
    }

    private static IEnumerable<Stamp> ChangesMissingFrom(Row? theirs, Row own)
    {
        if (theirs is null) return own.Stamps.Where(stamp => own.Alive || stamp != own.Base);
        var patches = own.Patched.Where(patch => patch.Stamp > StampOf(patch.Name)).Select(patch => patch.Stamp);
        var increments = own.OpenAdds.Where(add => add.Stamp > StampOf(add.Name) && !IsCounted(add)).Select(add => add.Stamp);
        return patches.Concat(increments).Append(own.Alive && own.Base > theirs.Base ? own.Base : default);

        Stamp StampOf(string attribute) => new AttributeStamps(theirs, 1).Of(attribute);

        bool IsCounted(CounterAdd add) => theirs.Adds.Any(other => other.Name == add.Name && other.Counts(add.Stamp));
    }

    private static bool IsReplica(RoutedHeader header, Layout layout, RecordKey key, Row row) =>
        layout.Has(header.Node, header.Life) && layout.Holds(header.Node, key, row);

    /// <summary>Any node may have had a record without a place, and then have purged its tombstone.</summary>
    private bool MayBeReplica(RoutedHeader header, Layout layout, RecordKey key, Row row) =>
        RowPlace.HasNone(layout, key, row) ? IsPartlySettled(row) : IsReplica(header, layout, key, row);

    /// <summary>Whether a node has been a replica of the key since before this node's files were written.</summary>
    private bool HasWitness(RecordKey key, Row row) => witnesses.Exists(witness =>
        !witness.Relied.IsEmpty && witness.Relied.Concat(routing.Relied).All(layout => IsReplica(witness, layout, key, row)));
}
