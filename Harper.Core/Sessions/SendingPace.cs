namespace Harper.Core.Sessions;

/// <summary>
/// Decides when a stream gathers transactions instead of sending each as it comes. A message costs the peer a commit, a sync and a confirmation, whether it
/// holds one small transaction or fifty.
/// </summary>
public static class SendingPace
{
    /// <summary>From this many records on, a message is worth its cost.</summary>
    public const int EnoughRecords = 200;

    /// <summary>Whether the stream pauses after a stretch of the log. It does while small transactions come faster than the peer confirms them.</summary>
    /// <param name="drained">The stretch reached the end of the log.</param>
    /// <param name="settled">The peer had confirmed everything before the stretch.</param>
    public static bool Gathers(int transactions, int records, bool drained, bool settled) =>
        drained && records < EnoughRecords && transactions > (settled ? 1 : 0);
}
