using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>What a session bases its decisions on: the time, and where its database stands as of the last durable commit.</summary>
/// <param name="Now">Wall clock, milliseconds since 1970.</param>
public readonly record struct SessionMoment(double Now, ReplicationPositions Positions, DatabaseCatalog Catalog)
{
    /// <summary>The approximate size of the log.</summary>
    public long LogBytes { get; init; }

    /// <summary>Null: the database takes no snapshot.</summary>
    internal Snapshots.SnapshotProgress? Snapshot { get; init; }

    /// <inheritdoc cref="Commit.EngineStatistics.IsUnsynced"/>
    internal bool IsUnsynced { get; init; }

    /// <inheritdoc cref="Commit.EngineStatistics.SyncedRun"/>
    internal ReplicaRun? SyncedRun { get; init; }
}
