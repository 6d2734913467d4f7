using Harper.Core.Journal;
using Harper.Core.Memory;

namespace Harper.Core.Commit;

/// <summary>Resolves the requests of a group one after the other. Each request takes effect whole or leaves nothing.</summary>
internal static class GroupResolution
{
    public static CommitResult Resolve(CommitGroup group, CommitRequest request)
    {
        if (request.Chain?.Refusal is { } earlier) return earlier;
        var (savepoint, chain) = (group.Save(), request.Chain);
        // All other requests come in small portions, or must be committed whatever they take.
        group.Bound(request switch
        {
            CommitRequest.Local local => group.State.Settings.MaxWorkingBytes - MemoryPlan.CostOf(local.Bytes, local.Writes.Length),
            CommitRequest.Remote { Transaction.Changes.Length: > 1 } remote => group.State.Settings.MaxWorkingBytes / 2 - MemoryPlan.CostOf(0, remote.Transaction.Changes.Length),
            CommitRequest.Draft => group.State.Settings.MaxWorkingBytes,
            _ => null,
        });
        group.HasUncheckedChanges |= !Constraints.ViolationQueue.IsChecked(request);
        CommitResult result;
        try
        {
            var isGuarded = group.State is { HasBorders: true, Settings.GuardsBorders: true };
            if (isGuarded) request = BorderGuard.Sift(group, request);
            result = OtherLines.Refuse(group, request) ?? QuarantineResolution.RefuseEarlyRows(group, request) ?? Dispatch(group, request);
            if (isGuarded) BorderGuard.TakeBack(group, request);
        }
        catch (TooMuchAtOnceException)
        {
            group.Restore(savepoint);
            throw;
        }
        catch (Exception malformed) when (MalformedChange.Is(malformed))
        {
            group.Restore(savepoint);
            result = Refuse(group, request, malformed);
        }

        if (result is not CommitResult.Rejected && request.HubPosition is { } applied) Edges.HubFollowing.OnApplied(group, applied);
        if (result is not CommitResult.Rejected) RowJournal.Note(group, request);
        if (result is not CommitResult.Rejected) DecodingGaps.Note(group, request);
        if (result is CommitResult.Rejected) group.Restore(savepoint);
        else group.Keep();
        chain?.Note(result);
        return result;
    }

    /// <summary>Applies quarantined transactions whose time has come, before the requests of this group (rule 24).</summary>
    public static void ReleaseDue(CommitGroup group)
    {
        if (group.State.Quarantine.NextRelease > group.Now) return;
        group.Released = QuarantineResolution.Release(group);
    }

    private static CommitResult Dispatch(CommitGroup group, CommitRequest request) => request switch
    {
        CommitRequest.Local local => LocalResolution.Resolve(group, local),
        CommitRequest.Remote { IsInAgreedLog: true } entry
            when Snapshots.SnapshotRules.DefersRaftEntries(group.Positions, entry.Transaction.Stamp.Origin) =>
            new CommitResult.Rejected(CommitRejection.Gap, "the running full copy contains this commit"),
        CommitRequest.Remote remote => RemoteResolution.Resolve(group, remote),
        CommitRequest.Draft draft => DraftResolution.Resolve(group, draft),
        CommitRequest.CopyChunk chunk => CopyResolution.Resolve(group, chunk),
        CopySweep.Batch batch => CopySweep.Resolve(group, batch),
        CommitRequest.MergeRows rows => CopyResolution.Resolve(group, DecodingGaps.WithoutRowsInFlight(group, rows)),
        CommitRequest.FilteredRows rows => Edges.EdgeResolution.Resolve(group, rows),
        CommitRequest.CopyComplete complete => CopyResolution.Resolve(group, complete),
        CommitRequest.Positions positions => PositionResolution.Resolve(group, positions),
        CommitRequest.Quarantine quarantine => QuarantineResolution.Resolve(group, quarantine),
        CommitRequest.LooseBlob { IsAwaited: true } blob => group.State.Blobs.Keep(group, blob.Via, blob.Piece),
        CommitRequest.LooseBlob blob => group.State.Blobs.Take(group, blob.IsCompared ? BlobContents.Compared(blob.Via) : blob.Via, blob.Piece),
        CommitRequest.DoubtBlobs doubted => group.State.Blobs.References.Doubt(doubted.Digests),
        CommitRequest.DropLooseBlobs drop => group.State.Blobs.DropAll(group, drop.Via, drop.KeepsResumable),
        CommitRequest.BlobRows rows => CopyResolution.Resolve(group, rows),
        CommitRequest.HeldBlob blob => HeldBlobs.Keep(group, blob.Piece),
        CommitRequest.Held held => QuarantineResolution.Resolve(group, held),
        CommitRequest.ClearQuarantine clear => QuarantineResolution.Clear(group, clear),
        CommitRequest.ForgetConflicts forget => group.Conflicts.Forget(forget.Ids),
        Constraints.ViolationStore.Update update => Constraints.ViolationStore.Apply(group, update),
        CommitRequest.Schema schema => SchemaResolution.Resolve(group, schema),
        CommitRequest.OwnWritesAhead ahead => PositionResolution.Raise(group, ahead),
        CommitRequest.OwnWritesBack => PositionResolution.TakeBack(group),
        CommitRequest.ForgetPeer forget => PositionResolution.Forget(group, forget.Peer),
        CommitRequest.TrimLog trim => MaintenanceResolution.Trim(group, trim),
        CommitRequest.Settle settle => MaintenanceResolution.Settle(group, settle),
        CommitRequest.Evict evict => MaintenanceResolution.Evict(group, evict),
        CommitRequest.DeleteHere delete => MaintenanceResolution.DeleteHere(group, delete),
        CommitRequest.ReleaseValues release => ResidencyResolution.Release(group, release),
        CommitRequest.SweepPassing sweep => PassingResolution.Sweep(group, sweep),
        CommitRequest.TakeRows take => HandOverResolution.Take(group, Routing.DoubtedRecords.Watched(group, take)),
        CommitRequest.DropRows drop => HandOverResolution.Drop(group, drop),
        Routing.DoubtedRecords.Restored restored => Routing.DoubtedRecords.Resolve(group, restored),
        Routing.WithheldRecords.Revived revived => Routing.WithheldRecords.Resolve(group, revived),
        CommitRequest.StoreCursor cursor => HandOverResolution.Store(group, cursor),
        StoredRanges.Save save => StoredRanges.Resolve(group, save),
        CommitRequest.StoreDisguised disguised => ResidencyResolution.Store(group, disguised),
        CommitRequest.LookForFormerValues look => FormerValueWatch.Resolve(group, look),
        CommitRequest.HearOfFormerValues heard => FormerValueWatch.Resolve(group, heard),
        UniqueValidation.Slice slice => slice.Validation.Advance(group),
        IndexBuilds.Slice => IndexBuilds.Advance(group),
        CommitRequest.Scrub scrub => Scrubbing.Resolve(group, scrub),
        CommitRequest.Sync => ResidencyResolution.Sync(group),
        CommitRequest.FillValues fill => ResidencyResolution.Fill(group, fill),
        CommitRequest.ReleaseQuarantine => new CommitResult.Maintained(group.Released),
        CommitRequest.KeepJournal keep => RowJournal.Resolve(group, keep),
        CommitRequest.ConfirmJournal confirm => RowJournal.Resolve(group, confirm),
        CommitRequest.Replay replay => RebuildResolution.Resolve(group, replay),
        CommitRequest.PutRows rows => RebuildResolution.Resolve(group, rows),
        CommitRequest.PutTable table => RebuildResolution.Resolve(group, table),
        CommitRequest.BeginLife life => RebuildResolution.Resolve(group, life),
        Snapshots.SnapshotInstall.Edit edit => edit.Resolve(group),
        _ => throw new NotSupportedException($"no such commit request: {request.GetType().Name}"),
    };

    /// <summary>Handles a request that cannot be merged. A peer's transaction goes to the quarantine and the stream goes on; a client gets an error.</summary>
    private static CommitResult Refuse(CommitGroup group, CommitRequest request, Exception malformed)
    {
        if (request is not CommitRequest.Remote remote)
            return new CommitResult.Rejected(CommitRejection.Malformed, $"The record cannot be read: {malformed.Message}");
        return QuarantineResolution.Resolve(group, new CommitRequest.Quarantine(
            remote.Transaction, remote.Via, $"it cannot be merged: {malformed.Message}", remote.IssuerPosition, null)
        {
            Previous = remote.Previous, FromOriginal = remote.FromOriginal, Copied = remote.IsPiece,
        });
    }
}
