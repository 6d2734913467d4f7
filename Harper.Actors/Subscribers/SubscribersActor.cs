using Akka.Actor;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;

namespace Harper.Actors.Subscribers;

/// <summary>Has a child for each subscription of a client or an application. Parent: NodeActor, which starts it with the first subscription.</summary>
internal sealed class SubscribersActor : DescribedActor
{
    private long _begun;

    public SubscribersActor() => Receive<Subscriber>(subscriber => Context.ActorOf(SubscriberActor.Props(subscriber), $"subscriber-{++_begun}"));

    public static Props Props() => ActorProps.Of(() => new SubscribersActor()).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Subscribers();

    protected override string DescribeState() => "serving";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("open", Context.GetChildren().Count()), Figure("begun", _begun)];
}
