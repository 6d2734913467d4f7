using Akka.Actor;
using Akka.Event;
using Harper.Actors.Commit;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Actors.Tables;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>
/// An open database. It opens the store, makes the handle that all others use, and has the writer, the log's keeper and the tables as children. Child of
/// DatabasesActor. When its writer or its store fails, it fails too, and the failure goes up to the node. It is never restarted.
/// <code>(start) ──► open ──Close──► draining ──writer ended──► closing ──readers left──► (stop)</code>
/// </summary>
internal sealed class DatabaseActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan QuarantineInterval = TimeSpan.FromSeconds(5);

    /// <summary>After this many looks at the quarantine without a commit in between (two minutes), the database writes out what it holds in memory.</summary>
    private const int IdleLooks = 24;


    private readonly DatabaseName _name;
    private readonly NodeServices _services;
    private readonly TailBudget _tails;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LogHolds _holds = new();
    private readonly DatabaseLegacy? _left;
    private readonly StoreException? _damage;
    private readonly LocalWriteGate? _gate;
    private readonly CommitQueue _queue;
    private string _state = "opening";
    private string _folder = "";
    private EngineGuard? _engine;
    private (long Commits, int Looks) _idle;
    private DroppedRows? _dropped;
    private DeletedData? _deleted;
    private LogTail? _tail;
    private DatabaseHandle? _handle;
    private IActorRef _commit = ActorRefs.Nobody;
    private DatabaseProtocol.Close _closing = new(false, TimeSpan.Zero);

    public DatabaseActor(DatabaseName name, NodeServices services, TailBudget tails, DatabaseLegacy? left, StoreException? damage)
    {
        (_left, _damage) = (left, damage);
        _name = name;
        _services = services;
        _tails = tails;
        // Writes to system never wait for the peers: the peers that are asked find this node through what it writes there about itself.
        _gate = services.AsksPeers && !name.IsSystem ? new LocalWriteGate() : null;
        _queue = new CommitQueue(services.Settings.Commit, _gate) { Fence = name.IsSystem ? null : services.Databases.Fence };
        Receive<DatabaseProtocol.Close>(OnClose);
        Receive<Terminated>(_ => OnWriterEnded());
        Receive<EngineClosed>(OnEngineClosed);
        Receive<QuarantineDue>(_ => OnQuarantineDue());
        Receive<CommitResult>(_ => { });
        Receive<Freed>(freed =>
        {
            if (freed.Failure is { } why && _state == "open")
                _log.Warning("Database [{0}] could not free the files of dropped tables or deleted rows: {1}", _name, why);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="damage">The damage that was found in its files. Not null: they are mended first, which may take long.</param>
    public static Props Props(DatabaseName name, NodeServices services, TailBudget tails, DatabaseLegacy? left, StoreException? damage) =>
        ActorProps.Of(() => new DatabaseActor(name, services, tails, left, damage))
            // Opening a store blocks for as long as its log takes to replay.
            .OnDispatcher(damage is null ? "harper.dispatchers.storage" : "harper.dispatchers.commit");

    protected override void PreStart()
    {
        try
        {
            Open();
        }
        catch (Exception failure)
        {
            _state = "not opened";
            if (failure is StoreException { Fault: StoreFault.Corrupt } damaged && _damage is null)
            {
                Context.Parent.Tell(new DatabaseProtocol.Damaged(_name, damaged));
                Context.Stop(Self);
                return;
            }

            _log.Error(failure, "Database [{0}] cannot be opened in {1}", _name, _folder);
            Context.Parent.Tell(new DatabaseProtocol.OpenFailed(_name, failure.Message));
            Context.Stop(Self);
        }
    }

    protected override void PostStop()
    {
        var closed = new CommitResult.Rejected(CommitRejection.Stopping, $"Database '{_name}' is closed.");
        _queue.Close(closed);
        _tail?.Close();
        // After an orderly close this finds everything done; after a failure it closes the store as soon as the last reader has left.
        _ = _engine?.CloseAsync(_services.Settings.Life.ViewTimeout);
    }

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Database();

    protected override string DescribeState() => _state;

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        if (_engine is null) return [Figure("folder", _folder)];
        var statistics = _engine.Statistics;
        var positions = _engine.Positions;
        return
        [
            Figure("folder", _folder), Figure("tables", _engine.Catalog.Tables.Count), Figure("head", positions.Head),
            Figure("incarnation", positions.Incarnation), Figure("commits", statistics.Commits), Figure("records", statistics.Records),
            Figure("logBytes", statistics.LogBytes), Figure("quarantinedTransactions", statistics.QuarantinedTransactions),
            Figure("quarantinedBytes", statistics.QuarantinedBytes), Figure("readers", _engine.Readers),
            Figure("unreadablePositions", statistics.UnreadablePositions), Figure("localWrites", _gate?.Held?.Reason),
            Figure("copyingFrom", positions.Copy?.Source.Value), Figure("copiedRows", positions.Copy?.Rows),
            Figure("catchingUpAfterCopyFrom", positions.Rest?.Source.Value),
            // For each node whose changes came through a narrower filter: the tables of which all its changes are here.
            Figure("wholeTables", positions.Covers.IsEmpty ? null : string.Join("; ", positions.Covers.OrderBy(each => each.Key).Select(each => $"{each.Key}: {each.Value}"))),
        ];
    }

    private void Open()
    {
        _folder = _services.Folders.FolderOf(_name);
        var needsRows = _damage is { } damage && DamagedDatabase.Mend(_name, _folder, damage, _services, _log);
        var store = _services.Stores.Open(_folder);
        IDatabaseEngine engine;
        try
        {
            engine = _services.OpenEngine(_name, store, _services.Clock.NowMs);
        }
        catch
        {
            store.Dispose();
            throw;
        }
        if (store.TornEnd is { } torn) _log.Error("Database [{0}]: {1}. A crash tore the last write; if peers have it, it is fetched back", _name, torn);
        if (store.IsRestored)
        {
            engine.Commit([new CommitRequest.Positions([new PositionUpdate.Restored()])], _services.Clock.NowMs);
            store.ConfirmRestored();
            _log.Warning("Database [{0}] was put back from a backup; peers that hold it are asked for what came since", _name);
        }

        // The damage may have erased the positions by which the repair knows that there are peers.
        if (needsRows) engine.Commit([new CommitRequest.Positions([new PositionUpdate.RowsLost()])], _services.Clock.NowMs);
        if (_left is { } left) TakeOver(left, engine);
        if (_name.IsSystem) MakeSystemTables(engine);
        (_engine, _dropped) = (new EngineGuard(engine), new DroppedRows(engine, store));
        _deleted = new DeletedData(engine, store, () => _services.Stores.RoomOf(_folder)?.Free);
        if (engine.Statistics.UnreadablePositions is var unreadable and > 0)
            _log.Warning("Database [{0}]: {1} entries of what it knew of its position were damaged; what they spoke of is fetched again", _name, unreadable);
        _tail = new LogTail(_tails, engine.Positions.Head);
        _handle = new DatabaseHandle(_engine, _queue, _tail, _holds, _services.Clock, _gate,
            new WriteRefusal(_name.IsSystem ? null : _services.Databases.RoomOf(_services.Stores, _folder)), _services.Databases.RaiseWritesAgain, _folder)
        {
            DeletedData = _deleted,
            Verification = new FileVerification(store),
            Grace = _services.Databases.Grace,
            Meter = new Metrics.DatabaseMeter(_name, _services, _queue),
            Snapshots = SnapshotsOf(engine, store),
        };
        _handle.NoteCompleteness();
        var parent = Context.Parent;
        store.Damaged += damage => parent.Tell(new DatabaseProtocol.Damaged(_name, damage));
        if (engine.Positions.Head > 0)
            _gate?.OnOpened(_services.Clock.NowMs, OwnWritesAsking.HoldsAtStart(engine.Catalog, engine.Positions, _services.Self));
        var tables = Context.ActorOf(TablesActor.Props(_handle, _services), NodePaths.Tables);
        _handle.SchemaChanged += database => tables.Tell(new TableProtocol.CatalogChanged(database.Engine.Catalog));
        _commit = Context.ActorOf(CommitActor.Props(engine, _queue, _tail, _handle, _services), NodePaths.Commit);
        var disk = _services.Settings.Log.FollowsDisk ? new LogOnDisk(_services.Databases.RoomOf(_services.Stores, _folder), store) : null;
        Context.ActorOf(TransactionLogActor.Props(_handle, _tail, _holds, _services, disk), NodePaths.Log);
        Timers.StartPeriodicTimer(nameof(QuarantineDue), QuarantineDue.Instance, QuarantineInterval);
        _state = "open";
        Context.Parent.Tell(new DatabaseProtocol.Opened(_name, _handle));
    }

    private DatabaseSnapshots? SnapshotsOf(IDatabaseEngine engine, IOrderedStore store)
    {
        if (_name.IsSystem || engine is not DatabaseEngine stored || store.Folders is not { } folders) return null;
        return new DatabaseSnapshots(stored, folders, _engine!, new SnapshotThread(), () => _services.Clock.NowMs)
        {
            Log = text => _log.Info("Database [{0}] {1}", _name, text),
        };
    }

    // Transactions from the future wait in quarantine until their time has come (rule 24).
    private void OnQuarantineDue()
    {
        if (_state == "open" && _engine!.Statistics.QuarantinedTransactions > 0)
            _handle!.CommitAsync(new CommitRequest.ReleaseQuarantine()).PipeTo(Self);
        if (_state == "open") RestWhenIdle(_engine!.Statistics.Commits);
        if (_state != "open") return;
        _handle!.Snapshots?.RemoveUnused(isDiskFull: _handle.RefusesWrites is not null);
        foreach (var work in (Task?[])[_dropped!.Look(), _deleted!.Poll()])
            work?.PipeTo(Self, success: () => new Freed(null), failure: error => new Freed(error.GetBaseException().Message));
    }

    /// <summary>
    /// Makes an idle database write out what it holds in memory. All databases share the memory for writes, and an idle one would keep its part from the others
    /// for ever.
    /// </summary>
    private void RestWhenIdle(long commits)
    {
        _idle = commits == _idle.Commits ? (commits, _idle.Looks + 1) : (commits, 0);
        if (_idle.Looks != IdleLooks) return;
        try
        {
            _engine!.Rest();
        }
        catch (StoreException failure)
        {
            // The next write meets the same failure and reports what follows from it.
            _log.Warning("Database [{0}] could not write out what it holds in memory: {1}", _name, failure.Message);
        }
    }

    private void OnClose(DatabaseProtocol.Close message)
    {
        if (_state != "open") return;
        _state = "draining";
        _closing = message;
        Timers.CancelAll();
        Context.Watch(_commit);
        _commit.Tell(CommitProtocol.Drain.Instance);
    }

    private void OnWriterEnded()
    {
        _state = "closing";
        foreach (var child in Context.GetChildren()) Context.Stop(child);
        _tail!.Close();
        _engine!.CloseAsync(_closing.ViewDeadline).PipeTo(Self, success: closed => new EngineClosed(closed, null), failure: error => new EngineClosed(false, error));
    }

    private void OnEngineClosed(EngineClosed message)
    {
        var problem = message.Error?.Message
            ?? (message.Closed ? null : $"{_engine!.Readers} readers did not end within {_closing.ViewDeadline.TotalSeconds:0} s");
        if (problem is null && _closing.Remove) problem = RemoveFiles();
        if (problem is null && _closing.Aside is { } aside) problem = MoveFiles(aside);
        if (problem is not null) _log.Error(message.Error, "Database [{0}] did not close as it should: {1}", _name, problem);
        Context.Parent.Tell(new DatabaseProtocol.Closed(_name, problem));
        Context.Stop(Self);
    }

    /// <summary>Copies the tables that stay on this node from the files that were set aside, before the new database can be seen.</summary>
    private void TakeOver(DatabaseLegacy left, IDatabaseEngine engine)
    {
        var now = _services.Clock.NowMs;
        using var old = _services.OpenEngine(_name, _services.Stores.Open(left.Folder), now);
        var kept = KeptTables.Take(old, engine, left.Replicates, _services.Self, now);
        if (!kept.IsEmpty) _log.Info("Database [{0}] keeps the tables that stay on this node: {1}", _name, string.Join(", ", kept));
    }

    /// <summary>
    /// Makes the tables that every node has, before the database can be seen. So a client of a node that says it is ready never finds that jobs or records have
    /// no table yet. Tables that exist stay as they are and only get what they lack.
    /// </summary>
    private void MakeSystemTables(IDatabaseEngine engine)
    {
        var made = engine.Commit(
            [new CommitRequest.Schema([.. SystemTables.All.Select(table => new SchemaEdit.EnsureTable(table, Declared: true))])], _services.Clock.NowMs);
        if (made.Results[0] is CommitResult.Rejected rejected) throw new InvalidOperationException($"the system tables could not be made: {rejected.Message}");
    }

    private string? MoveFiles(string aside)
    {
        try
        {
            _services.Stores.Move(_folder, aside);
            return null;
        }
        catch (Exception failure)
        {
            return $"its files in {_folder} cannot be renamed to {aside}: {failure.Message}";
        }
    }

    private string? RemoveFiles()
    {
        try
        {
            _services.Stores.Remove(_folder);
            return null;
        }
        catch (Exception failure)
        {
            return $"its files in {_folder} cannot be removed: {failure.Message}";
        }
    }

    private sealed record EngineClosed(bool Closed, Exception? Error);

    private sealed record Freed(string? Failure) : IDeadLetterSuppression;

    private sealed record QuarantineDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly QuarantineDue Instance = new();
    }
}
