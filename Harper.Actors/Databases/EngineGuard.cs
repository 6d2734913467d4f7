using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Databases;

/// <summary>
/// The engine as all but the writer use it. It counts the readers, so that the store is never closed while one is reading: that would end the process, not just
/// the request.
/// </summary>
internal sealed class EngineGuard(IDatabaseEngine engine) : IDatabaseEngine
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EngineStatistics _lastStatistics = new(0, 0, 0, 0, 0, ImmutableDictionary<TableName, long>.Empty);
    private int _readers;
    private bool _closed;

    public DatabaseName Name => engine.Name;

    public DatabaseCatalog Catalog => engine.Catalog;

    public ReplicationPositions Positions => engine.Positions;

    ReplicationPositions IDatabaseEngine.Readable => engine.Readable;

    ReplicationPositions? IDatabaseEngine.Unsynced => engine.Unsynced;

    public EngineStatistics Counts => engine.Counts;

    public EngineStatistics Statistics
    {
        get
        {
            if (!TryEnter()) return _lastStatistics;
            try { return _lastStatistics = engine.Statistics; }
            finally { Leave(); }
        }
    }

    /// <summary>Views and reads under way.</summary>
    public int Readers => Volatile.Read(ref _readers);

    public CommitOutcome Commit(IReadOnlyList<CommitRequest> group, double now) =>
        throw new InvalidOperationException("Only the commit actor commits; requests go through IDatabaseHandle.CommitAsync.");

    public IReadView OpenView(double now)
    {
        Enter();
        try { return new GuardedView(engine.OpenView(now), this); }
        catch { Leave(); throw; }
    }

    public bool TryReadLatest(DatabaseCatalog catalog, TableDefinition table, RecordKey key, double now, out VisibleRecord record)
    {
        Enter();
        try { return engine.TryReadLatest(catalog, table, key, now, out record); }
        finally { Leave(); }
    }

    double IDatabaseEngine.DateOf(TableDefinition table, in VisibleRecord record)
    {
        Enter();
        try { return engine.DateOf(table, record); }
        finally { Leave(); }
    }

    public LogStretch ReadLog(double after, int maxBytes) => Reading(() => engine.ReadLog(after, maxBytes));

    public LogStretch ReadLogBackwards(double before, int maxBytes) => Reading(() => engine.ReadLogBackwards(before, maxBytes));

    public ImmutableArray<QuarantinedTransaction> ReadQuarantine(int max) => Reading(() => engine.ReadQuarantine(max));

    List<MissingBlob> IDatabaseEngine.ReadMissingBlobs(MissingBlob? after, int limit) => Reading(() => engine.ReadMissingBlobs(after, limit));

    ImmutableDictionary<string, long> IDatabaseEngine.ReceivedBlobs(NodeName via) => engine.ReceivedBlobs(via);

    List<byte[]> IDatabaseEngine.ReadConflicts(IReadOnlySet<int> tables, Guid? id, int limit) => Reading(() => engine.ReadConflicts(tables, id, limit));

    List<(int Table, double? EndsAt)> IDatabaseEngine.ListOverwrittenRows() => Reading(engine.ListOverwrittenRows);

    Dictionary<string, Core.Constraints.ReservedValues> IDatabaseEngine.ReadSequenceRanges() => Reading(engine.ReadSequenceRanges);

    Core.Routing.KeeperNotes? IDatabaseEngine.NotesOf(TableDefinition table) => engine.NotesOf(table);

    Guid IDatabaseEngine.NewGuid() => engine.NewGuid();

    IEnumerable<Core.Storage.Layout.StoredTable> IDatabaseEngine.StoredTables => engine.StoredTables;

    IEnumerable<TableState> IDatabaseEngine.TableStates => engine.TableStates;

    double IDatabaseEngine.GeneratedTo(TableDefinition table, double first) => engine.GeneratedTo(table, first);

    IEnumerable<UsedKey> IDatabaseEngine.GeneratedKeys(double now) => engine.GeneratedKeys(now);

    Core.Journal.JournalMark? IDatabaseEngine.Journal => engine.Journal;

    Core.Journal.JournalEntry? IDatabaseEngine.ReadJournal(long number) => Reading(() => engine.ReadJournal(number));

    Core.Constraints.IExpressionDialect? IDatabaseEngine.Dialect => engine.Dialect;

    int? IDatabaseEngine.Shard => engine.Shard;

    bool IDatabaseEngine.IsOutside(TableDefinition table) => engine.IsOutside(table);

    long IDatabaseEngine.ChangedIn(TableDefinition table) => engine.ChangedIn(table);

    Core.Agreement.RecentWrites? IDatabaseEngine.RecentWrites => engine.RecentWrites;

    double IDatabaseEngine.UnloggedAt(TableDefinition table) => Reading(() => engine.UnloggedAt(table));

    double? IDatabaseEngine.CleanSince(TableDefinition table) => Reading(() => engine.CleanSince(table));

    /// <summary>Does not count as a reader, because closing the store is what ends it.</summary>
    void IDatabaseEngine.Compact() => engine.Compact();

    Core.Routing.KeeperCursor? IDatabaseEngine.CursorOf(TableDefinition table) => Reading(() => engine.CursorOf(table));

    double IDatabaseEngine.ForgotTo(TableDefinition table) => Reading(() => engine.ForgotTo(table));

    /// <summary>The status of a node must not fail for a database that closes.</summary>
    List<Core.Keys.RecordKey> IDatabaseEngine.Doubted(TableDefinition table, Core.Routing.Doubt doubt, int most)
    {
        if (!TryEnter()) return [];
        try { return engine.Doubted(table, doubt, most); }
        finally { Leave(); }
    }

    bool IDatabaseEngine.HasRowsToEvict(TableDefinition table, double now)
    {
        if (!TryEnter()) return false;
        try { return engine.HasRowsToEvict(table, now); }
        finally { Leave(); }
    }

    public void Rest()
    {
        if (!TryEnter()) return;
        try { engine.Rest(); }
        finally { Leave(); }
    }

    public Core.Storage.StoreFigures? ReadStoreFigures() => Reading(engine.ReadStoreFigures);

    public void SaveTo(string folder) => Reading(() =>
    {
        engine.SaveTo(folder);
        return true;
    });

    /// <summary>
    /// Refuses new readers, and closes the engine when the last one has left. False when readers are left at the deadline: the engine then stays open.
    /// </summary>
    public async Task<bool> CloseAsync(TimeSpan deadline)
    {
        lock (_gate)
        {
            if (!_closed && _readers == 0) _idle.TrySetResult();
            _closed = true;
        }
        try { await _idle.Task.WaitAsync(deadline).ConfigureAwait(false); }
        catch (TimeoutException) { return false; }
        engine.Dispose();
        return true;
    }

    public void Dispose()
    {
    }

    internal void Leave()
    {
        lock (_gate)
        {
            _readers--;
            if (_closed && _readers == 0) _idle.TrySetResult();
        }
    }

    internal T Reading<T>(Func<T> read)
    {
        Enter();
        try { return read(); }
        finally { Leave(); }
    }

    private void Enter()
    {
        if (!TryEnter()) throw new OperationError(503, $"Database '{Name}' is closed");
    }

    private bool TryEnter()
    {
        lock (_gate)
        {
            if (_closed) return false;
            _readers++;
            return true;
        }
    }
}
