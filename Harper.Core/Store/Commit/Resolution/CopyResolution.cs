using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Merges the rows of a copy by their own stamps. They are not logged, except for node records, late rows and crossed ones. The cursor of the copy is
/// committed with them (rules 9, 21, 22).
/// </summary>
internal static class CopyResolution
{
    public static CommitResult Resolve(CommitGroup group, CommitRequest.CopyChunk request)
    {
        if (TableRenames.RefuseOutdated(group, request.Cursor) is { } outdated) return outdated;
        if (DeferredTables.RefuseEarly(group, request.Cursor.EdgeVector, request.Changes) is { } early) return early;
        request = KeptProperties.TakeFrom(group, request);
        NoteMissingRows(group, request);
        if (request.IsStart)
        {
            group.Positions = group.Positions with { Rest = CopyRemainders.OnCopyStart(group.Positions, group.State.Self) };
            group.Positions = PurgeState.AfterIncompleteCopy(group.Positions, request.Cursor, group.Head);
            Edges.HubFollowing.OnCopyStart(group, request.Cursor);
        }

        CopySweep.Run(group, request);

        // The copy before this one was cut, and may have had another source.
        if (request is { Changes.IsEmpty: true, Cursor.Rows: 0 } && group.Positions.CopiedUpTo > 0) OriginalCopies.ChangedAny(group);
        var rows = request.Changes.RemoveAll(copied => IsOfFormerLife(group, copied, request.AskedAt));
        if (request.Cursor.SourceLacks == MissingCause.Join) rows = WithoutPartialCommits(rows, request.Cursor, group.Positions);
        if (request.Cursor.EdgeVector is { } edge) rows = rows.RemoveAll(copied => !AgreedGuard.TakesFromEdge(group, edge, copied));
        var summed = request.Cursor.SourceIncarnation == Incarnations.OfOriginal ? [] : CopiedSums.In(group, rows);
        var isOriginal = request.Cursor.SourceIncarnation == Incarnations.OfOriginal;
        var changed = MergeAll(group, rows, request.Cursor.Source, isOriginal, copy: request.Cursor);
        foreach (var (row, united) in summed) group.Replace(row, united);

        // A peer that resumes another's copy does not return the lost writes that it has in the earlier rows.
        var source = request.Cursor.Source;
        var isBehind = request.Cursor.Table is not null && group.Positions.Copy is { } running
            && (running.IsBehindClaim || (running.Source != source && group.Positions.OwnWritesAt.ContainsKey(source)));
        group.Positions = group.Positions with { Copy = request.Cursor with { IsBehindClaim = isBehind } };
        return new CommitResult.Applied(changed > 0);
    }

    /// <summary>
    /// A joining source may have only some rows of a Raft commit, which would make reads wait for the others. A replica that is behind the source must take
    /// them all the same, because they have replaced rows of the commits that the copy brings.
    /// </summary>
    private static ImmutableArray<CopiedChange> WithoutPartialCommits(ImmutableArray<CopiedChange> rows, CopyCursor copy, ReplicationPositions positions)
    {
        var latestCommit = Agreement.AgreedOrigin.LatestIn(copy.Vector);
        if (positions.Missing is not null || latestCommit > Agreement.AgreedOrigin.LatestIn(positions.Through)) return rows;
        return rows.RemoveAll(copied => Agreement.AgreedOrigin.Is(copied.Stamp.Origin) && copied.Stamp.Version > latestCommit);
    }

    /// <summary>The system database is never held back, because a node needs it to find its sources.</summary>
    private static void NoteMissingRows(CommitGroup group, CommitRequest.CopyChunk request)
    {
        if (group.State.Name.IsSystem) return;
        if (request.SourceFloor is { } floor)
        {
            var tables = group.State.Tables.Values.Select(table => (table.Definition, table.Rows));
            group.Positions = ReplicaTransitions.OnCopyStart(group.Positions, request.Cursor, floor, tables);
        }
        else if (!request.Changes.IsEmpty && group.Positions.FilterOfEdge(request.Cursor.Source) is null)
        {
            group.Positions = ReplicaTransitions.OnCopiedRows(group.Positions, request.Cursor);
        }
    }

    /// <summary>The source may have read rows just before it dropped their table. They must not enter the next table of that name (rule 20).</summary>
    public static bool IsOfFormerLife(CommitGroup group, CopiedChange copied, double askedAt) =>
        group.State.Tables.TryGetValue(copied.Change.Table, out var table) && table.MadeAgainAt > askedAt
        && copied.Stamp.Version < (table.Definition.Declaration?.Life.Began ?? table.Definition.Began);

    /// <summary>Merges rows that come apart from the chunks of the copy, because they waited for the content of their blobs.</summary>
    public static CommitResult Resolve(CommitGroup group, CommitRequest.BlobRows request)
    {
        request = request with { Changes = request.Changes.RemoveAll(copied => IsOfFormerLife(group, copied, request.AskedAt)) };
        var rows = ImmutableArray.CreateBuilder<CopiedChange>(request.Changes.Length);
        foreach (ref readonly var copied in request.Changes.AsSpan()) rows.Add(copied with { Change = group.State.Blobs.Adopt(group, request.Via, copied.Change) });
        var completed = rows.Count(copied => Complete(group, copied));
        if (completed > 0) OriginalCopies.ChangedAny(group);
        var fromOriginal = request.IsLate || OriginalCopies.Runs(group.Positions);
        var copy = group.Positions.Copy?.Source == request.Via ? group.Positions.Copy : null;
        var changed = MergeAll(group, rows.MoveToImmutable(), request.Via, fromOriginal, isLate: request.IsLate, copy: copy);
        return new CommitResult.Applied(completed + changed > 0);
    }

    /// <summary>
    /// Whether the group needs no sync, because a power cut that takes it loses no data. Rows of a copy and the cursor are written together, so the copy would
    /// continue from the older cursor. The end of the copy is synced, and with it everything before. A group that logs something, sets something aside or
    /// changes the identity of the database is always synced, because others rely on that (rule 21). A confirmation that is forgotten only lets
    /// some changes be sent twice, and each peer brings one every second.
    /// </summary>
    public static bool CanBeTakenAgain(CommitGroup group, IReadOnlyList<CommitRequest> requests)
    {
        if (group.Logged.Count > 0 || group.SchemaChanged || group.Positions.Incarnation != group.State.Positions.Incarnation) return false;
        foreach (var request in requests)
            if (request is not (CommitRequest.CopyChunk or CommitRequest.Positions { Updates: [PositionUpdate.Confirmed or PositionUpdate.RunsSeen] }))
                return false;
        return group.State.Quarantine == group.QuarantineBefore;
    }

    /// <summary>
    /// Merges rows that a comparison of digests found to differ (rule 28). No cursor moves, because the comparison says nothing about other rows.
    /// </summary>
    public static CommitResult Resolve(CommitGroup group, CommitRequest.MergeRows request)
    {
        if (request.Compared is { } compared && group.State.Tables.GetValueOrDefault(compared.Name)?.Definition.Incarnation != compared.Incarnation)
            return new CommitResult.Rejected(CommitRejection.ConditionFailed, $"Table '{compared.Name}' was replaced during the comparison: compare again");
        var changes = request.IsAsked ? request.Changes : [.. request.Changes.Where(copied => !IsThinned(group, copied.Change.Table))];
        var completed = 0L;
        if (group.State.Blobs.Any || changes.Any(copied => Values.BlobValue.Files(copied.Change.Value) is not null))
        {
            var via = BlobContents.Compared(request.From);
            changes = [.. changes.Select(copied => copied with { Change = group.State.Blobs.Adopt(group, via, copied.Change) })];
            completed = changes.Count(copied => Complete(group, copied));
        }

        foreach (ref readonly var copied in changes.AsSpan()) MakeRoom(group, copied);
        var healed = completed + MergeAll(group, changes, request.From, fromOriginal: false, compared: request);
        if (healed > 0)
            foreach (var table in changes.Select(copied => copied.Change.Table).Distinct()) UnloggedChange.Note(group, table, isDelete: false);
        return new CommitResult.Maintained(healed);
    }

    /// <summary>Replaces a row whose blobs lack content by the peer's equal row that has all of it. Returns whether it did.</summary>
    private static bool Complete(CommitGroup group, in CopiedChange copied)
    {
        if (copied.Change.Kind != ChangeKind.Put || !group.State.Tables.TryGetValue(copied.Change.Table, out var table) || BlobValue.LacksContent(copied.Change.Value)) return false;
        var row = group.Find(table, copied.Change.Key);
        var blobs = group.State.Blobs;
        if (row.Stored is { } stored && blobs.Any && blobs.References.IsMissed(table.Id, stored.Value)) blobs.References.CountMissed(table);
        if (row.Current is not { Alive: true, Patched.IsEmpty: true, OpenAdds.IsEmpty: true } current || current.Base != copied.Stamp || !BlobValue.LacksContent(current.Value)) return false;
        group.Replace(row, current with { Value = copied.Change.Value });
        return true;
    }

    /// <summary>
    /// Makes room for a peer's row that was deleted on this node only. Such rows come back, because rows of a thinned table are taken only when an operator
    /// asks for them (R-NRP-10).
    /// </summary>
    private static void MakeRoom(CommitGroup group, in CopiedChange copied)
    {
        if (!IsThinned(group, copied.Change.Table)) return;
        var table = group.State.Tables[copied.Change.Table];
        var row = group.Find(table, copied.Change.Key);
        if (row.Current is { IsGoneHere: true } gone && copied.Stamp >= gone.Latest && !(copied.Change.ExpiresAt <= group.Now)) group.Replace(row, null);
    }

    private static bool IsThinned(CommitGroup group, TableName name) => group.State.Tables.TryGetValue(name, out var table) && table.Definition.IsThinned;

    public static long MergeAll(
        CommitGroup group, ImmutableArray<CopiedChange> changes, NodeName source, bool fromOriginal, CommitRequest.MergeRows? compared = null, bool isLate = false,
        CopyCursor? copy = null, bool findsSummed = true)
    {
        var (changed, changedUpTo) = (0L, 0.0);
        var newest = new Dictionary<NodeName, double>();
        List<(PendingRow Row, Stamp Stamp)>? unique = null;
        (PendingRow? Row, Row? Own) merging = default;
        HashSet<Stamp>? summed = null;
        var mayCross = fromOriginal && group.Positions.CopiedTo.ContainsKey(source);
        var purged = fromOriginal ? null : PurgedRows.In(group, source, copy, compared);
        if (changes.Any(static copied => copied.Change.Table == Schema.HiddenTables.Schema)) TableRenames.Apply(group, changes);
        for (var i = 0; i < changes.Length; i++)
        {
            if (CounterWatermarks.IsWatermark(changes[i]))
            {
                if (SettledSums.TakeByWatermarks(group, changes.AsSpan(), i, copy)) changed++;
                continue;
            }

            // Every node of ours sends a row with the time that it has there, so the lack of one means never.
            var copied = changes[i];
            if (!fromOriginal && !copied.Change.IsExpiryFixed) copied = copied with { Change = ExpiryMark.On(copied.Change, ExpiryMark.ByTable) };

            // Only a put is judged together with the later changes of its row.
            var ofRow = copied.Change.Kind == ChangeKind.Put ? RowHealing.OfOneRow(changes.AsSpan()[i..]) : changes.AsSpan(i, 1);

            // As in a stream, a decided version has the time of the majority. A declaration that waited would let its rows make another table.
            var dueAt = DueTime(group, ofRow);
            if (dueAt > group.Now && !Agreement.AgreedOrigin.Is(copied.Stamp.Origin))
            {
                if (!fromOriginal && IsFolded(group, copied)) continue;
                QuarantineResolution.SetCopiedAside(group, copied, source, "its version is ahead of this node's clock", dueAt);
                continue;
            }

            // The copy began before the table was created, so the log brings its rows.
            if (DeferredTables.Owns(group.State, copied.Change.Table, copied.Stamp.Version)) continue;
            try
            {
                var stamp = copied.Stamp;
                var wasHere = false;
                if (TableChanges.FindOrMake(group, copied.Change.Table) is { } table)
                {
                    if (table.Definition.DroppedUpTo is > 0 and var dropped && stamp.Version <= dropped) continue;
                    if (copy is not null && TableRenames.IsRenamedSince(table.Definition, copy)) continue;
                    var row = group.Find(table, copied.Change.Key);
                    if (UndecidedWrite.LeavesOut(group, row, stamp) || purged?.LeavesOut(row, changes.AsSpan()[i..]) == true) continue;
                    var before = row.Current;
                    DroppedColumnValues.SaveCopied(group, row, copied);
                    Conflicts.RepeatedKeys.OnCopied(group, row, ofRow, copy);
                    Conflicts.UnsentWrites.BeforeMerge(group, row, ofRow, copy);

                    // A row of a copy may have begun in the chunk before.
                    if (row != merging.Row) (merging, summed) = ((row, copy is null ? before : row.Stored), null);
                    if (summed?.Contains(stamp) == true) continue;
                    if (before is not null && !fromOriginal && copied.Change.Kind == ChangeKind.Put)
                    {
                        if (copy is not null) SettledSums.RemoveSummed(group, row, ofRow, copy);
                        if (copy is not null && SettledSums.Take(group, row, ofRow, copy, mayGoOn: i + ofRow.Length == changes.Length)) changed++;
                        else if (SettledSums.HasFoldedNone(group, row, ofRow)) merging.Own = null;
                        else if (findsSummed) summed = SettledSums.SummedHere(row, ofRow);
                    }

                    var isChanged = fromOriginal
                        ? Merge(group, row, WithTimeOfItsVersion(row, copied), out wasHere, isLate, mayCross)
                        : Heal(group, row, merging.Own, copied, changes.AsSpan()[i..], compared, out wasHere, isLate);
                    if (isChanged && copy is not null) Edges.RepairedRows.OnCopied(group, copied);
                    if (isChanged && stamp.Origin == group.State.Self) group.State.ConflictWatch.OnGivenBack(stamp.Version);

                    // An original copies rows under its own name, so a write of this node may come back as one that was never here.
                    if (!fromOriginal && before?.Latest > stamp && !group.Positions.Cursors.ContainsKey(stamp.Origin))
                        group.State.ConflictWatch.OnLate(group, row, before!, copied.Change, stamp, user: null);
                    if (isChanged && row.Current is { IsEvicted: true }) Conflicts.ConflictWatch.OnEvicted(group, row, copied.Change, stamp, user: null);
                    if (isChanged && !wasHere && !isLate) OriginalCopies.Crosses(group, row, copied, source);
                    if (isChanged) (changed, changedUpTo) = (changed + 1, Math.Max(changedUpTo, stamp.Version));
                    if (isChanged && !wasHere && !table.Guards.IsEmpty && table.Definition.HasUnique) (unique ??= []).Add((row, stamp));
                    if (table.Definition.Replicate == false) continue;
                }

                // v5 may give a row the version of one node and the name of another. The named node must not be told that it has lost that write.
                if (stamp.Origin != source && (wasHere || (fromOriginal && stamp.Origin != group.State.Self))) continue;
                newest[stamp.Origin] = Math.Max(newest.GetValueOrDefault(stamp.Origin), stamp.Version);
            }
            catch (Exception malformed) when (MalformedChange.Is(malformed))
            {
                QuarantineResolution.SetCopiedAside(group, copied, source, $"it cannot be merged: {malformed.Message}", null);
            }
        }

        if (unique is not null) UndecidedWrite.NoteTwins(group, unique);
        if (changed > 0 && !isLate)
            foreach (var name in changes.Select(copied => copied.Change.Table).Distinct()) group.State.NoteUnlogged(name);

        // A subscriber that has seen a crossed row in the log must still be below the floor.
        if (fromOriginal && !isLate && changed > 0) OriginalCopies.Changed(group, source, mayCross ? Math.BitIncrement(changedUpTo) : changedUpTo);
        foreach (var (origin, version) in newest) RemoteResolution.Saw(group, new Stamp(version, origin));

        // The rows have changes of this node that no stored position covers. Peers may miss them too (rule 16).
        if (newest.TryGetValue(group.State.Self, out var own) && own > PeerMarks.Known(group.Positions, group.State.Self))
        {
            // A source that has received them during its copy has sent the earlier rows without them.
            var isLateAtSource = copy is { IsPartial: false, EdgeVector: null } && !fromOriginal && own > copy.Vector.GetValueOrDefault(group.State.Self);
            PositionResolution.Raise(group, new CommitRequest.OwnWritesAhead(own, isLateAtSource ? source : null) { Claimant = source });
            if (compared is not null) PositionResolution.TakeBack(group);
        }

        return changed;
    }

    /// <summary>
    /// When this node's clock allows the first of these changes (rule 8). A copied put lacks the columns that its patches set, so it waits for them
    /// if it would show NULL in a SQL table, or remove values from a stored row.
    /// </summary>
    private static double DueTime(CommitGroup group, ReadOnlySpan<CopiedChange> changes)
    {
        var (first, aheadMs) = (changes[0], group.State.Settings.MaxClockAheadMs);
        var ofChange = first.Stamp.Version - aheadMs;
        if (changes.Length == 1) return ofChange;

        var ofRow = ofChange;
        foreach (ref readonly var copied in changes) ofRow = Math.Max(ofRow, copied.Stamp.Version - aheadMs);
        if (ofRow <= group.Now || group.State.Tables.GetValueOrDefault(first.Change.Table) is not { } table) return ofChange;
        var current = group.Find(table, first.Change.Key).Current;
        if (table.Definition.Declaration is null && current is not { HasValues: true }) return ofChange;
        return current?.Base >= first.Stamp ? ofChange : ofRow;
    }

    /// <summary>
    /// Whether the counter here has folded this increment before the clock was set back. Without watermarks only the settled vector shows that, and the
    /// vector proves nothing about a change that comes out of the quarantine.
    /// </summary>
    private static bool IsFolded(CommitGroup group, in CopiedChange copied)
    {
        if (copied.Change.Kind != ChangeKind.Patch || !group.State.Tables.TryGetValue(copied.Change.Table, out var table)) return false;
        var row = group.Find(table, copied.Change.Key);
        return RowHealing.IsAddedUp(group, row, row.Stored, copied);
    }

    /// <summary>Merges a row of a copy that was set aside.</summary>
    public static void Merge(CommitGroup group, in CopiedChange copied, NodeName source)
    {
        if (TableChanges.FindOrMake(group, copied.Change.Table) is not { } table) return;

        // The table may have been dropped and created again while the row waited.
        if (table.Definition.Declaration is not null && copied.Stamp.Version < table.Definition.Began) return;
        var row = group.Find(table, copied.Change.Key);
        if (UndecidedWrite.LeavesOut(group, row, copied.Stamp)) return;
        var isRelayed = source != copied.Stamp.Origin;
        var changed = Merge(group, row, copied, out _, isLate: isRelayed && Edges.LateWrites.MayBeRelayedLate(group, row, copied.Stamp));
        if (changed && !isRelayed && source != group.State.Self) RemoteResolution.Saw(group, copied.Stamp);
    }

    /// <summary>Merges a change of a row that another node of ours has (rule 34).</summary>
    private static bool Heal(
        CommitGroup group, PendingRow row, Row? own, in CopiedChange copied, ReadOnlySpan<CopiedChange> rest, CommitRequest.MergeRows? compared,
        out bool wasHere, bool isLate)
    {
        wasHere = false;
        if (!RowHealing.Admit(group, row, rest, compared?.Taken)) return false;
        isLate |= compared is not null && Edges.LateWrites.MayOvertakeRelay(group, row, copied.Stamp);
        var isMerged = !RowHealing.IsAddedUp(group, row, own, copied) && Merge(group, row, copied, out wasHere, isLate);
        var isTimed = RowHealing.TakeTime(group, row, copied);
        if (isTimed && !isMerged) group.State.MergedChanges++;
        return isMerged || isTimed;
    }

    /// <summary>The copies of 4.7 have no times, so a row that comes back under another origin keeps the time that it has here.</summary>
    private static CopiedChange WithTimeOfItsVersion(PendingRow row, in CopiedChange copied) =>
        copied.Change.ExpiresAt is null && row.Current is { HasValues: true } current && current.Latest.Version == copied.Stamp.Version
            ? copied with { Change = copied.Change.Expiring(current.ExpiresAt, current.ExpirySource) }
            : copied;

    /// <param name="wasHere">The row had a change of this version already, perhaps under another origin (<see cref="MergedRows"/>).</param>
    /// <param name="mayCross">The change comes from a node of v5 that was copied to from here.</param>
    private static bool Merge(CommitGroup group, PendingRow row, in CopiedChange copied, out bool wasHere, bool isLate = false, bool mayCross = false)
    {
        ImmutableArray<string>.Builder? added = null;
        var stamp = copied.Stamp;
        DynamicAttributes.Add(group, row.Table, copied.Change, stamp, ref added);
        wasHere = row.Current is { } current && row.Table.Rules.MergedAt(group, current, stamp.Version) != default;
        var (before, watched) = (row.Current, group.Watched(row.Table.Name));
        var changed = group.Apply(row, copied.Change, stamp);
        group.State.Records++;
        if (changed) group.State.MergedChanges++;

        // Node records are few, and every node must get them. Originals take no further copy from this node after their first, so the log has these records
        // too. A row of v5 that lands below newer patches differs from what v5 was given, and the log is where CrossedRows finds it.
        // An edge hears of its rows by the log alone (rule 49).
        var isForAllPeers = isLate || (changed && Edges.LateWrites.NeedsRelay(group, row, stamp)) || group.State.Name.IsSystem
            || (changed && mayCross && stamp.Origin != group.State.Self && row.Current!.Latest > stamp);
        if (changed && !row.Table.Rules.LogCopied(group, row.Table, copied) && (isForAllPeers || !watched.IsDefault))
        {
            var logged = new LoggedChange(copied.Change, false, Held: TransactionChanges.HeldOf(group, copied.Change));

            // Peers that read this log have passed over a change that this hub has refused.
            var wasRefused = stamp.Version > group.Positions.SettledTo && RepeatedChanges.IsSetAside(group, stamp, row);
            var harmsOtherPeers = Counter.HasAdd(copied.Change.Value) || Agreement.AgreedOrigin.Is(stamp.Origin);
            var kind = !isForAllPeers && !wasRefused && harmsOtherPeers ? Edges.RowNoteKind.CopiedForEdges : Edges.RowNoteKind.None;
            if (!watched.IsDefault) logged = logged with { Note = Edges.RowNote.Of(watched, before, row.Current, stamp) with { Kind = kind } };
            group.Log(stamp, RemoteResolution.Unordered, null, [logged]);

            // A rolled-back peer may read this entry after the purge of a later delete, and return it like a withheld write.
            if (Edges.LateWrites.IsFilteredEdge(group, row, stamp.Origin)) group.Receipts.Add(stamp, row);
        }

        // The clock is never behind a version that was taken in (rule 8).
        group.Head = Math.Max(group.Head, copied.Stamp.Version);
        return changed;
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.CopyComplete request)
    {
        if (TableRenames.RefuseOutdated(group, request.Cursor) is { } outdated) return outdated;
        var cursor = request.Cursor;
        var self = group.State.Self;

        // The source takes the confirmation that follows for the word that all rows of the copy are on this disk.
        group.MustSync |= !group.State.Settings.Sync;
        group.State.TakenSums = [];
        if (!cursor.IsPartial) CopySweep.End(group, request);

        // A full copy that is still to be resumed needs the set for its own sweep.
        if (!cursor.IsPartial || group.Positions.Copy is not { IsPartial: false }) group.State.DeferredAtSource.Clear();
        if (cursor.IsPartial) return OfAddedTables(group, request);
        var before = group.Positions;
        foreach (var (origin, version) in cursor.Vector) group.State.Shares = group.State.Shares.Relayed(origin, version);

        // True when a peer reported lost changes of this node during the copy. Only a copy that begins after the report is sure to bring them.
        var isBehind = group.Positions.Copy is { IsBehindClaim: true };

        // Lost changes of this node came back after peers had been told that there were no more. A new incarnation makes those peers ask again.
        var late = !isBehind && PeerMarks.HasLostOf(group.Positions, cursor.Source) && !PeerMarks.RecoversOwn(group.Positions, self);
        var positions = group.Positions with { Copy = null, HasHistory = true, ForkedAt = PeerMarks.ForksAfter(before, cursor) };
        foreach (var (origin, version) in cursor.Vector) positions = Raise(group, Covering(group, positions, cursor, origin, version), origin, version);

        // Lost writes that are still to come back must not count as purged. A copy that ends at the newest claim has had them all.
        var mayLackOwn = isBehind && cursor.Vector.GetValueOrDefault(self) != before.Floor.GetValueOrDefault(self);
        var inherited = cursor.Vector.RemoveRange(SetBack.LeftUnswept(before, cursor));
        positions = PurgeState.Inherit(positions, cursor with { Vector = mayLackOwn ? inherited.Remove(self) : inherited });

        // An original states the position of its own log, and nothing about other origins.
        var isOriginal = cursor.SourceIncarnation == Incarnations.OfOriginal;
        if (isOriginal) positions = Covering(group, positions, cursor, cursor.Source, Math.Max(cursor.StartPosition, positions.Through.GetValueOrDefault(cursor.Source)));
        if (isOriginal) positions = Raise(group, positions with { CopiedUpTo = 0 }, cursor.Source, OriginalCopies.Floor(group, cursor));
        if (!isOriginal && !(isBehind && PeerMarks.HasLostOf(positions, cursor.Source))) positions = positions with { PeerIncarnations = positions.PeerIncarnations.SetItem(cursor.Source, cursor.SourceIncarnation) };

        // An original has no incarnation. The entry only said that it had changes of this node that were lost here, and the copy has brought them.
        if (isOriginal && !isBehind) positions = positions with { PeerIncarnations = positions.PeerIncarnations.Remove(cursor.Source) };

        // All peers that could be reached have given back the lost changes of this node, so no more will come (rule 16).
        if (late) positions = positions with { Incarnation = group.State.NewGuid() };
        if (!isBehind && positions.Floor.TryGetValue(self, out var lost) && lost > positions.Through.GetValueOrDefault(self))
            positions = positions with { Through = positions.Through.SetItem(self, lost) };
        positions = positions with { Rest = CopyRemainders.OnCopyEnd(positions, self, cursor, request.Rest) };
        // A copy without a start time also brings what an earlier one left out.
        group.Positions = positions with { Since = cursor.Since, Taken = PositionResolution.Restricted(positions.Taken, cursor.Source, cursor.Filter) };
        if (isOriginal) OriginalCopies.PassTo(group, cursor.Source, cursor.StartPosition);
        UpdateMissingRows(group, cursor, group.State.Tables.Values.Select(table => table.Definition));
        DeferredRows.OnCopyEnd(group, before.Through);
        group.Positions = SetBack.AfterStaleSource(group.Positions, before, cursor, self, group.Head);
        group.Positions = SetBack.AwaitingOwnWrites(group.Positions, cursor, self);
        group.Positions = SetBack.AfterPartialRecovery(group.Positions, before, cursor, self);
        group.Positions = SetBack.AfterCopyFromEdge(group.Positions, before, cursor, self);
        group.Positions = SetBack.WithIncarnationsOfSource(group.Positions, before, cursor);
        group.Positions = SetBack.WithEndOfRecovery(group.Positions, before, group.Head);
        CopySweep.RequireCopiesToEdges(group, before, cursor);
        RoutingResolution.OnCopyEnd(group, before, cursor);
        RemoteResolution.MoveCursor(group, cursor.Source, request.IssuerPosition);
        Edges.HubFollowing.OnCopyEnd(group, request);
        return new CommitResult.Applied(true);
    }

    /// <summary>
    /// Ends a copy of added tables. Only they have reached the copy's vector, so the stream continues from the positions of the other tables (rule 20).
    /// </summary>
    private static CommitResult.Applied OfAddedTables(CommitGroup group, CommitRequest.CopyComplete request)
    {
        var cursor = request.Cursor;
        var positions = group.Positions with { Copy = null, Taken = PositionResolution.Restricted(group.Positions.Taken, cursor.Source, cursor.Filter) };
        foreach (var (origin, version) in cursor.Vector) positions = Covering(group, positions, cursor, origin, version);
        group.Positions = positions with { Rest = CopyRemainders.OnCopyEnd(positions, group.State.Self, cursor, request.Rest) };
        UpdateMissingRows(group, cursor, []);
        Edges.HubFollowing.OnCopyEnd(group, request);
        return new CommitResult.Applied(true);
    }

    private static void UpdateMissingRows(CommitGroup group, CopyCursor cursor, IEnumerable<Schema.TableDefinition> tables)
    {
        var lacked = group.Positions.Missing;
        group.Positions = ReplicaTransitions.OnCopyEnd(group.Positions, group.State.Self, cursor, tables);
        DeferredRows.KeepIncomplete(group, lacked);
    }

    private static ReplicationPositions Covering(CommitGroup group, ReplicationPositions positions, CopyCursor cursor, NodeName origin, double version) =>
        origin == group.State.Self ? CoverResolution.OwnAfterCopy(group, positions, cursor, version) : CoverResolution.AfterCopy(group, positions, cursor, origin, version);

    /// <summary>
    /// Raises an origin's version to that of the copy. The log lacks the changes that only the copy brought, so the floor rises too (rule 13).
    /// </summary>
    private static ReplicationPositions Raise(CommitGroup group, ReplicationPositions positions, NodeName origin, double version)
    {
        if (positions.Through.GetValueOrDefault(origin) >= version) return positions;

        // A source that claims to be in the far future must not carry this node's clock along (rule 8). The clock moves in any case, so that a
        // position from before the copy differs from one after it.
        group.Head = Math.Max(Math.BitIncrement(group.Head), Math.Min(version, group.Now + group.State.Settings.MaxClockAheadMs));
        return positions with
        {
            CopiedAt = positions.CopiedAt.SetItem(origin, group.Head),
            Through = positions.Through.SetItem(origin, version),
            Floor = positions.Floor.SetItem(origin, Math.Max(version, positions.Floor.GetValueOrDefault(origin))),
        };
    }
}
