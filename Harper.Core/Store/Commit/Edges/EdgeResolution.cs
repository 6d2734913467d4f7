using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>
/// Guards this node's side of a filter, by the rows as the writer has them (rule 51). An edge takes no row that is not its own. A hub takes no change of its
/// edge to a row that is another's.
/// </summary>
internal static class EdgeResolution
{
    /// <summary>Stores the filter with a peer. Tables whose conditions have changed count as neither taken nor given, so they are copied.</summary>
    public static ReplicationPositions Agree(CommitGroup group, NodeName peer, RowFilter? filter)
    {
        var (positions, self) = (group.Positions, group.State.Self);
        var before = positions.RowFilters.GetValueOrDefault(peer);
        if (Equals(before, filter) || Swaps(before, filter)) return positions;
        var given = positions.Given.GetValueOrDefault(peer, TableFilter.All);
        var same = TableFilter.AllBut(RowFilter.Changed(before, filter));
        positions = positions with
        {
            RowFilters = filter is null ? positions.RowFilters.Remove(peer) : positions.RowFilters.SetItem(peer, filter),
            Taken = PositionResolution.Less(positions.Taken, peer, same),
            Given = PositionResolution.Less(positions.Given, peer, same),
            Copy = positions.Copy is { } copy ? copy with { Filter = copy.Filter.And(same) } : null,
        };
        if (filter?.Edge != self) return before?.Edge == self ? EndEdge(group, positions) : positions;

        foreach (var table in filter.Tables.Where(table => given.Allows(table) && before?.Up.ContainsKey(table) != true))
            positions = positions with { GivenWhole = positions.GivenWhole.Raised(peer, table, positions.Confirmed.GetValueOrDefault(peer)) };

        foreach (var table in filter.Down.Keys.Where(table => before?.Down.ContainsKey(table) != true))
            positions = positions with { GivenWhole = positions.GivenWhole.Raised(self, table, group.NextVersion) };

        // The edge is about to lose rows of every origin.
        foreach (var origin in positions.Through.Keys.Where(origin => origin != self))
        {
            positions = positions with
            {
                Covers = PositionResolution.Less(positions.Covers, origin, TableFilter.AllBut(filter.Down.Keys)),
                Parts = positions.Parts.Without(origin, filter.Down.ContainsKey),
            };
        }

        return positions;
    }

    /// <summary>A former edge lacks the rows that it gave away, and its new edge would take that for their end. So no writer stores a swap.</summary>
    public static bool Swaps(RowFilter? before, RowFilter? now) => before is not null && now is not null && before.Edge != now.Edge;

    /// <summary>
    /// The vectors of all nodes pass over what an edge has kept to itself. So its log begins anew, above all of them, and every node takes a copy (rule 13).
    /// </summary>
    private static ReplicationPositions EndEdge(CommitGroup group, ReplicationPositions positions)
    {
        var self = group.State.Self;
        if (positions.RowFilters.IsEmpty)
            foreach (var table in group.State.Tables.Values) group.RemoveRange(Storage.Family.Index, GivenMarks.PrefixOf(table.Id));
        if (!positions.Through.ContainsKey(self) || PeerMarks.RecoversOwn(positions, self)) return positions;
        group.Head = group.NextVersion;
        return positions with { Through = positions.Through.SetItem(self, group.Head), Floor = positions.Floor.SetItem(self, group.Head) };
    }

    /// <summary>Returns the transaction without the changes that this node does not take.</summary>
    public static Transaction Guard(CommitGroup group, RowFilter filter, CommitRequest.Remote request)
    {
        var (isEdge, via, transaction) = (filter.Edge == group.State.Self, request.Via, request.Transaction);

        // Rows are checked against their table, which the same transaction may create or replace (rule 54).
        var declares = isEdge && transaction.Changes is [var first, ..] && first.Table == HiddenTables.Schema;
        if (declares && transaction.Changes.Any(change => filter.Limits(change.Table, toEdge: true)))
            SchemaFollowing.Precede(group, transaction.Changes, transaction.Stamp);

        // The row may have become another's since the hub took the change.
        var isKnown = !isEdge && transaction.Stamp.Version <= group.Positions.Through.GetValueOrDefault(via);
        var taken = transaction.Changes.RemoveAll(change =>
            filter.Limits(change.Table, isEdge)
            && (isKnown || Taken(group, filter, via, [new CopiedChange(change, transaction.Stamp)], request.Lent).Count == 0));
        return taken.Length == transaction.Changes.Length ? transaction : transaction with { Changes = taken };
    }

    /// <summary>Returns a deferred transaction of a hub without the patches whose rows have left this edge in the meantime.</summary>
    public static Transaction WithoutRemovedRows(CommitGroup group, NodeName via, Transaction transaction)
    {
        var self = group.State.Self;
        if (group.Positions.RowFilters.GetValueOrDefault(via) is not { } filter || filter.Edge != self || transaction.Stamp.Origin == self) return transaction;
        return transaction with { Changes = transaction.Changes.RemoveAll(HasLostItsRow) };

        bool HasLostItsRow(Change change) => change.Kind == ChangeKind.Patch && filter.Limits(change.Table, toEdge: true)
            && group.State.FindRows(change.Table) is { } table && group.Find(table, change.Key).Current is null
            && !EdgeTakes(filter.Down[change.Table], table, before: null, [new CopiedChange(change, transaction.Stamp)]);
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.FilteredRows request)
    {
        if (request.Sweep is { } copy && group.State.Tables.GetValueOrDefault(copy.Range.Table) is { Definition.IsAgreed: true }
            && AgreedGuard.HasOvertaken(group.Positions, copy.Vector))
            return new CommitResult.Rejected(CommitRejection.Gap, "another hub has brought newer commits, so the copy starts again");
        if (RepairedRows.RefuseIfFull(group, request) is { } full) return full;
        var (filter, changed) = (request.Filter, 0L);
        var changes = request.Changes.RemoveAll(each => CopyResolution.IsOfFormerLife(group, each.Copied, request.AskedAt));
        if (group.Positions.Copy is { EdgeVector: { } edge } running && running.Source == request.Via)
        {
            if (DeferredTables.RefuseEarly(group, edge, changes.Select(each => each.Copied)) is { } early) return early;
            changes = changes.RemoveAll(each => each.Copied.Change.Table is var table
                && group.State.FindRows(table) is null or { Definition.IsAgreed: true } && !AgreedGuard.TakesFromEdge(group, edge, each.Copied));
        }

        if (request.Sweep is { } sweep) changed += EdgeSweep.Run(group, request, sweep);
        for (var (first, end) = (0, 1); first < changes.Length; (first, end) = (end, end + 1))
        {
            var change = changes[first].Copied.Change;
            if (changes[first].Leaves)
            {
                // A hub whose row lacks a write of the edge names that write after the stamp of its own row.
                var isRefusal = first > 0
                    && changes[first - 1] is { Leaves: true, Copied.Change: var last } && last.Key == change.Key && last.Table == change.Table;
                var receipt = IsReceipt(group, changes, first - 1) ? changes[first - 1].Copied.Stamp.Version : 0;
                changed += Leave(group, request, changes[first].Copied, isRefusal, receipt) ? 1 : 0;
                continue;
            }

            if (IsReceipt(group, changes, first)) continue;
            while (end < changes.Length && changes[end] is { Leaves: false, Copied.Change: var next } && next.Key == change.Key && next.Table == change.Table)
                end++;
            List<CopiedChange> ofRow = [.. changes[first..end].Select(each => Adopted(group, request.Via, each.Copied))];
            var released = filter.Edge == group.State.Self ? null : PurgedEdgeRows.RemoveReleaseMarker(ofRow);
            var watermarks = ofRow.FindAll(CounterWatermarks.IsWatermark);
            ofRow.RemoveAll(CounterWatermarks.IsWatermark);
            if (ofRow.Count == 0) continue;
            if (filter.Edge == group.State.Self && request.Sweep is null) HubFollowing.OnStreamedRow(group, request.Via, ofRow[0]);
            var taken = Taken(group, filter, request.Via, ofRow, request.Lent, isRow: true);
            if (filter.Edge != group.State.Self) PurgedEdgeRows.LeaveOut(group, request, taken, released);
            else if (PurgedEdgeRows.WaitsForHub(group, request.Via, taken) || DefersWholeRow(group, request, taken)) continue;
            var summed = filter.Edge == group.State.Self && taken.Count > 0 && IsOfSpreadTable(group, change) ? CopiedSums.United(group, taken) : null;
            LateWrites.QuarantineReplaced(group, filter, taken);
            var late = LateWrites.IncrementsAmong(group, filter, taken);
            var hasLeftOut = watermarks.Count == 0 && FoldedIncrements.LeaveOut(group, taken);
            if (taken.Count > 0) taken.AddRange(watermarks);

            // A hub logs all, because its peers hear of these rows by no copy.
            changed += CopyResolution.MergeAll(group, [.. taken], request.Via, fromOriginal: false, isLate: request.Sweep is null, findsSummed: !hasLeftOut);
            if (summed is var (row, united)) group.Replace(row, united);
            LateWrites.QuarantineMissing(group, filter, late);
        }

        return new CommitResult.Applied(changed > 0);
    }

    /// <summary>Comes after the last request of a group.</summary>
    public static void Finish(CommitGroup group)
    {
        group.Bound(null);
        if (group.Positions.RowFilters.Values.FirstOrDefault()?.Edge == group.State.Self) GivenMarks.Write(group);
        else EdgeRefusals.Revise(group);
        group.Keep();
    }

    /// <param name="isRow">The changes are those of a row of the edge, which it may have made and given away since this hub last heard of it.</param>
    public static bool HubTakes(RowCondition condition, TableState table, Row? before, List<CopiedChange> changes, double time, bool isRow = false)
    {
        var (was, first) = (condition.StandingOf(before), changes[0]);
        if (was == Standing.Foreign && ReplacesExpired(first, before!, time)) was = Standing.Unknown;
        if (first.Change.Kind == ChangeKind.Message) return was != Standing.Foreign;

        // What the edge wrote before it gave the row away may come after that, by a copy.
        if (was == Standing.Foreign)
            return condition.DecidedBy(before!) is var given && changes.TrueForAll(copied => copied.Stamp.Origin == given.Origin && copied.Stamp <= given)
                && !ReferenceEquals(Merged(table, before, changes), before);
        if (was == Standing.Own) return true;

        // The edge has not heard of the delete. A copied row that loses against it would leave nothing in the log that tells the edge.
        if (before is not null && changes.TrueForAll(copied => copied.Stamp < before.Base)) return false;

        // The pin of a rejected increment would bring a deleted row back.
        if (changes is [var only] && CounterRuns.IsPin(only.Change) && before?.Adds.Any(add => add.Stamp.Origin == only.Stamp.Origin) != true) return false;

        // A hub that has no row may only be behind another hub.
        return condition.StandingOf(Merged(table, before, changes)) != Standing.Foreign || (isRow && first.Change.Kind == ChangeKind.Put);
    }

    /// <summary>Removes a row from the edge. That is no delete, so it is not logged.</summary>
    /// <param name="givenAway">
    /// The change by which the edge has given the row away. It leaves a tombstone for this node alone, because a hub that lags might send the row's former
    /// state, and would refuse what is then written to it.
    /// </param>
    public static void Drop(CommitGroup group, PendingRow row, Stamp? givenAway)
    {
        group.Replace(row, givenAway is { } left ? new Row(left, false, Values.EncodedRecord.Empty, [], [], group.Now) : null);
        group.State.NoteUnlogged(row.Table.Name);
    }

    /// <summary>The change by which this edge has given a row away. Null also where a hub would not revise a refusal of that change.</summary>
    public static Stamp? GivenAwayAt(CommitGroup group, PendingRow row, RowCondition condition) =>
        row.Current is { } current && condition.DecidedBy(current) is var left && left.Origin == group.State.Self
        && condition.StandingOf(current) == Standing.Foreign && !SpreadFilter.Applies(row.Table.Definition) && Values.BlobValue.Files(current.Value) is null
        && GivenMarks.Reaches(group, row, left) ? left : null;

    public static bool IsOfSpreadTable(CommitGroup group, in Change change) =>
        group.State.Tables.TryGetValue(change.Table, out var table) && SpreadFilter.Applies(table.Definition);

    private static CopiedChange Adopted(CommitGroup group, NodeName via, in CopiedChange copied) =>
        Values.BlobValue.Files(copied.Change.Value) is null ? copied : copied with { Change = group.State.Blobs.Adopt(group, via, copied.Change) };

    /// <summary>Before a row leaves, an empty patch can name the edge's last write that the hub's row has.</summary>
    private static bool IsReceipt(CommitGroup group, ImmutableArray<FilteredChange> changes, int index)
    {
        if (index < 0 || index + 1 >= changes.Length || changes[index].Leaves || !changes[index + 1].Leaves) return false;
        var (change, stamp) = changes[index].Copied;
        var leaving = changes[index + 1].Copied.Change;
        return stamp.Origin == group.State.Self && change is { Kind: ChangeKind.Patch, Value.Shape.Count: 0 }
            && change.Key == leaving.Key && change.Table == leaving.Table;
    }

    private static bool Leave(CommitGroup group, CommitRequest.FilteredRows request, in CopiedChange leaving, bool isRefusal, double receipt)
    {
        var (change, stamp) = leaving;
        var filter = request.Filter;
        if (filter.Edge != group.State.Self) return false;

        // The rest of that commit is still to come, and a linearizable read must wait for it.
        if (Agreement.AgreedOrigin.Is(stamp.Origin)) RemoteResolution.Saw(group, stamp);
        if (!group.State.Tables.TryGetValue(change.Table, out var table)) return false;
        if (!table.Definition.Allows(TableFeature.RowFilter) || group.Find(table, change.Key) is not { Current: { IsGoneHere: false } current } row)
            return false;

        // Another hub has given the row back since, or the edge has created it again. A write that this hub has refused must go all the same.
        var condition = filter.Down[change.Table];
        var isBack = condition.Matches(current) && condition.DecidedBy(current) is var decided && decided > stamp
            && (decided.Origin != group.State.Self || stamp.Origin == group.State.Self);
        if (isBack && !(stamp.Origin == group.State.Self && current.Has(stamp))) return false;

        // A refusal looks the same as the result of a lookup that has missed the newer change, and no log names that change again.
        var mayBeOutdated = isBack && !table.Rules.StoresWholeRows && group.Positions.Copy?.Source != request.Via;
        if (mayBeOutdated) group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);

        receipt = ReusedVersions.ReceiptFor(group, current, stamp.Origin == group.State.Self ? stamp.Version : receipt);
        if (GivenMarks.HasLocalWrite(group, row, request, receipt)) return false;

        // The hub has not had the change that gives the row away. It will speak again, and until then a copy may need the row to bring that change.
        var givenAway = GivenAwayAt(group, row, condition);
        if (givenAway > stamp && !isRefusal) return false;
        var awaitsCopy = GivenMarks.AwaitsCopy(group, row, request.Via, receipt)
            || (GivenMarks.SendsLess(group, change.Table) && ReusedVersions.HasWriteBelowLostOnes(group, request.Via, current, receipt));
        if (givenAway > stamp || awaitsCopy || GivenMarks.AwaitsStream(group, row, receipt))
        {
            // A hub that has the write already, or accepts it after refusing an earlier one, does not name the row again. Only its copy can remove the row.
            if (group.Positions.Copy?.Source != request.Via) group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);
            return false;
        }

        Drop(group, row, isRefusal ? null : givenAway);
        return true;
    }

    /// <summary>The row that a change meets. That of a sharded table includes what its replicas have.</summary>
    public static Row? RowBefore(CommitGroup group, TableState table, in Change change, EdgeLoan? lent)
    {
        var own = group.Find(table, change.Key).Current is { IsGoneHere: false } current ? current : null;
        return lent?.With(change, own, table.Expiry) ?? own;
    }

    /// <summary>Judges the changes of one row together, and returns all of them or none.</summary>
    private static List<CopiedChange> Taken(CommitGroup group, RowFilter filter, NodeName via, List<CopiedChange> changes, EdgeLoan? lent, bool isRow = false)
    {
        var (first, isEdge) = (changes[0].Change, filter.Edge == group.State.Self);
        if (TableChanges.FindOrMake(group, first.Table) is not { } table || !table.Definition.Allows(TableFeature.RowFilter)) return [];
        if (filter.ConditionOf(first.Table, isEdge) is not { } condition) return changes;
        var before = RowBefore(group, table, first, lent);
        if (SpreadFilter.Applies(table.Definition) && first.Kind != ChangeKind.Message)
        {
            // An edge may hear of the delete of a row that it has lost before.
            if (isEdge && before is null && changes is [{ Change.Kind: ChangeKind.Delete }]) return [];

            // The replicas may have the change from another hub. It does no harm, and nodes that keep rows need it from this log.
            if (!isEdge && before is not null && !changes.Exists(copied => RowMerge.Apply(before, copied.Change, copied.Stamp, table.Expiry).Changed))
                return changes;
        }

        if (isEdge && CopiedCommits.AreSuperseded(group.Positions, table, via, changes)) return [];
        if (isEdge) return EdgeTakes(condition, table, before, changes) ? changes : [];
        var staysRejected = condition.StandingOf(before) == Standing.Unknown && EdgeRefusals.StandsDuringRepair(group, changes);
        if (!staysRejected && HubTakes(condition, table, before, changes, group.Now, isRow))
            return LateWrites.QuarantineBelowSum(group, table, before, changes) ? [] : changes;

        // These changes have come with their row before, and those that are not in the row yet only wait for their time.
        var pending = changes.FindAll(copied => !isRow || before?.Has(copied.Stamp) != true);
        if (pending.Count > 0 && pending.TrueForAll(copied => IsDeferred(group, copied))) return pending;
        if (isRow) group.State.LostHubWrites.OnRefused(group, via, before, changes);
        foreach (var copied in changes.Where(copied => copied.Stamp.Origin == via))
        {
            // A copy to the edge passes over the stub below. Only the quarantine then tells it of a write that the vector does not have yet.
            var isAhead = isRow && copied.Stamp.Version > group.Positions.Through.GetValueOrDefault(via) && before?.Has(copied.Stamp) != true;
            var isMessage = copied.Change.Kind == ChangeKind.Message;
            if (isMessage || isAhead || RowMerge.Apply(before, copied.Change, copied.Stamp, table.Expiry).Changed)
                EdgeRefusals.Add(group, new EdgeRefusals.Refusal(filter, copied, IsPartOfRow: changes.Count > 1));
            if (!isMessage) LogRefusal(group, copied);
        }

        return [];
    }

    /// <summary>
    /// Keeps a row in the quarantine until the change is due that makes it the edge's. Without that change, the row would look like one that stays on
    /// the edge, and so would the writes to it.
    /// </summary>
    private static bool DefersWholeRow(CommitGroup group, CommitRequest.FilteredRows request, List<CopiedChange> changes)
    {
        var aheadMs = group.State.Settings.MaxClockAheadMs;
        if (!changes.Exists(copied => copied.Stamp.Version > group.Now + aheadMs)) return false;
        var first = changes[0].Change;
        var (table, condition) = (group.State.FindRows(first.Table)!, request.Filter.Down[first.Table]);
        if (IsOfSpreadTable(group, first) || condition.Matches(group.Find(table, first.Key).Current)) return false;
        changes = changes.FindAll(copied => !CounterWatermarks.IsWatermark(copied));
        var entered = condition.DecidedBy(Merged(table, null, changes));
        if (entered.Version <= group.Now + aheadMs || Agreement.AgreedOrigin.Is(entered.Origin)) return false;
        foreach (var copied in changes.Where(copied => !IsDeferred(group, copied)))
        {
            var releaseAt = Math.Max(copied.Stamp.Version, entered.Version) - aheadMs;
            QuarantineResolution.SetCopiedAside(group, copied, request.Via, "its row's version is ahead of this node's clock", releaseAt);
        }

        return true;
    }

    private static bool IsDeferred(CommitGroup group, CopiedChange copied) =>
        group.State.Quarantine.Transactions > 0 && group.Quarantine.Find(copied.Stamp, copied.Change.Table, copied.Change.Key) is (_, { ReleaseAt: not null });

    /// <summary>The stream to the edge replaces the edge's row when it reads this entry.</summary>
    public static void LogRefusal(CommitGroup group, in CopiedChange copied) =>
        group.Log(copied.Stamp, RemoteResolution.Unordered, null, [TransactionChanges.Stub(copied.Change) with { Note = RowNote.Refusal }]);

    private static bool EdgeTakes(RowCondition condition, TableState table, Row? before, List<CopiedChange> changes)
    {
        var was = condition.StandingOf(before);
        if (changes[0].Change.Kind == ChangeKind.Message) return was == Standing.Own;
        var after = Merged(table, before, changes);
        var now = condition.StandingOf(after);
        return now == Standing.Own || !after.HasValues || (before is not null && (now == Standing.Unknown || now == was));
    }

    public static Row Merged(TableState table, Row? before, List<CopiedChange> changes) =>
        changes.Aggregate(before, (row, copied) => RowMerge.Apply(row, copied.Change, copied.Stamp, table.Expiry).Row)!;

    /// <summary>An expired row is nobody's. Only a put may take its key, because a patch would bring the other's values back.</summary>
    private static bool ReplacesExpired(in CopiedChange copied, Row row, double now) =>
        copied.Change.Kind == ChangeKind.Put && copied.Stamp > row.Latest && row.ExpiresAt <= Math.Min(copied.Stamp.Version, now);
}
