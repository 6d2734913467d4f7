using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaTransport = Akka.Remote.Transport.Transport;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;

namespace Harper.Actors.ControlPlane;

/// <summary>
/// Akka.Remote over our own sockets. It dials <c>/control</c> on the peer's replication port, and takes the sockets that <see cref="ControlDoor"/> lets in; it
/// opens no port of its own. Akka makes it from the configuration, so it gets its parts through the system's <see cref="ControlTransportSetup"/>.
/// </summary>
internal sealed class ControlTransport : AkkaTransport
{
    private static readonly TimeSpan DialDeadline = TimeSpan.FromSeconds(5);

    private readonly ControlTransportSetup _setup;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<ControlAssociation, byte> _associations = new();
    private readonly Func<IPeerSocket, NodeName, Task> _accept;
    private readonly Address _local;
    private int _inbound;

    public ControlTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = ControlAddress.Scheme;
        MaximumPayloadBytes = config.GetByteSize("maximum-payload-bytes") ?? 4 << 20;
        var setup = system.Settings.Setup.Get<ControlTransportSetup>();
        _setup = setup.HasValue ? setup.Value : throw new ConfigurationException("The control plane's transport needs its setup.");
        _local = new Address(ControlAddress.Scheme, system.Name, _setup.Self.Host, _setup.Self.Port);
        _accept = AcceptAsync;
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        _setup.Door.Open(_accept);
        return Task.FromResult((_local, _listener));
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        // A member that this node knows only by its address is dialled over TLS if this node is: either all nodes of a cluster use TLS or none does.
        var target = _setup.AddressOf(remoteAddress) ?? new ControlAddress(new NodeName(remoteAddress.Host!), remoteAddress.Host!, remoteAddress.Port ?? 0, _setup.Self.Secure);
        try
        {
            var dial = new PeerDial(target.Url, PeerDial.LocalAddressOf(_setup.Self.Node.Value), [], DialDeadline, _setup.Sockets) { Peer = target.Node };
            var socket = await _setup.Transport.DialAsync(dial, CancellationToken.None).ConfigureAwait(false);
            _setup.Opened(new OwnedSocket("dialled", target.Node.Value, socket));
            return Track(new ControlAssociation(_local, remoteAddress, socket));
        }
        catch (PeerTransportException failure)
        {
            throw new InvalidAssociationException(failure.Message, failure);
        }
    }

    public override async Task<bool> Shutdown()
    {
        _setup.Door.Close(_accept);
        var running = _associations.Keys.ToList();
        foreach (var association in running) association.End();
        await Task.WhenAll(running.Select(association => association.Running)).ConfigureAwait(false);
        return true;
    }

    // The remote address is a placeholder: Akka's own handshake tells the real one.
    private async Task AcceptAsync(IPeerSocket socket, NodeName peer)
    {
        var listener = await _listener.Task.ConfigureAwait(false);
        var remote = new Address(ControlAddress.Scheme, System.Name, peer.Value, 1 + (Interlocked.Increment(ref _inbound) % 65_000));
        _setup.Opened(new OwnedSocket("accepted", peer.Value, socket));
        var association = Track(new ControlAssociation(_local, remote, socket));
        listener.Notify(new InboundAssociation(association));
        await association.Running.ConfigureAwait(false);
    }

    private ControlAssociation Track(ControlAssociation association)
    {
        _associations[association] = 0;
        _ = association.Running.ContinueWith(_ => _associations.TryRemove(association, out var _), TaskScheduler.Default);
        return association;
    }
}
