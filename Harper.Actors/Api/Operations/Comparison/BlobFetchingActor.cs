using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Operations.Verification;

namespace Harper.Actors.Peers;

/// <summary>Asks the peers for missing blob contents until none is missing, with a growing delay while nothing changes. Parent: PeersActor.</summary>
internal sealed class BlobFetchingActor : DescribedActor, IWithTimers
{
    private const long CheckMs = 2000, MaxDelayMs = 60_000;

    /// <summary>Many contents that are lost everywhere must not keep the peers busy, so a pass is followed by a pause of this many times its length.</summary>
    private const int PausePerPass = 4;

    private readonly BlobFetching _fetching;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private string _situation = "";
    private long _delayMs, _retryAt;
    private long? _startedAt;

    public BlobFetchingActor(BlobFetching fetching)
    {
        _fetching = fetching;
        Receive<Due>(_ => OnDue());
        Receive<Done>(OnDone);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(BlobFetching fetching) => ActorProps.Of(() => new BlobFetchingActor(fetching)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _startedAt is null ? "idle" : "fetching";

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Due), new Due(), TimeSpan.FromMilliseconds(CheckMs));

    protected override void PostStop() => _stopping.Cancel();

    private void OnDue()
    {
        if (_startedAt is not null) return;
        var situation = _fetching.Situation;
        if (situation != _situation) (_situation, _delayMs, _retryAt) = (situation, CheckMs / 4, 0);
        if (situation.Length == 0 || Environment.TickCount64 < _retryAt) return;
        _startedAt = Environment.TickCount64;
        Task.Run(() => _fetching.FetchAsync(_fetching.Incomplete, _stopping.Token))
            .PipeTo(Self, success: () => new Done(null), failure: error => new Done(error.GetBaseException().Message));
    }

    private void OnDone(Done done)
    {
        if (done.Problem is { } problem) _log.Info("Fetching missing blob contents will be retried: {Problem}", problem);
        var now = Environment.TickCount64;
        _delayMs = Math.Min(MaxDelayMs, _delayMs * 2);
        _retryAt = now + Math.Max(_delayMs, PausePerPass * (now - (_startedAt ?? now)));
        _startedAt = null;
    }

    private sealed record Due : INotInfluenceReceiveTimeout;

    private sealed record Done(string? Problem);
}
