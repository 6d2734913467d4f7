using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Links;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>
/// The current route to one peer, and the sockets that this node has opened on it. Any thread may dial. Only the
/// <see cref="LinkMonitorActor"/> sends heartbeats and changes the state.
/// </summary>
internal sealed class PeerRoute
{
    private const int SlowDialMs = 1000;

    private readonly Lock _lock = new();
    private readonly List<(WebSocketPeerSocket Socket, PeerDial Dial)> _sockets = [];
    private CancellationTokenSource _changed = new();
    private volatile LinkState _state = LinkState.Direct;
    private (WebSocketPeerSocket? Socket, bool Replicates) _pinged;
    private long _pingedAt, _connectedAt, _dialingSince;

    public LinkState State => _state;

    /// <summary>The token is cancelled when the route changes.</summary>
    public (NodeName? Relay, CancellationToken Changed) Current
    {
        get
        {
            lock (_lock) return (_state.Relay, _changed.Token);
        }
    }

    public bool HasSockets => Sockets().Length > 0;

    /// <summary>A heartbeat went unanswered, and no socket has answered since.</summary>
    public bool IsSilent { get; private set; }

    public bool DialsFail => Volatile.Read(ref _dialingSince) is > 0 and var since && Environment.TickCount64 - since > SlowDialMs;

    public TimeSpan RoundTrip => Sockets().Min(each => each.Socket.Latency) ?? TimeSpan.Zero;

    public bool HasAnsweredSince(long ticks) => Sockets().Any(each => each.Socket.LastPongTicks >= ticks);

    public void Dialing() => Interlocked.CompareExchange(ref _dialingSince, Environment.TickCount64, 0);

    /// <summary>A dial or a probe has succeeded on this route.</summary>
    public void Connected()
    {
        Volatile.Write(ref _dialingSince, 0);
        Volatile.Write(ref _connectedAt, Environment.TickCount64);
    }

    /// <returns>False: the route has changed during the dial.</returns>
    public bool TryAdd(WebSocketPeerSocket socket, PeerDial dial, NodeName? relay)
    {
        lock (_lock)
        {
            if (relay != _state.Relay) return false;
            _sockets.Add((socket, dial));
        }

        Connected();
        _ = RemoveAtEndAsync(socket);
        return true;
    }

    /// <summary>Pings one socket, or all if the last ping is unanswered. Only a pong shows that both directions work.</summary>
    public void Heartbeat(TimeSpan interval)
    {
        var sockets = Sockets();
        var isMissed = _pinged.Socket is { Ended.IsCompleted: false } last && last.LastPongTicks < _pingedAt;
        IsSilent = isMissed && !HasAnsweredSince(_pingedAt);

        // The peer always reads a replication socket, and no long message delays its pings. If it alone is silent, a firewall has
        // dropped its state, or a private network has failed.
        var routeWorks = !IsSilent || Volatile.Read(ref _connectedAt) >= _pingedAt;
        var isStale = _pinged is ({ LastPongTicks: > 0 } pinged, Replicates: true) && pinged.Silence > 2 * interval;
        if (isMissed && routeWorks && isStale)
        {
            foreach (var (socket, _) in sockets) _ = socket.AbortUnlessHeardAsync(interval);
        }

        _pingedAt = Environment.TickCount64;
        var chosen = sockets.OrderBy(each => (!each.Dial.Replicates, each.Dial.BringsData)).FirstOrDefault();
        _pinged = (chosen.Socket, chosen.Dial is { Replicates: true });
        foreach (var (socket, _) in sockets)
        {
            if (isMissed || socket == chosen.Socket) socket.Ping();
        }
    }

    public void PingAll()
    {
        foreach (var (socket, _) in Sockets()) socket.Ping();
    }

    /// <summary>If the route changes, dials start again on the new one, and the sockets of the old one are closed.</summary>
    /// <param name="failedSince">Sockets without a pong since then are closed at once. The others finish their requests first.</param>
    public void Update(LinkState next, long failedSince = 0)
    {
        if (next.Relay == _state.Relay)
        {
            _state = next;
            return;
        }

        (WebSocketPeerSocket Socket, PeerDial Dial)[] old;
        CancellationTokenSource changed;
        lock (_lock)
        {
            (old, changed) = ([.. _sockets], _changed);
            _sockets.Clear();
            _changed = new CancellationTokenSource();
            _state = next;
        }

        (_pinged, IsSilent) = (default, false);
        _ = changed.CancelAsync();
        foreach (var (socket, dial) in old)
        {
            if (socket.LastPongTicks < failedSince) socket.Abort("the link has failed");
            else if (!dial.IsForOneCall) _ = socket.SupersedeAsync();
        }
    }

    private (WebSocketPeerSocket Socket, PeerDial Dial)[] Sockets()
    {
        lock (_lock) return [.. _sockets];
    }

    private async Task RemoveAtEndAsync(WebSocketPeerSocket socket)
    {
        await socket.Ended.ConfigureAwait(false);
        lock (_lock) _sockets.RemoveAll(each => each.Socket == socket);
    }
}
