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

/// <summary>The contents that an original is sending, and the records that wait for them.</summary>
[WrittenBy(typeof(ReceivingBlobs))]
internal sealed record BlobState
{
    /// <summary>Contents that have begun to come, and that no record has taken yet.</summary>
    public ImmutableDictionary<string, BlobProgress> Contents { get; init; } = ImmutableDictionary<string, BlobProgress>.Empty;

    /// <summary>The last contents that records took, and when. An original does not send a file for a record while it sends it for another.</summary>
    public ImmutableList<(string File, double At)> Taken { get; init; } = [];

    /// <summary>Oldest first. While one waits, no position is stored or confirmed.</summary>
    public ImmutableList<AwaitingBlobs> Awaiting { get; init; } = [];

    /// <summary>The position to store and confirm once nothing waits any more. Null while nothing waits.</summary>
    public double? Withheld { get; init; }

    /// <summary>How many contents their sender could not read, or did not send in time.</summary>
    public long Failures { get; init; }

    public double? FailedAt { get; init; }

    /// <summary>When a content of this record is asked for again; null: none is.</summary>
    public double? RetryAt(AwaitingBlobs waiting) => waiting.Files.Min(file => Contents.GetValueOrDefault(file).RetryAt);

    /// <summary>Whether the record waits for another try, and so beyond its deadline.</summary>
    public bool Holds(AwaitingBlobs waiting) => RetryAt(waiting) is not null;
}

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

    /// <summary>A row of a copy that refers to blobs. It is merged separately from the chunk that it came in.</summary>
    public static void OnRow(ReceivingSteps step, ReceivedTransaction row)
    {
        if (Await(step, row, isCopied: true, 0)) return;
        _ = Claim(step, row);
        step.Apply(RowOf(step, row), null);
    }

    public static void OnChunk(ReceivingSteps step, ControlFrame.BlobChunk chunk)
    {
        var (peer, bytes) = (step.Context.Peer, chunk.Bytes.Length);
        if (!TryBegin(step, chunk.FileId))
        {
            step.Apply(null, null, bytes);
            return;
        }

        // When an earlier connection was cut, the original sends the content again from its beginning.
        if (step.State.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(peer), null);
        var known = step.Blobs.Contents.GetValueOrDefault(chunk.FileId);
        if (known.IsFinished) known = default;
        var piece = new BlobPiece(chunk.FileId, known.Bytes, chunk.Finished, chunk.Error, chunk.Bytes) { IsRepeated = chunk.Finished && WasTaken(step, chunk.FileId) };
        var retryAt = chunk.Finished && !piece.IsRepeated ? ReceivingFromOriginal.Of(step).RetriesAt(step, chunk) : null;
        var progress = retryAt is null ? new BlobProgress(known.Bytes + bytes, chunk.Finished) { HasFailed = chunk.Error is not null } : new BlobProgress { RetryAt = retryAt };
        if (chunk.Error is not null) CountFailure(step);
        step.Blobs = step.Blobs with { Contents = step.Blobs.Contents.SetItem(chunk.FileId, progress) };
        step.BlobCame();
        step.Progressed();
        step.Apply(new CommitRequest.LooseBlob(peer, piece), null, bytes);
        if (!chunk.Finished) return;
        foreach (var waiting in step.Blobs.Awaiting.Where(waiting => waiting.Files.Contains(chunk.FileId)))
            if (HaveCome(step.Blobs, waiting.Files)) Land(step, waiting);
        if (piece.IsRepeated) Take(step, chunk.FileId);
    }

    /// <summary>
    /// Returns true when the transaction must wait for the content of its blobs. Then its bytes go back to the budget, so that the content can come.
    /// </summary>
    public static bool Await(ReceivingSteps step, ReceivedTransaction transaction, bool isCopied, long bytes)
    {
        var files = ReceivingData.FilesOf(transaction).RemoveAll(file => !step.Blobs.Contents.ContainsKey(file) && WasTaken(step, file));
        if (files.IsEmpty || HaveCome(step.Blobs, files)) return false;
        var size = transaction.Changes.Sum(change => (long)change.Raw.Length + change.Change.Value.Values.Length);
        var waiting = new AwaitingBlobs(transaction, files, isCopied, size, step.Moment.Now);
        step.Blobs = step.Blobs with { Awaiting = step.Blobs.Awaiting.Add(waiting) };
        if (bytes > 0) step.Apply(null, null, bytes);

        // When too much waits, the oldest transactions wait no longer.
        while (step.Blobs.Awaiting.Count > MaxAwaiting || step.Blobs.Awaiting.Sum(each => each.Bytes) > MaxAwaitingBytes)
            Land(step, step.Blobs.Awaiting.Find(each => !step.Blobs.Holds(each)) ?? step.Blobs.Awaiting[0]);
        return true;
    }

    /// <summary>
    /// The position, when it may be stored and confirmed now. While an earlier record waits the result is null, and the position is kept for later.
    /// </summary>
    public static double? Reached(ReceivingSteps step, double? position)
    {
        if (step.Blobs.Awaiting.IsEmpty || position is null) return position;
        step.Blobs = step.Blobs with { Withheld = Math.Max(position.Value, step.Blobs.Withheld ?? 0) };
        return null;
    }

    public static void OnTick(ReceivingSteps step)
    {
        var deadline = step.Moment.Now - step.Context.Deadlines.Blobs;
        if (step.State.BlobAt > deadline) return;
        foreach (var waiting in step.Blobs.Awaiting.Where(waiting => waiting.Since < deadline && !step.Blobs.Holds(waiting))) Land(step, waiting);
    }

    /// <summary>The files of a transaction's blobs. They count as taken, unless another transaction waits for them.</summary>
    public static IReadOnlyList<string>? Claim(ReceivingSteps step, ReceivedTransaction transaction)
    {
        if (ReceivingData.FilesOf(transaction) is not { IsEmpty: false } files) return null;
        foreach (var file in files) Take(step, file);
        return files;
    }

    private static void Take(ReceivingSteps step, string file)
    {
        var blobs = step.Blobs;
        if (!blobs.Contents.TryGetValue(file, out var blob) || blobs.Awaiting.Exists(waiting => waiting.Files.Contains(file))) return;
        var taken = blob is { IsFinished: true, HasFailed: false } ? blobs.Taken.Add((file, step.Moment.Now)) : blobs.Taken;
        step.Blobs = blobs with { Contents = blobs.Contents.Remove(file), Taken = taken.Count > MaxTaken ? taken.RemoveAt(0) : taken };
    }

    private static bool WasTaken(ReceivingSteps step, string file) =>
        step.Blobs.Taken.Exists(taken => taken.File == file && step.Moment.Now - taken.At < step.Context.Deadlines.Blobs);

    private static CommitRequest.BlobRows RowOf(ReceivingSteps step, ReceivedTransaction row) =>
        ReceivingCopy.WithBlobs(step, row) with { IsLate = LateRows.ComeNow(step) };

    private static void CountFailure(ReceivingSteps step) => step.Blobs = step.Blobs with { Failures = step.Blobs.Failures + 1, FailedAt = step.Moment.Now };

    /// <summary>
    /// Applies a transaction whose content is here or will not come. If it will not come, the row is stored without it and the failure is counted.
    /// </summary>
    private static void Land(ReceivingSteps step, AwaitingBlobs waiting)
    {
        if (!HaveCome(step.Blobs, waiting.Files)) CountFailure(step);
        // On an earlier connection the name may have stood for another content.
        if (step.State.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(step.Context.Peer), null);
        step.Blobs = step.Blobs with { Awaiting = step.Blobs.Awaiting.Remove(waiting) };
        var withheld = step.Blobs.Awaiting.IsEmpty ? step.Blobs.Withheld : null;
        if (withheld is not null) step.Blobs = step.Blobs with { Withheld = null };
        var files = Claim(step, waiting.Transaction);
        var start = LateRows.StartReachedBy(step, waiting);
        var cursor = OriginalCursor.After(step, withheld) ?? start;
        var (transaction, peer) = (waiting.Transaction, step.Context.Peer);
        var intake = Intake.Of(step.Context, step.Moment.Catalog, transaction);
        step.Apply(
            waiting.IsCopied ? RowOf(step, transaction)
            : intake.Problem is null ? new CommitRequest.Remote(intake.Transaction, transaction.Previous, peer, true, cursor)
            {
                Under = step.State.Passing.Under(transaction.Stamp.Origin), HasBlobs = true, Run = intake.HasMessages ? step.Asked.Run : null,
            }
            : Intake.SetAside(step.Context, transaction, cursor, isOurs: false) with { BlobFiles = files }, start is null ? withheld : null);

        // A copy is confirmed with its cursor, because a socket to v5 may be left as soon as it is confirmed.
        if (waiting.IsCopied && cursor is { } position) OriginalCursor.Store(step, position, start is null ? null : withheld ?? start);
    }

    private static bool TryBegin(ReceivingSteps step, string file)
    {
        var blobs = step.Blobs.Contents;
        if (file.Length > Wire.Records.BlobReference.MaxFileBytes) return false;
        if (blobs.Count < MaxBlobs || blobs.ContainsKey(file)) return true;

        // Makes room by forgetting complete content that no record has referred to yet.
        step.Blobs = step.Blobs with { Contents = blobs.RemoveRange(blobs.Where(blob => blob.Value.IsFinished).Select(blob => blob.Key)) };
        return step.Blobs.Contents.Count < MaxBlobs;
    }

    private static bool HaveCome(BlobState blobs, ImmutableArray<string> files) =>
        files.All(file => blobs.Contents.TryGetValue(file, out var blob) && blob.IsFinished);
}
