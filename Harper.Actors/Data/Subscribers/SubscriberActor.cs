using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Operations;

namespace Harper.Actors.Subscribers;

/// <summary>Lives as long as one subscription, shows it to operators, and ends it with the node. Parent: SubscribersActor.</summary>
internal sealed class SubscriberActor : DescribedActor
{
    private readonly Subscriber _subscriber;

    public SubscriberActor(Subscriber subscriber)
    {
        _subscriber = subscriber;
        Receive<Done>(_ => OnDone());
    }

    public static Props Props(Subscriber subscriber) => ActorProps.Of(() => new SubscriberActor(subscriber)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _subscriber.Reason is null ? "following" : "ending";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
    [
        Figure("of", _subscriber.Subject), Figure("user", _subscriber.User), Figure("events", _subscriber.Events), Figure("bytes", _subscriber.Bytes),
        Figure("sending", _subscriber.IsSending),
    ];

    protected override void PreStart() => _subscriber.Done.PipeTo(Self, success: () => new Done());

    protected override void PostStop() => _subscriber.End(new OperationError(503, "The node has ended the subscription: go on after the last event"));

    private void OnDone()
    {
        if (_subscriber.Reason is { Status: 503 } reason)
            Context.GetLogger().Warning("A subscription of [{0}] to [{1}] has ended. {2}", _subscriber.User, _subscriber.Subject, reason.Message);
        Context.Stop(Self);
    }

    private sealed record Done : IDeadLetterSuppression;
}
