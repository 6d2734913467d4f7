using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Asks again for a content that v5 cannot read yet, as while it is still receiving it. The record goes on waiting, so the cursor stays before it and the next
/// socket brings it again.
/// </summary>
internal static class V5BlobRetries
{
    private const int MaxTries = 6;
    private const int MaxFiles = 1024;
    private const double FirstPauseMs = 1000;
    private const double ForgetMs = 3_600_000;

    /// <summary>When to dial again for the content that this piece ends. Null: it has come, or is given up.</summary>
    public static double? OnEnd(ReceivingSteps step, ControlFrame.BlobChunk chunk)
    {
        var (state, before, file) = (step.State, step.Context.Before, chunk.FileId);
        if (state.Kind != PeerKind.Original5) return null;
        if (chunk is { Error: null } or { ErrorCode: "ENOENT" } or { ErrorStatus: 404 or 500 })
        {
            step.State = state with { BlobTries = state.BlobTries.Remove(file) };
            return null;
        }

        var all = step.Moment.Now - state.BlobFailureAt > ForgetMs ? state.BlobTries.Clear() : state.BlobTries;
        var tries = before.BlobTries.GetValueOrDefault(file);

        // A row of a copy comes again only with the whole copy, so that is tried once.
        var isCopied = state is { Phase: ReceivingPhase.Copying, CopyEnding: false } || state.Awaiting.Exists(waiting => waiting.IsCopied && waiting.Files.Contains(file));
        if (tries >= MaxTries || (tries == 0 && all.Count >= MaxFiles) || (isCopied && before.RepeatsCopy))
        {
            step.Alarm($"{step.Context.Peer} cannot read its blob {file} ({chunk.Error}): the row is stored without the content");
            return null;
        }

        step.State = state with { BlobTries = all.SetItem(file, tries + 1) };
        return step.Moment.Now + (FirstPauseMs * (1 << tries));
    }

    public static bool Holds(ReceivingState state, AwaitingBlobs waiting) => DueAt(state, waiting) is not null;

    public static bool Redials(ReceivingSteps step)
    {
        var state = step.State;
        if (state.Phase == ReceivingPhase.Copying || !state.Awaiting.Exists(waiting => DueAt(state, waiting) <= step.Moment.Now) || FinishesCopy(state)) return false;
        step.Close(SessionClose.Resume("a blob could not be read yet, and is asked for again"));
        return true;
    }

    /// <summary>The last contents of a copy or its cursor are on their way. A copied row that a retry holds needs the copy again in any case.</summary>
    private static bool FinishesCopy(ReceivingState state) =>
        state is { HasCopied: true, Confirmed: null } && !state.Awaiting.Exists(waiting => waiting.IsCopied && Holds(state, waiting));

    private static double? DueAt(ReceivingState state, AwaitingBlobs waiting) => waiting.Files.Min(file => state.Blobs.GetValueOrDefault(file).RetryAt);
}
