using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>
/// Sends heartbeats to the peers, moves a failed link into a tunnel, and moves it back when it works again. It has no timer in a cluster
/// of fewer than three nodes. Parent: PeersActor. A restart loses nothing, because the transport has the routes.
/// </summary>
internal sealed class LinkMonitorActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~links";

    private const int RelaysPerSearch = 3, HeartbeatsPerPingInterval = 12;
    private const double MinIntervalSeconds = 2.5;

    private static readonly TimeSpan DirectProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly MembershipView _view;
    private readonly TunnelTransport _transport;
    private readonly TimeSpan _interval;
    private readonly IActorRef _self = Context.Self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private readonly HashSet<NodeName> _searching = [], _probing = [];
    private List<PeerPlan> _peers = [];
    private int _handshakes;
    private bool _hasRerouted;

    public LinkMonitorActor(PeersServices services, TunnelTransport transport)
    {
        (_view, _transport) = (services.View, transport);
        _interval = TimeSpan.FromSeconds(Math.Max(MinIntervalSeconds, services.Sockets.PingInterval.TotalSeconds / HeartbeatsPerPingInterval));
        Receive<PlanChanged>(_ => OnPlan());
        Receive<Tick>(_ => OnTick());
        Receive<Searched>(OnSearched);
        Receive<DirectProbed>(probed =>
        {
            _probing.Remove(probed.Peer);
            Update(probed.Peer, transport.RouteTo(probed.Peer).State.DirectProbed(probed.Succeeded, NowMs));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static double NowMs => Environment.TickCount64;

    public static Props Props(PeersServices services, TunnelTransport transport) =>
        ActorProps.Of(() => new LinkMonitorActor(services, transport)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => $"{_transport.Alarms().Count()} links are tunneled";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("monitored", _peers.Count)];

    protected override void PreStart()
    {
        _view.Changed += OnMembership;
        OnPlan();
    }

    protected override void PostStop()
    {
        _view.Changed -= OnMembership;
        _stopping.Cancel();
    }

    private void OnMembership(MembershipSnapshot snapshot) => _self.Tell(new PlanChanged());

    private void OnPlan()
    {
        var before = _peers.Select(peer => peer.Peer);
        _peers = [.. _view.Current.Plan.Peers.Values.Where(TunnelRules.MayBeTarget)];
        if (_peers.Count < 2) _peers.Clear();
        foreach (var peer in before.Except(_peers.Select(peer => peer.Peer))) Update(peer, LinkState.Direct);
        _transport.ForgetRemoved();
        if (!Timers.IsTimerActive(nameof(Tick))) Schedule();
    }

    /// <summary>Not periodic, so that a ping has a whole interval even after this process was suspended.</summary>
    private void Schedule()
    {
        if (_peers.Count > 0) Timers.StartSingleTimer(nameof(Tick), new Tick(), _interval);
    }

    private void OnTick()
    {
        // Connections that ended with the change of route began their backoff after the first of these messages.
        if (_hasRerouted) Context.Parent.Tell(PeerProtocol.DialNow.Instance);
        var handshakes = _transport.Handshakes;
        var hasNewConnection = handshakes != _handshakes;
        (_handshakes, _hasRerouted) = (handshakes, false);

        var routes = _peers.Select(peer => (Peer: peer, Route: _transport.RouteTo(peer.Peer)))
            .Where(each => _transport.MaySupportTunnels(each.Peer.Peer) || each.Route.State.Relay is not null)
            .ToList();
        foreach (var (_, route) in routes) route.Heartbeat(_interval);
        foreach (var (peer, route) in routes)
        {
            var isSuspect = route.IsSilent || route.DialsFail;
            if (!isSuspect || hasNewConnection) route.Update(route.State.WithoutBackoff());
            if (isSuspect && route.State.MaySearch(NowMs)) Search(peer, route.State.Relay);
            if (route.State.Relay is not null && _probing.Add(peer.Peer)) ProbeDirect(peer);
        }

        Schedule();
    }

    private void Search(PeerPlan peer, NodeName? current)
    {
        var alternatives = _peers
            .Where(relay => relay.Peer != peer.Peer && relay.Peer != current && TunnelRules.MayRelay(relay))
            .Where(relay => _transport.IsDirectlyConnected(relay.Peer) && !_transport.RouteTo(relay.Peer).IsSilent)
            .Select(relay => (NodeName?)relay.Peer)
            .Shuffle()
            .Take(RelaysPerSearch)
            .ToList();
        if (current is not null) alternatives.Add(null);
        if (alternatives.Count == 0 || !_searching.Add(peer.Peer)) return;
        RouteSearch.RunAsync(_transport, peer, alternatives, _stopping.Token).PipeTo(
            Self,
            success: outcome => new Searched(peer.Peer, current, outcome),
            failure: _ => new Searched(peer.Peer, current, new RouteSearch.Outcome.NoRoute()));
    }

    private void ProbeDirect(PeerPlan peer) => _transport.ProbeAsync(peer, relay: null, DirectProbeTimeout, _stopping.Token).PipeTo(
        Self, success: failure => new DirectProbed(peer.Peer, failure is null), failure: _ => new DirectProbed(peer.Peer, false));

    private void OnSearched(Searched searched)
    {
        var peer = searched.Peer;
        _searching.Remove(peer);
        if (!_peers.Exists(each => each.Peer == peer)) return;
        var route = _transport.RouteTo(peer);
        var state = route.State;
        if (state.Relay != searched.Relay) return;
        switch (searched.Outcome)
        {
            case RouteSearch.Outcome.Failed { Alternative: { } relay } failed:
                Update(peer, state.Tunneled(relay, failed.Reason, NowMs), failed.Since);
                break;
            case RouteSearch.Outcome.Failed failed:
                Update(peer, state.Restored(NowMs), failed.Since);
                break;
            case RouteSearch.Outcome.NoRoute:
                // Once the tunnel carries nothing, the peer counts as down like any other.
                Update(peer, (route.HasSockets ? state : state.Restored(NowMs)).SearchFailed(NowMs));
                break;
            default:
                if (route.DialsFail) Context.Parent.Tell(PeerProtocol.DialNow.Instance);
                route.Connected();
                break;
        }
    }

    private void Update(NodeName peer, LinkState next, long failedSince = 0)
    {
        var route = _transport.RouteTo(peer);
        var before = route.State.Relay;
        route.Update(next, failedSince);
        if (next.Relay == before) return;

        _hasRerouted = true;
        Context.Parent.Tell(PeerProtocol.DialNow.Instance);
        if (_transport.AlarmOf(peer) is { } alarm) _log.Warning("{Text}", alarm);
        else _log.Info("Traffic to {Peer} is no longer routed through {Relay}", peer, before);
    }

    private sealed record PlanChanged : IDeadLetterSuppression;

    private sealed record Tick : IDeadLetterSuppression;

    private sealed record Searched(NodeName Peer, NodeName? Relay, RouteSearch.Outcome Outcome) : IDeadLetterSuppression;

    private sealed record DirectProbed(NodeName Peer, bool Succeeded) : IDeadLetterSuppression;
}
