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
    /// <summary>How long the first start may take on a busy machine.</summary>
    public static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<NodeName, ControlAddress> _addresses = new();
    private readonly ConcurrentDictionary<NodeName, string> _urls = new();
    private readonly ConcurrentDictionary<(string? Host, int? Port), ControlAddress> _byHost = new();
    private volatile ControlSystem? _current;

    public ControlSettings Settings { get; } = settings;

    public ControlAddress Self { get; } = self;

    public MembershipView View { get; } = view;

    public PeerBoard Board { get; } = board;

    public IPeerTransport Transport { get; } = transport;

    public ControlDoor Door => LazyInitializer.EnsureInitialized(ref field, () => new ControlDoor(View, live) { Wake = WakeAsync });

    /// <summary>Completes at the first use, by an operator here or by another node.</summary>
    public Task Wanted => _wanted.Task;

    public required PeerSocketSettings Sockets { get; init; }

    public required AdminSettings Admin { get; init; }

    /// <summary>The actor system that runs now; null while there is none.</summary>
    public ControlSystem? Current
    {
        get => _current;
        set
        {
            _current = value;
            if (value is not null) _started.TrySetResult();
        }
    }

    /// <summary>Waits for the first start, unless there is no peer to join.</summary>
    public async Task WakeAsync(CancellationToken cancellation)
    {
        _wanted.TrySetResult();
        if (Board.All.Any(peer => peer.IsReachable && ControlPlaneActor.IsOfOurKind(peer)))
            await _started.Task.WaitAsync(StartDeadline, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
