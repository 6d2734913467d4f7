using System.Collections.Concurrent;
using Akka.Actor;
using Harper.Actors.Admin;
using Harper.Actors.Certificates;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;

namespace Harper.Actors.ControlPlane;

/// <summary>What the control plane works with, and what it remembers when one actor system is replaced by the next. Safe for any thread.</summary>
internal sealed class ControlParts(
    ControlSettings settings, ControlAddress self, MembershipView view, PeerBoard board, IPeerTransport transport, LiveCertificates? live)
{
    private readonly ConcurrentDictionary<NodeName, ControlAddress> _addresses = new();
    private readonly ConcurrentDictionary<NodeName, string> _urls = new();
    private readonly ConcurrentDictionary<(string? Host, int? Port), ControlAddress> _byHost = new();
    private volatile ControlSystem? _current;

    public ControlSettings Settings { get; } = settings;

    public ControlAddress Self { get; } = self;

    public MembershipView View { get; } = view;

    public PeerBoard Board { get; } = board;

    public IPeerTransport Transport { get; } = transport;

    public ControlDoor Door { get; } = new(view, live);

    public required PeerSocketSettings Sockets { get; init; }

    public required AdminSettings Admin { get; init; }

    /// <summary>The actor system that runs now; null while there is none.</summary>
    public ControlSystem? Current
    {
        get => _current;
        set => _current = value;
    }

    public void Learn(NodeName node, string? url)
    {
        if (url is null || _urls.GetValueOrDefault(node) == url || ControlAddress.Of(node, url) is not { } address) return;
        (_urls[node], _addresses[node], _byHost[(address.Host, address.Port)]) = (url, address, address);
    }

    public ControlAddress? AddressOf(NodeName node) => node == Self.Node ? Self : _addresses.GetValueOrDefault(node);

    /// <summary>The node at one of Akka's addresses, when it is known.</summary>
    public ControlAddress? At(Address address) =>
        _byHost.GetValueOrDefault((address.Host, address.Port)) ?? (Self.Host == address.Host && Self.Port == address.Port ? Self : null);

    /// <summary>The name of the node at this address. A member that this node does not know is called by its host.</summary>
    public NodeName? NameOf(Address address)
    {
        if (address.Host is not { } host) return null;
        return At(address)?.Node ?? new NodeName(host);
    }
}
