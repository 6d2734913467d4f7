using Harper.Core.Operations;

namespace Harper.Core.Agreement;

internal enum EntryOutcome
{
    /// <summary>The entry was committed and passed to <see cref="DecidedChanges.Take"/>.</summary>
    Committed,

    /// <summary>The term has ended, and the entry will never commit.</summary>
    Discarded,

    /// <summary>The term has ended, and a later leader may still commit the entry.</summary>
    Unknown,
}

/// <summary>
/// What a <see cref="CommitMachine"/> needs from one term in which its node leads. The machine only polls the tasks, so it needs another step
/// whenever one of them completes later.
/// </summary>
internal interface ICommitTerm
{
    /// <summary>The Raft group, as <see cref="Decision.Group"/> names it.</summary>
    string Group { get; }

    bool IsLeading { get; }

    bool IsQuorumDistant { get; }

    /// <summary>False if the quorum is so close that it gets an entry only after it has acknowledged the one before.</summary>
    bool PipelinesAppends { get; }

    /// <summary>The last entry is not in the log yet, so no other may follow. The machine needs a step when this ends.</summary>
    bool IsAppendPending => false;

    Guid NewId();

    /// <summary>Waits until the database has exactly the committed entries, or commits an entry that begins a new origin.</summary>
    Task RecoverAsync();

    /// <summary>Returns null and the cluster's time if a batch can be evaluated now, or else the work that must succeed first.</summary>
    Task? PrepareAsync(CommitBatch batch, out double clusterTime);

    /// <summary>Appends an entry. If it does not commit, no later entry of the term does.</summary>
    /// <param name="maySync">No other batch is in flight, so the caller may as well wait for the disk.</param>
    Task<EntryOutcome> ReplicateAsync(Decision entry, bool maySync);

    /// <summary>Confirms the leadership for a batch that has changed nothing.</summary>
    /// <param name="hasSeenUncommitted">It was evaluated on top of entries that must commit first.</param>
    Task<EntryOutcome> ConfirmAsync(bool hasSeenUncommitted);

    /// <summary>Lets another voter lead, and returns the error for the waiting writes.</summary>
    OperationError Resign(string reason);
}
