using Harper.Core.Snapshots;
using Harper.Core.Storage.Layout;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Asks for a snapshot in place of the rows of a copy, and resumes the copy once the snapshot is installed (ADR 51).</summary>
internal static class ReceivingSnapshots
{
    /// <summary>The receiver replays its whole log into the snapshot, which pays only for a nearly empty database.</summary>
    private const long MaxLogBytes = 64 << 20;

    public static ControlFrame.SubscriptionRequest AddTo(ControlFrame.SubscriptionRequest request, ReceivingSteps step)
    {
        var first = request.Entries[0];
        if (first.CopyResume is not { Table: null, Since: null, Only: null } copy || Usable(step) is not { } progress) return request;
        if (!step.State.Theirs!.Capabilities.Contains(WireCapabilities.Snapshots)) return request;
        var snapshot = new SnapshotRequest(MetaKeys.LatestFormat, progress.Manifest?.Id ?? Guid.Empty, progress.Offset);
        return request with { Entries = request.Entries.SetItem(0, first with { CopyResume = copy with { Snapshot = snapshot } }) };
    }

    public static bool AwaitsOtherSource(ReceivingSteps step) => Usable(step)?.AwaitsOtherThan(step.Context.Peer, step.Moment.Now) == true;

    public static void On(ReceivingSteps step, SnapshotMessage message, long bytes)
    {
        if (step.State is not { TakesRows: true, Copying: { AcceptsSnapshot: true, Cursor: { Rows: 0 } cursor } }) return;
        var progress = (message, step.Copying.Snapshot) switch
        {
            (SnapshotMessage.Start start, null) when start.Manifest.Source == step.Context.Peer => new SnapshotProgress(start.Manifest, start.Offset),
            (SnapshotMessage.Chunk chunk, { IsComplete: false } before) => before with { Offset = before.Offset + chunk.Bytes.Length },
            _ => null,
        };
        if (progress is null) return;
        ReceivingCopy.OnSnapshot(step, progress, bytes);
        step.Apply(new SnapshotStep.Receive(message), null, bytes);
        if (progress.IsComplete) step.Apply(new SnapshotStep.Install(cursor), null);
    }

    public static void OnApplied(ReceivingSteps step)
    {
        if (step.State is not { TakesRows: true, Pending: 0, Copying.Snapshot.IsComplete: true }) return;
        ReceivingRequests.Send(step, copy: true);
    }

    private static SnapshotProgress? Usable(ReceivingSteps step)
    {
        var moment = step.Moment;
        if (moment.Snapshot is not { } progress || step.Wish.IsResync || step.Context.Rows is not null || step.Context.Database.IsSystem) return null;
        if (progress.Manifest is null && moment.LogBytes > MaxLogBytes) return null;

        // A snapshot ends by resuming the copy, which this source could not do. Asking it for another snapshot would repeat that forever.
        if (moment.Positions.Copy is { } cut && SnapshotRules.LacksSwap(cut.Vector, moment.Catalog)) return null;
        return SnapshotRules.ReceiverObstacle(moment.Positions, moment.Catalog, step.Context.Self) is null ? progress : null;
    }
}
