using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Supervision;

namespace Harper.Actors.Residency;

/// <summary>
/// Gives the keepers of spread tables their turns, at a bounded rate, and writes lasting alarms to the log. Parent: PeersActor. After a failure it is restarted;
/// the keepers go on where they were, because they belong to their tables. It has a child for each socket on which this node asks a holder.
/// </summary>
internal sealed class ResidencyActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~residency";

    /// <summary>An alarm that ends sooner, as at every start, is only shown in the status.</summary>
    private const int TicksUntilLogged = 5;

    private readonly SpreadTables _tables;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private Dictionary<string, int> _alarms = [];
    private bool _isBusy, _hadTables, _isSteering, _steersAgain, _worksAgain;
    private object[] _seen = [];
    private int _isWoken, _ticks;
    private long _sockets;

    public ResidencyActor(SpreadTables tables)
    {
        _tables = tables;
        Receive<Tick>(_ => OnTick());
        Receive<Woken>(_ => OnWoken());
        Receive<Steered>(OnSteered);
        Receive<Rested>(_ => Work());
        Receive<Worked>(OnWorked);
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
        if (tables.Count == 0 && !_hadTables && !_tables.Databases!.All.Any(database => _tables.Settings.ReplicateTo(database.Name) > 0)) return;
        _hadTables = tables.Count > 0;
        if (++_ticks < HolderPeers.IdleIntervals && Rests(tables)) return;
        _tables.Peers.Poll(tables, _ticks, _stopping.Token);
        (_ticks, _seen) = (0, [.. StatesOf(tables)]);
        _tables.Referred.Keep(tables);
        var alarms = tables.SelectMany(ResidencyReport.AlarmsOf).Distinct().ToDictionary(alarm => alarm, alarm => _alarms.GetValueOrDefault(alarm) + 1);
        foreach (var (alarm, _) in alarms.Where(each => each.Value == TicksUntilLogged)) _log.Warning("{Alarm}", alarm);
        _alarms = alarms;
        Steer();
        if (!_isBusy) Work();
    }

    /// <summary>Routed tables that are in place and not written to are looked after only as often as their peers are polled.</summary>
    private bool Rests(List<SpreadTable> tables) =>
        tables.Count > 0 && _alarms.Count == 0 && _tables.Peers.AreCalm && StatesOf(tables).SequenceEqual(_seen, ReferenceEqualityComparer.Instance)
        && tables.TrueForAll(table => table is { Definition.IsRouted: true, Routed: { IsProven: true, IsBehind: false }, Status.Waiting: 0 }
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
        Steer();
        if (_isBusy) _worksAgain = true;
        else Work();
    }

    /// <summary>Layouts are decided beside the keepers, whose steps may wait long for a silent node.</summary>
    private void Steer()
    {
        _steersAgain = _isSteering;
        if (_isSteering) return;
        _isSteering = true;
        Task.WhenAll(_tables.All.Select(table => Task.WhenAll(table.Routed.Steering.StepAsync(), table.Routed.Deliveries.TendAsync())))
            .PipeTo(Self, success: () => new Steered(), failure: _ => new Steered());
    }

    private void OnSteered(Steered steered)
    {
        _isSteering = false;
        _tables.Peers.Poll(_tables.All, ticks: 0, _stopping.Token);
        if (_steersAgain) Steer();
    }

    private void Work()
    {
        (_isBusy, _worksAgain) = (true, false);
        Task.Run(RoundAsync, _stopping.Token).PipeTo(Self, success: rest => new Worked(rest, null), failure: error => new Worked(null, error));
    }

    private void OnWorked(Worked worked)
    {
        if (worked.Failure is { } failure) _log.Warning(failure, "Spread tables could not be looked after; trying again");
        if (worked.Rest is { } rest) Timers.StartSingleTimer(nameof(Rested), new Rested(), rest);
        else if (_worksAgain) Work();
        else _isBusy = false;
    }

    /// <returns>The pause before the next round; null: until the next tick.</returns>
    private async Task<TimeSpan?> RoundAsync()
    {
        await _tables.FollowSchemaAsync().ConfigureAwait(false);
        var (hasMore, fetched) = (false, 0L);
        foreach (var table in _tables.All)
        {
            var before = table.Status;
            hasMore |= await table.StepAsync(_stopping.Token).ConfigureAwait(false);
            fetched += Math.Max(0, table.Definition is { IsRouted: true } ? table.Status.Handed - before.Handed : table.Status.Fetched - before.Fetched);
            if (table.Routes && before.IsChecking && !table.Status.IsChecking) table.Routed.Changed();
        }

        return hasMore || fetched > 0 ? TimeSpan.FromSeconds((double)fetched / _tables.Settings.RepairRate) : null;
    }

    private sealed record Tick : INotInfluenceReceiveTimeout;

    private sealed record Rested;

    private sealed record Woken;

    private sealed record Steered;

    private sealed record Worked(TimeSpan? Rest, Exception? Failure) : INoSerializationVerificationNeeded;
}
