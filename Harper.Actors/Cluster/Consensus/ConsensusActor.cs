using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Supervision;

namespace Harper.Actors.Consensus;

/// <summary>
/// Lives from the first use of the consensus until the node stops. It has the <see cref="SeatKeeper"/> look once a second and when something has changed, and
/// owns the sockets between voters. Parent: NodeActor, which resumes it after a failure, since the keeper opens its log anew by itself.
/// </summary>
internal sealed class ConsensusActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private readonly SeatKeeper _keeper;
    private readonly Action _stop;
    private bool _looking, _again;
    private long _sockets;

    public ConsensusActor(SeatKeeper keeper, Action<IActorRef> started, Action stop)
    {
        (_keeper, _stop) = (keeper, stop);
        Receive<Look>(_ => OnLook());
        Receive<Looked>(_ =>
        {
            _looking = false;
            if (_again) OnLook();
        });
        Receive<OwnedSocket>(socket => Context.ActorOf(SocketActor.Props(socket), socket.NameOf(++_sockets)));
        started(Self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(SeatKeeper keeper, Action<IActorRef> started, Action stop) =>
        ActorProps.Of(() => new ConsensusActor(keeper, started, stop)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _keeper.Fault is not null ? "standing still" : _keeper is { IsVoter: false, HasLeader: true } ? "attached"
        : _keeper.Raft?.LeaderName is not { } leader ? "without a leader"
        : leader == _keeper.Self ? "leading" : "following";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _keeper.Raft is not { } raft ? []
        : [Figure("leader", raft.LeaderName?.Value), Figure("term", raft.Log.Term), Figure("voters", raft.Log.Voters.Length)];

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Sockets();

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Look), Look.Instance, LookInterval);
        OnLook();
    }

    protected override void PostStop() => _stop();

    private void OnLook()
    {
        _again = _looking;
        if (_looking) return;
        _looking = true;
        Task.Run(_keeper.LookAsync).PipeTo(Self, success: () => new Looked(), failure: _ => new Looked());
    }

    internal sealed record Look : IDeadLetterSuppression
    {
        public static readonly Look Instance = new();
    }

    private sealed record Looked : IDeadLetterSuppression;
}
