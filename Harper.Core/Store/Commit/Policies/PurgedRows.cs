using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps a full copy or a consistency check from resurrecting a row whose tombstone this node has purged (rule 22). A healthy peer may still
/// repair a lost row of an eventually consistent table. No peer overrules Raft.
/// </summary>
internal sealed class PurgedRows(CommitGroup group, NodeName source, bool isSourceStale)
{
    private (PendingRow? Row, AbsenceCause Cause) _judged;

    /// <summary>Nothing shows that the source has missed a delete, but this node cannot rule it out.</summary>
    private bool IsOnlySuspected { get; init; }

    /// <summary>Null: nothing was purged here, or the rows come by another path.</summary>
    public static PurgedRows? In(CommitGroup group, NodeName source, CopyCursor? copy, CommitRequest.MergeRows? compared)
    {
        if (HasLostRows(group)) return null;
        if (group.Positions.Settled.IsEmpty || (copy is null && compared is null)) return null;
        if (copy is not null)
        {
            // If this node has inherited its purges, it has no acknowledgement that would prove the source's rollback.
            var isBehind = copy.Purges is not null && PurgeState.LacksPurged(group.Positions, copy.Vector);
            var isStale = isBehind || copy.Purges is { IsStale: true } || PurgeState.IsRolledBack(group.Positions, source, copy.Vector);

            // With resync_database, an operator says that this node is the one that has lost rows.
            if (copy.IsResync && !isStale) return null;

            // A new member may have its rows from a node that has not noticed its rollback yet.
            // No peer confirms anything to a receive-only node, so there a source is established once it has purged with this node's confirmation.
            var isEstablished = group.Positions.Confirmed.ContainsKey(source)
                || (group.Positions.Confirmed.IsEmpty && copy.Purges is { IsAcknowledged: true, PurgedTo.IsEmpty: false });

            // A source that has applied all of this node's purges has none of the deleted rows, even if it is this node that is new.
            var lacksPurges = copy.Purges is { } purges && PurgeState.LacksPurged(group.Positions, purges.PurgedTo);

            // After a rollback, the source may have copied from another rolled-back node, whose vector passes over lost deletes.
            var hasNewIncarnation = PeerMarks.HasNewIncarnation(group.Positions, source, copy.SourceIncarnation);

            return new(group, source, isStale || (lacksPurges && (!isEstablished || hasNewIncarnation))) { IsOnlySuspected = !isStale };
        }

        // An earlier release names only the origins for which it can vouch, so the others do not count as behind.
        var vector = compared!.Vector ?? group.Positions.Through.SetItems(compared.Taken ?? []);
        return new(group, source, PurgeState.IsRolledBack(group.Positions, source, vector));
    }

    /// <summary>The part of a handed-over row that this node may store. Null: none.</summary>
    public static Row? WithoutPurged(CommitGroup group, NodeName source, PendingRow row, Row given)
    {
        var table = row.Table;
        if (row.Current is { Alive: true } || !IsAttached(table.Definition, source) || HasLostRows(group)) return given;
        var purged = new PurgedRows(group, source, isSourceStale: false);
        var changes = RowChanges.Of(table.Name, row.Key, given).ToList();
        var removed = changes.RemoveAll(copied => purged.WouldResurrect(row, copied));
        return removed == 0 ? given : EdgeResolution.Merged(table, null, changes);
    }

    /// <summary>Decides on one copied change. Quarantines one that may never have been here.</summary>
    /// <param name="changes">That change, and all that follow it in its chunk.</param>
    public bool LeavesOut(PendingRow row, ReadOnlySpan<CopiedChange> changes)
    {
        if (!WouldResurrect(row, changes[0])) return false;
        if (changes[0].Change.Kind == ChangeKind.Delete) return true;
        if (_judged.Row != row) _judged = (row, WithheldRows.CauseOfAbsence(group, row, RowHealing.OfOneRow(changes)));
        if (_judged.Cause == AbsenceCause.Withheld && IsOnlySuspected) return false;

        // A stale source may have added an edge's later patch to deleted values. It may also have any number of deleted rows without such a patch.
        var isDoubtful = _judged.Cause == AbsenceCause.Withheld || (_judged.Cause == AbsenceCause.Unknown && IsOnlySuspected);
        if (isDoubtful) QuarantineResolution.SetDoubtedAside(group, changes[0], source, WithheldRows.Reason);
        return true;
    }

    public bool WouldResurrect(PendingRow row, in CopiedChange copied)
    {
        // A patch after the purge has made a row without a base, under which the deleted values would show again.
        // An older tombstone proves nothing either, because a stale peer may just have brought it back.
        if (row.Current is { Alive: true } || row.Current?.Base >= copied.Stamp) return false;

        // An old tombstone would hide from the stale peer's next copy that a later row of this key was deleted too.
        if (copied.Change.Kind == ChangeKind.Delete && (!isSourceStale || HasChangeBefore(row.Current, copied.Stamp))) return false;
        var (table, stamp, positions) = (row.Table.Definition, copied.Stamp, group.Positions);
        if (!(isSourceStale || table.IsAgreed || IsAttached(table, source)) || !IsSettled(row.Table, stamp)) return false;

        if (stamp.Version <= positions.LostUpTo) return false;

        // Of the declarations, only those of stages are ever deleted.
        var subject = SchemaRow.SubjectOf(table.Name, row.Key);
        if (row.Table.IsSchema && !HiddenTables.IsStage(subject.Value)) return false;

        var isComplete = row.Table.Rules.SettlesAllRows(table) && !table.WasDroppedAlone && positions.Since is null;
        return isComplete && RepeatedChanges.IsCovered(positions, stamp, subject) && !RepeatedChanges.IsSetAside(group, stamp);
    }

    /// <summary>The replicas of a fully sharded row may have purged its tombstone before this node has purged anything that recent.</summary>
    private bool IsSettled(TableState table, Stamp stamp) =>
        stamp.Version <= group.Positions.Settled.GetValueOrDefault(stamp.Origin).Through || table.Rules.IsSettledElsewhere(group, table, stamp);

    /// <summary>A replica that has lost rows cannot tell them from deleted ones.</summary>
    private static bool HasLostRows(CommitGroup group) => new ReplicaState(group.Positions).LacksAsSource > MissingCause.Restore;

    /// <summary>
    /// An attached node gets no deletes, so the rows in its backup may be outdated. The first replica that received a change of it is responsible for that
    /// change, so ignoring a settled one loses nothing (rule 47).
    /// </summary>
    private static bool IsAttached(TableDefinition table, NodeName node) => table.Routing?.IsAttached(node) == true;

    private static bool HasChangeBefore(Row? row, Stamp stamp) => row is not null && row.Stamps.Any(each => each != default && each < stamp);
}
