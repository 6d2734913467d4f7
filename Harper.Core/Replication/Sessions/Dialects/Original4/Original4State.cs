namespace Harper.Core.Sessions;

/// <summary>
/// AskingVersion ──answer or deadline──► Following ──a copy ends without a position──► Rereading ──141──► Following.
/// These stages lie within the session's phases.
/// </summary>
internal enum Original4Stage : byte
{
    Following,

    /// <summary>The peer may be an early v5. The session's phase is Waiting, and it asks for no turn.</summary>
    AskingVersion,

    /// <summary>A copy is asked for on a socket that streams. Until its map of origins comes, a position belongs to that stream and ends no copy.</summary>
    AwaitingCopy,

    /// <summary>The stream that follows a copy is passed over until the next request is answered (<see cref="OriginalClock.RereadFrom"/>).</summary>
    Rereading,
}

/// <summary>What a receiving session keeps for 4.7.</summary>
[WrittenBy(typeof(ReceivingFromOriginal4))]
internal sealed record Original4State
{
    public Original4Stage Stage { get; init; }

    /// <summary>Counts only at <see cref="Original4Stage.AskingVersion"/>.</summary>
    public double VersionAskedAt { get; init; }

    /// <summary>Since when there are nodes that neither send directly nor were asked for on this socket.</summary>
    [WrittenBy(typeof(RelayedOrigins))]
    public double? RelayWantedSince { get; init; }

    /// <summary>A position that may have overtaken a transaction, and when it came.</summary>
    [WrittenBy(typeof(BarePositions))]
    public (double Position, double At)? Unproven { get; init; }

    /// <summary>The stream has handed a cursor to the writer, which may not have stored it yet.</summary>
    [WrittenBy(typeof(BarePositions))]
    public bool GaveCursor { get; init; }
}
