using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Edges;

/// <summary>
/// An edge can send a withheld write after its hubs have settled that version, so their vector does not show that they have it (rule 33). The stamps and
/// watermarks of the row do. A hub that keeps no watermarks cannot tell a late increment from a folded one, and quarantines it.
/// </summary>
internal static class LateWrites
{
    public const string Reason = "an edge sent this increment after its version was settled";

    private const string ReplacedReason = "a newer sum has replaced this increment of an edge, and may not include it";

    private const string BelowSumReason = "an edge sent this write after newer increments of the row were settled";

    /// <summary>Whether only the row's watermarks show if it has folded the increment with this stamp.</summary>
    public static bool WatermarksDecide(CommitGroup group, PendingRow row, Stamp stamp)
    {
        var origin = stamp.Origin;

        // An edge may have its sums from a hub that keeps no watermarks. Its own withheld increment can return after a hub has replaced the row.
        if (group.Positions.HasOnlySomeRows(row.Table.Name))
            return origin == group.State.Self && GivenMarks.SendsLess(group, row.Table.Name) && CounterWatermarks.Has(row.Current);

        // When a filter is removed, the copy from the former edge brings what it has withheld.
        var awaitsCopy = group.Positions.Taken.GetValueOrDefault(origin)?.Allows(row.Table.Name) == false;

        // Only its hubs know an edge, so an origin that this node has never met may be one.
        var wouldHaveWatermark = stamp.Version > group.Positions.WatermarksAfter || row.Table.Definition.HasLocalConstraints;
        var mayBeEdge = IsFilteredEdge(group, row, origin) || (wouldHaveWatermark && !RepeatedChanges.IsOurs(group, origin));
        return (awaitsCopy || mayBeEdge) && HasExactWatermarks(group, row);
    }

    /// <summary>
    /// Whether this hub has received a write of its edge only together with a later one, which made the row match the sending filter.
    /// A peer that lacks the later write has never had the earlier one, although its vector covers it (rule 22).
    /// </summary>
    /// <param name="peerHasUpTo">The edge's version in the peer's vector.</param>
    public static bool WasReleasedAfter(CommitGroup group, PendingRow row, Stamp stamp, double peerHasUpTo)
    {
        var (edge, table) = (stamp.Origin, row.Table);
        if (group.Positions.FilterOfEdge(edge)?.ConditionOf(table.Name, toEdge: false) is not { } sent) return false;
        if (row.Current is not { } current || !group.Receipts.Has(stamp, row)) return false;
        var isLater = RowChanges.Of(table.Name, row.Key, current).ToLookup(each => each.Stamp.Origin == edge && each.Stamp.Version > peerHasUpTo);
        return isLater.Contains(true) && !sent.Matches(EdgeResolution.Merged(table, null, [.. isLater[false]]));
    }

    /// <summary>Whether another node forwards a change of this hub's edge out of order, and the edge may have withheld it.</summary>
    public static bool IsRelayed(CommitGroup group, PendingRow row, CommitRequest.Remote? request) =>
        request is { FromOriginal: false, Previous: RemoteResolution.Unordered } && IsFilteredEdge(group, row, request.Transaction.Stamp.Origin);

    /// <summary>
    /// Whether only this node's log can take a new change from a copy to its peers: a withheld write, or one that its origin's rollback has hidden.
    /// Their vectors pass over it, and they copy from this node only what lies between its former vector and that of the copy.
    /// </summary>
    public static bool NeedsRelay(CommitGroup group, PendingRow row, Stamp stamp)
    {
        var positions = group.Positions;
        if (positions.Copy is not { } copy || !row.Table.Rules.StoresWholeRows) return false;
        var wasPassed = positions.Missing is null && stamp.Version <= positions.Through.GetValueOrDefault(stamp.Origin)
            && RepeatedChanges.IsCovered(positions, stamp, row.Table.Name);
        if (!MayBeOfEdge(group, row, stamp.Origin))
            return wasPassed && stamp.Origin != group.State.Self && group.Watched(row.Table.Name).IsDefault && MayRelay(group, stamp.Origin);
        var isAheadOfCopy = stamp.Version > copy.Vector.GetValueOrDefault(stamp.Origin, double.PositiveInfinity) && positions.HasHistory;
        if (positions.RowFilters.IsEmpty) return wasPassed || isAheadOfCopy;

        // A hub logs every copied change, but its peers get no copied increment that their vectors cover.
        return wasPassed && positions.FilterOfEdge(stamp.Origin)?.SendsLess(row.Table.Name) == true && HasExactWatermarks(group, row);
    }

    /// <summary>
    /// Whether a change that a consistency check has brought may also be on its way out of order. It would change nothing here then, and reach no further node.
    /// That is not expected of an origin that the vector lacks, such as a node that left long ago.
    /// </summary>
    public static bool MayOvertakeRelay(CommitGroup group, PendingRow row, Stamp stamp) =>
        group.Positions.Through.ContainsKey(stamp.Origin) && MayBeRelayedLate(group, row, stamp);

    /// <summary>Whether a hub may relay a change out of order. A deferred row is recent, so this matters even if the vector lacks its origin.</summary>
    public static bool MayBeRelayedLate(CommitGroup group, PendingRow row, Stamp stamp) =>
        group.Positions.RowFilters.IsEmpty && row.Table.Rules.StoresWholeRows && MayBeOfEdge(group, row, stamp.Origin);

    /// <summary>Whether a relayed increment is either late or folded already, and nothing shows which.</summary>
    public static bool MayBeFolded(CommitGroup group, PendingRow row, in Change change, CommitRequest.Remote request)
    {
        var (stamp, values) = (request.Transaction.Stamp, change.Value);
        var isOfOwnEdge = IsRelayed(group, row, request);
        if (!isOfOwnEdge && !RepeatedChanges.MayBeLate(group, request)) return false;

        // A copied counter can be ahead of this node's purges.
        var isBelowWatermark = CounterWatermarks.Covers(row.Current, stamp) && change.Kind == ChangeKind.Patch && Counter.HasAdd(values);
        if (!isBelowWatermark && !IsSettledIncrement(group, new CopiedChange(change, stamp))) return false;
        if (row.Current is not { } current || current.Base >= stamp || current.Has(stamp)) return false;
        if (!current.Alive) return current.Patched.Any(MayBeNewerSum);
        if (isOfOwnEdge) return !HasExactWatermarks(group, row);

        // An increment from a copy leaves no receipt. Watermarks cannot decide, since the origin may be a Harper node whose changes come in any order.
        return stamp.Version <= group.Positions.CopiedAt.GetValueOrDefault(stamp.Origin) && isBelowWatermark;

        bool MayBeNewerSum(AttributeStamp attribute) => attribute.Stamp > stamp && attribute.Stamp.Version <= group.Positions.SettledTo
            && RecordReader.TryFind(values, attribute.Name, out var value) && Counter.TryReadAdd(value, out _);
    }

    /// <summary>
    /// A row without a base stores its sum like an assigned value, which replaces all older increments. Keeps those of the edge if the edge's row does
    /// not add up to the hub's sum. Runs on both nodes, before the changes of one row are merged.
    /// </summary>
    public static void QuarantineReplaced(CommitGroup group, RowFilter filter, List<CopiedChange> changes)
    {
        if (changes is not [{ Change: var first }, ..] || !filter.SendsLess(first.Table) || group.State.FindRows(first.Table) is not { } table) return;
        if (group.Find(table, first.Key) is not { Current: { Alive: false } own } row) return;
        var (isEdge, theirs) = (filter.Edge == group.State.Self, EdgeResolution.Merged(table, null, changes));

        // A hub also sends single patches this way, and those have no sums.
        var isWholeRow = filter.ConditionOf(first.Table, toEdge: true)?.Matches(theirs) == true;
        if (isEdge && (theirs.Alive || !isWholeRow || !GivenMarks.HasUnsentIncrement(group, row))) return;

        var (onEdge, onHub) = isEdge ? (own, theirs) : (theirs, own);
        var replaced = onEdge.OpenAdds.Where(add => add.Stamp.Origin == filter.Edge && add.Stamp > onHub.Base).GroupBy(add => add.Name)
            .SelectMany(MissingFromSum).ToHashSet();
        if (replaced.Count == 0) return;
        foreach (var copied in RowChanges.Of(table.Name, row.Key, onEdge).Where(each => replaced.Contains(each.Stamp)))
            QuarantineResolution.SetDoubtedAside(group, copied, filter.Edge, ReplacedReason);

        IEnumerable<Stamp> MissingFromSum(IGrouping<string, CounterAdd> counter)
        {
            var summedTo = new AttributeStamps(onHub, 1).Of(counter.Key);
            var isAssigned = !isEdge && summedTo.Version > group.Positions.SettledTo;
            var expected = Counter.Visible(onEdge with { Adds = onEdge.Adds.RemoveAll(add => add.Stamp > summedTo) }, counter.Key);
            if (isAssigned || expected.Span.SequenceEqual(RowOverlay.Find(onHub.Value, counter.Key).Span)) return [];
            return counter.Select(add => add.Stamp).Where(stamp => stamp < summedTo);
        }
    }

    /// <summary>
    /// Quarantines an edge's changes to a row if one would replace a counter whose sum has newer increments, since those cannot be separated from it.
    /// </summary>
    public static bool QuarantineBelowSum(CommitGroup group, TableState table, Row? before, List<CopiedChange> changes)
    {
        if (before is null || !CounterWatermarks.Has(before)) return false;
        if (changes.Find(ReplacesNewerSum) is not { Stamp: { Version: > 0, Origin: var edge } }) return false;
        var lacking = changes.FindAll(copied => copied.Stamp.Origin == edge && !before.Has(copied.Stamp) && copied.Stamp > before.Base);
        foreach (var copied in lacking)
        {
            QuarantineResolution.SetDoubtedAside(group, copied, edge, BelowSumReason);
            EdgeResolution.LogRefusal(group, copied);
        }

        return true;

        bool ReplacesNewerSum(CopiedChange copied)
        {
            var (change, stamp) = copied;
            if (change.Kind is not (ChangeKind.Put or ChangeKind.Patch) || stamp <= before.Base) return false;
            if (group.Positions.FilterOfEdge(stamp.Origin) is null) return false;
            return before.Adds.Any(add => add.IsWatermark && add.Stamp > stamp && new AttributeStamps(before, 1).Of(add.Name) < stamp
                && (change.Kind == ChangeKind.Put || IsAssigned(table.Present(change).Value, add.Name)));
        }

        static bool IsAssigned(in EncodedRecord patch, string name) => RecordReader.TryFind(patch, name, out var value) && !Increment.TryRead(value, out _);
    }

    /// <summary>
    /// Adds the values that another instance of the row's put has. An edge reads a withheld put from its row, where it lacks the values that later writes
    /// have replaced. Those writes may be withheld too, so two hubs can receive different parts of the put.
    /// </summary>
    /// <returns>False: nothing was missing.</returns>
    public static bool CompletePut(CommitGroup group, PendingRow row, in Change put)
    {
        if (row.Current is not { Alive: true } current || ReferenceEquals(current.Value.Shape, put.Value.Shape)) return false;
        if (!MayBeOfEdge(group, row, current.Base.Origin)) return false;

        var (values, stamps, offset) = (new RowOverlay(current.Value), new AttributeStamps(current, put.Value.Shape.Count), 0);
        var hasChanged = false;
        foreach (var name in put.Value.Shape.Names)
        {
            var value = RowOverlay.ValueAt(put.Value.Values, ref offset);
            if (current.Value.Shape.IndexOf(name) >= 0 || stamps.Of(name) > current.Base) continue;

            // The put may have the sum of increments that the row still lists.
            if (current.Adds.Any(add => add.Name == name) || row.Table.Renaming?.Former.ContainsKey(name) == true) continue;
            values.Set(name, value);
            hasChanged = true;
        }

        if (hasChanged) group.Replace(row, current with { Value = values.Build() });
        return hasChanged;
    }

    /// <summary>The changes of one row from an edge that a hub may take for folded increments.</summary>
    public static List<CopiedChange> IncrementsAmong(CommitGroup group, RowFilter filter, List<CopiedChange> changes)
    {
        if (filter.Edge == group.State.Self || changes is not [{ Change: var first }, ..] || !filter.SendsLess(first.Table)) return [];
        return changes.FindAll(copied => copied.Stamp.Origin == filter.Edge && IsSettledIncrement(group, copied));
    }

    /// <summary>Runs after the merge, and keeps those changes that the row still lacks.</summary>
    public static void QuarantineMissing(CommitGroup group, RowFilter filter, List<CopiedChange> late)
    {
        foreach (var copied in late)
        {
            if (group.State.FindRows(copied.Change.Table) is not { } table) continue;
            var row = group.Find(table, copied.Change.Key);
            if (row.Current is { Alive: true } current && !CounterWatermarks.Covers(current, copied.Stamp))
                DoubtedChanges.SetAsideIfMissing(group, row, copied, filter.Edge, Reason);
        }
    }

    public static bool IsSettledIncrement(CommitGroup group, CopiedChange copied) =>
        copied.Stamp.Version <= group.Positions.SettledTo && copied.Change.Kind == ChangeKind.Patch && Counter.HasAdd(copied.Change.Value);

    /// <summary>Only its hubs know an edge. Beside Harper nodes, an unknown origin is more likely one of those.</summary>
    private static bool MayBeOfEdge(CommitGroup group, PendingRow row, NodeName origin) =>
        (IsFilteredEdge(group, row, origin) || !RepeatedChanges.IsOurs(group, origin)) && MayRelay(group, origin);

    /// <summary>Raft commits keep their order, and a Harper node would count a repeated increment again.</summary>
    public static bool MayRelay(CommitGroup group, NodeName origin) => !Agreement.AgreedOrigin.Is(origin) && !WholeRowRules.IsInMixedCluster(group);

    public static bool IsFilteredEdge(CommitGroup group, PendingRow row, NodeName origin) =>
        group.Positions.FilterOfEdge(origin)?.Limits(row.Table.Name, toEdge: false) == true && row.Table.Rules.StoresWholeRows;

    /// <summary>Watermarks do not cover what a full counter has summed early.</summary>
    private static bool HasExactWatermarks(CommitGroup group, PendingRow row) =>
        row.Table.Rules.KeepsWatermarks(group, row.Table) && !(row.Current is { } current && Counter.IsFull(current));
}
