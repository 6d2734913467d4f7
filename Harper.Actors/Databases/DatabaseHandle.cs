using Harper.Actors.Commit;
using Harper.Actors.Metrics;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Databases;

/// <summary>The handle by which all others use an open database. DatabaseActor makes it. Once the database is closed the handle only refuses.</summary>
internal sealed class DatabaseHandle(EngineGuard engine, CommitQueue queue, LogTail tail, LogHolds holds, IClock clock, LocalWriteGate? gate, WriteRefusal refusal, Action writesAgain, string folder) : IDatabaseHandle
{
    private bool _wasIncomplete;

    public event Action<IDatabaseHandle>? SchemaChanged;

    public DatabaseName Name => engine.Name;

    public IDatabaseEngine Engine => engine;

    public DeletedData? DeletedData { get; init; }

    public FileVerification? Verification { get; init; }

    /// <summary>A read or a compaction has found a corrupt file since the database was opened.</summary>
    public bool IsCorrupt { get; set; }

    public ReplicaGrace? Grace { get; init; }

    public LocalWriteGate? LocalWrites => gate;

    public WriteFence? Fence => queue.Fence;

    public bool HasLocalWrites => queue.HasLocalWrites;

    public required DatabaseMeter Meter { get; init; }

    public WriteRefusal Refusal => refusal;

    public DatabaseSnapshots? Snapshots { get; init; }

    public bool IsOpen => !queue.IsClosed;

    public Core.Routing.DirectStreams Streams { get; } = new();

    public UnloggedBell Unlogged { get; } = new();

    public Borders.PassedVersions Passed { get; } = new();

    public Tables.SurveysAside Surveys => LazyInitializer.EnsureInitialized(ref field, () => new Tables.SurveysAside(this));

    public CommitBell Commits { get; } = new(engine);

    public Task NextCommit => Commits.Next;

    public Task NextUnloggedChange => Unlogged.Next;

    public double Now => clock.NowMs;

    public double LogEnd => tail.Last;

    public Core.Sessions.WriterLoad? LoadWithRoom => tail.LoadWithRoom is { } load && !(load.IsBrisk && Platforms.MachineLoad.IsFull) ? load : null;

    public string? RefusesWrites => refusal.Reason;

    public Task<CommitResult> CommitAsync(CommitRequest request) => queue.Enqueue(request, Meter.Traces?.Begin(Name, request));

    public Task<CommitResult> CommitForWritersTurnAsync(CommitRequest request) => queue.Enqueue(request, Meter.Traces?.Begin(Name, request), inWritersTurn: true);

    /// <inheritdoc cref="IDatabaseEngine.TryReadLatest"/>
    public bool TryReadLatest(DatabaseCatalog catalog, TableDefinition table, RecordKey key, out VisibleRecord record) => engine.TryReadLatest(catalog, table, key, clock.NowMs, out record);

    public void Schedule(IWriterTask task, bool isSmallWrite) => queue.Schedule(task, isSmallWrite);

    public ValueTask<bool> WaitForCommitAsync(Core.Records.Stamp stamp, TimeSpan timeout, CancellationToken cancellation) =>
        Commits.WaitAsync(stamp, timeout, cancellation);

    public IReadView OpenView() => engine.OpenView(clock.NowMs);

    public LogStretch ReadLog(double after, int maxBytes) =>
        (after < engine.Catalog.WithdrawnTo ? null : tail.Read(after, maxBytes)) ?? engine.ReadLog(after, maxBytes);

    public Task WaitForLogAsync(double after, CancellationToken cancellation) => tail.WaitAsync(after, cancellation);

    public Task WaitForLogAsync(double after, LogEar ear, CancellationToken cancellation) => tail.WaitAsync(after, ear, cancellation);

    public void HurryStreamsTo(NodeName peer) => tail.Hurry(peer);

    public SavedDatabase Save()
    {
        var saved = new SavedDatabase(Name, $"{folder}{SavedDatabase.Mark}{Guid.NewGuid():N}");
        try
        {
            engine.SaveTo(saved.Folder);
            return saved;
        }
        catch
        {
            saved.Dispose();
            throw;
        }
    }

    public IDisposable HoldLog(double after) => holds.Add(after);

    /// <summary>Called when the database opens, and by the writer after each commit.</summary>
    public void NoteCompleteness()
    {
        var isIncomplete = engine.Positions.Missing is not null;
        if (isIncomplete && !_wasIncomplete) Grace?.Begin(this);
        _wasIncomplete = isIncomplete;
    }

    public void RaiseWritesAgain() => writesAgain();

    /// <summary>Called on the writer's thread, after the commit.</summary>
    public void RaiseSchemaChanged() => SchemaChanged?.Invoke(this);
}
