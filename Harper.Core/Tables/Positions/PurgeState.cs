using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;

namespace Harper.Core.Positions;

/// <summary>What the source of a full copy reports, so that the receiver can tell which absent rows were deleted (rule 22).</summary>
/// <param name="PurgedTo">For each origin, the version up to which the source may have purged tombstones.</param>
/// <param name="Complete">The tables from which only replicated deletes have removed rows.</param>
/// <param name="Stages">Names the staging tables that still exist, or allows all if there are too many.</param>
internal sealed record PurgeState(ImmutableDictionary<NodeName, double> PurgedTo, TableFilter Complete, TableFilter Stages)
{
    /// <summary>The receiver had acknowledged the purged deletes. If it lacks them now, it was rolled back.</summary>
    public bool IsAcknowledged { get; init; }

    /// <summary>The source was restored or rolled back, and may still have rows that the cluster has deleted.</summary>
    public bool IsStale { get; init; }

    /// <summary>When the source re-created each table that other nodes may not have dropped. It lacks older rows that nobody has deleted.</summary>
    public ImmutableDictionary<TableName, double> RecreatedAt { get; init; } = [];

    /// <summary>The incarnations of the source's other peers, except for its edges. The source's vector is valid for those.</summary>
    public ImmutableDictionary<NodeName, Guid> Incarnations { get; init; } = [];

    /// <inheritdoc cref="ReplicationPositions.DamagedUpTo"/>
    public double LostUpTo { get; init; }

    /// <inheritdoc cref="ReplicationPositions.AcceptedLossUpTo"/>
    public double AcceptedLossUpTo { get; init; }

    /// <summary><see cref="ReplicationPositions.UnreportedPurgesUpTo"/>, or the last drop of a table, which leaves no tombstones either.</summary>
    public double UnreportedUpTo { get; init; }

    /// <summary>The source has the tombstone of every newer row that was deleted.</summary>
    public double LatestPossiblePurge => PurgedTo.Values.Append(UnreportedUpTo).Max();

    public double AnyLossUpTo => Math.Max(LostUpTo, AcceptedLossUpTo);

    public static PurgeState Of(ReplicationPositions positions, DatabaseCatalog catalog, NodeName self, NodeName peer)
    {
        var partial = catalog.Tables.Values.Where(table => table.IsThinned || table.WasDroppedAlone).Select(table => table.Name);
        var complete = positions.Since is null ? TableFilter.AllBut(partial).Bounded : TableFilter.None;
        var recreated = catalog.Tables.Values.Where(table => table is { Began: > 0, WasDropReplicated: false, Replicate: not false })
            .Where(table => table.Declaration is null && table.Allows(TableFeature.LocalDrop));
        var stages = catalog.Hidden.Count > TableFilter.MaxNames ? TableFilter.All : TableFilter.Only(catalog.Hidden.Keys);
        return new(positions.Settled.ToImmutableDictionary(origin => origin.Key, origin => origin.Value.Through), complete, stages)
        {
            RecreatedAt = recreated.ToImmutableDictionary(table => table.Name, table => table.Began),
            Incarnations = positions.PeerIncarnations.Where(known => known.Key != peer && IsCurrent(positions, known)).ToImmutableDictionary(),
            LostUpTo = positions.DamagedUpTo,
            AcceptedLossUpTo = positions.AcceptedLossUpTo,
            UnreportedUpTo = catalog.Tables.Values.Select(table => table.Began).Append(positions.UnreportedPurgesUpTo).Max(),
            IsAcknowledged = HasAcknowledged(positions, peer),
            IsStale = positions.SetBackAt is not null || PeerMarks.MissesOwn(positions, self),
        };
    }

    /// <summary>
    /// Takes over the purges of a full copy's source. The copy has brought none of those tombstones, so this node must now be able to tell a
    /// rolled-back peer that their rows were deleted.
    /// </summary>
    public static ReplicationPositions Inherit(ReplicationPositions positions, CopyCursor copy)
    {
        var unreported = copy.Purges?.UnreportedUpTo ?? copy.StartPosition;
        if (unreported > positions.UnreportedPurgesUpTo) positions = positions with { UnreportedPurgesUpTo = unreported };
        if (copy is not { Purges: { } purges, Since: null, ShowsDeletes: true } || positions.FilterOfEdge(copy.Source) is not null) return positions;

        // On an edge, SettledTo also says that all hubs have its writes, which one hub's purge does not show.
        var isFromHub = positions.RowFilters.ContainsKey(copy.Source);
        foreach (var (origin, purgedTo) in purges.PurgedTo)
        {
            var (known, upTo) = (positions.Settled.GetValueOrDefault(origin), Math.Min(purgedTo, copy.Vector.GetValueOrDefault(origin)));
            if (upTo <= known.Through || positions.Cursors.ContainsKey(origin)) continue;
            var settled = positions.Settled.SetItem(origin, known with { Through = upTo });
            positions = positions with { Settled = settled, SettledTo = isFromHub ? positions.SettledTo : Math.Max(positions.SettledTo, upTo) };
        }

        return positions;
    }

    /// <summary>
    /// Records that an earlier copy has brought rows from before the purges of the next one. That copy has left no vector for them, because it was
    /// abandoned or its source was repaired. The source may have been rolled back, so the next copy must remove the rows that were deleted.
    /// </summary>
    public static ReplicationPositions AfterIncompleteCopy(ReplicationPositions positions, CopyCursor next, double head)
    {
        var isAbandoned = positions.Copy is { Table: not null } earlier && earlier.SourceIncarnation != next.SourceIncarnation;
        var followsRepaired = positions.Missing is { Cause: MissingCause.Repair, Merged.IsEmpty: false } && next.ShowsDeletes;
        if (!isAbandoned && !followsRepaired) return positions;
        if (next is not { IsPartial: false, Purges: { IsAcknowledged: false } purges }) return positions;
        foreach (var (origin, purgedTo) in purges.PurgedTo)
        {
            var copiedTo = Math.Min(positions.Seen.GetValueOrDefault(origin), purgedTo);
            if (copiedTo <= Math.Max(positions.Through.GetValueOrDefault(origin), positions.Floor.GetValueOrDefault(origin))) continue;
            positions = positions with { Floor = positions.Floor.SetItem(origin, copiedTo), CopiedAt = positions.CopiedAt.SetItem(origin, head) };
        }

        return positions;
    }

    /// <summary>Whether a peer has acknowledged all deletes whose tombstones are purged here.</summary>
    public static bool HasAcknowledged(ReplicationPositions positions, NodeName peer)
    {
        var confirmed = positions.Confirmed.GetValueOrDefault(peer);
        return confirmed >= positions.SettledTo && positions.Settled.Values.All(origin => confirmed >= origin.Through);
    }

    /// <summary>Whether a peer's vector lacks deletes that the peer had acknowledged, and whose tombstones are purged here.</summary>
    public static bool IsRolledBack(ReplicationPositions positions, NodeName peer, ImmutableDictionary<NodeName, double> vector) =>
        HasAcknowledged(positions, peer) && LacksPurged(positions, vector);

    /// <summary>Whether a vector may lack deletes whose tombstones are purged here.</summary>
    public static bool LacksPurged(ReplicationPositions positions, ImmutableDictionary<NodeName, double> vector) =>
        positions.Settled.Any(origin => IsBehind(positions, vector, origin.Key, origin.Value.Through));

    /// <summary>For each origin, the version up to which the receiver's rows may have missed a purged delete.</summary>
    public IEnumerable<KeyValuePair<NodeName, double>> MissedBy(ReplicationPositions receiver, NodeName source, Guid incarnation)
    {
        if (ShowsMissedDeletes(receiver, source, incarnation) || ShowsRollbackOf(receiver, source)) return PurgedTo;

        // A new voter has acknowledged nothing, but may have rows from old Raft entries.
        return AheadOf(receiver).Where(origin => AgreedOrigin.Is(origin.Key) && receiver.Through.ContainsKey(origin.Key));
    }

    /// <summary>Whether the receiver may have lost deletes that it had, and whose tombstones the source has purged.</summary>
    public bool ShowsRollbackOf(ReplicationPositions receiver, NodeName source)
    {
        var behind = AheadOf(receiver);

        // A source that has inherited its purges has no acknowledgements. A receiver with older changes of such an origin was a member then.
        var wasMember = IsAcknowledged || receiver.Through.Keys.Any(origin => !AgreedOrigin.Is(origin) && PurgedTo.GetValueOrDefault(origin) > 0);

        // A write after the rollback hides the gap in the receiver's own versions.
        var isBehind = IsAcknowledged ? behind.Any() : behind.Any(origin => receiver.Through.ContainsKey(origin.Key));
        return wasMember && (isBehind || PeerMarks.HasLostOf(receiver, source));
    }

    /// <summary>Whether the source's copy from before its recovery may have hidden a rollback, by taking the receiver's vector past purged deletes.</summary>
    public bool MayHaveHiddenRollbackOf(ReplicationPositions receiver, NodeName source, Guid incarnation) =>
        !IsStale && PeerMarks.HasNewIncarnation(receiver, source, incarnation) && HasUncheckedCopy(receiver, source);

    /// <summary>The version from which on the source lacks only deleted rows of a table.</summary>
    public double CompleteFrom(TableName table) => Math.Max(RecreatedAt.GetValueOrDefault(table), LostUpTo > 0 ? Math.BitIncrement(LostUpTo) : 0);

    public bool HasStage(TableName stage) => Stages.ByDefault || Stages.Tables.Contains(stage);

    private IEnumerable<KeyValuePair<NodeName, double>> AheadOf(ReplicationPositions receiver) =>
        PurgedTo.Where(origin => IsBehind(receiver, receiver.Through, origin.Key, origin.Value));

    /// <summary>
    /// A copy from a node that had lost its own writes has raised the receiver's vector past the deletes among them. Either that node has recovered
    /// since, or the receiver is a new member, which takes over this source's purges and must therefore apply them now.
    /// The receiver may have purged past the lost deletes before that node recovered, so its own purges prove nothing in the first case.
    /// </summary>
    private bool ShowsMissedDeletes(ReplicationPositions receiver, NodeName source, Guid incarnation)
    {
        if (IsStale) return false;
        var hasRecovered = PeerMarks.HasNewIncarnation(receiver, source, incarnation);

        // A recovered source has forgotten the acknowledgements, but a receiver that knew its former incarnation was a member.
        if (hasRecovered && (CopiedAndPurgedTo(receiver, source) > 0 || AheadOf(receiver).Any())) return true;
        return (hasRecovered || !IsAcknowledged) && PurgedTo.Keys.Any(origin => HasUncheckedCopy(receiver, origin));
    }

    /// <summary>Whether a copy has taken the receiver's vector past this source's purges, and the receiver has not purged that far itself.</summary>
    private bool HasUncheckedCopy(ReplicationPositions receiver, NodeName origin) =>
        CopiedAndPurgedTo(receiver, origin) > receiver.Settled.GetValueOrDefault(origin).Through;

    private double CopiedAndPurgedTo(ReplicationPositions receiver, NodeName origin)
    {
        var copiedTo = receiver.CopiedAt.ContainsKey(origin) ? receiver.Floor.GetValueOrDefault(origin) : 0;
        return Math.Min(copiedTo, PurgedTo.GetValueOrDefault(origin));
    }

    private static bool IsCurrent(ReplicationPositions positions, KeyValuePair<NodeName, Guid> peer) =>
        positions.FilterOfEdge(peer.Key) is null && !positions.Cursors.ContainsKey(peer.Key)
        && peer.Value != Positions.Incarnations.Void && peer.Value != Positions.Incarnations.Unchecked;

    /// <summary>The changes of Harper nodes arrive in any order, so a vector may lag behind them.</summary>
    private static bool IsBehind(ReplicationPositions positions, ImmutableDictionary<NodeName, double> vector, NodeName origin, double version) =>
        vector.GetValueOrDefault(origin) < version && !positions.Cursors.ContainsKey(origin);
}
