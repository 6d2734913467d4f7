namespace Harper.Core;

/// <summary>
/// A size at which the code takes another path to the same answer. Its usual value stands where it is used. Tables in specs are small, so the model of the whole
/// product gives these tiny values (docs/internals/model.md). A limit that refuses a request for good is not among them.
/// </summary>
internal enum Threshold
{
    // Planning a search.
    ShortPage,

    /// <summary>Stands for all the sizes of a table at which another plan is the cheapest. It has no usual value.</summary>
    PlansPassedOver,

    /// <summary>Lets queries convert an attribute as if it had values of a former type. It has no usual value.</summary>
    AttributesInDoubt,
    CountedEntries,
    SavingForSurvey,
    SurveyedRows,
    OddKeys,
    RowsForKeptSurveys,
    RowsForSurveysAside,

    // Running a search.
    SkippedKeys,
    RecordsBeforeWayOut,
    SortedBytes,
    StepsBeforePause,
    TicksBeforePause,
    UnionBranches,
    SortedTies,
    TurnedTies,
    LongList,
    GatheredKeys,
    LongSoughtText,
    VectorsOfStep,
    MeasuredRecords,
    VectorChanges,

    // Scans in blocks.
    RowsForBlocks,
    BlockWeight,
    RowsBeforeSifting,
    MatchesOfBlock,
    WritesBeforeColumnsGo,
    BlocksBeforeSecondCore,
    RowsForSecondCore,
    UnevenHalves,

    // SQL.
    CostForJoinOrder,
    SearchedValues,
    SpilledSort,
    SpilledGroups,
    SpilledJoin,
    SpilledSubSelect,
    SpilledBlock,
    RowsForKeyFilters,
    RowsForJoinedSubSelect,
    GatheredRows,
    SoughtKeys,
    PairsOfBlock,
    BlocksBeforeSharing,

    /// <summary>Stands for all the sizes at which another way to join a table is the cheapest. It has no usual value.</summary>
    JoinsPassedOver,

    // Answers.
    FlushedBytes,
    ShortAnswer,
    ScriptBatch,
    EventPiece,

    // Writing.
    WaitingWrites,
    SmallWrite,
    GroupRecords,
    DeletedAtOnce,
    BusyTable,
    RecentKeys,
    LongValue,
    IndexBytesOfGroup,
    IndexBytesOfBuild,
    ManyElements,
    StoredBlobPiece,

    // Loads.
    LoadedRecords,
    LoadedBytes,

    // Large transactions.
    BufferedWrites,
    IntentBatch,

    // MQTT.
    RetainedKeys,
    FedPublications,
    DeliveredBytes,
    SharedPayload,

    // Replication.
    LogTail,
    LogStretch,
    Batch,
    MessagePart,
    SocketFrame,
    TransactionsInFlight,
    CopiedRows,

    // Routed tables.
    RowsOfHolder,
    KeysOfHolder,
    FollowedChanges,

    // Buckets.
    SegmentBytes,
    BytesAfterBase,
}
