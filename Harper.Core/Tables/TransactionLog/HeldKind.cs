namespace Harper.Core.TransactionLog;

/// <summary>Why a change in the log was set aside on this node instead of being applied (rule 24). Nodes of ours still get it as it came.</summary>
public enum HeldKind : byte
{
    /// <summary>It was not set aside.</summary>
    None,

    /// <summary>
    /// The change could have been applied, but another change of its transaction could not, and a transaction is applied whole or not at all.
    /// </summary>
    Plain,

    /// <summary>The value refers to blobs, which this node did not support when the change came.</summary>
    Blobs,

    /// <summary>The row lives on other nodes, and only its indexed attributes were sent.</summary>
    Invalidate,

    /// <summary>The row was moved to other nodes.</summary>
    Relocate,

    /// <summary>The change was applied, not set aside. Its value refers to blobs, whose content is sent with it.</summary>
    WithBlobs,
}
