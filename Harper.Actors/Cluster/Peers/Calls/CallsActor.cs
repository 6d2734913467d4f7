using Akka.Actor;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Actors.Transport;

namespace Harper.Actors.Peers;

/// <summary>
/// Hands sockets to the <see cref="CallsActor"/>, from any thread. Before it has started and after it has stopped, a socket ends with its call.
/// </summary>
internal sealed class CallSockets
{
    private volatile IActorRef? _actor;

    public void Attach(IActorRef? actor) => _actor = actor;

    public void Adopt(string purpose, string peer, IPeerSocket socket, Task<bool>? handedOver = null) =>
        _actor?.Tell(new OwnedSocket(purpose, peer, socket) { HandedOver = handedOver }, ActorRefs.NoSender);
}

/// <summary>
/// Has a child for each socket on which this node runs an operation on another or answers one, and for each that a leaf keeps ready here.
/// Parent: PeersActor. After a failure it is restarted, which closes those sockets and so fails their calls.
/// </summary>
internal sealed class CallsActor : DescribedActor
{
    public const string ActorName = "~calls";

    private readonly CallSockets _sockets;
    private long _opened;

    public CallsActor(CallSockets sockets)
    {
        _sockets = sockets;
        Receive<OwnedSocket>(socket => Context.ActorOf(SocketActor.Props(socket), socket.NameOf(++_opened)));
    }

    public static Props Props(CallSockets sockets) => ActorProps.Of(() => new CallsActor(sockets)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "running";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("opened", _opened)];

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Sockets();

    protected override void PreStart() => _sockets.Attach(Self);

    protected override void PostStop() => _sockets.Attach(null);
}
