using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;

namespace Harper.Actors.Buckets;

/// <summary>
/// Runs the rounds that write to the bucket, one at a time. Child of NodeActor, from the first naming of a bucket on. A round that fails is tried again, and
/// no write of a client ever waits for one.
/// </summary>
internal sealed class BucketActor : DescribedActor, IWithTimers
{
    private readonly BucketFeature _bucket;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private bool _isRunning, _isDue;
    private int _failures;

    public BucketActor(BucketFeature bucket)
    {
        _bucket = bucket;
        Receive<Wake>(_ => OnWake());
        Receive<Ended>(OnEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Wake), new Wake(), TimeSpan.Zero, _bucket.Parts.Interval);

    protected override string DescribeState() => _bucket.Failure ?? (_bucket.Writer is null ? "without a bucket" : "following");

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _bucket.Writer is not { Sent: { } head } writer ? [] :
    [
        Figure("url", writer.Naming.Url), Figure("chain", head.Chain), Figure("segment", head.Number), Figure("mark", head.Mark),
        Figure("bases", head.Bases.Count),
    ];

    private void OnWake()
    {
        _isDue = _isRunning;
        if (_isRunning) return;
        _isRunning = true;
        _bucket.RunRoundAsync().PipeTo(Self, success: hasMore => new Ended(hasMore, null), failure: error => new Ended(false, error));
    }

    private void OnEnded(Ended ended)
    {
        _isRunning = false;
        _bucket.Failure = ended.Failure is AggregateException all ? all.InnerException!.Message : ended.Failure?.Message;
        if (ended.Failure is null && _failures > 1) _log.Info("The bucket is written again");
        _failures = ended.Failure is null ? 0 : _failures + 1;
        if (_failures == 2) _log.Warning("The bucket cannot be written: {0}", _bucket.Failure);

        // The first tries come soon, so that a single lost request does not double the lag.
        if (_failures is > 0 and < 4) Timers.StartSingleTimer(nameof(Ended), new Wake(), _bucket.Parts.Interval / 8 * _failures);
        else if (_failures == 0 && (ended.HasMore || _isDue)) OnWake();
    }

    internal sealed record Wake : IDeadLetterSuppression;

    private sealed record Ended(bool HasMore, Exception? Failure) : IDeadLetterSuppression;
}
