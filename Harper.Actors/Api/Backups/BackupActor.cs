using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Backups;

/// <summary>Starts each scheduled backup at its time, one after the other. Child of NodeActor. A stop gives up the backup that is under way.</summary>
internal sealed class BackupActor : DescribedActor, IWithTimers
{
    /// <summary>The first wait lets the host make the first user. The longest one bounds the harm of a clock that jumps.</summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(2), LongestWait = TimeSpan.FromMinutes(1);

    private readonly BackupFeature _backups;
    private readonly NodeServices _node;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private Task<string?> _taking = Task.FromResult<string?>(null);

    public BackupActor(BackupFeature backups, NodeServices node)
    {
        (_backups, _node) = (backups, node);
        Receive<Look>(_ => OnLook());
        Receive<Ended>(OnEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private DateTime Now => DateTime.UnixEpoch.AddMilliseconds(_node.Clock.NowMs);

    protected override void PreStart() => Timers.StartSingleTimer(nameof(Look), new Look(), FirstWait);

    /// <summary>The check may have a store open, which must be closed before the process ends.</summary>
    protected override void PostStop()
    {
        _stopping.Cancel();
        Task.WaitAny([_taking], TimeSpan.FromSeconds(3));
        _stopping.Dispose();
    }

    protected override string DescribeState() => !_taking.IsCompleted ? "taking a backup" : _backups.Status.Message ?? $"waiting until {_backups.Due(Now):u}";

    private void OnLook()
    {
        var (now, stopping) = (Now, _stopping.Token);
        if (_backups.Due(now) - now is { Ticks: > 0 } left)
        {
            Timers.StartSingleTimer(nameof(Look), new Look(), left < LongestWait ? left : LongestWait);
            return;
        }

        _taking = Task.Run(() => _backups.TakeIfDueAsync(_node, now, stopping), stopping);
        _taking.PipeTo(Self, success: file => new Ended(file, null), failure: error => new Ended(null, error));
    }

    private void OnEnded(Ended ended)
    {
        if (ended.File is { } file) _log.Info("Backup {0} is written and checked", file);
        if (ended.Failure is { } failure)
        {
            _backups.Fail(Now, failure);
            _log.Error("{0}", _backups.Status.Message);
        }
        OnLook();
    }

    private sealed record Look : IDeadLetterSuppression;

    private sealed record Ended(string? File, Exception? Failure) : IDeadLetterSuppression;
}
