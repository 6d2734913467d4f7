using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Membership;

/// <summary>
/// Takes the steps of <see cref="NodeLife"/>, one at a time. It has no timer while the node serves. Parent: NodeActor. After a failure it is restarted, and the
/// next step finds everything in the node records.
/// <code>joining ⇄ copying ──caught up──► serving ──remove_node, signal──► draining ──handed over──► removed ──add_node──► joining</code>
/// </summary>
internal sealed class LifeActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    private readonly NodeLife _life;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private bool _isStepping, _isWoken;
    private string? _failure;

    public LifeActor(NodeLife life)
    {
        _life = life;
        Receive<Look>(_ => Step());
        Receive<Stepped>(OnStepped);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeLife life) => ActorProps.Of(() => new LifeActor(life)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _life.Facts.StateName;

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        _life.Awaited is [_, ..] awaited ? [Figure("waitsFor", string.Join("; ", awaited))] : [];

    protected override void PreStart()
    {
        var self = Self;
        _life.Wake = () => self.Tell(new Look(), ActorRefs.NoSender);
        Step();
    }

    protected override void PostStop() => _stopping.Cancel();

    private void Step()
    {
        _isWoken = _isStepping;
        if (_isStepping) return;
        _isStepping = true;
        Task.Run(() => _life.StepAsync(_stopping.Token))
            .PipeTo(Self, success: next => new Stepped(next, null), failure: error => new Stepped(AfterFailure, error.GetBaseException().Message));
    }

    private void OnStepped(Stepped stepped)
    {
        if (stepped.Failure is { } failure && failure != _failure) _log.Warning("The node stays {State} for now: {Reason}", DescribeState(), failure);
        (_isStepping, _failure) = (false, stepped.Failure);
        if (_isWoken) Step();
        else if (stepped.Next is { } next) Timers.StartSingleTimer(nameof(Look), new Look(), next);
    }

    private sealed record Look : IDeadLetterSuppression;

    private sealed record Stepped(TimeSpan? Next, string? Failure) : IDeadLetterSuppression;
}
