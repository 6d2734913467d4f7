using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Transport;
using Harper.Core.Identity;

namespace Harper.Actors.Residency;

/// <summary>An open socket of a <see cref="HolderLink{T}"/>.</summary>
/// <param name="Figures">How many questions it has carried, and how many of them wait.</param>
internal sealed record HolderSocket(NodeName Peer, IPeerSocket Socket, Func<(long Asked, int Waiting)> Figures) : INoSerializationVerificationNeeded;

/// <summary>Lives as long as a socket on which this node asks a holder. Questions and answers pass it by. Parent: ResidencyActor.</summary>
internal sealed class HolderSocketActor : DescribedActor
{
    private readonly HolderSocket _owned;

    public HolderSocketActor(HolderSocket owned)
    {
        _owned = owned;
        Receive<Ended>(_ => Context.Stop(Self));
    }

    public static Props Props(HolderSocket owned) => ActorProps.Of(() => new HolderSocketActor(owned)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "open";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("peer", _owned.Peer.Value), Figure("asked", _owned.Figures().Asked), Figure("waiting", _owned.Figures().Waiting)];

    protected override void PreStart() => _owned.Socket.Ended.PipeTo(Self, success: _ => new Ended(), failure: _ => new Ended());

    protected override void PostStop()
    {
        if (!_owned.Socket.Ended.IsCompleted) _ = _owned.Socket.CloseAsync(new PeerClose(PeerClose.Normal, ""));
    }

    private sealed record Ended : IDeadLetterSuppression;
}
