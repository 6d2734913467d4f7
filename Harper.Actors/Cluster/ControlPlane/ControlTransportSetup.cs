using Akka.Actor;
using Akka.Actor.Setup;
using Harper.Actors.Peers;
using Harper.Actors.Transport;

namespace Harper.Actors.ControlPlane;

/// <summary>What the transport of a control actor system works with. It comes through the system's setup, because Akka makes the transport itself.</summary>
/// <param name="self">The address that others know this node by.</param>
/// <param name="addressOf">Finds the node at one of Akka's addresses, and whether its record says to dial it over TLS; null when this node does not know
/// it.</param>
internal sealed class ControlTransportSetup(
    ControlAddress self, ControlDoor door, IPeerTransport transport, PeerSocketSettings sockets, Func<Address, ControlAddress?> addressOf) : Setup
{
    public ControlAddress Self { get; } = self;

    public Func<Address, ControlAddress?> AddressOf { get; } = addressOf;

    public ControlDoor Door { get; } = door;

    public IPeerTransport Transport { get; } = transport;

    public PeerSocketSettings Sockets { get; } = sockets;

    /// <summary>Puts a socket below the node. Its association reads and writes it, within the other actor system.</summary>
    public required Action<OwnedSocket> Opened { get; init; }
}
