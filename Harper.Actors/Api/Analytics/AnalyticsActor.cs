using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;

namespace Harper.Actors.Analytics;

/// <summary>Ends one period of analytics after the other. Child of NodeActor. A period that cannot be written is lost, and reported once.</summary>
internal sealed class AnalyticsActor : DescribedActor, IWithTimers
{
    private readonly AnalyticsFeature _analytics;
    private readonly TimeSpan _period;
    private Task _writing = Task.CompletedTask;
    private bool _hasFailed;

    public AnalyticsActor(AnalyticsFeature analytics, TimeSpan period)
    {
        (_analytics, _period) = (analytics, period);
        Receive<Due>(_ => OnDue());
        Receive<Written>(_ => OnWritten());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Due), new Due(), _period);

    /// <summary>The root folder is given up after the stop, so nothing may still be written into it.</summary>
    protected override void PostStop() => Task.WaitAny([_writing], TimeSpan.FromSeconds(2));

    protected override string DescribeState() => _analytics.Failure ?? (_analytics.IsOn ? "recording" : "not used yet");

    private void OnDue()
    {
        if (!_analytics.IsOn || !_writing.IsCompleted) return;
        var queued = Stopwatch.GetTimestamp();
        _writing = Task.Run(() => _analytics.EndPeriod(Stopwatch.GetElapsedTime(queued)));
        _writing.PipeTo(Self, success: () => new Written());
    }

    private void OnWritten()
    {
        if (_analytics.Failure is { } failure && !_hasFailed) Context.GetLogger().Warning("{0}", failure);
        _hasFailed = _analytics.Failure is not null;
    }

    private sealed record Due : IDeadLetterSuppression;

    private sealed record Written : IDeadLetterSuppression;
}
