using Akka.Actor;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>The messages to PeersActor and its PeerActors, and their answers.</summary>
public static class PeerProtocol
{
    public interface ICommand;

    public interface IEvent;

    /// <summary>A message with an open socket. The actor that receives it owns the socket. If that actor has stopped, PeersActor closes the socket.</summary>
    internal interface ICarriesSocket
    {
        IPeerSocket Socket { get; }
    }

    /// <summary>A socket that a peer dialled, after the peer was identified and its NODE_NAME was read.</summary>
    /// <param name="Peer">A node of the plan, or the name that a super_user claims.</param>
    /// <param name="AsUser">The peer was let in by credentials. It gets everything that replicates, although no record names it (R-SEC-09).</param>
    public sealed record SocketAccepted(NodeName Peer, bool AsUser, ControlFrame.PeerName First, IPeerSocket Socket)
        : ICommand, ICarriesSocket, INoSerializationVerificationNeeded;

    /// <summary>The same for the PeerActor, with the tables of that database that may be sent.</summary>
    public sealed record ServeSocket(ControlFrame.PeerName First, TableFilter Sends, IPeerSocket Socket)
        : ICommand, ICarriesSocket, INoSerializationVerificationNeeded;

    /// <summary>The peer has a new plan.</summary>
    public sealed record PlanChanged(PeerPlan Plan) : ICommand;

    /// <summary>A peer without a node record may get this too, beside what it gets already.</summary>
    public sealed record GuestPlan(PeerPlan Plan) : ICommand;

    /// <summary>Dial at once, without waiting for the back-off. Sent when this node accepts writes again, so that it can take what it had refused.</summary>
    public sealed record DialNow : ICommand
    {
        public static readonly DialNow Instance = new();
    }

    /// <summary>A leaf that was away can be reached now.</summary>
    internal sealed record LeafArrived(NodeName Leaf) : ICommand;

    /// <summary>The plan no longer names the peer: close its sockets with 1008 and stop.</summary>
    public sealed record Leave(string Reason) : ICommand;

    /// <summary>
    /// Copy a database from a peer, or to an original, by merging (rule 23). Answered with <see cref="ResyncStarted"/> or <see cref="ResyncRefused"/>.
    /// </summary>
    public sealed record Resync(NodeName Peer, DatabaseName Database, bool ToPeer = false) : ICommand;

    public sealed record ResyncStarted : IEvent
    {
        public static readonly ResyncStarted Instance = new();
    }

    public sealed record ResyncRefused(string Reason) : IEvent;
}
