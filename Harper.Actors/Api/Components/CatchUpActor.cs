using Akka.Actor;
using Akka.Event;
using Harper.Actors.Cluster;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Time;

namespace Harper.Actors.Components;

/// <summary>The deployments for all nodes that this node holds, and the way to give them to a peer.</summary>
internal interface IComponentOffers
{
    /// <summary>Differs after each deployment or drop for all nodes; empty: there was none.</summary>
    string Mark { get; }

    /// <summary>Asks a peer what it has, and sends what it lacks.</summary>
    Task<OfferResult> OfferAsync(NodeName peer, CancellationToken cancellation);
}

/// <summary>
/// Gives the deployments for all nodes to those of this system that missed them, because they were away or joined later. A peer is asked what it has whenever
/// it has connected anew or something was deployed here. A node without such deployments asks nobody. Child of <see cref="ComponentsActor"/>.
/// Another one below the root does the same for users and roles.
/// </summary>
internal sealed class CatchUpActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly IComponentOffers _components;
    private readonly OtherNodes _others;
    private readonly IClock _clock;
    private readonly Dictionary<NodeName, Offer> _offers = [];
    private readonly CancellationTokenSource _stopping = new();

    public CatchUpActor(IComponentOffers components, OtherNodes others, IClock clock)
    {
        (_components, _others, _clock) = (components, others, clock);
        Receive<Look>(_ => OnLook());
        Receive<Offered>(OnOffered);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IComponentOffers components, OtherNodes others, IClock clock) =>
        ActorProps.Of(() => new CatchUpActor(components, others, clock)).WithDeploy(Deploy.Local);

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Look), new Look(), LookEvery);

    protected override void PostStop()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    protected override string DescribeState() =>
        PeersIn(OfferPhase.UnderWay).Length > 0 ? "offering" : PeersIn(OfferPhase.Open).Length > 0 ? "waiting" : "idle";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("offeringTo", PeersIn(OfferPhase.UnderWay)), Figure("waitingFor", PeersIn(OfferPhase.Open)), Figure("inStep", PeersIn(OfferPhase.Taken))];

    private string PeersIn(OfferPhase phase) => string.Join(", ", _offers.Where(offer => offer.Value.Phase == phase).Select(offer => offer.Key).Order());

    private void OnLook()
    {
        if (_components.Mark is not { Length: > 0 } mark) return;
        var (members, stopping) = (_others.All, _stopping.Token);
        foreach (var removed in _offers.Keys.Except(members).ToList()) _offers.Remove(removed);
        foreach (var peer in members.Where(peer => _others.KindOf(peer).Dialect.KnowsOurOperations == true))
        {
            if (_others.ConnectionWith(peer) is not { } connection) continue;
            var last = _offers.GetValueOrDefault(peer);
            var offer = _offers[peer] = CatchUp.Look(last, connection + mark, _clock.NowMs);
            if (offer.Phase != OfferPhase.UnderWay || offer == last) continue;
            Task.Run(() => _components.OfferAsync(peer, stopping), stopping)
                .PipeTo(Self, success: result => new Offered(peer, offer, result), failure: _ => new Offered(peer, offer, OfferResult.Failed));
        }
    }

    /// <summary>An offer from before a restart of this actor, or to a peer that was removed since, counts for nothing.</summary>
    private void OnOffered(Offered message)
    {
        if (_offers.GetValueOrDefault(message.Peer) == message.Offer)
            _offers[message.Peer] = CatchUp.After(message.Offer, message.Result, _clock.NowMs);
    }

    private sealed record Look : IDeadLetterSuppression;

    private sealed record Offered(NodeName Peer, Offer Offer, OfferResult Result) : IDeadLetterSuppression;
}
