using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// Replaces positions that cannot be read when a database is opened (rules 12 to 14, 17). A replacement never claims more than the rest of the store proves. So
/// doubtful data is fetched again, and peers are told nothing that may be wrong.
/// </summary>
internal static class PositionMending
{
    public static void Mend(DatabaseState state, IReadOnlyList<(MetaKind Kind, int Origin)> unreadable)
    {
        if (unreadable.Count == 0) return;
        var before = state.Positions;
        var positions = before;
        if (Lost(MetaKind.Head)) positions = positions with { Head = Newest(state, positions) };
        if (Lost(MetaKind.MissingRows)) positions = ReplicaTransitions.Mark(positions, MissingCause.Repair);
        if (Lost(MetaKind.MayHaveLostRows)) positions = positions with { LostUpTo = positions.Head };
        if (Lost(MetaKind.TrimmedTo)) positions = positions with { TrimmedTo = positions.Head };
        if (Lost(MetaKind.DecodingFloor)) positions = positions with { DecodingFloor = new(positions.Head, positions.Head) };
        if (Lost(MetaKind.HasHistory)) positions = positions with { HasHistory = !positions.Through.IsEmpty };
        foreach (var (kind, id) in unreadable)
        {
            positions = kind switch
            {
                // The position of another origin stays empty, so that all its changes are asked for again. No peer is the first source of this node's own
                // changes, so their position is read from the log.
                MetaKind.Through when state.Origins.Name(id) == state.Self => OwnThrough(state, positions),

                // No peer ever states an empty incarnation, so this peer's database is copied.
                MetaKind.PeerIncarnation => positions with { PeerIncarnations = positions.PeerIncarnations.SetItem(state.Origins.Name(id), Incarnations.Void) },

                // It is no longer known which tables a filter kept out. An empty filter makes all tables look new (rule 20).
                MetaKind.Taken => positions with { Taken = positions.Taken.SetItem(state.Origins.Name(id), TableFilter.None) },
                MetaKind.Covers => positions with { Covers = positions.Covers.SetItem(state.Origins.Name(id), TableFilter.None) },
                MetaKind.Given or MetaKind.LeftOut => positions with { Given = positions.Given.SetItem(state.Origins.Name(id), TableFilter.None) },
                MetaKind.CopiedAt => positions with { CopiedAt = positions.CopiedAt.SetItem(state.Origins.Name(id), positions.Head) },
                MetaKind.Hub => Edges.HubFollowing.SetNeedsCopy(positions, state.Origins.Name(id), true),
                MetaKind.CopiedCommits => positions.RowFilters.Keys.Aggregate(positions, (each, hub) => Edges.HubFollowing.SetNeedsCopy(each, hub, true)),
                MetaKind.RowsOwed => positions with { RowsOwed = positions.RowsOwed.SetItem(state.Origins.Name(id), double.PositiveInfinity) },
                _ => positions,
            };
        }

        // The log may be incomplete up to the version to which everything is here, so no peer is served from before that.
        foreach (var (kind, id) in unreadable)
            if (kind == MetaKind.Floor)
                positions = positions with { Floor = positions.Floor.SetItem(state.Origins.Name(id), positions.Through.GetValueOrDefault(state.Origins.Name(id))) };

        // The place that the copy had reached is lost, so the copy begins again and merges its rows.
        if (Lost(MetaKind.Copy) && positions.HasHistory)
            positions = positions with { Copy = new CopyCursor(state.Self, Guid.Empty, before.Through.Clear(), 0, null, default, 0, 0, Merging: true) };

        using var batch = state.Store.CreateBatch();
        foreach (var (kind, id) in unreadable)
        {
            var key = new ByteBuilder(16);
            MetaKeys.Write(key, kind, id);
            batch.Delete(Family.Meta, key.Written);
        }

        PositionsStore.Write(batch, before, positions, state.Origins);
        state.Store.Write(batch, sync: true);
        state.Positions = positions;

        bool Lost(MetaKind kind) => unreadable.Any(entry => entry.Kind == kind);
    }

    /// <summary>Returns the newest time that this database holds, since its clock must not be behind any of its data (rule 8).</summary>
    private static double Newest(DatabaseState state, ReplicationPositions positions)
    {
        var newest = positions.Through.Values.Concat(positions.Copy?.Vector.Values ?? []).DefaultIfEmpty().Max();
        using var cursor = state.Store.Cursor(Family.Log);
        cursor.SeekToLast();
        return cursor.Valid ? Math.Max(newest, StoreKeys.PositionOf(cursor.Key)) : newest;
    }

    /// <summary>
    /// Sets this node's own version to its last change in the log. If the log has none, the floor holds, because trimmed changes are below it.
    /// </summary>
    private static ReplicationPositions OwnThrough(DatabaseState state, ReplicationPositions positions)
    {
        var through = positions.Floor.GetValueOrDefault(state.Self);
        using var cursor = state.Store.Cursor(Family.Log);
        for (cursor.SeekToLast(); cursor.Valid; cursor.Previous())
        {
            if (!StoreKeys.IsFirstPart(cursor.Key)) continue;
            var stamp = LogEntryCodec.ReadStamp(LogEntries.Beginning(cursor.Value, out _), state.Origins);
            if (stamp.Origin != state.Self) continue;
            through = Math.Max(through, stamp.Version);
            break;
        }

        return through > 0 ? positions with { Through = positions.Through.SetItem(state.Self, through) } : positions;
    }
}
