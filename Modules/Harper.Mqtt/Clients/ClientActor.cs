using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>
/// Lives as long as the connection of one client. Whatever happens to the connection only asks for a turn, in which its <see cref="Conversation"/> does all
/// that can be done. So the mailbox holds one message at most. Parent: MqttActor.
/// </summary>
internal sealed class ClientActor : DescribedActor
{
    private readonly Conversation _conversation;
    private readonly IActorRef _self;
    private int _isWoken;

    public ClientActor(Conversation conversation)
    {
        (_conversation, _self) = (conversation, Self);
        Receive<Turn>(_ => OnTurn());
    }

    public static Props Props(Conversation conversation) => ActorProps.Of(() => new ClientActor(conversation)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _conversation.IsClosing ? "closing" : "connected";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _conversation.Figures;

    protected override void PreStart() => _conversation.Begin(Wake);

    protected override void PostStop() => _conversation.Dispose();

    private void Wake()
    {
        if (Interlocked.Exchange(ref _isWoken, 1) == 0) _self.Tell(Turn.Instance, ActorRefs.NoSender);
    }

    private void OnTurn()
    {
        Interlocked.Exchange(ref _isWoken, 0);
        if (!_conversation.Turn()) Context.Stop(Self);
    }

    private sealed record Turn : IDeadLetterSuppression
    {
        public static readonly Turn Instance = new();
    }
}
