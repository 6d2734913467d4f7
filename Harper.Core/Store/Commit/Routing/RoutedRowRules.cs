using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Only its replicas have a row, so a write is judged by borrowed rows, and a missing row says nothing.</summary>
internal sealed class RoutedRowRules : RowRules
{
    public static readonly RoutedRowRules Instance = new();

    /// <summary>Newer changes may have moved the record of a change that is so old. A shorter time would slow the reads of every busy table.</summary>
    private const double LateMs = 5000;

    public override bool MovesRecords(TableDefinition table) => table.Routing is { Layout.IsScattered: true };

    public override byte FormatOf(TableDefinition table) => MetaKeys.RoutedFormat;

    public override CommitResult.Rejected? Admit(CommitGroup group, CommitRequest.Local request, TableState table, in LocalWrite write) =>
        RoutedResolution.Refuse(group, request, table, write);

    /// <summary>Partial rows stay for a while after routing has begun.</summary>
    public override CommitResult.Rejected? AdmitComparison(in EncodedRecord record) => PartialRowRules.Instance.AdmitComparison(record);

    public override EntryForm EntryOf(TableDefinition table, DeclaredIndex index, Row row) => PartialRowRules.Instance.EntryOf(table, index, row);

    /// <summary>A replica may have the record, so the writer judges by the loan.</summary>
    public override LocalWrite? WithOddKey(in LocalWrite write) => write with { HasOddKey = true };

    /// <summary>A loan may have brought a kind of key that the store lacks.</summary>
    public override PendingRow FindOther(CommitGroup group, TableState table, RecordKey key) => group.Find(table, key);

    public override bool MayHaveTextKeys(CommitGroup group, TableState table) => table.Definition.MayHaveTextKeys;

    /// <summary>No addition goes into its value here (rule 46).</summary>
    public override bool MergeInOrder(CommitGroup group, PendingRow row, in Change change, Stamp stamp) => Merge(group, row, change, stamp);

    public override bool Merge(CommitGroup group, PendingRow row, in Change change, Stamp stamp)
    {
        var merged = RowMerge.Apply(row.Current, change, stamp, row.Table.Expiry, keepsAdds: true);
        if (!merged.Changed)
        {
            KeepForHandOver(group, row, stamp);
            return false;
        }

        DoubtedRecords.OnMerged(group, row, merged.Row);
        HandOverResolution.OnApplied(group, row, merged.Row, stamp);
        group.Replace(row, merged.Row);
        group.State.RunWriter.OnMerged(group, row, change, stamp, changed: true);
        return true;
    }

    /// <summary>
    /// A write of this node may have borrowed a change that was on its way here, and moved the row. The new replicas got only that write, so the
    /// row must stay until the keeper has handed it over.
    /// </summary>
    private static void KeepForHandOver(CommitGroup group, PendingRow row, Stamp stamp)
    {
        if (row.Current is not { IsPassing: true } passing || stamp.Origin == group.State.Self) return;
        if (row.Table.Definition.Routing is not { Layout.IsScattered: true }) return;
        group.Replace(row, passing with { IsPassing = false });
        row.Table.Keeping.MovedAfter = group.Head;
    }

    public override void Log(CommitGroup group, PendingRow row, Row? before, Stamp stamp, bool changed, ImmutableArray<LoggedChange>.Builder logged)
    {
        var routing = row.Table.Definition.Routing!;
        var layout = routing.Layout;
        logged[^1] = RoutedShare.Noted(logged[^1], layout, before, row.Current, stamp.Origin == group.State.Self);
        if (logged[^1].IsPassedOn) logged[^1] = RoutedShare.Superseded(logged[^1], stamp, routing, row.Current, group.State.Self);
        if (changed && RoutedShare.Moves(layout, row.Key, before, row.Current)) row.Table.Keeping.MovedAfter = group.Head;
        if (changed && before is null && layout.IsScattered
            && (stamp.Version <= Math.Max(group.Now - LateMs, group.Positions.Through.GetValueOrDefault(stamp.Origin))
                || group.State.DroppedKeys.MayHaveHad(row.Table.Id, row.Key, stamp.Version)))
            row.Table.Keeping.RemadeAfter = group.Head;
        group.HasRoutedChanges = true;

        // The origin gives up its row once this node has confirmed the change.
        group.MustSync |= stamp.Origin != group.State.Self;
    }

    /// <summary>
    /// The first replica that a change of an attached node reaches answers for it. Behind that one only its holders store it.
    /// </summary>
    public override bool OnlyRelays(CommitGroup group, TableState table, RecordKey key, CommitRequest.Remote request)
    {
        var origin = request.Transaction.Stamp.Origin;
        if (table.Definition.Routing is not { Filters: true, Layout: var layout }) return false;

        // An original repeats old changes. Where their row has moved away since, one would make it anew in a former form.
        if (origin == group.State.Self)
            return request.FromOriginal && request.Transaction.Stamp.Version is var version && version > group.Positions.Floor.GetValueOrDefault(origin)
                && version <= group.Positions.Through.GetValueOrDefault(origin);
        if (!RoutedShare.TravelsWhole(table.Definition, origin))
            return request.FromOriginal && request.Transaction.Stamp.Version <= group.Positions.Through.GetValueOrDefault(origin)
                && !ShareTracking.MayLack(group, request.Transaction);
        return layout.Names(request.Via) && (layout.IndexOf(group.State.Self) < 0 || (!layout.IsScattered && !layout.Holds(group.State.Self, key, null)));
    }

    /// <summary>
    /// The keeper and the edges find a row only by the log. Every change seems new to a node without the row, so one that may have travelled before is only
    /// named: an original would count its additions again.
    /// </summary>
    public override bool LogCopied(CommitGroup group, TableState table, in CopiedChange copied)
    {
        var (change, stamp) = copied;
        if (AttachedSteps.AwaitsCopy(table.Definition.Routing, group.State.Self) || table.Definition.IsStrict) return false;
        var isNews = RoutedShare.TravelsWhole(table.Definition, stamp.Origin)
            && (change.Kind != ChangeKind.Patch || stamp.Version > group.Positions.Through.GetValueOrDefault(stamp.Origin));
        var logged = isNews ? new LoggedChange(change, false, TransactionChanges.HeldOf(group, change)) : TransactionChanges.Stub(change);
        group.Log(stamp, RemoteResolution.Unordered, null, [logged]);
        group.State.NoteUnlogged(table.Name);
        return true;
    }

    public override void OnSealed(CommitGroup group, PendingRow row)
    {
        PartialRowRules.Instance.OnSealed(group, row);
        group.AdvancesRun = true;
        if (row.Table.Definition.Routing is { Layout: { IsScattered: true } layout } && layout.IndexOf(group.State.Self) >= 0)
            row.Table.Keeping.Arrivals.Note(layout, row.Key, row.Stored, row.Current, group.Head);
    }

    public override void OnRemoved(CommitGroup group, PendingRow row) =>
        group.State.DroppedKeys.Note(row.Table.Id, row.Key, group.State.Commits + 1, group.Now, row.Stored?.Latest.Version ?? 0);

    public override bool HasEveryKey => false;

    public override bool SettlesAllRows(TableDefinition table) => true;

    public override bool IsSettledElsewhere(CommitGroup group, TableState table, Stamp stamp) =>
        stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin)
        && (stamp.Version <= table.Keeping.HighestSettleLimit || stamp.Version <= ForgottenRows.Read(group.State.Store, table.Id));

    /// <summary>
    /// An attached node stores a row only until the replicas have it. If it restored the row for good, its reads would return the row even after a delete.
    /// </summary>
    public override void OnRebuilt(DatabaseState state, TableState table, Dictionary<RowAddress, Row> rows, Dictionary<RowAddress, double> positions)
    {
        if (table.Definition.Routing is not { } routing || routing.Layout.IndexOf(state.Self) >= 0) return;
        var cursor = KeeperCursor.Read(state.Store, table.Id);
        var deliveredTo = cursor?.IsOf(routing) == true ? cursor.Owed.Values.Append(cursor.Followed).Min() : KeeperCursor.WholeTable;
        foreach (var address in rows.Keys.Where(address => address.Table == table.Id).ToList())
        {
            if (positions[address] <= deliveredTo) rows.Remove(address);
            else rows[address] = rows[address] with { IsPassing = true };
        }
    }

    /// <summary>A confirmation does not say that a node has the rows, so the table's keeper sets a further limit (rule 45).</summary>
    public override long Settle(CommitGroup group, TableState table, double upTo, double quietTo, int most)
    {
        (upTo, quietTo) = (Math.Min(upTo, table.Keeping.SettleLimit), Math.Min(quietTo, table.Keeping.SettleLimit));

        // Nodes without a tombstone record the purge too, because all nodes that had one may be restored later (rule 47).
        var (settled, forgotTo) = (0L, upTo);
        foreach (var (row, current) in DueToSettle(group, table, upTo, quietTo, most))
        {
            var next = current.Exists ? CounterSums.Fold(current, upTo) : Remains(group, current);
            if (ReferenceEquals(next, current)) continue;
            if (!current.Exists) forgotTo = Math.Max(forgotTo, current.Latest.Version);
            group.Replace(row, next);
            settled++;
        }

        if (forgotTo > 0) ForgottenRows.Raise(group.State.Store, group.Batch, table.Id, forgotTo);
        return settled;
    }
}
