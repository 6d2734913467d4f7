using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Operations.Conflicts;

/// <summary>Refreshes the <see cref="ViolationMonitor"/> at intervals. Child of NodeActor, once a database uses local constraints.</summary>
internal sealed class ViolationsActor : DescribedActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1), Retry = TimeSpan.FromMinutes(1);

    private readonly ViolationMonitor _monitor;
    private readonly CancellationTokenSource _stopping = new();

    public ViolationsActor(ViolationMonitor monitor)
    {
        _monitor = monitor;
        var stopping = _stopping.Token;
        Receive<Refresh>(_ => Task.Run(() => monitor.RefreshAsync(stopping), stopping)
            .PipeTo(Self, success: () => new Refreshed(null), failure: error => new Refreshed(error)));
        Receive<Refreshed>(OnRefreshed);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ViolationMonitor monitor) => ActorProps.Of(() => new ViolationsActor(monitor)).WithDeploy(Deploy.Local);

    public void Dispose() => _stopping.Dispose();

    protected override void PreStart() => Self.Tell(new Refresh());

    protected override void PostStop()
    {
        _stopping.Cancel();
        base.PostStop();
    }

    protected override string DescribeState() => "checking";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("violations", _monitor.Violations)];

    private void OnRefreshed(Refreshed result)
    {
        if (result.Failure is { } failure) Context.GetLogger().Error(failure, "The search for constraint violations failed, and is repeated in a minute");
        Timers.StartSingleTimer(nameof(Refresh), new Refresh(), result.Failure is null ? Interval : Retry);
    }

    private sealed record Refresh : IDeadLetterSuppression;

    private sealed record Refreshed(Exception? Failure) : IDeadLetterSuppression;
}
