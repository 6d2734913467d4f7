using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;

namespace Harper.Core.Positions;

/// <summary>
/// Positions of a database that is older than it was or lacks data, because it was restored from a backup, or mended after its files were damaged. Until it has
/// copied from a peer, it may hold rows that were deleted on all other nodes since, so long ago that no node keeps their tombstones.
/// </summary>
public static class SetBack
{
    /// <summary>For a database restored from a copy of its files: its positions are right as of the time of that copy.</summary>
    public static ReplicationPositions Restored(ReplicationPositions positions) => positions with { SetBackAt = positions.Head, PeerIncarnations = Void(positions) };

    /// <summary>For a damaged database: any data may be missing. So it claims only what this node wrote itself, and serves its log to no peer.</summary>
    public static ReplicationPositions AfterDamage(ReplicationPositions positions, NodeName self, Guid incarnation)
    {
        var own = Math.Max(positions.Through.GetValueOrDefault(self), positions.Floor.GetValueOrDefault(self));
        var floor = positions.Through.Aggregate(positions.Floor, (floors, origin) => floors.SetItem(origin.Key, Math.Max(origin.Value, floors.GetValueOrDefault(origin.Key))));
        var seen = positions.Through.Where(origin => origin.Key != self)
            .Aggregate(positions.Seen, (all, origin) => all.SetItem(origin.Key, Math.Max(origin.Value, all.GetValueOrDefault(origin.Key))));
        return new ReplicationPositions
        {
            Incarnation = incarnation,
            Head = positions.Head,
            HasHistory = positions.HasHistory,
            Since = positions.Since,
            Missing = positions.Missing is { } missing ? missing with { Merged = [], LacksOnlyCommits = false } : null,
            LostUpTo = positions.LostUpTo,
            AcceptedLossUpTo = positions.AcceptedLossUpTo,
            AcceptedDamageUpTo = positions.AcceptedDamageUpTo,
            HeldBack = positions.HeldBack,
            DeferredCopies = positions.DeferredCopies,
            Through = own > 0 ? ImmutableDictionary<NodeName, double>.Empty.Add(self, own) : ImmutableDictionary<NodeName, double>.Empty,
            Floor = own > 0 ? floor.SetItem(self, own) : floor,
            Seen = seen,
            Run = positions.Run,
            EarlierRuns = positions.EarlierRuns,
            SeenRuns = positions.SeenRuns,
            SetBackAt = positions.Head,
            PeerIncarnations = Void(positions),
        };
    }

    /// <summary>
    /// Keeps a repaired edge's filters, and its record of what it has sent under them. The repair restores rows from the log that a hub had removed. After
    /// a seemingly new filter, the edge would take its writes to them for unsent ones, and bring deleted rows back to the hub (rule 50).
    /// </summary>
    /// <param name="before">The positions before the repair.</param>
    internal static ReplicationPositions WithEdgeFilters(ReplicationPositions repaired, ReplicationPositions before, NodeName self)
    {
        foreach (var (hub, filter) in before.RowFilters.Where(peer => peer.Value.Edge == self))
        {
            repaired = repaired with
            {
                RowFilters = repaired.RowFilters.SetItem(hub, filter),
                Given = before.Given.TryGetValue(hub, out var given) ? repaired.Given.SetItem(hub, given) : repaired.Given,
                GivenWhole = before.GivenWhole,

                // Only these ranges show which writes an earlier rollback has put below lost ones.
                RestartGaps = before.RestartGaps.Unconfirmed(before.Confirmed.Values.DefaultIfEmpty().Max()),

                // Each hub must still send the filtered tables again.
                Taken = repaired.Taken.SetItem(hub, TableFilter.AllBut(filter.Tables)),
            };
        }

        return repaired;
    }

    /// <summary>
    /// Makes the incarnations of all known peers void. Peers may have written more since, so this node copies from one of them before it serves this database.
    /// </summary>
    private static ImmutableDictionary<NodeName, Guid> Void(ReplicationPositions positions) =>
        positions.PeerIncarnations.SetItems(positions.PeerIncarnations.Keys.Select(peer => KeyValuePair.Create(peer, Incarnations.Void)));

    /// <summary>
    /// Whether a copy from this peer brings back what is missing. A peer that was empty when it first connected has only what it got from this node.
    /// </summary>
    /// <param name="head">The clock of the peer's database; 0 when that database is empty.</param>
    public static bool IsHealedBy(ReplicationPositions positions, NodeName peer, Guid incarnation, double head) =>
        positions.SetBackAt is not null && head > 0 && (!positions.PeerIncarnations.TryGetValue(peer, out var known) || known != incarnation);

    /// <summary>A copy from one of ours has ended. From the other peers this node now takes what follows that copy.</summary>
    public static ReplicationPositions Healed(ReplicationPositions positions) => positions.SetBackAt is null ? positions : positions with
    {
        SetBackAt = null, PeerIncarnations = positions.PeerIncarnations.RemoveRange(positions.PeerIncarnations.Where(peer => peer.Value == Incarnations.Void).Select(peer => peer.Key)),
    };

    /// <summary>
    /// The copy that has healed a database stands for the other peers as its source knew them. If one of them was rolled back since, its new incarnation
    /// must lead to a copy, and not to a stream from its log (rule 17).
    /// </summary>
    /// <param name="before">The positions before the copy ended.</param>
    internal static ReplicationPositions WithIncarnationsOfSource(ReplicationPositions positions, ReplicationPositions before, CopyCursor copy)
    {
        if (before.SetBackAt is null || copy.Purges is not { } purges) return positions;
        var forgotten = purges.Incarnations.Where(peer => PeerMarks.HasLostOf(before, peer.Key) && !positions.PeerIncarnations.ContainsKey(peer.Key));
        return positions with { PeerIncarnations = positions.PeerIncarnations.SetItems(forgotten) };
    }

    /// <summary>
    /// Records that lost writes below newer ones came from a stale source. It may have lacked the deletes among them, which a later copy must apply.
    /// </summary>
    internal static ReplicationPositions AfterStaleSource(
        ReplicationPositions positions, ReplicationPositions before, CopyCursor copy, NodeName self, double head)
    {
        if (copy.Purges is not { IsStale: true } || !PeerMarks.HasLostOf(before, copy.Source) || positions.CopiedAt.ContainsKey(self)) return positions;
        return positions.Floor.ContainsKey(self) ? positions with { CopiedAt = positions.CopiedAt.Add(self, head) } : positions;
    }

    /// <summary>Records where a copy has ended a restore or repair, if the new incarnation makes all peers copy from this node.</summary>
    /// <param name="before">The positions before the copy ended.</param>
    internal static ReplicationPositions WithEndOfRecovery(ReplicationPositions positions, ReplicationPositions before, double head)
    {
        var hasRecovered = before.SetBackAt is not null && positions.SetBackAt is null && positions.Incarnation != before.Incarnation;
        return hasRecovered ? positions with { RecoveredAt = head } : positions;
    }

    /// <summary>After the copy that has healed a database, requires one from each peer that has lost writes which that copy lacked (rule 16).</summary>
    internal static ReplicationPositions AwaitingOwnWrites(ReplicationPositions positions, CopyCursor copy, NodeName self)
    {
        if (positions.SetBackAt is not null || positions.OwnWritesAt.IsEmpty) return positions;
        var (lostTo, recoveredTo) = (positions.Floor.GetValueOrDefault(self), FullyRecoveredTo(copy, self));

        // The copy of a Harper node does not say which writes it has returned.
        var hasVector = copy.SourceIncarnation != Incarnations.OfOriginal;
        var awaited = positions.OwnWritesAt
            .Where(peer => Math.Min(peer.Value, lostTo) > recoveredTo && !positions.PeerIncarnations.ContainsKey(peer.Key))
            .Where(peer => peer.Key != copy.Source || hasVector)
            .Select(peer => peer.Key);
        return RequiringCopies(positions, awaited) with { OwnWritesAt = [] };
    }

    /// <summary>
    /// Makes a rolled-back hub that has copied from an edge copy from one of its other peers too (rule 22). The edge's copy has moved the vector past purged
    /// deletes, but vouches for no third origin. The older changes of those origins would stay, or come from a log with no tombstone to stop them.
    /// </summary>
    /// <param name="before">The positions before the copy ended.</param>
    internal static ReplicationPositions AfterCopyFromEdge(ReplicationPositions positions, ReplicationPositions before, CopyCursor copy, NodeName self)
    {
        if (positions.SetBackAt is not null || positions.FilterOfEdge(copy.Source) is null || copy.Purges is not { } purges) return positions;
        var purgedTo = purges.PurgedTo.Values.DefaultIfEmpty().Max();
        var mayBeRolledBack = purges.ShowsRollbackOf(before, copy.Source) || purges.MayHaveHiddenRollbackOf(before, copy.Source, copy.SourceIncarnation);
        if (purgedTo <= 0 || !mayBeRolledBack) return positions;

        var sources = SourcesOf(positions).Where(peer => positions.FilterOfEdge(peer) is null).ToList();
        if (sources is []) return positions;

        // The copy from that peer ends all claims, although it may lack what the other edges have claimed.
        var claimants = SourcesOf(positions).Except(sources).Where(edge => PeerMarks.HasLostOf(positions, edge));
        var marks = positions.PeerIncarnations.SetItems(claimants.Select(edge => KeyValuePair.Create(edge, Incarnations.Unchecked)));

        // The claims of the other peers are compared with that copy when it ends. An earlier copy may have cleared their versions.
        var lostTo = positions.Floor.GetValueOrDefault(self);
        var claims = sources.Where(peer => PeerMarks.HasLostOf(positions, peer))
            .ToImmutableDictionary(peer => peer, peer => before.OwnWritesAt.GetValueOrDefault(peer, lostTo));
        return RequiringCopies(positions with { PeerIncarnations = marks }, sources) with { SetBackAt = purgedTo, OwnWritesAt = claims };
    }

    /// <summary>
    /// Marks the peers that may have lost writes which this copy has not returned (rule 16). Those versions count as present from now on, so the
    /// claims of these peers would go unnoticed. Each edge has other rows, and a peer may have claimed writes that it knew only from an interrupted copy.
    /// </summary>
    /// <param name="before">The positions before the copy ended.</param>
    internal static ReplicationPositions AfterPartialRecovery(ReplicationPositions positions, ReplicationPositions before, CopyCursor copy, NodeName self)
    {
        if (PeerMarks.RecoversOwn(positions, self) || positions.SetBackAt is not null || copy.SourceIncarnation == Incarnations.OfOriginal) return positions;

        // A first source is expected to have all that was lost, and a later one what it has claimed.
        var isFirst = PeerMarks.RecoversOwn(before, self) || before is { SetBackAt: not null, Missing.Cause: MissingCause.Repair };
        var (lostTo, recoveredTo) = (before.Floor.GetValueOrDefault(self), copy.Vector.GetValueOrDefault(self));
        var isShort = recoveredTo < (isFirst ? lostTo : Math.Min(lostTo, before.OwnWritesAt.GetValueOrDefault(copy.Source)));
        var asksEdges = isShort || (PeerMarks.RecoversOwn(before, self) && positions.FilterOfEdge(copy.Source) is not null);

        // A write after a restore is newer than the lost ones, so it hides them in the claim of a peer that receives it first.
        var hidesClaims = before is { SetBackAt: { } restoredAt, Missing.Cause: MissingCause.Restore }
            && before.Through.GetValueOrDefault(self) > restoredAt;
        if (!asksEdges && !hidesClaims) return positions;

        // If another claimant is still to be copied, only edges can have more than it. After a repair, no later claim would show that it had less.
        var marksAll = isShort && (!PeerMarks.MissesOwn(positions, self) || before.Missing?.Cause == MissingCause.Repair);
        var marked = SourcesOf(before)
            .Where(peer => peer != copy.Source)
            .Where(peer => (asksEdges && positions.FilterOfEdge(peer) is not null)
                || (hidesClaims && !before.OwnWritesAt.ContainsKey(peer))
                || (marksAll && before.OwnWritesAt.GetValueOrDefault(peer, lostTo) > recoveredTo));
        return MarkUnchecked(positions, marked);
    }

    /// <summary>
    /// Lost writes must not count as purged when they return. The purges from before the loss stay, because they keep a stale peer's deleted rows out.
    /// </summary>
    /// <param name="lost">The version of a lost write.</param>
    internal static ReplicationPositions WithPurgesBefore(ReplicationPositions positions, NodeName self, double lost)
    {
        var through = positions.Through.GetValueOrDefault(self);
        var intactTo = lost > through ? through : positions.RestartGaps.GapWith(lost)?.After ?? 0;
        var purgedTo = Math.Min(intactTo, positions.Settled.GetValueOrDefault(self).Through);
        return positions with { Settled = purgedTo > 0 ? positions.Settled.SetItem(self, new(purgedTo, 0, 0)) : positions.Settled.Remove(self) };
    }

    /// <summary>
    /// Requires a copy from every peer, once lost writes are found below newer ones (rule 16). The newer ones take the vectors of all peers past the
    /// lost ones, so no vector shows any more who has those.
    /// </summary>
    internal static ReplicationPositions AfterHiddenLoss(ReplicationPositions positions) => MarkUnchecked(positions, SourcesOf(positions));

    /// <summary>
    /// Requires a copy from each edge of a hub whose recovery ends without a copy, by a local write or a timeout (rule 16). Their claims would go unnoticed
    /// afterwards, and the first copy would no longer count as the first.
    /// </summary>
    internal static ReplicationPositions BeforeEarlyEndOfRecovery(ReplicationPositions positions, NodeName self) =>
        positions.RowFilters.IsEmpty || !PeerMarks.RecoversOwn(positions, self) ? positions : MarkEdgesUnchecked(positions);

    /// <summary>
    /// After a restart, marks an interrupted copy whose earlier rows cannot have all lost writes. The peer that has claimed them may resume that copy, and
    /// its claim is no news then.
    /// </summary>
    internal static ReplicationPositions AfterRestart(ReplicationPositions positions, NodeName self)
    {
        if (positions.Copy is not { IsPartial: false } copy || !PeerMarks.MissesOwn(positions, self)) return positions;
        var isBehind = copy.Vector.GetValueOrDefault(self) < positions.Floor.GetValueOrDefault(self);
        return isBehind ? positions with { Copy = copy with { IsBehindClaim = true } } : positions;
    }

    private static ReplicationPositions MarkEdgesUnchecked(ReplicationPositions positions) =>
        MarkUnchecked(positions, SourcesOf(positions).Where(peer => positions.FilterOfEdge(peer) is not null));

    /// <summary>A source that got this node's writes through a filter has only some of them, whatever its vector says.</summary>
    private static double FullyRecoveredTo(CopyCursor copy, NodeName self) => copy.Covers.ContainsKey(self) ? 0 : copy.Vector.GetValueOrDefault(self);

    internal static ReplicationPositions MarkUnchecked(ReplicationPositions positions, IEnumerable<NodeName> peers)
    {
        var marked = peers.Where(peer => !PeerMarks.HasLostOf(positions, peer)).Select(peer => KeyValuePair.Create(peer, Incarnations.Unchecked));
        return positions with { PeerIncarnations = positions.PeerIncarnations.SetItems(marked) };
    }

    /// <summary>The peers from which this node receives changes, except for Harper nodes.</summary>
    private static IEnumerable<NodeName> SourcesOf(ReplicationPositions positions) => positions.PeerIncarnations.Keys
        .Where(peer => !positions.Cursors.ContainsKey(peer) && positions.Taken.GetValueOrDefault(peer) is not { IsNone: true });

    private static ReplicationPositions RequiringCopies(ReplicationPositions positions, IEnumerable<NodeName> peers) =>
        positions with { PeerIncarnations = positions.PeerIncarnations.SetItems(peers.Select(peer => KeyValuePair.Create(peer, Incarnations.Void))) };

    /// <summary>For each origin, the version up to which a row that a copy lacks was deleted. Empty: the copy deletes nothing (rule 22).</summary>
    internal static ImmutableDictionary<NodeName, double> SweptBy(ReplicationPositions positions, CopyCursor copy)
    {
        // A copy of an original has no vector, and one of new rows or new tables tells nothing about older rows.
        if (copy.SourceIncarnation == Incarnations.OfOriginal || copy.Since is not null || copy.IsPartial || !copy.ShowsDeletes) return [];
        var restoredAt = positions.SetBackAt ?? positions.SeededAt ?? 0;
        var missed = copy.Purges?.MissedBy(positions, copy.Source, copy.SourceIncarnation).ToImmutableDictionary() ?? [];
        var swept = ImmutableDictionary<NodeName, double>.Empty;
        foreach (var (origin, version) in copy.Vector)
        {
            var upTo = Math.Min(version, Math.Max(restoredAt, missed.GetValueOrDefault(origin)));
            // The vector of a stale source includes its own lost writes.
            if (origin == copy.Source && copy.Purges is { IsStale: true } stale) upTo = Math.Min(upTo, stale.PurgedTo.GetValueOrDefault(origin));

            // The source's vector may have skipped writes that their origin has lost. A row that is newer than all purges was not deleted.
            if (!Agreement.AgreedOrigin.Is(origin) && copy.Purges is { } purges) upTo = Math.Min(upTo, purges.LatestPossiblePurge);
            if (upTo > 0) swept = swept.Add(origin, upTo);
        }

        return swept;
    }

    /// <summary>The origins whose deleted rows may have stayed here, because the source is stale. Inheriting its purges would hide that (rule 22).</summary>
    internal static IEnumerable<NodeName> LeftUnswept(ReplicationPositions positions, CopyCursor copy)
    {
        if (copy.Purges is not { IsStale: true } purges) return [];
        var swept = SweptBy(positions, copy);
        return positions.Through.Keys.Where(origin =>
            swept.GetValueOrDefault(origin) < Math.Min(positions.Through[origin], purges.PurgedTo.GetValueOrDefault(origin)));
    }

    /// <summary>
    /// Whether a peer with this vector has received every change that made the row. If that peer has neither the row nor a tombstone, the row was deleted, and
    /// every member has confirmed the deletion.
    /// </summary>
    public static bool IsKnown(Row row, ImmutableDictionary<NodeName, double> vector, double setBackAt)
    {
        foreach (var patched in row.Patched)
            if (!IsKnown(patched.Stamp, vector, setBackAt))
                return false;
        foreach (var add in row.Adds)
            if (!IsKnown(add.Stamp, vector, setBackAt))
                return false;
        return row.Base == default || IsKnown(row.Base, vector, setBackAt);
    }

    private static bool IsKnown(Stamp stamp, ImmutableDictionary<NodeName, double> vector, double setBackAt) =>
        stamp.Version <= setBackAt && vector.GetValueOrDefault(stamp.Origin) >= stamp.Version;
}
