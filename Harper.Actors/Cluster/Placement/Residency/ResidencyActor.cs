using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Supervision;

namespace Harper.Actors.Residency;

/// <summary>
/// Polls the peers about all spread tables at once, gives each table's PlacementActor its turns, and writes lasting alarms to the log. Parent: PeersActor.
/// After a failure it is restarted. It has a child for each socket on which this node asks a holder.
/// </summary>
internal sealed class ResidencyActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~residency";

    /// <summary>An alarm that ends sooner, as at every start, is only shown in the status.</summary>
    private const int TicksUntilLogged = 5;

    private readonly SpreadTables _tables;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private readonly HashSet<IActorRef> _steering = [];
    private Dictionary<string, int> _alarms = [];
    private bool _hadTables, _isFollowing;
    private object[] _seen = [];
    private int _isWoken, _ticks;
    private long _sockets;

    public ResidencyActor(SpreadTables tables)
    {
        _tables = tables;
        Receive<Tick>(_ => OnTick());
        Receive<Woken>(_ => OnWoken());
        Receive<PlacementActor.Steered>(_ => OnSteered());
        Receive<Followed>(OnFollowed);
        Receive<PollFailed>(failed => _log.Warning(failed.Cause, "A peer could not be asked about spread tables; trying again"));
        Receive<OwnedSocket>(socket => Context.ActorOf(SocketActor.Props(socket), socket.NameOf(++_sockets)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(SpreadTables tables) => ActorProps.Of(() => new ResidencyActor(tables)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => !_hadTables ? "no spread tables" : _alarms.Count > 0 ? "alarmed" : "keeping";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _hadTables ? [Figure("blockedReads", _tables.BlockedReads)] : [];

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Sockets();

    protected override void PreStart()
    {
        var self = Self;
        _tables.Peers.Opened = socket => self.Tell(socket, ActorRefs.NoSender);
        _tables.Peers.Woken = () =>
        {
            if (Interlocked.Exchange(ref _isWoken, 1) == 0) self.Tell(new Woken(), ActorRefs.NoSender);
        };
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), _tables.Settings.Interval);
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        _tables.Peers.Poll([], ticks: 0, _stopping.Token);
        _tables.Referred.Keep([]);
    }

    private void OnTick()
    {
        if (!_tables.IsReady) return;
        var tables = _tables.All.ToList();
        _tables.Actors.Keep(tables);
        if (tables.Count == 0 && !_hadTables && !_tables.Databases!.All.Any(database => _tables.Settings.ReplicateTo(database.Name) > 0)) return;
        _hadTables = tables.Count > 0;
        if (++_ticks < HolderPeers.IdleIntervals && Rests(tables)) return;
        Poll(tables, _ticks);
        (_ticks, _seen) = (0, [.. StatesOf(tables)]);
        _tables.Referred.Keep(tables);
        var alarms = tables.SelectMany(ResidencyReport.AlarmsOf).Distinct().ToDictionary(alarm => alarm, alarm => _alarms.GetValueOrDefault(alarm) + 1);
        foreach (var (alarm, _) in alarms.Where(each => each.Value == TicksUntilLogged)) _log.Warning("{Alarm}", alarm);
        _alarms = alarms;
        GiveTurns(tables, hasNews: false);
    }

    /// <summary>Routed tables that are in place and not written to are looked after only as often as their peers are polled.</summary>
    private bool Rests(List<SpreadTable> tables) =>
        tables.Count > 0 && _alarms.Count == 0 && _tables.Peers.AreCalm && StatesOf(tables).SequenceEqual(_seen, ReferenceEqualityComparer.Instance)
        && tables.TrueForAll(table => table is { Definition.IsRouted: true, Routed: { IsProven: true, IsBehind: false }, Status.Waiting: 0 }
            && !table.Routed.Reunion.IsPending
            && table.Status.Followed >= table.Database.LogEnd && !(table.Definition is { IsStrict: true } strict && table.Scrub.IsDue(strict)));

    /// <summary>Values that are replaced whenever something changes in them.</summary>
    private IEnumerable<object> StatesOf(List<SpreadTable> tables) =>
        tables.Select(object (table) => table.Database.Engine.Positions).Concat(_tables.Databases!.All.Select(database => database.Engine.Catalog))
            .Append(_tables.Membership);

    private void OnWoken()
    {
        Volatile.Write(ref _isWoken, 0);
        if (!_tables.IsReady) return;
        _hadTables = true;
        GiveTurns(_tables.All, hasNews: true);
    }

    private void GiveTurns(IEnumerable<SpreadTable> tables, bool hasNews)
    {
        _steering.Clear();
        foreach (var table in tables)
            if (_tables.Actors.Of(table) is { } actor && _steering.Add(actor)) actor.Tell(new PlacementActor.Turn(table, Self, hasNews, _stopping.Token));
        if (_isFollowing) return;
        _isFollowing = true;
        _tables.FollowSchemaAsync().PipeTo(Self, success: () => new Followed(null), failure: error => new Followed(error));
    }

    /// <summary>One poll tells the peers the news of all tables.</summary>
    private void OnSteered()
    {
        _steering.Remove(Sender);
        if (_steering.Count == 0) Poll(_tables.All, ticks: 0);
    }

    private void Poll(IEnumerable<SpreadTable> tables, int ticks)
    {
        foreach (var poll in _tables.Peers.Poll(tables, ticks, _stopping.Token))
            if (!poll.IsCompletedSuccessfully) poll.PipeTo(Self, failure: error => new PollFailed(error));
    }

    private void OnFollowed(Followed followed)
    {
        _isFollowing = false;
        if (followed.Failure is { } failure) _log.Warning(failure, "New tables could not be spread; trying again");
    }

    private sealed record Tick : INotInfluenceReceiveTimeout;

    private sealed record Woken;

    private sealed record PollFailed(Exception Cause) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Followed(Exception? Failure) : INoSerializationVerificationNeeded;
}
