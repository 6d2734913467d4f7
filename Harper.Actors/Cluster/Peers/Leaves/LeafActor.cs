using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Peers;

/// <summary>Why hubs have no socket of this leaf ready. Any thread may use it.</summary>
internal sealed class LeafTroubles(MembershipView view, PeerBoard board)
{
    public ConcurrentDictionary<NodeName, string> Reasons { get; } = new();

    /// <summary>A hub that is down is shown as any peer is. In these cases the connections would look well while nothing leaves this node.</summary>
    public IEnumerable<string> Alarms()
    {
        var known = view.Current;
        if (!view.Ready.IsCompleted || !known.IsEnabled) yield break;
        foreach (var hub in known.Settings.Hubs)
        {
            if (known.Plan.Find(hub) is not { } plan)
                yield return $"{hub} is a hub of this leaf, but no known member: join it with a token, add_node or a route, or mend replication.hubs";
            else if (plan.IsLeaf) yield return $"{hub} is a leaf, so it cannot be a hub of this one: mend replication.hubs";
            else if (board.Find(hub) is { IsReachable: true } && Reasons.TryGetValue(hub, out var reason))
                yield return $"The hub {hub} cannot take the changes of this leaf, perhaps because its version is too old: {reason}";
        }
    }
}

/// <summary>
/// Keeps a socket ready at each hub of this leaf, and gives it to the acceptor when the hub turns it (<see cref="LeafLine"/>). Parent: PeersActor, on a leaf
/// only. After a failure it is restarted and opens new sockets.
/// </summary>
internal sealed class LeafActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~leaf";

    /// <summary>So many failures in a row are an alarm. Fewer happen when a hub has just started.</summary>
    private const int AlarmingFailures = 3;

    /// <summary>The hub cannot dial this node when it is back, so this one must try soon.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private readonly PeersServices _services;
    private readonly PeerAcceptor _acceptor;
    private readonly LeafTroubles _troubles;
    private readonly IActorRef _self = Context.Self;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<NodeName, int> _failures = [];
    private readonly HashSet<NodeName> _open = [];
    private long _opened;

    public LeafActor(PeersServices services, PeerAcceptor acceptor, LeafTroubles troubles)
    {
        (_services, _acceptor, _troubles) = (services, acceptor, troubles);
        Receive<Due>(due => Open(due.Hub));
        Receive<Kept>(kept =>
        {
            _failures.Remove(kept.Hub);
            troubles.Reasons.TryRemove(kept.Hub, out _);
        });
        Receive<Gone>(OnGone);
        Receive<OwnedSocket>(socket => Context.ActorOf(SocketActor.Props(socket), socket.NameOf(++_opened)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PeersServices services, PeerAcceptor acceptor, LeafTroubles troubles) =>
        ActorProps.Of(() => new LeafActor(services, acceptor, troubles)).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Sockets();

    protected override string DescribeState() => _failures.Count == 0 && _open.Count == _services.View.Settings.Hubs.Length ? "ready" : "dialling";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _troubles.Reasons.Select(hub => Figure(hub.Key.Value, hub.Value));

    protected override void PreStart()
    {
        _services.View.Changed += OnMembership;
        OnMembership(_services.View.Current);
    }

    protected override void PostStop()
    {
        _services.View.Changed -= OnMembership;
        _stopping.Cancel();
    }

    private void OnMembership(MembershipSnapshot snapshot)
    {
        foreach (var hub in snapshot.Settings.Hubs) _self.Tell(new Due(hub));
    }

    private void Open(NodeName hub)
    {
        if (UrlOf(hub) is not { } url || !_open.Add(hub)) return;
        Timers.Cancel(hub);
        KeepAsync(hub, url, _stopping.Token).PipeTo(
            Self, success: reason => new Gone(hub, reason), failure: error => new Gone(hub, PeerDialling.Cause(error).Message));
    }

    /// <summary>Null: the node is no hub of this one now.</summary>
    private string? UrlOf(NodeName hub) =>
        _services.View.Current.Plan is { Enabled: true } plan && plan.Find(hub) is { IsFar: false, Url: { } url } peer
        && (url.StartsWith("wss:", StringComparison.Ordinal) || Admission.AddressFault(peer.Record, peer.Route) is null) ? url : null;

    /// <returns>Why the socket has ended; null: the hub has turned it.</returns>
    private async Task<string?> KeepAsync(NodeName hub, string url, CancellationToken stopping)
    {
        var dial = new PeerDial(
            new UriBuilder(url) { Path = LeafLine.Path }.Uri, PeerDial.LocalAddressOf(_services.Self.Value), [], _services.DialDeadline, _services.Sockets)
        { Peer = hub };
        var socket = await PeerDialling.OpenAsync(_services.Transport, dial, stopping).ConfigureAwait(false);
        var turned = new TaskCompletionSource<bool>();
        _self.Tell(new OwnedSocket("ready", hub.Value, socket) { HandedOver = turned.Task });
        try
        {
            using var late = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            late.CancelAfter(2 * LeafLine.Patience);
            await socket.SendAsync(LeafLine.Greeting(_services.View.Settings.Hubs), late.Token).ConfigureAwait(false);
            if (await LeafLine.HearsAsync(socket, LeafLine.Kept, late.Token).ConfigureAwait(false))
            {
                _self.Tell(new Kept(hub));

                // The hub may have been removed while the socket lay there.
                if (await LeafLine.HearsAsync(socket, LeafLine.Turn, stopping).ConfigureAwait(false) && UrlOf(hub) is not null)
                {
                    await LeafLine.SayAsync(socket, LeafLine.Turn, stopping).ConfigureAwait(false);
                    turned.SetResult(true);
                    _ = _acceptor.AcceptFromAsync(socket, hub, stopping);
                    return null;
                }
            }

            return socket.Ended is { IsCompletedSuccessfully: true, Result: var close } ? $"{close.Code} {close.Reason}" : "it does not keep the socket";
        }
        finally
        {
            if (!turned.Task.IsCompleted) await socket.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void OnGone(Gone gone)
    {
        _open.Remove(gone.Hub);
        if (gone.Reason is null)
        {
            Open(gone.Hub);
            return;
        }

        var failures = _failures[gone.Hub] = _failures.GetValueOrDefault(gone.Hub) + 1;
        if (failures >= AlarmingFailures) _troubles.Reasons[gone.Hub] = gone.Reason;
        Timers.StartSingleTimer(gone.Hub, new Due(gone.Hub), (_services.Reconnect with { Longest = LongestWait }).Delay(failures, _services.Chance()));
    }

    private sealed record Due(NodeName Hub) : IDeadLetterSuppression;

    private sealed record Kept(NodeName Hub) : IDeadLetterSuppression;

    private sealed record Gone(NodeName Hub, string? Reason) : IDeadLetterSuppression;
}
