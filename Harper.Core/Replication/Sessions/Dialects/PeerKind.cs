namespace Harper.Core.Sessions;

/// <summary>What kind of node is at the other end of a connection, as its NODE_NAME tells. An original without capabilities shows it by its version or its request.</summary>
public enum PeerKind : byte
{
    Unknown,

    /// <summary>A node of this system. It knows vectors, batches and gap detection.</summary>
    Ours,

    /// <summary>An original that behaves as 4.7.29 does.</summary>
    Original4,

    /// <summary>An original of v5: it has copy markers, exclusion lists, and the true origins in copies.</summary>
    Original5,
}
