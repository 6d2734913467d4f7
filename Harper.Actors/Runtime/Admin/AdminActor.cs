using Akka.Actor;
using Harper.Actors.Node;
using Harper.Actors.Describe;
using Harper.Actors.Supervision;

namespace Harper.Actors.Admin;

/// <summary>
/// Answers what the actors of the node are doing, by asking each of them (one short-lived child per question), and passes on their events. Child of NodeActor.
/// After a failure it is restarted: the streams of its event readers end, and open questions run into their deadline.
/// </summary>
internal sealed class AdminActor : DescribedActor
{
    private readonly AdminSettings _settings;
    private readonly Dictionary<EventReader, IActorRef> _readers = [];
    private long _questions, _begun;

    public AdminActor(AdminSettings settings)
    {
        _settings = settings;
        Receive<AdminProtocol.See>(OnSee);
        Receive<AdminProtocol.Listen>(OnListen);
        Receive<AdminProtocol.Unlisten>(OnUnlisten);
        Receive<ActorEvent>(OnHappened);
    }

    public static Props Props(AdminSettings settings) => ActorProps.Of(() => new AdminActor(settings)).WithDeploy(Deploy.Local);

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        foreach (var reader in _readers.Keys)
        {
            reader.Complete();
            ActorEvents.Unlisten();
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Admin();

    protected override string DescribeState() => "answering";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("questions", _questions), Figure("eventReaders", _readers.Count)];

    private void OnSee(AdminProtocol.See message)
    {
        _questions++;
        Context.ActorOf(TreeCollectorActor.Props(message.Path, message.Deadline, message.Depth, Sender));
    }

    private void OnListen(AdminProtocol.Listen message)
    {
        var accepted = _readers.Count < _settings.MaxReaders;
        Sender.Tell(new AdminProtocol.Listening(accepted));
        if (!accepted) return;
        if (_readers.Count == 0) Context.System.EventStream.Subscribe(Self, typeof(ActorEvent));
        ActorEvents.Listen();
        var actor = _readers[message.Reader] = Context.ActorOf(EventReaderActor.Props(message.Reader), $"reader-{++_begun}");
        Context.WatchWith(actor, new AdminProtocol.Unlisten(message.Reader));
    }

    private void OnUnlisten(AdminProtocol.Unlisten message)
    {
        if (!_readers.Remove(message.Reader, out var actor)) return;
        Context.Stop(actor);
        ActorEvents.Unlisten();
        if (_readers.Count == 0) Context.System.EventStream.Unsubscribe(Self, typeof(ActorEvent));
    }

    private void OnHappened(ActorEvent message)
    {
        var happened = new AdminEvent(message.At, message.Kind, message.Path, message.Text);
        foreach (var reader in _readers.Keys) reader.Offer(happened);
    }
}
