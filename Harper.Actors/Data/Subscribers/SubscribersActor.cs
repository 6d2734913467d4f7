using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;

namespace Harper.Actors.Subscribers;

/// <summary>
/// Has a child for each subscription of a client or an application. It looks at all of them with one timer, so that an idle one is never woken. Parent:
/// NodeActor, which starts it with the first subscription.
/// </summary>
internal sealed class SubscribersActor : DescribedActor, IWithTimers
{
    private const int LooksPerSecond = 5;

    private readonly HashSet<Subscriber> _open = [];
    private long _begun, _looks;

    public SubscribersActor()
    {
        Receive<Subscriber>(OnSubscriber);
        Receive<Look>(_ => OnLook());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props() => ActorProps.Of(() => new SubscribersActor()).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Subscribers();

    protected override string DescribeState() => "serving";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("open", Context.GetChildren().Count()), Figure("begun", _begun)];

    private void OnSubscriber(Subscriber subscriber)
    {
        Context.ActorOf(SubscriberActor.Props(subscriber), $"subscriber-{++_begun}");
        if (_open.Count == 0) Timers.StartPeriodicTimer(nameof(Look), new Look(), TimeSpan.FromSeconds(1) / LooksPerSecond);
        _open.Add(subscriber);
    }

    /// <summary>Looks once a second, and more often while subscribers wait for memory that stalled ones hold.</summary>
    private void OnLook()
    {
        if (++_looks % LooksPerSecond != 0 && _open.FirstOrDefault() is not { IsInCrowd: true }) return;
        _open.RemoveWhere(subscriber => subscriber.Done.IsCompleted);
        foreach (var subscriber in _open) subscriber.Look();
        if (_open.Count == 0) Timers.Cancel(nameof(Look));
    }

    private sealed record Look : IDeadLetterSuppression;
}
