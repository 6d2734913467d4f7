namespace Harper.Core.Operations;

/// <summary>What became of a write (ADR 19). The numbers travel between nodes.</summary>
internal enum WriteCase : byte
{
    /// <summary>The write may be stored. A repeat under its name can find out.</summary>
    Unknown = 0,

    /// <summary>The write is stored, even if fewer nodes have confirmed it than its caller wished.</summary>
    Committed = 1,

    /// <summary>Nothing is stored, and the caller must correct the write.</summary>
    Refused = 2,

    /// <summary>Nothing is stored, because a row, a key or a rule has changed since the write was planned. No client sees this case.</summary>
    Replan = 3,

    /// <summary>Nothing is stored. Another node, or this one later, may take the write.</summary>
    Unavailable = 4,

    /// <summary>The write was split, and the error says what became of each record.</summary>
    Partial = 5,
}
