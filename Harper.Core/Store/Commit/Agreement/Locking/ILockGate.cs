namespace Harper.Core.Agreement;

/// <summary>Checks a write against the leader's lock table once the dry run has found its unique values, parents and cascades.</summary>
internal interface ILockGate
{
    /// <summary>Whether the last check failed. The write has then not been decided, and is tried again.</summary>
    bool IsBlocked { get; }

    /// <summary>Returns false if another transaction holds one of the locks. Later requests for them wait for this write's outcome.</summary>
    bool TryPass(RequiredLocks required);
}
