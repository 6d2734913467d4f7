using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Removes the rows of an edge that a copy from its hub does not bring, if the hub knew all that made them (rule 50).</summary>
internal static class EdgeSweep
{
    /// <summary>While the hub passes other rows the edge removes some, so that a node which had all rows needs no giant commit.</summary>
    private const int AheadAtOnce = 4000;

    public static long Run(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var range = sweep.Range;
        if (!group.State.Tables.TryGetValue(range.Table, out var table) || !table.Definition.Allows(TableFeature.RowFilter)) return 0;
        CopiedCommits.OnRange(group, table, request.Via, sweep);
        var listed = request.Changes.Select(each => each.Copied.Change.Key).ToHashSet();
        var isAhead = range is { UpTo: null, Ends: false };
        RemoveTombstonesOfLostWrites(group, table, request, sweep);
        var removed = table.Rules.StoresWholeRows
            ? LostRejections.Quarantine(group, table, request, sweep) + RemoveDeletedValues(group, table, request, sweep)
            : StaleEdgeRows.RemoveLostChanges(group, table, request, sweep);
        if (DefersLostWrites(group, sweep)) group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);
        foreach (var key in KeysOf(group, table, range, isAhead ? AheadAtOnce : int.MaxValue).Where(key => !listed.Contains(key)).ToList())
        {
            if (group.Find(table, key) is not { Current: { HasValues: true } current } row) continue;
            var isKnown = IsKnown(group, request, sweep, row);
            if (!isAhead && RepairedRows.QuarantineOnEdge(group, request, sweep, row, isKnown))
            {
                removed++;
                continue;
            }

            if (!isKnown)
            {
                if (current.Stamps.Any(sweep.IsDeferred) || IsAheadOfVector(group, sweep, row) || AwaitsRecovery(group, sweep, current))
                    group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);
                continue;
            }

            if (isAhead && request.Filter.Down[range.Table].Matches(current)) continue;
            if (current.Stamps.Any(sweep.MayBeLostByHub))
            {
                // A hub that recovers its writes sends its tables again, but one that gives up does not.
                var isAwaited = current.Stamps.Any(stamp => stamp.Origin == request.Via && stamp.Version > sweep.Received.GetValueOrDefault(request.Via));
                if (isAwaited) group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);
                continue;
            }

            var receipt = ReusedVersions.ReceiptFor(group, current, sweep.Receipts.GetValueOrDefault(key));
            if (GivenMarks.HasLocalWrite(group, row, request, receipt)) continue;
            if (GivenMarks.AwaitsStream(group, row, receipt, sweep.Vector.GetValueOrDefault(group.State.Self))) continue;
            if (ReusedVersions.HasWriteBelowLostOnes(group, request.Via, current, receipt) || MayLackReleasedWrites(group, sweep, current, receipt))
            {
                group.Positions = HubFollowing.SetNeedsCopy(group.Positions, request.Via, true);
                continue;
            }

            // A Raft commit that the edge lacks may have removed the row, so reads must wait for that.
            var origin = current.Latest.Origin;
            if (AgreedOrigin.Is(origin)) RemoteResolution.Saw(group, new Stamp(sweep.Vector.GetValueOrDefault(origin), origin));
            RepairedRows.QuarantineIfLostByHub(group, request, sweep, row, isRemoved: _ => true);
            EdgeResolution.Drop(group, row, EdgeResolution.GivenAwayAt(group, row, request.Filter.Down[range.Table]));
            removed++;
        }

        return removed;
    }

    /// <summary>
    /// Whether the hub had a change of the row ahead of its vector, from a copy. It does not name the row again when its vector catches up. With several hubs
    /// such a change usually comes from a faster one, so only a receipt counts there.
    /// </summary>
    private static bool IsAheadOfVector(CommitGroup group, RowSweep sweep, PendingRow row) =>
        (group.Positions.RowFilters.Count == 1 || sweep.Receipts.ContainsKey(row.Key))
        && row.Current!.Stamps.Any(stamp => stamp.Origin != group.State.Self && stamp.Version > sweep.Vector.GetValueOrDefault(stamp.Origin));

    /// <summary>
    /// A repair can restore a write from the hub's log without the withheld ones that came with it. The hub's vector then does not cover that write,
    /// so the stream sends it again, and needs the row for the earlier ones.
    /// </summary>
    private static bool MayLackReleasedWrites(CommitGroup group, RowSweep sweep, Row row, double receipt)
    {
        var self = group.State.Self;
        return receipt > sweep.Vector.GetValueOrDefault(self) && GivenMarks.SendsLess(group, sweep.Range.Table)
            && row.Stamps.Any(stamp => stamp.Origin == self && stamp.Version < receipt);
    }

    /// <summary>
    /// Whether the hub's vector will vouch for the edge's last write to the row once the edge has recovered from a rollback. A hub that was restored
    /// does not notice that rollback, and would not check the row again.
    /// </summary>
    private static bool AwaitsRecovery(CommitGroup group, RowSweep sweep, Row row) =>
        PeerMarks.RecoversOwn(group.Positions, group.State.Self) && row.LastWriteOf(group.State.Self).Version is > 0 and var last && last <= sweep.TakenUpTo;

    /// <summary>The hub's stream does not bring an edge the rows that it has created, so only a later copy can return those that it has lost.</summary>
    private static bool DefersLostWrites(CommitGroup group, RowSweep sweep)
    {
        var self = group.State.Self;
        var lostUpTo = Math.Min(group.Positions.Floor.GetValueOrDefault(self), sweep.Received.GetValueOrDefault(self));
        return sweep.IsDeferred(new Stamp(lostUpTo, self));
    }

    /// <summary>The version up to which all of this edge's writes to a row have reached the hub. 0: it may have kept some to itself.</summary>
    public static double AllWritesSentUpTo(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep, Row row)
    {
        var table = sweep.Range.Table;
        var sendsAll = sweep.IsGiven && !request.Filter.Up.ContainsKey(table) && !request.Withheld.Allows(table);
        return sendsAll && !ReusedVersions.HasWriteBelowLostOnes(group, request.Via, row, receipt: 0) ? ReceivedByHubUpTo(group, request, sweep) : 0;
    }

    /// <summary>
    /// The private tombstone of a row that the edge has given away protects it from a lagging hub (rule 49). A hub whose vector covers that write, but whose
    /// row lacks it, does not lag: the write was lost in a rollback, and the edge cannot send it again. The tombstone would keep the row out forever.
    /// </summary>
    private static void RemoveTombstonesOfLostWrites(CommitGroup group, TableState table, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var self = group.State.Self;
        var covered = Math.Min(sweep.TakenUpTo, sweep.Vector.GetValueOrDefault(self));
        var copiedRows = request.Changes.Where(each => !each.Leaves).GroupBy(each => each.Copied.Change.Key, each => each.Copied.Stamp);
        foreach (var stamps in copiedRows)
        {
            if (group.Find(table, stamps.Key) is not { Current: { IsGoneHere: true, Base: var left } } row) continue;

            // A row that a client has deleted on this node only may end with a write that was withheld, and not lost.
            if (table.Definition.IsThinned && !GivenMarks.Reaches(group, row, left)) continue;
            if (left.Origin == self && left.Version <= covered && !stamps.Contains(left)) EdgeResolution.Drop(group, row, givenAway: null);
        }
    }

    /// <summary>The changes of each row that a copy brings.</summary>
    public static IEnumerable<IGrouping<RecordKey, CopiedChange>> CopiedRows(CommitRequest.FilteredRows request) =>
        request.Changes.Where(each => !each.Leaves && !CounterWatermarks.IsWatermark(each.Copied)).GroupBy(each => each.Copied.Change.Key, each => each.Copied);

    /// <summary>The version up to which the hub has taken this edge's writes to rows within the filter. 0: the edge may have kept some to itself.</summary>
    public static double SentUpTo(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var (table, self) = (sweep.Range.Table, group.State.Self);
        var sendsAll = sweep.IsGiven && !request.Filter.SendsLess(table) && !request.Withheld.Allows(table);
        return sendsAll && !PeerMarks.RecoversOwn(group.Positions, self) ? ReceivedByHubUpTo(group, request, sweep) : 0;
    }

    /// <summary>A row that consists of patches on the hub has lost its older values to a delete whose tombstone is purged (rule 2).</summary>
    private static long RemoveDeletedValues(CommitGroup group, TableState table, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var (changed, self, ownUpTo) = (0L, group.State.Self, SentUpTo(group, request, sweep));
        var firstOfRows = request.Changes.Where(each => !each.Leaves).Select(each => each.Copied).DistinctBy(copied => copied.Change.Key);
        foreach (var (first, oldest) in firstOfRows.Where(copied => copied.Change.Kind == ChangeKind.Patch))
        {
            if (group.Find(table, first.Key) is not { Current: { Alive: true } current } row) continue;
            if (current.Base.Origin == self || !WasDeleted(current.Base)) continue;
            if (ReusedVersions.HasWriteBelowLostOnes(group, request.Via, current, receipt: 0)) continue;
            RepairedRows.QuarantineIfLostByHub(group, request, sweep, row, WasDeleted);
            var kept = RowChanges.Of(table.Name, row.Key, current).Where(each => !WasDeleted(each.Stamp));
            group.Replace(row, kept.Aggregate((Row?)null, (rest, each) => RowMerge.Apply(rest, each.Change, each.Stamp, table.Expiry).Row));
            group.State.NoteUnlogged(table.Name);
            changed++;

            bool WasDeleted(Stamp stamp) => stamp < oldest && (stamp.Origin != self || stamp.Version <= ownUpTo) && !sweep.MayBeLostByHub(stamp)
                && stamp.Version <= sweep.Vector.GetValueOrDefault(stamp.Origin);
        }

        return changed;
    }

    /// <summary>The store does not have the rows of this group yet.</summary>
    private static IEnumerable<RecordKey> KeysOf(CommitGroup group, TableState table, RowRange range, int most)
    {
        foreach (var row in group.Touched)
            if (row.Table == table && row is { Stored: null, Current: not null } && IsWithin(row.Key)) yield return row.Key;
        using var rows = group.State.Store.Cursor(Family.Rows);
        var (start, prefix) = (new ByteBuilder(64), StoreKeys.Table(table.Id));
        StoreKeys.Row(start, table.Id, (range.After ?? default).Span);
        for (rows.Seek(start.Written); most-- > 0 && rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
        {
            var key = new RecordKey(rows.Key[StoreKeys.TablePrefix..].ToArray());
            if (IsWithin(key)) yield return key;
            else if (key != range.After) break;
        }

        bool IsWithin(RecordKey key) => !(range.After?.CompareTo(key) >= 0) && !(range.UpTo?.CompareTo(key) < 0);
    }

    /// <summary>The version up to which the hub has received the writes that this edge has sent.</summary>
    private static double ReceivedByHubUpTo(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep)
    {
        var (positions, self) = (group.Positions, group.State.Self);
        var upTo = Math.Min(sweep.TakenUpTo, sweep.Vector.GetValueOrDefault(self));

        // After a rollback, the hub's vector comes from lost writes. If the clock was ahead then, it also passes over those that were made since.
        return PeerMarks.RecoversOwn(positions, self) ? Math.Min(upTo, positions.SetBackAt ?? positions.Confirmed.GetValueOrDefault(request.Via)) : upTo;
    }

    /// <summary>The hub's vector also passes over changes that the edge did not give, and those are nowhere else.</summary>
    private static bool IsKnown(CommitGroup group, CommitRequest.FilteredRows request, RowSweep sweep, PendingRow pending)
    {
        var (key, row) = (pending.Key, pending.Current!);
        var isGiven = sweep.IsGiven && request.Filter.ConditionOf(sweep.Range.Table, toEdge: false)?.Matches(row) != false;
        var givenTo = Math.Max(GivenMarks.Of(group.State.Store, pending.Table.Id, key), group.Positions.GivenWhole.Of(request.Via, sweep.Range.Table));
        var received = ReceivedByHubUpTo(group, request, sweep);
        var own = Math.Max(isGiven ? received : Math.Min(received, givenTo), sweep.Receipts.GetValueOrDefault(key));

        // No hub will speak again of a row that is another's under the present filter, and what came from some hub is safe there.
        var since = group.Positions.GivenWhole.Of(group.State.Self, sweep.Range.Table);
        var standing = request.Filter.Down[sweep.Range.Table].StandingOf(row);
        if (since == 0 || standing != Standing.Foreign) since = double.PositiveInfinity;

        // Patches on top of another hub's delete do not match the filter, so this hub need not know that delete.
        var isOnlyPatches = !row.Alive && standing == Standing.Unknown;
        return row.Stamps.All(stamp => stamp.Origin == group.State.Self
            ? stamp.Version <= own
            : stamp.Version <= sweep.Vector.GetValueOrDefault(stamp.Origin) || stamp.Version > since || (isOnlyPatches && stamp == row.Base));
    }
}
