using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// One open database. It is synchronous and deterministic: callers pass in the time. Only one thread at a time (the commit actor) may commit; any thread may
/// call the other members at any time. The catalogue and the positions that it publishes are immutable.
/// </summary>
public interface IDatabaseEngine : IDisposable
{
    DatabaseName Name { get; }

    /// <summary>The schema as of the last durable commit.</summary>
    DatabaseCatalog Catalog { get; }

    /// <summary>The replication positions as of the last durable commit.</summary>
    ReplicationPositions Positions { get; }

    /// <summary>What every view has that is opened from now on, although the log may still lack its end (<see cref="Unsynced"/>).</summary>
    internal ReplicationPositions Shown => Unsynced ?? Positions;

    /// <summary>Positions that cover whatever a reader has seen. The store shows a commit a moment before <see cref="Positions"/> does.</summary>
    internal ReplicationPositions Readable => Positions;

    EngineStatistics Statistics { get; }

    /// <summary><see cref="Statistics"/> without the sizes for which the store must be asked: cheap enough for every message. Each commit makes a new object.</summary>
    EngineStatistics Counts => Statistics;

    /// <summary>
    /// Commits a group of requests with one batch. Each request sees the changes of those before it. The batch is synced once, unless durability is async. Only
    /// then are the catalogue and the positions published and the results returned, one per request. Throws only when the store fails.
    /// </summary>
    /// <param name="now">Wall clock, milliseconds since 1970.</param>
    CommitOutcome Commit(IReadOnlyList<CommitRequest> group, double now);

    /// <summary>The same, but small changes of patient peers may be left unsynced: see <see cref="Unsynced"/>.</summary>
    internal CommitOutcome CommitOrShow(IReadOnlyList<CommitRequest> group, double now) => Commit(group, now);

    /// <summary>
    /// The positions after groups that readers see and that are not durable yet; null: there are none. <see cref="Positions"/> and the log end before them,
    /// and nobody may learn their outcomes until the next <see cref="Commit"/> has synced them, which may be an empty one.
    /// </summary>
    internal ReplicationPositions? Unsynced => null;

    /// <summary>As <see cref="Storage.IOrderedStore.SaveTo"/>.</summary>
    void SaveTo(string folder) => throw new NotSupportedException("this database has no files");

    /// <summary>As <see cref="Storage.IOrderedStore.ReadFigures"/>.</summary>
    Storage.StoreFigures? ReadStoreFigures() => null;

    /// <summary>As <see cref="Storage.IOrderedStore.Rest"/>.</summary>
    internal void Rest()
    {
    }

    /// <summary>Whether the database can continue after its store failed to write.</summary>
    bool Recovers => false;

    /// <summary>
    /// Tries to continue after a commit that threw; called on the committer's thread. Returns true when the store can be written to again. Writes that were not
    /// acknowledged may be stored or not.
    /// </summary>
    bool TryRecover() => false;

    IReadView OpenView(double now);

    /// <summary>
    /// The greatest key that this node has generated for the table since it was made, in the range that begins at <paramref name="first"/>; 0: none is known.
    /// </summary>
    internal double GeneratedTo(TableDefinition table, double first) => 0;

    /// <summary>Dropped tables too. Other threads than the writer may use only the members that say so.</summary>
    internal IEnumerable<TableState> TableStates => [];

    /// <summary>The same for all ranges and all tables, also dropped ones. It can still be asked after the database was closed.</summary>
    internal IEnumerable<UsedKey> GeneratedKeys(double now) => [];

    /// <inheritdoc cref="StoredRanges.Read"/>
    internal Dictionary<string, Constraints.ReservedValues> ReadSequenceRanges() => [];

    /// <summary>Reads one record without the cost of a snapshot. False: ask a view, because none was found, the schema has changed, or it may name blobs.</summary>
    bool TryReadLatest(DatabaseCatalog catalog, TableDefinition table, RecordKey key, double now, out VisibleRecord record)
    {
        record = default;
        return false;
    }

    /// <summary>Reads the log strictly after a position, up to a number of bytes (at least one transaction when there is any).</summary>
    LogStretch ReadLog(double after, int maxBytes);

    /// <summary>
    /// Reads the log backwards, newest first, strictly before a position (infinity: from its end); <see cref="LogStretch.ReadThrough"/> is where the
    /// next read goes on, 0 at the log's beginning. For the audit log operations.
    /// </summary>
    LogStretch ReadLogBackwards(double before, int maxBytes);

    /// <summary>Transactions that were set aside, oldest first (rule 24).</summary>
    ImmutableArray<QuarantinedTransaction> ReadQuarantine(int max);

    /// <summary>One page, in the order of tables and digests.</summary>
    internal List<MissingBlob> ReadMissingBlobs(MissingBlob? after, int limit) => [];

    /// <inheritdoc cref="BlobOffsets.Of"/>
    internal ImmutableDictionary<string, long> ReceivedBlobs(NodeName via) => ImmutableDictionary<string, long>.Empty;

    /// <inheritdoc cref="Conflicts.KeptConflicts.Read"/>
    internal List<byte[]> ReadConflicts(IReadOnlySet<int> tables, Guid? id, int limit) => [];

    /// <inheritdoc cref="Conflicts.KeptConflicts.ListRows"/>
    internal List<(int Table, double? EndsAt)> ListOverwrittenRows() => [];

    /// <summary>Null: there is no such table.</summary>
    internal Routing.KeeperNotes? NotesOf(TableDefinition table) => null;

    /// <summary>Null: none is stored.</summary>
    internal Routing.KeeperCursor? CursorOf(TableDefinition table) => null;

    /// <inheritdoc cref="Routing.ForgottenRows.Read"/>
    internal double ForgotTo(TableDefinition table) => 0;

    /// <inheritdoc cref="Routing.DoubtedRecords.Read"/>
    internal List<Keys.RecordKey> Doubted(TableDefinition table, Routing.Doubt doubt, int most) => [];

    /// <inheritdoc cref="EngineSettings.Dialect"/>
    internal Constraints.IExpressionDialect? Dialect => null;

    /// <inheritdoc cref="EngineSettings.Shard"/>
    internal int? Shard => null;

    /// <summary>Draws from the chance that the engine was given.</summary>
    internal Guid NewGuid() => throw new NotSupportedException("this engine has no chance");

    /// <summary>Every table that the database ever had, with the dropped ones.</summary>
    internal IEnumerable<Storage.Layout.StoredTable> StoredTables => [];

    /// <summary>How far a bucket has the database; null: none follows it. It may be a moment ahead of the store.</summary>
    internal Journal.JournalMark? Journal => null;

    /// <summary>Null: the store has no such entry.</summary>
    internal Journal.JournalEntry? ReadJournal(long number) => null;

    /// <summary>Whether this node is outside of some place of a strict table.</summary>
    internal bool IsOutside(TableDefinition table) => false;

    /// <summary>When a record has last changed, also by additions that are settled.</summary>
    internal double DateOf(TableDefinition table, in VisibleRecord record) => record.Version;

    /// <summary>When a table has last lost an attribute or had an <see cref="UnloggedChange"/>; 0: never.</summary>
    internal double UnloggedAt(TableDefinition table) => 0;

    /// <inheritdoc cref="TableState.ChangedIn"/>
    internal long ChangedIn(TableDefinition table) => long.MaxValue;

    /// <summary>Is replaced when the engine reloads its state.</summary>
    internal Agreement.RecentWrites? RecentWrites => null;

    /// <inheritdoc cref="Scrubbing.CleanSince"/>
    internal double? CleanSince(TableDefinition table) => null;

    /// <inheritdoc cref="Storage.IOrderedStore.Compact"/>
    internal void Compact()
    {
    }

    /// <summary>Whether <see cref="CommitRequest.Evict"/> would find a row.</summary>
    internal bool HasRowsToEvict(TableDefinition table, double now) => false;
}

/// <summary>What a commit group did: the results in request order, and the transactions that it added to the log.</summary>
/// <param name="Logged">The transactions that were logged, in position order: for the in-memory tail.</param>
/// <param name="SchemaChanged">True when the group changed the catalogue.</param>
public sealed record CommitOutcome(
    ImmutableArray<CommitResult> Results, ImmutableArray<LoggedTransaction> Logged, bool SchemaChanged);

/// <param name="LogBytes">Encoded bytes in the log, approximately.</param>
/// <param name="Rows">Rows per table, approximately.</param>
public sealed record EngineStatistics(
    long Commits, long Records, long LogBytes, long QuarantinedTransactions, long QuarantinedBytes, ImmutableDictionary<TableName, long> Rows)
{
    /// <summary>Bytes of the whole store, approximately.</summary>
    public long Bytes { get; init; }

    /// <summary>Bytes of the rows of all tables, approximately.</summary>
    public long RowBytes { get; init; }

    /// <summary>
    /// How many stored positions could not be read when the database was opened. The data that they described is fetched again (rule 14: alarm).
    /// </summary>
    public long UnreadablePositions { get; init; }

    /// <summary>True when rows may refer to blobs whose content is stored here.</summary>
    public bool HasBlobs { get; init; }

    /// <summary>Table → how many contents its rows refer to that this node lacks. Complete tables have no entry.</summary>
    internal ImmutableDictionary<TableName, long> MissingBlobsByTable { get; init; } = ImmutableDictionary<TableName, long>.Empty;

    /// <summary>The number of blob contents that rows refer to and that this node lacks.</summary>
    internal long MissingBlobs => MissingBlobsByTable.IsEmpty ? 0 : MissingBlobsByTable.Values.Sum();

    /// <summary>How many changes came by copies and comparisons since the start. The log does not show them.</summary>
    public long MergedChanges { get; init; }

    /// <summary>Table → the last commit since the start that changed its records without the log. Subscribers begin anew after one.</summary>
    internal ImmutableDictionary<TableName, long> Unlogged { get; init; } = ImmutableDictionary<TableName, long>.Empty;

    /// <summary>How many changes of other nodes lost a conflict against a write of this node since the start (rule 38).</summary>
    internal long Conflicts { get; init; }

    /// <inheritdoc cref="DatabaseState.OverwrittenRowsRevision"/>
    internal long OverwrittenRowsRevision { get; init; }

    /// <summary>Who has written to which agreed table without asking the cluster, since the start.</summary>
    internal ImmutableDictionary<(TableName Table, NodeName Origin), UndecidedWrite> Undecided { get; init; } =
        ImmutableDictionary<(TableName, NodeName), UndecidedWrite>.Empty;

    internal Routing.Shares Shares { get; init; } = Routing.Shares.None;

    /// <summary>The version of this node at the moment of <see cref="Shares"/>; 0 without routed tables.</summary>
    internal double OwnVersion { get; init; }

    /// <summary>The operator has asked for no syncs, and a power cut could take changes that the writer has answered.</summary>
    internal bool IsUnsynced { get; init; }

    /// <summary>
    /// <see cref="ReplicationPositions.Run"/> as of the last sync since the start. Peers hear only this, so that a power cut does not look like an older disk.
    /// </summary>
    internal ReplicaRun? SyncedRun { get; init; }

    /// <summary>How often counters of partial rows were settled since the start.</summary>
    public long PartialSums { get; init; }
}

public sealed record QuarantinedTransaction(
    Transactions.Transaction Transaction, NodeName Via, string Reason, double At, double? ReleaseAt);
