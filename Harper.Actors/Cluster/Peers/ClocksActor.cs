using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Time;

namespace Harper.Actors.Peers;

/// <summary>How peers are asked for their time, and how often.</summary>
/// <param name="Ask">Runs an operation on a peer.</param>
/// <param name="HarmfulMs">From this difference on, what the peer writes is set aside (rule 8).</param>
internal sealed record ClockWatch(PeerClocks Clocks, IClock Clock, MembershipView View, PeerBoard Board, Func<NodeName, ReadOnlyMemory<byte>, CancellationToken, Task<JsonElement>> Ask, double HarmfulMs)
{
    public required TimeSpan Look { get; init; }

    /// <summary>When a peer whose clock was right is asked again. Clocks drift only by seconds in a day.</summary>
    public required double AgainMs { get; init; }

    /// <summary>When a peer whose clock was wrong is asked again: soon, so that the alarm ends soon after the clock was set right.</summary>
    public required double AgainWhenOffMs { get; init; }

    /// <summary>When an alarm that still holds is repeated.</summary>
    public double SayAgainMs { get; init; } = 3_600_000;
}

/// <summary>
/// Asks every connected peer for its time, originals too, and raises an alarm long before the difference does harm: what a peer writes more than a minute ahead
/// of this node's clock is set aside here (rule 8). Parent: PeersActor. After a failure it is restarted; the measured times stay.
/// </summary>
internal sealed class ClocksActor : DescribedActor, IWithTimers
{
    public const string ActorName = "~clocks";

    private static readonly byte[] OfOurs = """{"operation":"node_time"}"""u8.ToArray();
    private static readonly byte[] OfOriginals = """{"operation":"system_information","attributes":["time"]}"""u8.ToArray();
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly ClockWatch _watch;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<NodeName, double> _askedAt = [];
    private readonly HashSet<NodeName> _asking = [];
    private readonly Dictionary<NodeName, (bool Harmful, double SaidAt)> _alarms = [];

    public ClocksActor(ClockWatch watch)
    {
        _watch = watch;
        Receive<Due>(_ => OnDue());
        Receive<Answered>(OnAnswered);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ClockWatch watch) => ActorProps.Of(() => new ClocksActor(watch)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _alarms.Count == 0 ? "clocks agree" : $"the clocks of {string.Join(", ", _alarms.Keys.Order())} differ";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        _watch.Clocks.All.Select(each => Figure($"{each.Peer}.aheadMs", Math.Round(each.Reading.AheadMs)));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Due), Due.Instance, _watch.Look);

    protected override void PostStop() => _stopping.Cancel();

    private void OnDue()
    {
        var (now, peers) = (_watch.Clock.NowMs, _watch.View.Current.Plan.Peers);
        foreach (var gone in _askedAt.Keys.Where(peer => !peers.ContainsKey(peer)).ToList())
        {
            _askedAt.Remove(gone);
            _alarms.Remove(gone);
            _watch.Clocks.Forget(gone);
        }

        foreach (var peer in peers.Keys)
        {
            if (_asking.Contains(peer) || _watch.Board.Find(peer) is not { IsReachable: true }) continue;
            var again = _alarms.ContainsKey(peer) ? _watch.AgainWhenOffMs : _watch.AgainMs;

            // Compare without the sign: if this node's clock was set back, the next question must not wait longer for it.
            if (_askedAt.TryGetValue(peer, out var asked) && Math.Abs(now - asked) < again) continue;
            _asking.Add(peer);
            _askedAt[peer] = now;
            AskAsync(peer).PipeTo(Self, success: reading => new Answered(peer, reading), failure: _ => new Answered(peer, null));
        }
    }

    private async Task<ClockReading?> AskAsync(NodeName peer)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(Deadline);
        var asked = _watch.Clock.NowMs;
        var answer = await _watch.Ask(peer, IsOriginal(peer) ? OfOriginals : OfOurs, limit.Token).ConfigureAwait(false);
        return answer.TryGetProperty("time", out var time) && time.ValueKind == JsonValueKind.Object && time.TryGetProperty("current", out var current)
            && current.ValueKind == JsonValueKind.Number && current.TryGetDouble(out var theirs) && double.IsFinite(theirs)
            ? new ClockReading(asked, _watch.Clock.NowMs, theirs) : null;
    }

    private bool IsOriginal(NodeName peer) =>
        _watch.Board.Find(peer) is { } known && known.Databases.Values.Any(database => (database.Receiving ?? database.Sending)?.PeerKind.Dialect.KnowsOurOperations == false);

    private void OnAnswered(Answered answered)
    {
        var peer = answered.Peer;
        _asking.Remove(peer);
        if (answered.Reading is not { } reading || !_askedAt.ContainsKey(peer)) return;
        _watch.Clocks.Show(peer, reading);
        if (!reading.IsWorthAWord)
        {
            if (!_alarms.Remove(peer)) return;
            var right = $"The clock of {peer} agrees with the clock of this node again";
            _log.Info("{Text}", right);
            Publish("alarm", right);
            return;
        }

        var (harmful, now) = (reading.DoesHarm(_watch.HarmfulMs), _watch.Clock.NowMs);
        if (_alarms.TryGetValue(peer, out var said) && said.Harmful == harmful && Math.Abs(now - said.SaidAt) < _watch.SayAgainMs) return;
        _alarms[peer] = (harmful, now);
        var text = reading.Describe(_watch.View.Settings.Self, peer, _watch.HarmfulMs);
        if (harmful) _log.Error("{Text}", text);
        else _log.Warning("{Text}", text);
        Publish("alarm", text);
    }

    private sealed record Due : INotInfluenceReceiveTimeout
    {
        public static readonly Due Instance = new();
    }

    private sealed record Answered(NodeName Peer, ClockReading? Reading);
}
