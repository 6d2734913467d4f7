using System.Collections.Immutable;
using Harper.Actors.Commit;
using Harper.Actors.Databases;
using Harper.Actors.Postgres;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sessions;
using Harper.Core.Snapshots;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A node of ours in a simulated cluster: the real engine over a disk in memory, and a queue of commits.</summary>
internal sealed class SimulatedNode : SimulatedMember, IDatabaseHandle
{
    private readonly SimulatedCluster _world;
    private readonly Queue<(CommitRequest Request, Action<CommitResult> Answer)> _commits = new();
    private readonly List<(CommitRequest Request, Action<CommitResult> Answer, CommitResult Result)> _unanswered = [];
    private readonly Queue<(CommitRequest Request, Action<CommitResult> Answer, CommitResult Result)> _answers = new();
    private readonly List<LoggedTransaction> _unlogged = [];
    private readonly List<double> _holds = [];
    private readonly TracedRows _tracedRows = new();
    private readonly EngineSettings _settings;
    private bool _commitsAtOnce;
    private long _synced;

    public SimulatedNode(SimulatedCluster world, int index, double skew, bool sync) : base(world, index, skew)
    {
        _world = world;
        _settings = EngineSettings.Default with { Sync = sync };
        if (WritesCounterRuns) _settings = _settings with { PeersReadCounterRuns = () => true, HotIncrements = 1 };
        if (world.Setup.Has(Feature.RecreatedTables)) _settings = _settings with { MaxClockAheadMs = RecreationWorkload.ClocksApartMs };
        if (world.Setup.Has(Feature.Sql))
            _settings = _settings with { Dialect = PgExpressionDialect.Instance, BuildsIndexesInSlices = world.Setup.Pick("slices", true, true, false) };
        Open();
    }

    public TimeProvider Time => field ??= new VirtualTime(_world, this);

    TimeProvider IDatabaseHandle.Time => Time;

    Task IDatabaseHandle.NextCommit
    {
        get
        {
            var (commits, positions) = (Commits, Engine.Positions);
            return _world.Calls.WaitAsync(() => Commits != commits || !ReferenceEquals(Engine.Positions, positions), double.PositiveInfinity, this);
        }
    }

    public SimulatedDisk Disk { get; private set; } = new(new MemoryStore());

    public bool Syncs => _settings.Sync;

    public int Restarts { get; set; }

    /// <summary>It may have lost stored writes since the last recovery.</summary>
    public bool HasLostFiles { get; set; }

    /// <summary>It was a member at the last recovery.</summary>
    public bool IsEstablished { get; set; }

    public bool WritesCounterRuns => _world.Setup.Has(Feature.CounterRuns);

    public bool IsDraining { get; set; }

    public bool AcceptsWrites => !IsDraining && Role != NodeRole.Receiver;

    public ReplicaState Replica => new(Engine.Positions);

    /// <summary>The moment up to which it purges next, and the time of that moment.</summary>
    public (SettlementMark Mark, double At) Marked { get; set; }

    public override PeerKind Kind => PeerKind.Ours;

    /// <summary>False: as version 0.1.0, it gets no messages and so passes none on.</summary>
    public bool KnowsMessages { get; set; } = true;

    /// <summary>Its streams are brisk now and then, and it puts off the syncs for those of its peers. Each kill is a power cut.</summary>
    public bool PutsOffSyncs => _world.Setup.Has(Feature.DeferredSync);

    WriterLoad? IDatabaseHandle.LoadWithRoom =>
        PutsOffSyncs ? default(WriterLoad).After(now: 100, tookMs: 0, own: (int)(Commits % 8) * 100, others: 0, records: 0) : null;

    /// <summary>Grows with each commit group, so that a stream knows when there may be news.</summary>
    public long Commits { get; private set; }

    /// <summary>Up to which of <see cref="Commits"/> a power cut takes nothing.</summary>
    public long SafeCommits => (_settings.Sync && _unanswered.Count == 0) || Disk.Files.Unsynced == 0 ? Commits : _synced;

    public Dictionary<NodeName, V5Handover> Handovers { get; } = [];

    /// <summary>What its sessions wrote to the log as warnings.</summary>
    public List<string> Warnings { get; } = [];

    public DatabaseEngine Engine { get; private set; } = null!;

    public CopyCoordination Coordination { get; set; } = CopyCoordination.Empty;

    IDatabaseEngine IDatabaseHandle.Engine => Engine;

    public DatabaseName Name => DatabaseName.Data;

    public DirectStreams Streams { get; private set; } = new();

    DirectStreams IDatabaseHandle.Streams => Streams;

    /// <summary>It never holds writes. A restarted node stays unconfirmed until the next recovery.</summary>
    public LocalWriteGate? LocalWrites { get; set; }

    /// <summary>It shows changes whose clients wait for a deferred sync.</summary>
    public bool OwesAnswers => _unanswered.Count > 0;

    public bool HasCommits => _commits.Count > 0 || _unanswered.Count > 0;

    /// <summary>The node's <see cref="SimulatedVoter"/> runs them.</summary>
    public Queue<IWriterTask> WriterTasks { get; } = new();

    public event Action<IDatabaseHandle>? SchemaChanged;

    void IDatabaseHandle.Schedule(IWriterTask task, bool isSmallWrite) => WriterTasks.Enqueue(task);

    public override IReceivingEnd Dial(SimulatedSession session) => new OurReceivingEnd(session, this);

    public override ISendingEnd Accept(SimulatedSession session) => new OurSendingEnd(session, this);

    public void Warn(string text)
    {
        Warnings.Add(text);
        _world.Note(text);
    }

    /// <summary>Runs code that would wait for the writer or the log, so that it goes on in this very step.</summary>
    public void WithoutWaiting(Func<Task> waits)
    {
        _commitsAtOnce = true;
        Assert.True(waits().IsCompletedSuccessfully, "the code failed, or waits for something that the simulation does not run");
        _commitsAtOnce = false;
    }

    public SessionMoment Moment() => new(Now, Engine.Positions, Engine.Catalog)
    {
        IsUnsynced = Engine.Counts.IsUnsynced,
        SyncedRun = Engine.Counts.SyncedRun,
        Snapshot = Snapshots?.Progress,
    };

    /// <summary>Null: the node copies row by row.</summary>
    public DatabaseSnapshots? Snapshots { get; private set; }

    DatabaseSnapshots? IDatabaseHandle.Snapshots => Snapshots;

    private void UseSnapshots() =>
        Snapshots = new DatabaseSnapshots(
            Engine, Disk.Files.Folders ??= new SimulatedFolders(Disk.Files), new EngineGuard(Engine), new ImmediateScheduler(), () => Now)
        {
            Log = text => _world.Note($"{Self} {text}"),
            BetweenCommits = install => install(),
        };

    public CommitResult Run(SnapshotStep step)
    {
        var before = Engine.Catalog;
        var result = Snapshots!.RunAsync(step, CancellationToken.None).Result;
        if (step is SnapshotStep.Receive { Message: SnapshotMessage.Start { Offset: > 0 } }) _world.Reach(Branch.SnapshotResumed);
        if (ReferenceEquals(before, Engine.Catalog)) return result;
        _world.Reach(Branch.SnapshotInstalled);
        if (Engine.Counts.LogBytes > 0) _world.Reach(Branch.SnapshotMergedWithLog);
        _world.TellSenders(this, new SendingEvent.SchemaChanged(Name));
        return result;
    }

    public void Enqueue(CommitRequest request, Action<CommitResult> answer) => _commits.Enqueue((request, answer));

    /// <summary>Commits all that waits, and then the request.</summary>
    public CommitResult Commit(CommitRequest request)
    {
        CommitResult? result = null;
        Enqueue(request, answer => result = answer);
        while (result is null) CommitSome(int.MaxValue);
        return result;
    }

    public void CommitAll()
    {
        do CommitSome(int.MaxValue);
        while (_commits.Count > 0);
    }

    public double VersionOf(NodeName origin) => Engine.Positions.Through.GetValueOrDefault(origin);

    /// <summary>One commit group of whatever size; the answers come after it.</summary>
    public void CommitSome(int most)
    {
        // An answer can lead to another commit, which must not overtake the remaining answers.
        SendAnswers();
        var group = new List<(CommitRequest Request, Action<CommitResult> Answer)>();
        while (group.Count < most && _commits.TryDequeue(out var next))
        {
            group.Add(next);

            // The engine may write the rest of a group as further batches, which this sync would not cover.
            if (!Syncs && next.Request is CommitRequest.Sync) break;
        }

        if (group.Count == 0 && _unanswered.Count == 0) return;
        _synced = SafeCommits;
        var (engine, requests) = ((IDatabaseEngine)Engine, group.ConvertAll(each => each.Request));
        var (wasSafe, head, unsynced) = (_synced == Commits, Engine.Positions.Head, Unsynced);
        var outcome = Write(requests);
        _world.Observe(Engine.Positions.Head);
        Commits++;

        // A draft writes only the entries of an uncommitted index, and a duplicate writes nothing.
        var storedNothing = Engine.Positions.Head == head && (Unsynced == unsynced || requests.Exists(request => request is CommitRequest.Draft));
        if (Unsynced == 0 || (wasSafe && storedNothing)) _synced = Commits;
        _unanswered.AddRange(group.Select((each, place) => (each.Request, each.Answer, outcome.Results[place])));
        _unlogged.AddRange(outcome.Logged);
        if (engine.Unsynced is not null && RefusesWrites is null) return;
        var (answered, logged) = (_unanswered.ToArray(), _unlogged.ToImmutableArray());
        _unanswered.Clear();
        _unlogged.Clear();
        foreach (var transaction in logged) Marked = (Marked.Mark.With(transaction.Stamp.Version), Marked.At);
        if (!logged.IsEmpty) LogEnd = logged[^1].Position;
        foreach (var each in answered) _answers.Enqueue(each);
        SendAnswers();
        if (_world.Trace is not null) _tracedRows.NoteChanges(_world, this);
        if (!outcome.SchemaChanged) return;
        SchemaChanged?.Invoke(this);
        _world.TellSenders(this, new SendingEvent.SchemaChanged(Name));
    }

    /// <summary>Killed: what waits is gone; without syncing also the newest of what was written.</summary>
    public void Kill(int surviving)
    {
        var published = Engine.Positions;
        if (_unanswered.Count > 0) _world.Reach(Branch.KilledBeforeSync);
        _commits.Clear();
        WriterTasks.Clear();
        _unlogged.Clear();
        _holds.Clear();
        Handovers.Clear();
        SchemaChanged = null;
        Streams = new();
        Coordination = CopyCoordination.Empty;
        Disk.Files.LosePower(surviving);
        Disk = new SimulatedDisk(Disk.Files);
        Open();

        // Raft commits need no sync here, because the Raft log has them.
        var synced = published.Through.Where(each => !AgreedOrigin.Is(each.Key));
        if (_unanswered.Count > 0 && published.Copy is null) Assert.All(synced, each => Assert.InRange(each.Value, 0, VersionOf(each.Key)));
        _unanswered.Clear();
    }

    public MemoryStore Backup() => Disk.Files.Copy();

    /// <summary>The node starts on an older disk, and is not told so.</summary>
    public void SetBack(MemoryStore disk)
    {
        Disk = new SimulatedDisk(disk);
        _unanswered.Clear();
        Kill(0);
    }

    public void Restore(MemoryStore backup)
    {
        SetBack(backup);
        Engine.Commit([new CommitRequest.Positions([new PositionUpdate.Restored()])], Now);
    }

    /// <summary>Loses some rows, and starts with what the repair of its files can save.</summary>
    /// <param name="crashes">It restarts once more after the repair, and so forgets the repair's report.</param>
    public void Corrupt(bool crashes)
    {
        var lost = Disk.LoseRows(_world.Chance);
        var report = DatabaseMending.Mend(Disk.Files, Name, Self, _world.NextGuid, [], [], [lost], _settings.Dialect);
        SetBack(Backup());
        if (report.NeedsRows && !crashes) Commit(new CommitRequest.Positions([new PositionUpdate.RowsLost()]));
    }

    public string? RefusesWrites { get; private set; }

    public int Unsynced => Disk.Files.Unsynced;

    public void Trim(double upTo)
    {
        foreach (var hold in _holds) upTo = Math.Min(upTo, hold);
        Enqueue(new CommitRequest.TrimLog(upTo), _ => { });
    }

    public Task<CommitResult> CommitAsync(CommitRequest request)
    {
        if (_commitsAtOnce) return Task.FromResult(Engine.Commit([request], Now).Results[0]);
        var answer = new TaskCompletionSource<CommitResult>();
        Enqueue(request, result => answer.SetResult(result));
        return answer.Task;
    }

    public IReadView OpenView() => Engine.OpenView(Now);

    public double LogEnd { get; private set; }

    public LogStretch ReadLog(double after, int maxBytes) => Engine.ReadLog(after, maxBytes);

    public Task WaitForLogAsync(double after, CancellationToken cancellation) =>
        _commitsAtOnce ? Task.CompletedTask : throw new InvalidOperationException("the simulation does not wait");

    public IDisposable HoldLog(double after)
    {
        _holds.Add(after);
        return new Hold(this, after);
    }

    private void SendAnswers()
    {
        while (_answers.TryDequeue(out var next))
        {
            if (_world.Trace is not null) _world.Note($"{Self} {ReplicationTrace.Text(next.Request, next.Result)}");
            next.Answer(next.Result);
        }
    }

    private void Open()
    {
        Engine = DatabaseEngine.Open(Disk, DatabaseName.Data, Self, _settings, Now, _world.NextGuid);
        (Marked, RefusesWrites) = ((SettlementMark.At(Engine.Positions.Head), Now), null);
        LogEnd = Engine.Positions.Head;
        if (_world.Setup.Has(Feature.Snapshots)) UseSnapshots();
    }

    /// <summary>After a failure of the store, rejects all requests until the store has recovered, as the real writer does.</summary>
    private CommitOutcome Write(List<CommitRequest> requests)
    {
        try
        {
            if (Engine.TryRecover())
            {
                (RefusesWrites, Disk.MayFailReads) = (null, true);
                Disk.StopsFailingAfterWrite = requests.Exists(request => request is CommitRequest.Local);
                return PutsOffSyncs ? ((IDatabaseEngine)Engine).CommitOrShow(requests, Now) : Engine.Commit(requests, Now);
            }
        }
        catch (StoreException failure) when (failure.Fault is StoreFault.DiskFull or StoreFault.Failed)
        {
            _world.Reach(Branch.WriterFailed);
            RefusesWrites = failure.Message;

            // RocksDB syncs its log when it is reopened.
            Disk.Files.Dispose();
        }
        finally
        {
            Disk.MayFailReads = false;
        }

        var rejected = new CommitResult.Rejected(CommitRejection.NoRoom, RefusesWrites!);
        for (var i = 0; i < _unanswered.Count; i++) _unanswered[i] = _unanswered[i] with { Result = rejected };
        foreach (var request in requests.Concat(_unanswered.Select(each => each.Request))) request.Chain?.Note(rejected);
        return new CommitOutcome([.. requests.Select(_ => rejected)], [], false);
    }

    private sealed class Hold(SimulatedNode node, double after) : IDisposable
    {
        public void Dispose() => node._holds.Remove(after);
    }
}
