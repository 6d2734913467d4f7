namespace Harper.Core.Wire;

/// <summary>What is wrong with a frame. Stable: logs, metrics and quarantine reasons name it.</summary>
public enum FrameErrorCode : byte
{
    /// <summary>The bytes end before what they announce.</summary>
    Truncated,

    /// <summary>A length or count above the limits: nothing was allocated for it.</summary>
    TooLarge,

    /// <summary>The protocol does not allow these bytes at this place.</summary>
    Malformed,

    /// <summary>Nested more deeply than allowed.</summary>
    TooDeep,

    /// <summary>The checksum of one of our messages does not fit its bytes.</summary>
    Checksum,

    /// <summary>An origin id that no 141 of this connection explained (rule 19).</summary>
    UnknownOrigin,

    /// <summary>A table id that no 132 of this connection bound.</summary>
    UnknownTable,

    /// <summary>A record value that cannot be read with the structures that the peer announced.</summary>
    UndecodableValue,

    /// <summary>This node was about to send something that the peer could not understand: a fault of this program, not of received bytes.</summary>
    NotAnnounced,
}
