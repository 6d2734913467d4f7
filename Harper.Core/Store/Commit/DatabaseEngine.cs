using System.Collections.Immutable;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// The engine of one database. It owns the store. One thread commits, and positions and log show a commit only once its batch is durable. When the store fails,
/// the engine stops; recovering or the next opening reads from the disk what was written.
/// </summary>
public sealed partial class DatabaseEngine : IDatabaseEngine
{
    /// <summary>Beside a larger batch a sync costs little.</summary>
    private const int MostUnsyncedBytes = 64 << 10;

    private static long _catalogChanges;

    private volatile DatabaseState _state;
    private GroupSealing _sealing = new();
    private CommitScratch _scratch = new();
    private volatile LogScan _log;

    /// <summary>
    /// Held while a commit changes the schema or removes data, and while a view opens, so that no view combines the old catalogue with the new store.
    /// </summary>
    private readonly Lock _changing = new();
    private volatile DatabaseCatalog _catalog;

    /// <summary>A set of references has precompiled code. A dictionary by ID would be compiled at every start.</summary>
    private volatile ImmutableSortedSet<StoredTable> _tables =
        ImmutableSortedSet.Create<StoredTable>(Comparer<StoredTable>.Create((one, other) => one.Definition.Id - other.Definition.Id));

    private volatile ReplicationPositions _positions;
    private volatile ReplicationPositions? _writing;
    private volatile ReplicationPositions? _shown;
    private volatile EngineStatistics _statistics;
    private volatile StoreException? _failed;

    private DatabaseEngine(DatabaseState state)
    {
        _state = state;
        _log = new LogScan(state);
        _catalog = state.Catalog();
        ListTables(changed: null);
        _positions = state.Positions;
        state.Shares = Routing.Shares.AtStart(state.Positions, state.Self);
        _statistics = Measure(before: null, []);
        _sealing.Copy(Mending.DefinitionCopies.Missing(state.Store));
    }

    /// <summary>Rises when any database of this process gets a new catalog, before the commit is acknowledged.</summary>
    internal static long CatalogChanges => Volatile.Read(ref _catalogChanges);

    public DatabaseName Name => _state.Name;

    public DatabaseCatalog Catalog => _catalog;

    public ReplicationPositions Positions => _positions;

    ReplicationPositions IDatabaseEngine.Readable => (_failed is null ? _writing : _shown) ?? _positions;

    ReplicationPositions? IDatabaseEngine.Unsynced => _shown;

    public EngineStatistics Counts => _statistics;

    public EngineStatistics Statistics => _statistics with
    {
        Bytes = Enum.GetValues<Family>().Sum(_state.Store.ApproximateBytes),
        RowBytes = _state.Store.ApproximateBytes(Family.Rows),
    };

    /// <summary>Opens the database that the store holds, or makes a new one in an empty store.</summary>
    /// <param name="self">This node: the origin of local writes.</param>
    /// <param name="now">Wall clock, milliseconds since 1970.</param>
    /// <param name="newGuid">Chance, for incarnations.</param>
    public static DatabaseEngine Open(IOrderedStore store, DatabaseName name, NodeName self, EngineSettings settings, double now, Func<Guid> newGuid)
    {
        var state = new DatabaseState(name, self, store, settings, newGuid);
        DatabaseLoading.Load(state);
        state.LowestVersion = PeerMarks.FirstSafeVersion(state.Positions.Head, now);
        StrictGuard.OnOpened(state);
        var engine = new DatabaseEngine(state);
        if (DeclaredIndexing.IsBehind(state)) engine.Commit([], now);
        for (var goesOn = !settings.BuildsIndexesInSlices; goesOn && engine.Catalog.HasIndexBuilds;)
            goesOn = engine.Commit([new IndexBuilds.Slice()], now).Results is [CommitResult.Maintained];
        if (state.HasBorders && settings.GuardsBorders && Scrubbing.AtStart(state) is { Count: > 0 } stale) engine.Commit(stale, now);
        return engine;
    }

    public CommitOutcome Commit(IReadOnlyList<CommitRequest> group, double now) => Commit(group, now, mayOweSync: false);

    CommitOutcome IDatabaseEngine.CommitOrShow(IReadOnlyList<CommitRequest> group, double now) => Commit(group, now, mayOweSync: true);

    private CommitOutcome Commit(IReadOnlyList<CommitRequest> group, double now, bool mayOweSync)
    {
        if (_failed is { } failed) throw new StoreException(failed.Fault, $"the database stopped when its store failed: {failed.Message}", failed);
        try
        {
            // No batch may be open while the store is replaced.
            _state.IsReopened = _state.HasBorders && group.Any(static request => request is CommitRequest.Scrub { Step: ScrubStep.Reopen })
                && (!_state.Store.Recovers || _state.Store.TryRecover());
            return Write(group, now, mayOweSync);
        }
        catch (StoreException exception)
        {
            _failed = exception;
            throw;
        }
    }

    public void SaveTo(string folder) => _state.Store.SaveTo(folder);

    public StoreFigures? ReadStoreFigures() => _state.Store.ReadFigures();

    void IDatabaseEngine.Rest() => _state.Store.Rest();

    /// <summary>Every table that the database ever had, with the dropped ones.</summary>
    internal IEnumerable<StoredTable> StoredTables => _state.ById.Values.Select(table => table.Stored);

    IEnumerable<TableState> IDatabaseEngine.TableStates => _state.ById.Values;

    IEnumerable<StoredTable> IDatabaseEngine.StoredTables => _tables;

    Journal.JournalMark? IDatabaseEngine.Journal => _state.Journal;

    Journal.JournalEntry? IDatabaseEngine.ReadJournal(long number) => Journal.RowJournal.Read(_state.Store, number);

    public bool Recovers => _state.Store.Recovers;

    public bool TryRecover()
    {
        if (_failed is null) return true;
        if (!_state.Store.TryRecover()) return false;
        try
        {
            BeginAgain();
        }
        catch (StoreException)
        {
            // The disk has failed again, so the writer keeps retrying.
            return false;
        }

        _failed = null;
        return true;
    }

    public IReadView OpenView(double now)
    {
        lock (_changing)
        {
            // The statistics are read first, so that they count no commit that the snapshot lacks.
            var statistics = _statistics;
            return IntentView.WithCommitted(new ReadView(_state, _catalog, _state.Store.Snapshot(), statistics, now), _positions);
        }
    }

    public bool TryReadLatest(DatabaseCatalog catalog, TableDefinition table, RecordKey key, double now, out VisibleRecord record)
    {
        var (generation, state) = (_generation, _state);
        try
        {
            if (!new ReadView(state, catalog, new LatestOfStore(state.Store), _statistics, now).TryRead(table, key, out record)) return false;
        }
        catch (Exception) when (WasReplacedSince(generation) || !ReferenceEquals(catalog.Successors, state.Successors))
        {
            record = default;
            return false;
        }

        lock (_changing) return ReferenceEquals(catalog, _catalog) && !state.Blobs.Any && catalog.Schema.IntentTables.IsEmpty;
    }

    Constraints.IExpressionDialect? IDatabaseEngine.Dialect => _state.Settings.Dialect;

    double IDatabaseEngine.GeneratedTo(TableDefinition table, double first) =>
        _state.ById.Values.Where(life => life.Name == table.Name && life.Stored.DroppedAt is null).Select(life => life.KeyMarks.Of(first)).Append(0).Max();

    Dictionary<string, Constraints.ReservedValues> IDatabaseEngine.ReadSequenceRanges() => StoredRanges.Read(_state.Store);

    IEnumerable<UsedKey> IDatabaseEngine.GeneratedKeys(double now) =>
        from table in _state.ById.Values
        from mark in table.KeyMarks.All
        select new UsedKey(Name.Value, table.Name.Value, mark, Math.Floor(table.Stored.DroppedAt ?? now));

    public LogStretch ReadLog(double after, int maxBytes) => ReadLog(after, maxBytes, backwards: false);

    public LogStretch ReadLogBackwards(double before, int maxBytes) => ReadLog(before, maxBytes, backwards: true);

    public ImmutableArray<QuarantinedTransaction> ReadQuarantine(int max)
    {
        var found = ImmutableArray.CreateBuilder<QuarantinedTransaction>();
        using var cursor = _state.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && found.Count < max && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next()) found.Add(QuarantineCodec.Read(cursor.Value).Entry);
        return found.DrainToImmutable();
    }

    List<MissingBlob> IDatabaseEngine.ReadMissingBlobs(MissingBlob? after, int limit) =>
        _statistics.MissingBlobsByTable.IsEmpty ? [] : [.. MissingBlob.Read(_state.Store, after).Take(limit)];

    ImmutableDictionary<string, long> IDatabaseEngine.ReceivedBlobs(NodeName via) => _state.Blobs.Offsets.Of(via, isCopying: Positions.Copy is not null);

    List<byte[]> IDatabaseEngine.ReadConflicts(IReadOnlySet<int> tables, Guid? id, int limit) => KeptConflicts.Read(_state.Store, tables, id, limit);

    List<(int Table, double? EndsAt)> IDatabaseEngine.ListOverwrittenRows() => KeptConflicts.ListRows(_state.Store);

    Routing.KeeperNotes? IDatabaseEngine.NotesOf(TableDefinition table) => _state.ById.GetValueOrDefault(table.Id)?.Keeping;

    Routing.KeeperCursor? IDatabaseEngine.CursorOf(TableDefinition table) => Routing.KeeperCursor.Read(_state.Store, table.Id);

    double IDatabaseEngine.ForgotTo(TableDefinition table) => Routing.ForgottenRows.Read(_state.Store, table.Id);

    List<RecordKey> IDatabaseEngine.Doubted(TableDefinition table, Routing.Doubt doubt, int most) =>
        Routing.DoubtedRecords.Read(_state.Store, table.Id, doubt, most);

    internal List<UnloggedChange> ReadUnlogged() => UnloggedChange.Read(_state.Store);

    double IDatabaseEngine.DateOf(TableDefinition table, in VisibleRecord record) =>
        SumDates.Of(_state.Store, _state.ById[_catalog.Current(table).Id], record.Key, record.Version);

    double IDatabaseEngine.UnloggedAt(TableDefinition table) => ReadUnlogged().Where(change => change.Table == table.Name).Select(change => change.At)
        .Concat(_state.ById[_catalog.Current(table).Id].Stored.DroppedAttributes.Select(dropped => dropped.Life.At))
        .Append(table.Declaration is { HasUnloggedColumns: true } declared ? _catalog.Schema.Versions.GetValueOrDefault(declared.RowKey) : 0).Max();

    long IDatabaseEngine.ChangedIn(TableDefinition table) => _state.ById.GetValueOrDefault(table.Id)?.ChangedIn ?? long.MaxValue;

    Agreement.RecentWrites? IDatabaseEngine.RecentWrites => _state.RecentWrites;

    double? IDatabaseEngine.CleanSince(TableDefinition table) => Scrubbing.CleanSince(_state, table);

    Guid IDatabaseEngine.NewGuid() => _state.NewGuid();

    int? IDatabaseEngine.Shard => _state.Settings.Shard;

    void IDatabaseEngine.Compact() => _state.Store.Compact();

    bool IDatabaseEngine.IsOutside(TableDefinition table) => StrictGuard.IsOutside(_state, table);

    bool IDatabaseEngine.HasRowsToEvict(TableDefinition table, double now) =>
        _state is var state && state.ById.TryGetValue(table.Id, out var found) && Eviction.IsDue(state.Store, found, now);

    public void Dispose() => _state.Store.Dispose();

    /// <summary>Reads the committer's state from the store again, because it may contain parts of a group that was never written.</summary>
    /// <param name="copy">Where the running copy stands by what was written, if connections go on; null: those whose requests failed begin again.</param>
    /// <param name="isOutOfMemory">The buffers of the failed group must be freed first.</param>
    private void BeginAgain(CopyProgress? copy = null, bool isOutOfMemory = false)
    {
        (_scratch, _sealing) = (new CommitScratch(), new GroupSealing());
        if (isOutOfMemory) GC.Collect();
        var state = new DatabaseState(_state.Name, _state.Self, _state.Store, _state.Settings, _state.NewGuid)
        {
            Commits = _state.Commits, Records = _state.Records, MergedChanges = _state.MergedChanges, PartialSums = _state.PartialSums,
            Unlogged = _state.Unlogged, Conflicts = _state.Conflicts, Undecided = _state.Undecided, DroppedKeys = new(_state.Commits),
            OverwrittenRowsRevision = _state.OverwrittenRowsRevision + 1,
            HasBorders = _state.HasBorders, Successors = _state.Successors, LowestVersion = _state.LowestVersion,
            HasWrittenSinceStart = _state.HasWrittenSinceStart,
        };

        // A copy that had no request in the failed group goes on. Its stored cursor ends before the last copied row, which it would then delete.
        (state.LastCopied, state.TakenSums) = copy ?? new CopyProgress(_state.LastCopied, _state.TakenSums);
        if (copy is not null) state.Blobs.GoOnFrom(_state.Blobs);

        DatabaseLoading.Load(state);
        state.Shares = Routing.Shares.AtStart(state.Positions, state.Self);
        DeclaredIndexing.IsBehind(state);

        // Open views keep the old table states, which no later commit updates.
        foreach (var table in _state.ById.Values) table.ChangedIn = long.MaxValue;
        lock (_changing)
        {
            _state = state;
            _log = new LogScan(state);
            PublishCatalog(changed: null);
            (_positions, _writing, _shown) = (state.Positions, null, null);
        }

        _statistics = Measure(before: null, []);
    }

    /// <summary>
    /// Commits all requests with one batch. If there is no memory for that, commits the first ones together and the others one by one. A request that is too
    /// large even by itself is refused or, if it comes from a peer, committed in pieces.
    /// </summary>
    private CommitOutcome Write(IReadOnlyList<CommitRequest> requests, double now, bool mayOweSync)
    {
        var step = new CommitStep(requests, requests.Count) { MayOweSync = mayOweSync };
        if (TryWrite(step, now) && step.Done == requests.Count) return step.Outcome();
        var outcome = step.Outcome();
        while (outcome.Results.Length < requests.Count)
        {
            var request = requests[outcome.Results.Length];
            var alone = new CommitStep([request], 1);
            var next = TryWrite(alone, now) && alone.Done == 1 ? alone.Outcome() : InPieces(request, alone.IsOutOfMemory, now);
            request.Chain?.Note(next.Results[0]);
            outcome = new CommitOutcome(outcome.Results.AddRange(next.Results), outcome.Logged.AddRange(next.Logged), outcome.SchemaChanged || next.SchemaChanged);
        }

        return outcome;
    }

    private CommitOutcome InPieces(CommitRequest request, bool outOfMemory, double now)
    {
        if (!outOfMemory && request is CommitRequest.CopyChunk or CommitRequest.CopyComplete) return AfterSweeping(request, now);
        if (request is not CommitRequest.Remote { Transaction.Changes.Length: > 1 } whole) return new CommitOutcome([CommitStep.Refusal(_state.Settings, outOfMemory)], [], false);
        var rest = new Stack<CommitRequest.Remote>(CommitStep.Halves(whole));
        var logged = ImmutableArray.CreateBuilder<LoggedTransaction>();
        var (changed, schemaChanged) = (false, false);
        while (rest.TryPop(out var piece))
        {
            var step = new CommitStep([piece], 1);
            if (!TryWrite(step, now) || step.Done == 0)
            {
                if (piece.Transaction.Changes.Length == 1) return new CommitOutcome([CommitStep.Refusal(_state.Settings, outOfMemory: true)], logged.ToImmutable(), schemaChanged);
                foreach (var half in CommitStep.Halves(piece)) rest.Push(half);
                continue;
            }

            var outcome = step.Outcome();
            logged.AddRange(outcome.Logged);
            schemaChanged |= outcome.SchemaChanged;
            if (outcome.Results[0] is not CommitResult.Applied applied) return new CommitOutcome(outcome.Results, logged.ToImmutable(), schemaChanged);
            changed |= applied.Changed;
        }

        return new CommitOutcome([new CommitResult.Applied(changed)], logged.ToImmutable(), schemaChanged);
    }

    /// <summary>Commits a part of a copy after deleting, in batches, the rows that it shows to be gone.</summary>
    private CommitOutcome AfterSweeping(CommitRequest request, double now)
    {
        var all = new CommitOutcome([], [], false);
        do Run(new CopySweep.Batch(request));
        while (all.Results is [CommitResult.Applied { Changed: true }]);
        if (all.Results is [CommitResult.Applied]) Run(request);
        return all;

        void Run(CommitRequest next)
        {
            var step = new CommitStep([next], 1);
            var isDone = TryWrite(step, now) && step.Done == 1;
            var outcome = step.Outcome();
            var result = isDone ? outcome.Results[0] : CommitStep.Refusal(_state.Settings, outOfMemory: true);
            all = new CommitOutcome([result], all.Logged.AddRange(outcome.Logged), all.SchemaChanged || outcome.SchemaChanged);
        }
    }

    /// <summary>Returns false when there was not enough memory; nothing was written then.</summary>
    private bool TryWrite(CommitStep step, double now)
    {
        var before = new CopyProgress(_state.LastCopied, _state.TakenSums);
        try
        {
            Write(step, now);
            return true;
        }
        catch (OutOfMemoryException)
        {
            step.IsOutOfMemory = true;
            if (_shown is not null) SyncShown();
            BeginAgain(step.IsDurable ? new CopyProgress(_state.LastCopied, _state.TakenSums) : before, isOutOfMemory: true);
            if (step.IsDurable) return true;
            step.Forget();
            return false;
        }
    }

    /// <summary>Beginning again publishes the positions that the store has.</summary>
    private void SyncShown()
    {
        using var nothing = _state.Store.CreateBatch();
        _state.Store.Write(nothing, sync: true);
    }

    private void Write(CommitStep step, double now)
    {
        using var group = new CommitGroup(_state, _scratch, now);
        var mayRelease = _state.Quarantine.NextRelease <= now;
        GroupResolution.ReleaseDue(group);
        step.Resolve(group);
        _state.RunWriter.LogPins(group);

        // Only the evaluation of a schema change leaves something to store.
        var isOnlyDraft = step.Requests is [CommitRequest.Draft] && !mayRelease && _shown is null && !Name.IsSystem;
        if (isOnlyDraft && group is { HasBatch: false, ChangedTables.Count: 0, Positions.RowFilters.IsEmpty: true }) return;
        var positions = _sealing.Seal(group);
        step.Sealed(group);
        if (group.Removes || group.SchemaChanged)
        {
            lock (_changing) WriteAndPublish(group, step, positions, sync: true);
        }
        else WriteAndPublish(group, step, positions, sync: !CopyResolution.CanBeTakenAgain(group, step.Requests) && !AreInAgreedLog(step.Requests));
    }

    private static bool AreInAgreedLog(IReadOnlyList<CommitRequest> requests)
    {
        for (var i = 0; i < requests.Count; i++)
            if (requests[i] is not (CommitRequest.Remote { IsInAgreedLog: true } or CommitRequest.Draft)) return false;
        return requests.Count > 0;
    }

    /// <summary>
    /// A peer has stored what it sends, so readers need not wait for this disk. But what a holder of a spread table shows, it vouches for (rules 31, 42).
    /// </summary>
    private bool MayShowEarly(CommitGroup group, IReadOnlyList<CommitRequest> requests)
    {
        if (group.MustSync || group.SchemaChanged || !_catalog.Policy.Allows(TableFeature.EarlyReads)) return false;
        for (var i = 0; i < requests.Count; i++)
            if (requests[i] is not CommitRequest.Remote) return false;
        return true;
    }

    private bool MayOweSync(CommitGroup group, CommitStep step)
    {
        if (!step.MayOweSync || !_state.Settings.Sync || group.Removes || group.Batch.Bytes > MostUnsyncedBytes) return false;
        for (var i = 0; i < step.Requests.Count; i++)
            if (step.Requests[i] is not CommitRequest.Remote { IsPatient: true }) return false;

        // The end of a copy may name this head, so a stream must come that far.
        return group.Logged is [.., var last] && last.Position == group.Head;
    }

    private void WriteAndPublish(CommitGroup group, CommitStep step, ReplicationPositions positions, bool sync)
    {
        _writing = positions;
        var showsEarly = MayShowEarly(group, step.Requests);
        var owesSync = sync && showsEarly && MayOweSync(group, step);
        group.MustSync |= _shown is not null && !owesSync;

        // A group that changes nothing needs a sync only for the sake of earlier groups.
        if (group.Batch.Bytes > 0 || (group.MustSync && _state.MayBeUnsynced))
        {
            sync = group.MustSync || (sync && _state.Settings.Sync && !owesSync);
            if (sync && showsEarly) _state.Store.WriteShowingEarly(group.Batch);
            else _state.Store.Write(group.Batch, sync);
            _state.MayBeUnsynced = !sync;
        }

        step.IsDurable = true;
        _state.Positions = positions;
        _state.Commits++;
        if (group.HasRoutedChanges) _state.Shares = _state.Shares.After(group.Logged, _state.Self);
        var before = _catalog;
        if (group.SchemaChanged) PublishCatalog(group.ChangedTables);
        if (owesSync) _shown = positions;
        else (_positions, _shown) = (positions, null);
        _statistics = Measure(before, group.ChangedTables);
    }

    private void PublishCatalog(HashSet<TableState>? changed)
    {
        _catalog = _state.Catalog(changed);
        Interlocked.Increment(ref _catalogChanges);
        ListTables(changed);
    }

    private void ListTables(HashSet<TableState>? changed)
    {
        var listed = (changed ?? _state.ById.Values).Where(table => table.IsDropped || !HiddenTables.Has(table.Name));
        _tables = listed.Aggregate(changed is null ? _tables.Clear() : _tables, (all, table) => all.Remove(table.Stored).Add(table.Stored));
    }

    private ImmutableDictionary<TableName, long> RowCounts(DatabaseCatalog? before, HashSet<TableState> changed)
    {
        if (before is not null)
        {
            var rows = _statistics.Rows;
            if (ReferenceEquals(before, _catalog)) return rows;
            foreach (var table in changed)
                rows = _catalog.Find(table.Name) is null ? rows.Remove(table.Name) : rows.SetItem(table.Name, _state.Tables[table.Name].Rows);
            if (rows.Count == _catalog.Tables.Count) return rows;
        }

        return _catalog.Tables.Keys.ToImmutableDictionary(name => name, name => _state.Tables[name].Rows);
    }

    /// <param name="before">The catalog of the previous statistics; null: there are none.</param>
    private EngineStatistics Measure(DatabaseCatalog? before, HashSet<TableState> changed)
    {
        _state.Published = _catalog;
        var rows = RowCounts(before, changed);
        for (var i = 0; i < _sealing.Moved.Count; i++)
            if (_sealing.Moved[i] is { IsDropped: false } table && !HiddenTables.Has(table.Name)) rows = rows.SetItem(table.Name, table.Rows);
        var logBytes = _state.LogBytes + _state.Blobs.References.ReleasedBytes;
        return new EngineStatistics(_state.Commits, _state.Records, logBytes, _state.Quarantine.Transactions, _state.Quarantine.Bytes, rows)
        {
            UnreadablePositions = _state.UnreadablePositions,
            HasBlobs = _state.Blobs.Any,
            MissingBlobsByTable = _state.Blobs.References.CountMissing(),
            MergedChanges = _state.MergedChanges,
            Unlogged = _state.Unlogged,
            Undecided = _state.Undecided,
            PartialSums = _state.PartialSums,
            Conflicts = _state.Conflicts,
            OverwrittenRowsRevision = _state.OverwrittenRowsRevision,
            Shares = _state.Shares,
            OwnVersion = ShareTracking.OwnVersion(_state),
            IsUnsynced = !_state.Settings.Sync && _state.MayBeUnsynced,
            SyncedRun = _state.MayBeUnsynced ? _statistics?.SyncedRun : _state.Positions.Run,
        };
    }

    /// <summary>What a running copy keeps only in memory.</summary>
    private readonly record struct CopyProgress((TableName, RecordKey)? LastCopied, HashSet<(int, RecordKey)> TakenSums);
}
