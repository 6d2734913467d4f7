using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>How much of a blob's content has come.</summary>
public readonly record struct BlobProgress(long Bytes, bool IsFinished)
{
    internal bool HasFailed { get; init; }

    /// <summary>When the content is asked for again (<see cref="V5BlobRetries"/>).</summary>
    internal double? RetryAt { get; init; }
}

/// <summary>A transaction of an original that waits until the content of its blobs is here.</summary>
public sealed record AwaitingBlobs(ReceivedTransaction Transaction, ImmutableArray<string> Files, bool IsCopied, long Bytes, double Since);

/// <summary>
/// Receives blobs from originals. An original sends the content before or after the record, among other data, and this node writes it to the disk as it comes.
/// The record waits for its content, while everything else goes on. This node confirms no position beyond a waiting record. So when it is killed meanwhile, the
/// original sends the record and the content again.
/// </summary>
internal static class ReceivingBlobs
{
    private const int MaxBlobs = 1024;
    private const int MaxTaken = 64;
    private const int MaxAwaiting = 1000;
    private const long MaxAwaitingBytes = 8L << 20;

    /// <summary>Content from one of ours, which sends it before the transaction or row that refers to it.</summary>
    public static void OnPiece(ReceivingSteps step, BlobPiece piece, long bytes)
    {
        if (step.State.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(step.Context.Peer), null);
        step.State = step.State with { BlobAt = step.Moment.Now };
        step.Apply(new CommitRequest.LooseBlob(step.Context.Peer, piece), null, bytes);
    }

    /// <summary>A row of a copy that refers to blobs. It is merged separately from the chunk that it came in.</summary>
    public static void OnRow(ReceivingSteps step, ReceivedTransaction row)
    {
        if (Await(step, row, isCopied: true, 0)) return;
        _ = Claim(step, row);
        step.Apply(RowOf(step, row), null);
    }

    /// <summary>
    /// A node of ours that does not support blobs yet sets changes with blobs aside, and its copies bring them like that. Here they become rows.
    /// </summary>
    public static bool Takes(ReceivingSteps step, HeldTransaction held, ImmutableArray<Transactions.Change> changes, long bytes)
    {
        if (!held.Entry.Reason.Contains(BlobContents.NotKept, StringComparison.Ordinal)) return false;
        var stamp = held.Entry.Transaction.Stamp;
        step.Apply(new CommitRequest.BlobRows([.. changes.Select(change => new CopiedChange(change, stamp))], step.Context.Peer), null, bytes);
        return true;
    }

    public static void OnChunk(ReceivingSteps step, ControlFrame.BlobChunk chunk)
    {
        var state = step.State;
        var bytes = chunk.Bytes.Length;
        if (state.IsOurs || !TryBegin(step, chunk.FileId))
        {
            step.Apply(null, null, bytes);
            return;
        }

        // When an earlier connection was cut, the original sends the content again from its beginning.
        if (state.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(state.Context.Peer), null);
        var blobs = step.State.Blobs;
        var known = blobs.GetValueOrDefault(chunk.FileId);
        if (known.IsFinished) known = default;
        var piece = new BlobPiece(chunk.FileId, known.Bytes, chunk.Finished, chunk.Error, chunk.Bytes) { IsRepeated = chunk.Finished && WasTaken(step, chunk.FileId) };
        var retryAt = chunk.Finished && !piece.IsRepeated ? V5BlobRetries.OnEnd(step, chunk) : null;
        var progress = retryAt is null ? new BlobProgress(known.Bytes + bytes, chunk.Finished) { HasFailed = chunk.Error is not null } : new BlobProgress { RetryAt = retryAt };
        step.State = step.State with
        {
            BlobFailures = step.State.BlobFailures + (chunk.Error is null ? 0 : 1), BlobFailureAt = chunk.Error is null ? step.State.BlobFailureAt : step.Moment.Now,
            Blobs = blobs.SetItem(chunk.FileId, progress), BlobAt = step.Moment.Now, ProgressAt = step.Moment.Now,
        };
        step.Apply(new CommitRequest.LooseBlob(state.Context.Peer, piece), null, bytes);
        if (!chunk.Finished) return;
        foreach (var waiting in step.State.Awaiting.Where(waiting => waiting.Files.Contains(chunk.FileId)))
            if (HaveCome(step.State, waiting.Files)) Land(step, waiting);
        if (piece.IsRepeated) Take(step, chunk.FileId);
    }

    /// <summary>
    /// Returns true when the transaction must wait for the content of its blobs. Then its bytes go back to the budget, so that the content can come.
    /// </summary>
    public static bool Await(ReceivingSteps step, ReceivedTransaction transaction, bool isCopied, long bytes)
    {
        if (step.State.IsOurs) return false;
        var files = FilesOf(transaction).RemoveAll(file => !step.State.Blobs.ContainsKey(file) && WasTaken(step, file));
        if (files.IsEmpty || HaveCome(step.State, files)) return false;
        var size = transaction.Changes.Sum(change => (long)change.Raw.Length + change.Change.Value.Values.Length);
        var waiting = new AwaitingBlobs(transaction, files, isCopied, size, step.Moment.Now);
        step.State = step.State with { Awaiting = step.State.Awaiting.Add(waiting) };
        if (bytes > 0) step.Apply(null, null, bytes);

        // When too much waits, the oldest transactions wait no longer.
        while (step.State.Awaiting.Count > MaxAwaiting || step.State.Awaiting.Sum(each => each.Bytes) > MaxAwaitingBytes)
            Land(step, step.State.Awaiting.Find(each => !V5BlobRetries.Holds(step.State, each)) ?? step.State.Awaiting[0]);
        return true;
    }

    /// <summary>
    /// The position, when it may be stored and confirmed now. While an earlier record waits the result is null, and the position is kept for later.
    /// </summary>
    public static double? Reached(ReceivingSteps step, double? position)
    {
        if (step.State.Awaiting.IsEmpty || position is null) return position;
        step.State = step.State with { Withheld = Math.Max(position.Value, step.State.Withheld ?? 0) };
        return null;
    }

    public static void OnTick(ReceivingSteps step)
    {
        var deadline = step.Moment.Now - step.Context.Deadlines.Blobs;
        if (step.State.BlobAt > deadline) return;
        foreach (var waiting in step.State.Awaiting.Where(waiting => waiting.Since < deadline && !V5BlobRetries.Holds(step.State, waiting))) Land(step, waiting);
    }

    /// <summary>The files of a transaction's blobs. They count as taken, unless another transaction waits for them.</summary>
    public static IReadOnlyList<string>? Claim(ReceivingSteps step, ReceivedTransaction transaction)
    {
        if (FilesOf(transaction) is not { IsEmpty: false } files) return null;
        foreach (var file in files) Take(step, file);
        return files;
    }

    private static void Take(ReceivingSteps step, string file)
    {
        var state = step.State;
        if (!state.Blobs.TryGetValue(file, out var blob) || state.Awaiting.Exists(waiting => waiting.Files.Contains(file))) return;
        var taken = blob is { IsFinished: true, HasFailed: false } ? state.TakenBlobs.Add((file, step.Moment.Now)) : state.TakenBlobs;
        step.State = state with { Blobs = state.Blobs.Remove(file), TakenBlobs = taken.Count > MaxTaken ? taken.RemoveAt(0) : taken };
    }

    private static bool WasTaken(ReceivingSteps step, string file) =>
        step.State.TakenBlobs.Exists(taken => taken.File == file && step.Moment.Now - taken.At < step.Context.Deadlines.Blobs);

    private static CommitRequest.BlobRows RowOf(ReceivingSteps step, ReceivedTransaction row) =>
        new([.. row.Changes.Select(change => new CopiedChange(change.Change, change.Stamp))], step.Context.Peer)
        {
            IsLate = LateRows.ComeNow(step.State),
        };

    /// <summary>
    /// Applies a transaction whose content is here or will not come. If it will not come, the row is stored without it and the failure is counted.
    /// </summary>
    private static void Land(ReceivingSteps step, AwaitingBlobs waiting)
    {
        if (!HaveCome(step.State, waiting.Files)) step.State = step.State with { BlobFailures = step.State.BlobFailures + 1, BlobFailureAt = step.Moment.Now };
        // On an earlier connection the name may have stood for another content.
        if (step.State.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(step.Context.Peer), null);
        step.State = step.State with { Awaiting = step.State.Awaiting.Remove(waiting) };
        var withheld = step.State.Awaiting.IsEmpty ? step.State.Withheld : null;
        if (withheld is not null) step.State = step.State with { Withheld = null };
        var files = Claim(step, waiting.Transaction);
        var start = LateRows.StartReachedBy(step.State, waiting);
        var cursor = V5Positions.Cursor(step, withheld) ?? start;
        var (transaction, peer) = (waiting.Transaction, step.Context.Peer);
        var intake = Intake.Of(step.Context, step.Moment.Catalog, transaction);
        step.Apply(
            waiting.IsCopied ? RowOf(step, transaction)
            : intake.Problem is null ? new CommitRequest.Remote(intake.Transaction, transaction.Previous, peer, true, cursor)
            {
                Under = step.State.Passing.Under(transaction.Stamp.Origin), HasBlobs = true, Run = intake.HasMessages ? step.State.Run : null,
            }
            : Intake.SetAside(step.Context, transaction, cursor, isOurs: false) with { BlobFiles = files }, start is null ? withheld : null);

        // A copy is confirmed with its cursor, because a socket to v5 may be left as soon as it is confirmed.
        if (waiting.IsCopied && cursor is { } position)
            step.Apply(new CommitRequest.Positions([new PositionUpdate.Cursor(peer, position)]), start is null ? null : withheld ?? start);
    }

    private static bool TryBegin(ReceivingSteps step, string file)
    {
        var blobs = step.State.Blobs;
        if (file.Length > Wire.Records.BlobReference.MaxFileBytes) return false;
        if (blobs.Count < MaxBlobs || blobs.ContainsKey(file)) return true;

        // Makes room by forgetting complete content that no record has referred to yet.
        step.State = step.State with { Blobs = blobs.RemoveRange(blobs.Where(blob => blob.Value.IsFinished).Select(blob => blob.Key)) };
        return step.State.Blobs.Count < MaxBlobs;
    }

    private static bool HaveCome(ReceivingState state, ImmutableArray<string> files) =>
        files.All(file => state.Blobs.TryGetValue(file, out var blob) && blob.IsFinished);

    private static ImmutableArray<string> FilesOf(ReceivedTransaction transaction)
    {
        ImmutableArray<string> files = [];
        foreach (ref readonly var change in transaction.Changes.AsSpan())
            if (change.BlobFiles is { } named) files = [.. files, .. named];
        return files.Length > 1 ? [.. files.Distinct()] : files;
    }
}
