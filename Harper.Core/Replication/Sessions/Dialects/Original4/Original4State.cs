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

/// <summary>What the walk of 4.7 through its log may hold back (<see cref="BarePositions"/>).</summary>
internal enum Original4Walk : byte
{
    None,

    /// <summary>A further request is not answered yet, so all that comes is of the walk before.</summary>
    Asked,

    /// <summary>A timer of the walk before may still state one position.</summary>
    Begun,

    /// <summary>The walk has read no record for this node.</summary>
    Skipping,

    Reading,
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

    [WrittenBy(typeof(BarePositions))]
    public Original4Walk Walk { get; init; }

    /// <summary>When this walk last ended its data with a position. A walk that has not is left to reach the end of the log.</summary>
    [WrittenBy(typeof(BarePositions))]
    public double? DrainedAt { get; init; }

    /// <summary>When the peer was asked for its version in the silence of this walk.</summary>
    [WrittenBy(typeof(EmptyCopies))]
    public double? ProbedAt { get; init; }

    /// <summary>When the peer last said its version.</summary>
    [WrittenBy(typeof(EmptyCopies))]
    public double? AnsweredAt { get; init; }

    /// <summary>The stream has handed a cursor to the writer, which may not have stored it yet.</summary>
    [WrittenBy(typeof(BarePositions))]
    public bool GaveCursor { get; init; }
}
