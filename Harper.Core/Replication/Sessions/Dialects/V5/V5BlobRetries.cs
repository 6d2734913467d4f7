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
        var (state, before, file) = (step.V5, step.Context.Before, chunk.FileId);
        if (chunk is { Error: null } or { ErrorCode: "ENOENT" } or { ErrorStatus: 404 or 500 })
        {
            step.V5 = state with { BlobTries = state.BlobTries.Remove(file) };
            return null;
        }

        var all = step.Moment.Now - step.Blobs.FailedAt > ForgetMs ? state.BlobTries.Clear() : state.BlobTries;
        var tries = before.BlobTries.GetValueOrDefault(file);

        // A row of a copy comes again only with the whole copy, so that is tried once.
        var isCopied = step.State.TakesRows || step.Blobs.Awaiting.Exists(waiting => waiting.IsCopied && waiting.Files.Contains(file));
        if (tries >= MaxTries || (tries == 0 && all.Count >= MaxFiles) || (isCopied && before.RepeatsCopy))
        {
            step.Alarm($"{step.Context.Peer} cannot read its blob {file} ({chunk.Error}): the row is stored without the content");
            return null;
        }

        step.V5 = state with { BlobTries = all.SetItem(file, tries + 1) };
        return step.Moment.Now + (FirstPauseMs * (1 << tries));
    }

    public static bool Redials(ReceivingSteps step)
    {
        if (step.State.Phase == ReceivingPhase.Copying || !step.Blobs.Awaiting.Exists(waiting => step.Blobs.RetryAt(waiting) <= step.Moment.Now) || FinishesCopy(step)) return false;
        step.Close(SessionClose.Resume("a blob could not be read yet, and is asked for again"));
        return true;
    }

    /// <summary>The last contents of a copy or its cursor are on their way. A copied row that a retry holds needs the copy again in any case.</summary>
    private static bool FinishesCopy(ReceivingSteps step) =>
        step.State.HasUnconfirmedCopy && !step.Blobs.Awaiting.Exists(waiting => waiting.IsCopied && step.Blobs.Holds(waiting));
}
