using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Open ──another request is needed──► Leaving ──its last contents are stored──► the socket is closed. These stages lie within the session's phases.
/// </summary>
internal enum V5Stage : byte
{
    Open,

    /// <summary>The socket has had its one request. The session's phase is Waiting, it asks for no turn, and takes only contents of blobs.</summary>
    Leaving,
}

/// <summary>What a receiving session keeps for v5.</summary>
[WrittenBy(typeof(ReceivingFromV5))]
internal sealed record V5State
{
    /// <summary>What v5 announced of itself; null before 5.2.1.</summary>
    public V5Capabilities? Announced { get; init; }

    /// <summary>The id that the answer to the request must carry, when v5 promised that. Empty: any answer counts.</summary>
    public ReadOnlyMemory<byte> AwaitedSetup { get; init; }

    /// <summary>How many requests carried such an id: one at most.</summary>
    public int Setups { get; init; }

    [WrittenBy(typeof(V5Redial))]
    public V5Stage Stage { get; init; }

    /// <summary>The reason with which the socket will be closed. Counts only at <see cref="V5Stage.Leaving"/>.</summary>
    [WrittenBy(typeof(V5Redial))]
    public string LeavesBecause { get; init; } = "";

    [WrittenBy(typeof(V5Probe))]
    public ProbeState Probe { get; init; }

    /// <summary>Members that do not send directly, and since when.</summary>
    [WrittenBy(typeof(V5Origins))]
    public ImmutableDictionary<NodeName, double> AwaySince { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>When v5 was last asked for its time because nothing had come for long.</summary>
    [WrittenBy(typeof(V5Positions))]
    public double QuietAskedAt { get; init; }

    /// <inheritdoc cref="V5Handover.BlobTries"/>
    [WrittenBy(typeof(V5BlobRetries))]
    public ImmutableDictionary<string, int> BlobTries { get; init; } = ImmutableDictionary<string, int>.Empty;

    public static V5State After(V5Handover before) => new() { AwaySince = before.AwaySince, BlobTries = before.BlobTries };
}

/// <summary>What a sending session keeps for v5.</summary>
[WrittenBy(typeof(SendingToV5))]
internal sealed record V5SendingState
{
    /// <summary>How often v5 was served anew because of a gap in the log since it last confirmed something.</summary>
    public int Gaps { get; init; }

    /// <summary>While a copy waits: the sum of how far the other origins are here, and since when.</summary>
    [WrittenBy(typeof(V5Copies))]
    public (double Through, double At) Heard { get; init; }

    /// <summary>How many ticks have passed since the copy that is owed was sent.</summary>
    [WrittenBy(typeof(V5OwedCopy))]
    public int OwedTicks { get; init; }

    /// <summary>Since when a copy waits after a stream was stopped, and the head at that time.</summary>
    [WrittenBy(typeof(V5OwedCopy))]
    public (double Since, double Head)? StreamEnded { get; init; }
}
