using Akka.Actor;
using Harper.Actors.Describe;
using Harper.Actors.Mqtt.Clients;
using Harper.Actors.Node;
using Harper.Actors.Supervision;

namespace Harper.Actors.Mqtt;

/// <summary>Has a child for each client of MQTT, and the one timer of all of them. Parent: NodeActor, from the first client on.</summary>
internal sealed class MqttActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly MqttBroker _broker;
    private long _begun;

    public MqttActor(MqttBroker broker)
    {
        _broker = broker;
        Receive<Conversation>(conversation => Context.ActorOf(ClientActor.Props(conversation), $"client-{++_begun}"));
        Receive<Look>(_ => broker.Look());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MqttBroker broker) => ActorProps.Of(() => new MqttActor(broker)).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Subscribers();

    protected override string DescribeState() => "serving";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("clients", _broker.Meter.Clients), Figure("subscriptions", _broker.Meter.Subscriptions), Figure("begun", _begun)];

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Look), new Look(), LookEvery);

    private sealed record Look;
}
