namespace Harper.Tests.Model;

/// <summary>What users may count on, whatever features meet.</summary>
internal enum Law
{
    /// <summary>Every road gives the model's answer, with an index or without, and after a restart too.</summary>
    RoadsAgree,
    ValidRequestsAreTaken,
    InvalidRequestsAreRefused,
    GeneratedKeysAreNew,
    ExportsLoadAsTheyWere,
    TextStaysText,
    SubscribersHaveTheResult,

    /// <summary>Every node, and a listener that moves between them, has each message once and in the order of its publisher.</summary>
    MessagesComeOnce,

    /// <summary>All nodes end with the model's records. So refused requests and records that were written back have changed nothing.</summary>
    NodesEndEqual,

    /// <summary>A write that was made with knowledge of an earlier one has no conflict with it.</summary>
    OverwritesAreNoConflicts,

    /// <summary>A value that a device overwrites without having seen it is among the conflicts.</summary>
    UnseenValuesAreConflicts,
    SessionsSeeTheirWrites,
    WritesCountOnce,

    /// <summary>With a default of one confirmation, a peer has confirmed each write when it is answered. With too few peers nothing is written.</summary>
    AnswersAreConfirmed,
    RolesLearnNothing,

    /// <summary>A user with a rule by row is answered as by a cluster that holds only its rows, and changes no other.</summary>
    UsersHaveOnlyTheirRows,

    /// <summary>A node has no row of a strict table that belongs to another place.</summary>
    StrictRecordsStayInside,

    /// <summary>An edge has the records that its filter names, as its hubs have them, and no others.</summary>
    EdgesHaveTheirRows,

    /// <summary>A lock is granted exactly when it is free, and with a greater fence each time.</summary>
    LocksHaveOneHolder,

    /// <summary>Every road takes exactly the writes that keep what SQL has declared, with their defaults and the actions of foreign keys.</summary>
    ConstraintsHold,

    /// <summary>A write fires each trigger once for each row, or is refused.</summary>
    TriggersFireOnce,

    /// <summary>A notification arrives once if its transaction commits, after that transaction's rows, and otherwise never.</summary>
    NotificationsFollowCommits,

    /// <summary>A restore from the bucket has the writes of all nodes up to its moment, and no others.</summary>
    MomentsComeBack,

    /// <summary>An undo brings back the records of its moment, and replaces none of a table that was made anew. One that is refused changes nothing.</summary>
    UndosKeepNewRecords,
    /// <summary>A change of schema by SQL and the writes of its transaction show together or not at all, also on a node that was away.</summary>
    SchemasChangeWithTheirRows,

    NoInputGives500,
}

/// <summary>The nodes have broken a law.</summary>
internal sealed class Difference(Law law, string what) : Exception($"{law}: {what}")
{
    public Law Law { get; } = law;
}
