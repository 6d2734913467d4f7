namespace Harper.Tests.Simulation;

/// <summary>Rare things that simulated sessions do. A spec names those that its histories must reach.</summary>
internal enum Branch
{
    CopyFromOurs,
    CopyFrom4,
    CopyFrom5,
    CopyTo4,
    CopyTo5,

    /// <summary>A node loses power while it shows changes whose sync it has put off.</summary>
    KilledBeforeSync,

    /// <summary>A copy to v5 goes on after its last stored row.</summary>
    ResumedCopyTo5,

    /// <summary>v5 begins a copy that it was not asked for.</summary>
    UnaskedCopyFrom5,

    /// <summary>v5 is asked once more to confirm a copy that it did not ask for.</summary>
    OwedCopy,

    /// <summary>Rows are copied to v5 once more.</summary>
    Round,

    /// <summary>v5 asks to go on with a round.</summary>
    CutRound,

    /// <summary>A copy to v5 waits for the changes of v5, or for a copy to this node.</summary>
    V5Waits,

    /// <summary>A socket to v5 is left where another peer would get a second request.</summary>
    V5Redialled,

    /// <summary>A member is back, and v5 is told to leave its changes out.</summary>
    ExcludedByEdit,

    /// <summary>An original without capabilities turns out to be of v5.</summary>
    EarlyV5,

    /// <summary>v5 is asked for its time, because it has stated no position for long.</summary>
    TimeOfV5,

    /// <summary>4.7 is asked for its log from before its copy.</summary>
    Reread,
    RelayedBy4,
    RelayedBy5,
    RelayedByOurs,

    /// <summary>An original asks for the changes of a lost node on a further socket.</summary>
    RelayedToOriginal,

    /// <summary>A change comes in the name of a node that was excluded meanwhile.</summary>
    Disbelieved,
    SnapshotInstalled,
    SnapshotResumed,

    /// <summary>A node installs a snapshot after it has committed transactions of its own.</summary>
    SnapshotMergedWithLog,

    PassedTurn,
    GapInLog,
    Settled,
    Evicted,

    /// <summary>A session was streaming when a copy turned up whose source is gone for good.</summary>
    StreamedBesideOrphanedCopy,

    /// <summary>Replication alone did not make the replicas equal.</summary>
    NeededVerify,
    WriterFailed,
    NodeDrained,
    EdgeHasRows,
    HubRefusedWrite,
    WriteStayedOnEdge,
    WithheldWriteSent,
    ShardedRead,
    RowsMoved,
    TableRewritten,
    TableRenamed,
    IntentsCommitted,
    Undone,
    DroppedRowsSaved,
    UpdateLostToDelete,
    ReadRefused,
    UnknownOutcome,
    ListAppended,
    CommittedUnderLocks,
    LocksReclaimed,
    LeasedRead,
    EntriesPipelined,
    SqlDeadlock,
    SqlOutcomeUnknown,
    SqlDdlInBlock,
    SqlIntentsCommitted,
    LocalCommitWithoutQuorum,
    LocalRowsWithDdl,
    FencedRewrite,
    SaleOnEdge,
    KeyWithoutQuorum,
    ViolationListed,
    SlotCompared,
    SlotMoved,
    SlotReloadedTable,
    SlotInvalidated,
    DuplicateRefused,
    UncommittedEntryKept,
    CommittedBySuccessor,
    LocksTransferred,
    JobTaken,
    TriggerFired,
    NewConstraintChecked,
    SqlTimedOut,
}
