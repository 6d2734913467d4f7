using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Transport;

namespace Harper.Actors.Peers;

/// <summary>An open socket to another node that carries no replication.</summary>
/// <param name="Purpose">Begins the name of its actor.</param>
internal sealed record OwnedSocket(string Purpose, string Peer, IPeerSocket Socket) : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>What its user has counted.</summary>
    public Func<IEnumerable<KeyValuePair<string, object?>>> Figures { get; init; } = static () => [];

    /// <summary>Completes with true when another actor takes the socket over; null: none will.</summary>
    public Task<bool>? HandedOver { get; init; }

    /// <summary>Reads the socket until it ends. Its failure is that of the actor. Null: the user of the socket reads it.</summary>
    public Task? Reading { get; init; }

    public string NameOf(long number) => $"{Purpose}-{NodePaths.Escape(Peer)}-{number}";
}

/// <summary>
/// Lives as long as such a socket, and closes it when it is stopped. Questions and answers pass it by. Parent: the actor that uses such sockets, which
/// stops it when it fails.
/// </summary>
internal sealed class SocketActor : DescribedActor
{
    private readonly OwnedSocket _owned;

    public SocketActor(OwnedSocket owned)
    {
        _owned = owned;
        Receive<Ended>(_ => Context.Stop(Self));
        Receive<Status.Failure>(void (failure) => throw new InvalidOperationException($"The socket to {owned.Peer} could not be read", failure.Cause));
    }

    public static Props Props(OwnedSocket owned) => ActorProps.Of(() => new SocketActor(owned)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "open";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("peer", _owned.Peer), .. _owned.Figures()];

    protected override void PreStart()
    {
        if (_owned.Reading is { } reading) reading.PipeTo(Self, success: () => new Ended());
        else _owned.Socket.Ended.PipeTo(Self, success: _ => new Ended(), failure: _ => new Ended());
        _owned.HandedOver?.PipeTo(Self, success: _ => new Ended(), failure: _ => new Ended());
    }

    protected override void PostStop()
    {
        if (_owned.HandedOver is { IsCompletedSuccessfully: true, Result: true }) return;
        if (!_owned.Socket.Ended.IsCompleted) _ = _owned.Socket.CloseAsync(new PeerClose(PeerClose.Normal, ""));
    }

    private sealed record Ended : IDeadLetterSuppression;
}
