using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Edges;

/// <summary>
/// For each row of an edge: the version of the last write that it gives to its hubs (rule 50). A row that was given away looks like one that stays on the
/// edge, and the log that tells them apart is trimmed. The marks lie among the declared indexes, under an id that none has.
/// </summary>
internal static class GivenMarks
{
    public static byte[] PrefixOf(int table) => StoreKeys.Attribute(DeclaredIndex.SpaceOf(table), ushort.MaxValue);

    /// <summary>0: the row has no mark.</summary>
    public static double Of(IOrderedStore store, int table, RecordKey key) =>
        new ByteBuilder(8) is var mark && store.TryGet(Family.Index, KeyOf(table, key), mark) ? VersionIn(mark) : 0;

    /// <summary>0: the row has no mark.</summary>
    public static double Of(IReadView view, TableDefinition table, RecordKey key) =>
        new ByteBuilder(8) is var mark && view.StoreOf(table)?.Snapshot.TryGet(Family.Index, KeyOf(table.Id, key), mark) == true ? VersionIn(mark) : 0;

    public static void Put(IStoreBatch batch, int table, RecordKey key, double version) =>
        batch.Put(Family.Index, KeyOf(table, key), new ByteBuilder(8).Double(version).Written);

    /// <summary>Whether the edge gives its write with this stamp to its hubs. A write of this group has no mark yet.</summary>
    public static bool Reaches(CommitGroup group, PendingRow row, Stamp stamp) => Of(group.State.Store, row.Table.Id, row.Key) >= stamp.Version
        || (row.Changed && group.Logged.Any(entry => entry.Stamp == stamp && entry.Changes.Any(logged => logged.Change.Key == row.Key
            && logged.Change.Table == row.Table.Name && IsGiven(entry, logged))));

    /// <summary>For a change of this edge in its log. One that is out of order has come back from a hub.</summary>
    public static bool IsGiven(LoggedTransaction entry, in LoggedChange logged) =>
        logged.Note is { } note && (double.IsNaN(entry.Previous) || note.Kind.HasFlag(RowNoteKind.Given));

    /// <summary>
    /// Whether this edge has moved the row out of its filter, and has given all its writes to it. A hub is about to remove such a row, so the next write
    /// must reach that hub's quarantine. Until the copy after a change of the filter, the row may only be one that the former filter has matched.
    /// </summary>
    public static bool AwaitsRemoval(CommitGroup group, PendingRow row, Row? before)
    {
        var (self, table) = (group.State.Self, row.Table.Name);
        foreach (var (hub, filter) in group.Positions.RowFilters)
        {
            if (filter.Edge != self) return false;
            if (before is null || filter.ConditionOf(table, toEdge: true) is not { } condition) continue;
            var isMovedOut = condition.StandingOf(before) == Standing.Foreign && condition.DecidedBy(before).Origin == self;
            var isCopied = group.Positions.Taken.GetValueOrDefault(hub)?.Allows(table) != false;
            if (isMovedOut && isCopied) return Reaches(group, row, before.LastWriteOf(self));
        }

        return false;
    }

    /// <summary>Whether the edge keeps its last write to the row to itself. That write is nowhere else, so no hub may remove the row.</summary>
    /// <param name="receipt">The version of a write to this row that the hub has named; 0: it has named none.</param>
    public static bool HasLocalWrite(CommitGroup group, PendingRow row, CommitRequest.FilteredRows request, double receipt)
    {
        if (row.Current is not { HasValues: true } current) return false;
        var (self, table, givenWhole) = (group.State.Self, row.Table.Name, group.Positions.GivenWhole);
        var sent = request.Filter.ConditionOf(table, toEdge: false);
        var isWithheld = request.Withheld.Allows(table);
        if (sent is null && !isWithheld) return false;

        // No receipt names a settled increment, so one counts only where a row that the edge receives can have writes that it does not send.
        var sendsWhatItReceives = !isWithheld && request.Filter.Down[table].IsSame(sent);
        var last = sendsWhatItReceives ? current.LastWriteOf(self) : LastWriteOrIncrementOf(self, current);
        if (last.Version <= Math.Max(receipt, givenWhole.Of(request.Via, table))) return false;
        if (isWithheld || sent is null) return true;
        if (Reaches(group, row, last)) return false;
        return !sent.Matches(current) || (!sendsWhatItReceives && HubMadeItMatch(group, row, sent, current, last));
    }

    /// <summary>Whether the row has a write that no stream will send. Only a full copy to the hub brings it there, and that copy reads the row.</summary>
    /// <param name="receipt">The version of a write to this row that the hub has named; 0: it has named none.</param>
    public static bool AwaitsCopy(CommitGroup group, PendingRow row, NodeName hub, double receipt)
    {
        if (row.Current is not { HasValues: true } current) return false;
        var (self, table, positions) = (group.State.Self, row.Table.Name, group.Positions);
        var atHub = Math.Max(receipt, positions.GivenWhole.Of(hub, table));
        var last = current.LastWriteOf(self);
        if (last.Version <= atHub) return false;

        // The former filter may have withheld a write, and the hub's vector has passed over it since. The mark only tells of the last write.
        var owesTable = positions.Given.GetValueOrDefault(hub)?.Allows(table) == false;
        var hasEarlierWrite = current.Stamps.Any(stamp => stamp.Origin == self && stamp.Version > atHub && stamp < last);
        if (owesTable && (hasEarlierWrite || !Reaches(group, row, last))) return true;

        var confirmed = Math.Max(atHub, ConfirmedByAnyHub(positions));
        var floor = positions.Floor.GetValueOrDefault(self);
        return current.Stamps.Any(stamp => stamp.Origin == self && stamp.Version > confirmed && stamp.Version <= floor);
    }

    /// <summary>Whether the stream may still have to read the row, because it sends withheld writes together with a later one.</summary>
    /// <param name="receipt">The version of a write to this row that the hub has named; 0: it has named none.</param>
    /// <param name="received">The hub has received this edge's stream up to this version; 0: unknown.</param>
    public static bool AwaitsStream(CommitGroup group, PendingRow row, double receipt, double received = 0)
    {
        if (row.Current is not { HasValues: true } current || !SendsLess(group, row.Table.Name)) return false;
        var self = group.State.Self;

        // A hub may have overwritten the marked write, and a write of this group has no mark yet.
        var last = Math.Max(Of(group.State.Store, row.Table.Id, row.Key), current.LastWriteOf(self).Version);
        if (last <= Math.Max(received, ConfirmedByAnyHub(group.Positions))) return false;
        return current.Stamps.Any(stamp => stamp.Origin == self && stamp.Version > receipt && stamp.Version < last);
    }

    /// <summary>Whether the row may have an increment that no hub has received. Once folded, it could be neither sent nor quarantined by itself.</summary>
    public static bool HasUnsentIncrement(CommitGroup group, PendingRow row)
    {
        var self = group.State.Self;

        // Only the replicas of a sharded table make sums, so they have the increments in one.
        if (row.Current is not { Exists: true } current || !current.OpenAdds.Any(add => add.Stamp.Origin == self && !add.IsSum)) return false;
        if (!SendsLess(group, row.Table.Name)) return false;
        var mark = Of(group.State.Store, row.Table.Id, row.Key);
        return mark < current.LastWriteOf(self).Version || mark > ConfirmedByAnyHub(group.Positions);
    }

    /// <summary>The version up to which at least one hub has confirmed this edge's stream.</summary>
    public static double ConfirmedByAnyHub(ReplicationPositions positions) =>
        positions.RowFilters.Keys.Select(hub => positions.Confirmed.GetValueOrDefault(hub)).DefaultIfEmpty().Max();

    /// <summary>Whether the edge sends a write to a row whose earlier write it has not sent. The new mark would hide that one, so both must be sent.</summary>
    public static bool FollowsUnsentWrite(CommitGroup group, PendingRow row, Row? before, Stamp stamp)
    {
        if (before is not { HasValues: true }) return false;
        var (self, table) = (group.State.Self, row.Table.Name);
        foreach (var (_, filter) in group.Positions.RowFilters)
        {
            if (filter.Edge != self) return false;
            if (filter.ConditionOf(table, toEdge: false) is not { } sent || filter.ConditionOf(table, toEdge: true) is not { } received) continue;
            if (received.IsSame(sent) || !sent.Matches(before)) continue;
            var last = LastWriteOrIncrementOf(self, before);
            return last < stamp && HubMadeItMatch(group, row, sent, before, last) && !Reaches(group, row, last);
        }

        return false;
    }

    /// <summary>Marks the rows that a group gives, and removes the marks of those that it ends. A write that a hub brings back was given too.</summary>
    public static void Write(CommitGroup group)
    {
        foreach (var entry in group.Logged.Where(entry => entry.Stamp.Origin == group.State.Self).OrderBy(entry => entry.Stamp.Version))
        {
            foreach (var logged in entry.Changes)
            {
                if (logged.Note is not { } note || !group.State.Tables.TryGetValue(logged.Change.Table, out var table)) continue;
                var (key, version) = (logged.Change.Key, entry.Stamp.Version);
                if (double.IsNaN(entry.Previous) ? version > Of(group.State.Store, table.Id, key) : note.Kind.HasFlag(RowNoteKind.Given))
                    Put(group.Batch, table.Id, key, version);
            }
        }

        foreach (var row in group.Touched)
            if (row is { Changed: true, Current: null } && !group.Watched(row.Table.Name).IsDefault)
                group.Batch.Delete(Family.Index, KeyOf(row.Table.Id, row.Key));
    }

    /// <summary>A copy gives a matching row without marking it. But no copy follows when a hub's change makes the row match.</summary>
    private static bool HubMadeItMatch(CommitGroup group, PendingRow pending, RowCondition sent, Row row, Stamp lastWrite)
    {
        var edgeSince = group.Positions.GivenWhole.Of(group.State.Self, pending.Table.Name);
        var isWrittenAsEdge = edgeSince > 0 && lastWrite.Version >= edgeSince;
        var decided = sent.DecidedBy(row);

        // One hub can also bring back a sent write of this edge that another hub had rejected and removed.
        return isWrittenAsEdge && (decided.Origin != group.State.Self || (decided < lastWrite && Reaches(group, pending, decided)));
    }

    /// <summary>Whether this node is an edge that can withhold writes to rows which it receives.</summary>
    public static bool SendsLess(CommitGroup group, TableName table) =>
        group.Positions.RowFilters.Values.Any(filter => filter.Edge == group.State.Self && filter.SendsLess(table));

    private static Stamp LastWriteOrIncrementOf(NodeName node, Row row) =>
        row.Adds.Select(add => add.Stamp).Where(stamp => stamp.Origin == node).Append(row.LastWriteOf(node)).Max();

    private static double VersionIn(ByteBuilder mark) => mark.Length == sizeof(double) ? new ByteParser(mark.Written).Double() : 0;

    private static byte[] KeyOf(int table, RecordKey key) => [.. PrefixOf(table), .. key.Span];
}
