using System.Collections.Concurrent;
using Harper.Actors.Membership;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>
/// Opens sockets to a member directly, or through a third node while the direct link is down (ADR 63). Replication, Raft and all
/// requests between nodes dial through it, so none of them has to know the route. Any thread may use it.
/// </summary>
internal sealed class TunnelTransport(IPeerTransport direct, MembershipView view, PeerSocketSettings settings) : IPeerTransport
{
    private readonly ConcurrentDictionary<NodeName, PeerRoute> _routes = new();
    private readonly ConcurrentDictionary<NodeName, bool> _supportsTunnels = new();
    private int _handshakes;

    public required WebSocketTransport Sockets { get; init; }

    /// <summary>False: this node neither uses tunnels nor relays them.</summary>
    public required bool IsEnabled { get; init; }

    /// <summary>Grows with each new replication connection, after which an unreachable peer is worth another search.</summary>
    public int Handshakes => Volatile.Read(ref _handshakes);

    public async Task<IPeerSocket> DialAsync(PeerDial dial, CancellationToken cancellation)
    {
        // An introduction goes where the operator has said.
        var isIntroduction = dial is not { VerifiesTls: true, ShowsCertificate: true, Authority: null };
        var peer = HubTransport.PlanOf(view.Current.Plan, dial.Peer, dial.Url);
        if (!IsEnabled || isIntroduction || peer is null || peer.Url != PeerAddress.Write(dial.Url))
            return await direct.DialAsync(dial, cancellation).ConfigureAwait(false);

        var route = RouteTo(peer.Peer);
        while (true)
        {
            var (relay, changed) = route.Current;
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation, changed);
            try
            {
                route.Dialing();
                var socket = await OpenAsync(peer.Peer, relay, dial, attempt.Token).ConfigureAwait(false);
                if (route.TryAdd((WebSocketPeerSocket)socket, dial, relay)) return socket;
                await socket.DisposeAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (changed.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // A dial on a link that drops packets would otherwise wait for its whole deadline.
            }
        }
    }

    /// <summary>Opens a socket on a route, and closes it again. Returns why that failed, or null.</summary>
    public async Task<string?> ProbeAsync(PeerPlan peer, NodeName? relay, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            var socket = await OpenAsync(peer.Peer, relay, DialTo(peer, TunnelRequest.Path, timeout), cancellation).ConfigureAwait(false);
            _ = socket.CloseAsync(new PeerClose(PeerClose.Normal, ""));
            return null;
        }
        catch (PeerTransportException failure)
        {
            return failure.Message;
        }
    }

    public PeerDial DialTo(PeerPlan peer, string path, TimeSpan timeout) =>
        new(new UriBuilder(peer.Url!) { Path = path }.Uri, PeerDial.LocalAddressOf(view.Settings.Self.Value), [], timeout, settings)
        {
            Peer = peer.Peer,
            IsForOneCall = true,
        };

    public PeerRoute RouteTo(NodeName peer) => _routes.GetOrAdd(peer, _ => new PeerRoute());

    public void Met(NodeName peer, ControlFrame.PeerName name)
    {
        if (view.Current.Plan.Find(peer) is null) return;
        _supportsTunnels[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Release5) == true;
        Interlocked.Increment(ref _handshakes);
    }

    /// <summary>A peer that has not been met counts, because its link may have been down since this node started.</summary>
    public bool MaySupportTunnels(NodeName peer) => _supportsTunnels.GetValueOrDefault(peer, true);

    /// <summary>Whether the peer supports tunnels, and this node has a socket to it that is not tunneled itself.</summary>
    public bool IsDirectlyConnected(NodeName peer) =>
        _supportsTunnels.GetValueOrDefault(peer) && _routes.GetValueOrDefault(peer) is { State.Relay: null, HasSockets: true };

    public void ForgetRemoved()
    {
        foreach (var peer in _routes.Keys.Union(_supportsTunnels.Keys).Where(peer => view.Current.Plan.Find(peer) is null))
        {
            _routes.TryRemove(peer, out _);
            _supportsTunnels.TryRemove(peer, out _);
        }
    }

    public IEnumerable<string> Alarms() => _routes.Keys.Order().Select(AlarmOf).OfType<string>();

    public string? AlarmOf(NodeName peer) => _routes.GetValueOrDefault(peer)?.State is { Relay: { } relay } state
        ? $"The link from {view.Settings.Self} to {peer} is down, and its traffic is routed through {relay}: {state.Reason}. "
            + "Check the network and the firewalls between the two nodes"
        : null;

    private Task<IPeerSocket> OpenAsync(NodeName peer, NodeName? relay, PeerDial dial, CancellationToken cancellation) =>
        relay is { } name
            ? WebSocketTransport.WithDeadlineAsync(dial, deadline => OpenTunnelAsync(peer, name, dial, deadline), cancellation)
            : direct.DialAsync(dial, cancellation);

    private async Task<IPeerSocket> OpenTunnelAsync(NodeName peer, NodeName relay, PeerDial dial, CancellationToken cancellation)
    {
        if (view.Current.Plan.Find(relay) is not { Url: not null } plan) throw new IOException($"the relay {relay} is no member");
        var socket = await direct.DialAsync(DialTo(plan, TunnelRequest.Path, dial.Deadline), cancellation).ConfigureAwait(false);
        try
        {
            var request = new TunnelRequest(peer, dial.Url.Scheme == "wss", dial.Url.AbsolutePath);
            await socket.SendAsync(request.Write(), cancellation).ConfigureAwait(false);
            if (await socket.ReceiveAsync(cancellation).ConfigureAwait(false) is not { } answer)
            {
                cancellation.ThrowIfCancellationRequested();
                throw new IOException($"{relay} does not relay: {(await socket.Ended.ConfigureAwait(false)).Reason}");
            }

            // At a private address, the certificate must also have the peer's name.
            if (answer.Span is [TunnelRequest.OpenedPrivate]) dial = dial with { Via = dial.Url, Peer = peer };
            else if (answer.Span is not [TunnelRequest.OpenedPublic]) throw new IOException($"{relay} does not support tunnels");
            return await Sockets.OpenTunneledAsync(new TunnelStream(socket), dial, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await socket.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
