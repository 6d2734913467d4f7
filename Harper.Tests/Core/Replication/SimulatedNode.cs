using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sessions;
using Harper.Core.Snapshots;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>A node of ours in a simulated cluster: the real engine over a disk in memory, and a queue of commits.</summary>
internal sealed class SimulatedNode : SimulatedMember, IDatabaseHandle
{
    private readonly SimulatedNetwork _world;
    private readonly Queue<(CommitRequest Request, Action<CommitResult> Answer)> _commits = new();
    private readonly List<(CommitRequest Request, Action<CommitResult> Answer, CommitResult Result)> _unanswered = [];
    private readonly List<LoggedTransaction> _unlogged = [];
    private readonly List<double> _holds = [];
    private readonly EngineSettings _settings;
    private MemoryStore _store = new();
    private bool _commitsAtOnce;
    private long _synced;

    /// <param name="clocksApart">By how much clocks may differ; null: as in a real node.</param>
    public SimulatedNode(SimulatedNetwork world, int index, double skew, bool sync, double? clocksApart = null) : base(world, index, skew)
    {
        _world = world;
        _settings = EngineSettings.Default with { Sync = sync, MaxClockAheadMs = clocksApart ?? EngineSettings.Default.MaxClockAheadMs };
        Engine = Open();
    }

    public override PeerKind Kind => PeerKind.Ours;

    /// <summary>False: as version 0.1.0, it gets no messages and so passes none on.</summary>
    public bool KnowsMessages { get; set; } = true;

    /// <summary>Its streams are brisk now and then, and it puts off the syncs for those of its peers. Each kill is a power cut.</summary>
    public bool PutsOffSyncs { get; set; }

    WriterLoad? IDatabaseHandle.LoadWithRoom =>
        PutsOffSyncs ? default(WriterLoad).After(now: 100, tookMs: 0, own: (int)(Commits % 8) * 100, others: 0, records: 0) : null;

    /// <summary>Grows with each commit group, so that a stream knows when there may be news.</summary>
    public long Commits { get; private set; }

    /// <summary>Up to which of <see cref="Commits"/> a power cut takes nothing.</summary>
    public long SafeCommits => (_settings.Sync && _unanswered.Count == 0) || _store.Unsynced == 0 ? Commits : _synced;

    public Dictionary<NodeName, V5Handover> Handovers { get; } = [];

    /// <summary>What its sessions wrote to the log as warnings.</summary>
    public List<string> Warnings { get; } = [];

    public DatabaseEngine Engine { get; private set; }

    public CopyCoordination Coordination { get; set; } = CopyCoordination.Empty;

    IDatabaseEngine IDatabaseHandle.Engine => Engine;

    public DatabaseName Name => DatabaseName.Data;

    public DirectStreams Streams { get; private set; } = new();

    DirectStreams IDatabaseHandle.Streams => Streams;

    public bool HasCommits => _commits.Count > 0 || _unanswered.Count > 0;

    public event Action<IDatabaseHandle>? SchemaChanged;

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
        IsUnsynced = Engine.Counts.IsUnsynced, SyncedRun = Engine.Counts.SyncedRun, Snapshot = Snapshots?.Progress,
    };

    /// <summary>Null: the node copies row by row.</summary>
    public DatabaseSnapshots? Snapshots { get; private set; }

    DatabaseSnapshots? IDatabaseHandle.Snapshots => Snapshots;

    public void UseSnapshots() =>
        Snapshots = new DatabaseSnapshots(Engine, _store.Folders ??= new SimulatedFolders(_store), new EngineGuard(Engine), new ImmediateScheduler(), () => Now)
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

    /// <summary>One commit group of whatever size; the answers come after it.</summary>
    public void CommitSome(int most)
    {
        var group = new List<(CommitRequest Request, Action<CommitResult> Answer)>();
        while (group.Count < most && _commits.TryDequeue(out var next)) group.Add(next);
        if (group.Count == 0 && _unanswered.Count == 0) return;
        _synced = SafeCommits;
        var (engine, requests) = ((IDatabaseEngine)Engine, group.ConvertAll(each => each.Request));
        var outcome = PutsOffSyncs ? engine.CommitOrShow(requests, Now) : engine.Commit(requests, Now);
        Commits++;
        if (_store.Unsynced == 0) _synced = Commits;
        _unanswered.AddRange(group.Select((each, place) => (each.Request, each.Answer, outcome.Results[place])));
        _unlogged.AddRange(outcome.Logged);
        if (engine.Unsynced is not null) return;
        var (answered, logged) = (_unanswered.ToArray(), _unlogged.ToImmutableArray());
        _unanswered.Clear();
        _unlogged.Clear();
        _world.Logged(this, logged);
        foreach (var (request, answer, result) in answered)
        {
            if (ReplicationTrace.IsOn) ReplicationTrace.Write(_world.Time, Self, request, result);
            answer(result);
        }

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
        _unlogged.Clear();
        _holds.Clear();
        Handovers.Clear();
        SchemaChanged = null;
        Streams = new();
        Coordination = CopyCoordination.Empty;
        if (!_settings.Sync || PutsOffSyncs) _store.LosePower(surviving);
        Engine = Open();
        if (Snapshots is not null) UseSnapshots();
        if (_unanswered.Count > 0 && published.Copy is null)
            Assert.All(published.Through, each => Assert.InRange(each.Value, 0, Engine.Positions.Through.GetValueOrDefault(each.Key)));
        _unanswered.Clear();
    }

    public MemoryStore Backup() => _store.Copy();

    /// <summary>The node starts on an older disk, and is not told so.</summary>
    public void SetBack(MemoryStore disk)
    {
        _store = disk;
        Kill(0);
    }

    public void Restore(MemoryStore backup)
    {
        SetBack(backup);
        Engine.Commit([new CommitRequest.Positions([new PositionUpdate.Restored()])], Now);
    }

    public int Unsynced => _store.Unsynced;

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

    public LogStretch ReadLog(double after, int maxBytes) => Engine.ReadLog(after, maxBytes);

    public Task WaitForLogAsync(double after, CancellationToken cancellation) =>
        _commitsAtOnce ? Task.CompletedTask : throw new InvalidOperationException("the simulation does not wait");

    public IDisposable HoldLog(double after)
    {
        _holds.Add(after);
        return new Hold(this, after);
    }

    private DatabaseEngine Open() => DatabaseEngine.Open(_store, DatabaseName.Data, Self, _settings, Now, _world.NextGuid);

    private sealed class Hold(SimulatedNode node, double after) : IDisposable
    {
        public void Dispose() => node._holds.Remove(after);
    }
}
