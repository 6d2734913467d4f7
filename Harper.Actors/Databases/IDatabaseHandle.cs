using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Databases;

/// <summary>
/// An open database as requests and sessions use it: reads on the caller's thread against snapshots, writes through the commit actor. Safe for any thread.
/// </summary>
public interface IDatabaseHandle
{
    DatabaseName Name { get; }

    IDatabaseEngine Engine { get; }

    /// <summary>
    /// Hands the request to the only writer and completes when the batch that holds it is durable. Never throws for a refused request: the result says so.
    /// Local requests are refused with Overloaded above the bound of waiting bytes; remote ones wait their turn.
    /// </summary>
    Task<CommitResult> CommitAsync(CommitRequest request);

    /// <summary>The same for a caller whose code after the wait may run in the <see cref="Commit.WritersTurn"/>.</summary>
    Task<CommitResult> CommitForWritersTurnAsync(CommitRequest request) => CommitAsync(request);

    /// <summary>Has the writer run a task once.</summary>
    /// <param name="isSmallWrite">A thread that serves only one client may run it, if the writer is idle.</param>
    internal void Schedule(Commit.IWriterTask task, bool isSmallWrite) => throw new NotSupportedException("this database has no writer");

    IReadView OpenView();

    /// <summary>The position up to which readers of the log can come. A copy moves the database's clock beyond it.</summary>
    double LogEnd => Engine.Positions.Head;

    /// <summary>The time by which records expire, in milliseconds since 1970.</summary>
    internal double Now
    {
        get
        {
            using var view = OpenView();
            return view.Now;
        }
    }

    /// <inheritdoc cref="TransactionLog.LogTail.LoadWithRoom"/>
    internal Core.Sessions.WriterLoad? LoadWithRoom => null;

    /// <summary>Null: the database passes no writes on.</summary>
    internal Borders.PassedVersions? Passed => null;

    /// <summary>Null: nothing runs beside the requests.</summary>
    internal Tables.SurveysAside? Surveys => null;

    /// <summary>Null: the database is only copied row by row.</summary>
    internal DatabaseSnapshots? Snapshots => null;

    /// <summary>Measures the waits for this database.</summary>
    internal TimeProvider Time => TimeProvider.System;

    /// <inheritdoc cref="CommitBell.Next"/>
    internal Task NextCommit => Task.Delay(10);

    /// <inheritdoc cref="CommitBell.WaitAsync"/>
    internal ValueTask<bool> WaitForCommitAsync(Core.Records.Stamp stamp, TimeSpan timeout, CancellationToken cancellation) =>
        this.WaitUntilAsync(() => this.VersionOf(stamp.Origin) >= stamp.Version, timeout, cancellation);

    /// <inheritdoc cref="UnloggedBell.Next"/>
    internal Task NextUnloggedChange => Task.Delay(TimeSpan.FromSeconds(1));

    /// <summary>The log after a position: from the tail in memory when it reaches back that far, else from the store.</summary>
    LogStretch ReadLog(double after, int maxBytes);

    /// <summary>The same with the changes in the order in which subscribers count them: see <see cref="SharedOrder"/>.</summary>
    internal LogStretch ReadEvents(double after, int maxBytes) => AsEvents(ReadLog(after, maxBytes));

    /// <summary>Entries of the log as subscribers get them.</summary>
    internal LogStretch AsEvents(LogStretch stretch) => PresentNames.Of(SharedOrder.Of(stretch, Engine.Catalog), Engine.Catalog);

    /// <summary>
    /// Completes when the log holds something after the position, or when the wait is cancelled. It brings no data. The code after the wait may run on the
    /// writer's thread, so it must only send a message.
    /// </summary>
    Task WaitForLogAsync(double after, CancellationToken cancellation);

    /// <summary>The same for a reader that waits for changes of some origins only: see <see cref="TransactionLog.LogEar"/>.</summary>
    Task WaitForLogAsync(double after, TransactionLog.LogEar ear, CancellationToken cancellation) => WaitForLogAsync(after, cancellation);

    /// <summary>
    /// Keeps the log after a position from being trimmed until the result is disposed. Used while a copy that began there is being sent (rule 21).
    /// </summary>
    IDisposable HoldLog(double after);

    /// <summary>Says whether clients' writes are held back (rule 16); null: they never are.</summary>
    Commit.LocalWriteGate? LocalWrites => null;

    /// <inheritdoc cref="Commit.CommitQueue.Fence"/>
    internal Commit.WriteFence? Fence => null;

    /// <inheritdoc cref="Commit.CommitQueue.HasLocalWrites"/>
    internal bool HasLocalWrites => false;

    /// <summary>
    /// Why the database takes no writes although it can be read: a full disk, a disk that cannot be written, or damaged files. Null: it takes writes.
    /// </summary>
    string? RefusesWrites => null;

    /// <summary>What the peers have confirmed in streams from this database; null: it has no streams.</summary>
    internal Core.Routing.DirectStreams? Streams => null;

    /// <inheritdoc cref="TransactionLog.LogTail.Hurry"/>
    internal void HurryStreamsTo(NodeName peer) { }

    /// <summary>Null: nothing is counted.</summary>
    Metrics.DatabaseMeter? Meter => null;

    /// <summary>Saves the database's files as they are now, while reads and writes go on.</summary>
    SavedDatabase Save() => throw new NotSupportedException("this database has no files");

    /// <summary>Raised after a commit that changed the catalog, on the writer's thread: handlers only post a message.</summary>
    event Action<IDatabaseHandle>? SchemaChanged;
}

/// <summary>All open databases of the node.</summary>
public interface IDatabaseDirectory
{
    IReadOnlyCollection<IDatabaseHandle> All { get; }

    IDatabaseHandle? Find(DatabaseName name);

    /// <summary>Why a database that this node has cannot be used now; null: it can, or there is none.</summary>
    string? WhyClosed(DatabaseName name) => null;

    /// <summary>The databases that this node has and cannot use now.</summary>
    IEnumerable<DatabaseName> Closed => [];

    /// <summary>Opens a new, empty database; returns the existing one and false when there is one.</summary>
    Task<(IDatabaseHandle Database, bool Created)> CreateAsync(DatabaseName name);

    /// <summary>Closes the database and removes its files; false when there is none.</summary>
    Task<bool> DropAsync(DatabaseName name);

    /// <summary>The last databases that were dropped since the start, each with the time.</summary>
    internal ImmutableArray<(DatabaseName Name, double Time)> Dropped => [];

    internal ReplicatedDrops? ReplicatedDrops => null;

    /// <summary>Closes the database, renames its folder and opens an empty one in its place; tables that stay local keep their rows (rule 25).</summary>
    /// <param name="replicates">Whether tables are replicated that do not say so themselves.</param>
    /// <returns>The old files' folder; null when there is no such database.</returns>
    Task<string?> SetAsideAsync(DatabaseName name, bool replicates) => Task.FromResult<string?>(null);

    /// <summary>Folders of databases that were set aside and not removed since.</summary>
    IReadOnlyList<string> Aside => [];

    /// <summary>Raised when databases that refused writes take them again: handlers only post a message.</summary>
    event Action? WritesAgain
    {
        add { }
        remove { }
    }

    /// <summary>Raised after a database was opened or dropped (handle null): handlers only post a message.</summary>
    event Action<DatabaseName, IDatabaseHandle?>? Changed;
}
