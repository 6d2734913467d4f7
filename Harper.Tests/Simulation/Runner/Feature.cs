namespace Harper.Tests.Simulation;

/// <summary>What a seed can switch on.</summary>
[Flags]
public enum Feature : long
{
    None = 0,

    // Tables.
    Eventual = 1L << 0,
    Expiry = 1L << 1,
    RecreatedTables = 1L << 2,
    Messages = 1L << 3,
    Ddl = 1L << 4,
    LargeTransactions = 1L << 5,
    ListAppend = 1L << 6,
    EventualDdl = 1L << 7,
    ShardedDdl = 1L << 8,
    Sharded = 1L << 9,
    FullySharded = 1L << 10,

    // Sharding rules.
    SingleReplica = 1L << 11,
    ShardByValue = 1L << 12,
    GeoPinned = 1L << 13,
    HotCounter = 1L << 14,
    GuardedShards = 1L << 15,

    // Topology.
    Leaves = 1L << 16,
    Edges = 1L << 17,
    Receivers = 1L << 18,
    Chains = 1L << 19,
    Harper4 = 1L << 20,
    Harper5 = 1L << 21,
    OldRelease = 1L << 22,

    /// <summary>After a fault, only the links between neighbours come back.</summary>
    Line = 1L << 23,

    /// <summary>The steps begin before the nodes have met.</summary>
    ColdStart = 1L << 24,

    // Settings.
    Snapshots = 1L << 25,
    AsyncDurability = 1L << 26,
    DeferredSync = 1L << 27,
    SmallThresholds = 1L << 28,
    CopiesAtRest = 1L << 29,

    // Operations.
    Trim = 1L << 30,
    Purge = 1L << 31,
    Resync = 1L << 32,
    Verify = 1L << 33,
    Join = 1L << 34,
    Drain = 1L << 35,
    Restore = 1L << 36,
    TableFilters = 1L << 37,
    FilterChanges = 1L << 38,

    // Faults.
    Partitions = 1L << 39,
    Stalls = 1L << 40,
    Crashes = 1L << 41,
    ClockJumps = 1L << 42,
    FullDisk = 1L << 43,
    ReadErrors = 1L << 44,
    Corruption = 1L << 45,
    DiskRollback = 1L << 46,
    NodeLoss = 1L << 47,

    // Transactions on lists.
    RowLocks = 1L << 48,
    ReadLeases = 1L << 49,

    /// <summary>A counter is hot from its second unsettled increment.</summary>
    CounterRuns = 1L << 50,

    /// <summary>Edges have a table whose sending filter is narrower than its receiving filter.</summary>
    WithheldWrites = 1L << 51,

    /// <summary>The voters are so close to each other that the leader sends one Raft message at a time.</summary>
    LocalQuorum = 1L << 52,

    /// <summary>The PostgreSQL sessions also use composite keys, triggers, deferred constraints, sequences, a queue, cursors and COPY.</summary>
    Orders = 1L << 53,

    /// <summary>The PostgreSQL sessions also add and drop the constraints of a table that is being written.</summary>
    Migrations = 1L << 54,

    /// <summary>PostgreSQL sessions on tables of their own.</summary>
    Sql = 1L << 55,

    /// <summary>Updates, increments and deletes in an eventually consistent table that SQL has declared.</summary>
    EventualUpdates = 1L << 56,

    /// <summary>Each voter stores its own Raft log, from which commits and elections follow.</summary>
    RaftLogs = 1L << 57,

    /// <summary>The PostgreSQL sessions also use tables with local constraints.</summary>
    ActiveActive = 1L << 58,

    /// <summary>With local constraints, edges sell too, and all nodes reserve keys ahead and look for violations.</summary>
    Sites = 1L << 59,

    /// <summary>The steps come in episodes, and the seed also varies sizes and speeds. See <see cref="Swarming"/>.</summary>
    Swarm = 1L << 60,

    /// <summary>Concurrent writes to a strongly consistent table with a unique attribute.</summary>
    UniqueAttribute = 1L << 61,

    /// <summary>Replication slots follow the SQL tables.</summary>
    Publications = 1L << 62,
}
