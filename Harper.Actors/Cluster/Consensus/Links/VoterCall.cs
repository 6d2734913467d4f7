namespace Harper.Actors.Consensus;

/// <summary>The first byte of a message to another voter. Its number follows, which the answer repeats (docs/internals/wire-protocol.md).</summary>
internal enum VoterCall : byte
{
    Greet = 1,
    PreVote = 2,
    Vote = 3,
    Append = 4,
    Snapshot = 5,
    Ask = 6,

    /// <summary>A request of a node that does not vote, which the receiver passes on. Only for nodes whose greeting has a reach.</summary>
    Relay = 7,

    /// <summary>An operator's request for a leadership transfer. This and the next two are only for voters whose greeting has a candidacy.</summary>
    RequestTransfer = 8,
    PrepareTransfer = 9,
    Campaign = 10,

    /// <summary>A part of a <see cref="StagedPayload"/>. This and the next are only for version 0.5.0 and later.</summary>
    Stage = 11,

    /// <summary>An <see cref="Append"/> or a <see cref="Snapshot"/> without its last bytes, which were staged.</summary>
    Staged = 12,
}

/// <summary>The first byte of an answer.</summary>
internal enum VoterAnswer : byte
{
    Done = 0,

    /// <summary>The call has changed nothing. The reason follows.</summary>
    Refused = 1,

    /// <summary>Nobody knows what the call has changed. The reason follows.</summary>
    Failed = 2,

    /// <summary>No unanswered request on this socket takes effect. Earlier versions pass over this, because no call has its number.</summary>
    Farewell = 3,
}

/// <param name="mayHaveArrived">False: the call has certainly changed nothing.</param>
internal sealed class VoterLinkException(string reason, bool mayHaveArrived = false) : Exception(reason)
{
    public bool MayHaveArrived { get; } = mayHaveArrived;
}
