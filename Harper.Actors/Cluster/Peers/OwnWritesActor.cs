using Akka.Actor;
using Akka.Event;
using Harper.Actors.Commit;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>
/// Ends the wait of local writes (rule 16). They wait until the peers were asked for writes that this node has lost, and have given them back, or until the
/// time limit, which raises an alarm. Parent: PeersActor. This actor only looks at what the connections last reported. So after a failure it is restarted and
/// looks again. Its timer also drives <see cref="ExhaustedSources"/>.
/// </summary>
internal sealed class OwnWritesActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~own-writes";

    private static readonly TimeSpan WhileHeld = TimeSpan.FromMilliseconds(50), AtRest = TimeSpan.FromSeconds(1);

    private readonly PeersServices _services;
    private readonly ExhaustedSources _sources;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly double _startedAt;
    private long _alarms;
    private TimeSpan _interval;

    public OwnWritesActor(PeersServices services)
    {
        _services = services;
        _startedAt = services.Clock.NowMs;
        _sources = new ExhaustedSources(services);
        Receive<Look>(_ => OnLook());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PeersServices services) => ActorProps.Of(() => new OwnWritesActor(services)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _services.Databases.All.Any(IsHeld) ? "asking" : "resting";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("alarms", _alarms), .. _services.Databases.All.Where(IsHeld).Select(database => Figure(database.Name.Value, database.LocalWrites!.Held?.Reason))];

    protected override void PreStart() => LookEvery(WhileHeld);

    private static bool IsHeld(IDatabaseHandle database) => database.LocalWrites?.Held is not null;

    private void OnLook()
    {
        foreach (var database in _services.Databases.All)
        {
            if (database.LocalWrites is { Held: { } hold } gate) Judge(database, gate, hold);
            else if (database.LocalWrites is { IsUnconfirmed: true } open) open.IsUnconfirmed = Decide(database, heldForMs: 0) != OwnWritesVerdict.Accept;
        }

        foreach (var database in _services.Databases.All) _sources.Check(database);
        var expectsAnswers = _services.Clock.NowMs - _startedAt < OwnWritesAsking.BoundMs
            && _services.Databases.All.Any(database => database.LocalWrites is { IsUnconfirmed: true });
        LookEvery(expectsAnswers || _services.Databases.All.Any(IsHeld) ? WhileHeld : AtRest);
    }

    private void LookEvery(TimeSpan interval)
    {
        if (interval != _interval) Timers.StartPeriodicTimer(nameof(Look), Look.Instance, _interval = interval);
    }

    private OwnWritesVerdict Decide(IDatabaseHandle database, double heldForMs)
    {
        var positions = database.Engine.Positions;
        var recovers = PeerMarks.RecoversOwn(positions, _services.Self);
        return OwnWritesAsking.Decide(heldForMs, Answers(database.Name, positions), recovers, _services.Synced);
    }

    private void Judge(IDatabaseHandle database, LocalWriteGate gate, LocalWriteHold hold)
    {
        var verdict = Decide(database, _services.Clock.NowMs - hold.SinceMs);
        if (!verdict.Open) return;
        gate.IsUnconfirmed = verdict.Alarm is not null;
        gate.Release();
        if (verdict.Alarm is null) return;
        _alarms++;
        var waited = Math.Round((_services.Clock.NowMs - hold.SinceMs) / 1000, 1);
        _log.Warning("Local writes to database {Database} are accepted after {Seconds} s: {Reason}", database.Name, waited, verdict.Alarm);
    }

    private List<(NodeName, OwnWritesAnswer)>? Answers(DatabaseName database, ReplicationPositions positions)
    {
        if (!_services.View.Ready.IsCompleted) return null;
        return [.. _services.View.Current.Plan.Peers.Values
            .Where(peer => peer.Dialled.Any(link => link.Database == database))
            .Select(peer => (peer.Peer, Answer(peer, database, positions)))];
    }

    private OwnWritesAnswer Answer(PeerPlan peer, DatabaseName database, ReplicationPositions positions)
    {
        if (_services.Board.Find(peer.Peer)?.Databases.GetValueOrDefault(database.Value) is not { } status) return OwnWritesAnswer.Awaited;
        if (status.Receiving is { OwnWritesAsked: true } && !PeerMarks.HasLostOf(positions, peer.Peer)) return OwnWritesAnswer.Given;
        if (status.LastError is not { } error || status.Connected) return OwnWritesAnswer.Awaited;
        return error.Code == nameof(PeerTransportFailure.Unreachable) || Links.LinkPause.Is(error) ? OwnWritesAnswer.Down : OwnWritesAnswer.Unreachable;
    }

    private sealed record Look : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly Look Instance = new();
    }
}
