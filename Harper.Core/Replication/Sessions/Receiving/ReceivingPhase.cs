namespace Harper.Core.Sessions;

/// <summary>
/// Naming ──NODE_NAME──► Waiting ──TurnGiven──► Requested ──CopyStart──► Copying ──CopyComplete durable──► Streaming; without a copy, Requested ──145/141──►
/// Streaming. Yield, or a copy that was not asked for, leads back to Waiting. Every state can lead to Ended.
/// </summary>
public enum ReceivingPhase : byte
{
    Naming,

    /// <summary>Waits until the coordinator gives the session its turn.</summary>
    Waiting,

    /// <summary>The request is sent and not answered yet.</summary>
    Requested,

    Copying,
    Streaming,
    Ended,
}
