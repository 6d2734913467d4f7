using Akka.Actor;
using Akka.Event;
using Harper.Actors.Node;
using Harper.Actors.Describe;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Time;

namespace Harper.Actors.Jobs;

/// <summary>
/// Runs one job and keeps its row and progress. The work runs beside the actor; every change of status is durable before the next step. Child of JobsActor.
/// When the actor fails, the work is cancelled and the row says so; nothing is repeated. A job that has a place begins at "starting", and one that is
/// cancelled before its work has begun goes to "running" without it.
/// <code>creating ──row durable──► waiting ──Run──► starting ──row durable──► running ──work ended──► ending ──row durable──► (stop)</code>
/// </summary>
internal sealed class JobActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly JobProtocol.Start _job;
    private readonly JobTable _table;
    private readonly JobSettings _settings;
    private readonly IClock _clock;
    private readonly JobProgress _progress;
    private readonly CancellationTokenSource _cancellation = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<TaskCompletionSource> _cancellers = [];
    private JobRow _row;
    private string _state;
    private bool _writingProgress;

    public JobActor(JobRow row, JobProtocol.Start job, JobTable table, JobSettings settings, IClock clock)
    {
        _job = job;
        _table = table;
        _settings = settings;
        _clock = clock;
        _progress = new JobProgress(row.Id);
        _row = row;
        _state = row.Status == JobStatus.InProgress ? "starting" : "creating";
        Receive<Stored>(OnStored);
        Receive<JobProtocol.Run>(_ => OnRun());
        Receive<JobProtocol.Cancel>(OnCancel);
        Receive<Ended>(OnEnded);
        Receive<ProgressDue>(_ => OnProgressDue());
        Receive<ProgressStored>(_ => _writingProgress = false);
        Receive<Retry>(_ => Store());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(JobRow row, JobProtocol.Start job, JobTable table, JobSettings settings, IClock clock) =>
        ActorProps.Of(() => new JobActor(row, job, table, settings, clock)).WithDeploy(Deploy.Local);

    protected override void PreStart() => Store();

    protected override void PostStop()
    {
        _cancellation.Cancel();
        _job.Started.TrySetException(new OperationError(503, "The job was not started: the node is stopping."));
        // Databases close after jobs, so this write is still committed.
        if (_row.Status is JobStatus.Created or JobStatus.InProgress)
            _ = _table.WriteAsync(_row.CutOff(_clock.NowMs, "The job was stopped before it ended."));
        foreach (var canceller in _cancellers) canceller.TrySetResult();
    }

    protected override string DescribeState() => _state;

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
    [
        Figure("type", _row.Type), Figure("user", _row.User), Figure("status", _row.Status), Figure("message", _progress.Message ?? _row.Message),
    ];

    private void Store() => _table.WriteAsync(_row).PipeTo(Self, success: result => new Stored(result));

    private void OnStored(Stored message)
    {
        if (message.Result is CommitResult.Rejected rejected)
        {
            OnNotStored(rejected);
            return;
        }
        switch (_state)
        {
            case "creating" or "starting" when _row.CancelledBy is not null:
                _job.Started.TrySetResult(_row.Id);
                Drop();
                break;
            case "creating":
                _state = "waiting";
                // The job takes its place before its caller is answered, so that the caller's next job cannot overtake it.
                Context.Parent.Tell(new JobProtocol.Waiting());
                _job.Started.TrySetResult(_row.Id);
                break;
            case "starting":
                _state = "running";
                Timers.StartPeriodicTimer(nameof(ProgressDue), ProgressDue.Instance, _settings.ProgressInterval);
                _job.Started.TrySetResult(_row.Id);
                Work(_job.Work).PipeTo(Self);
                break;
            case "ending":
                Context.Stop(Self);
                break;
        }
    }

    private void OnNotStored(CommitResult.Rejected rejected)
    {
        if (rejected.Reason == CommitRejection.Overloaded)
        {
            Timers.StartSingleTimer(nameof(Retry), Retry.Instance, RetryDelay);
            return;
        }
        _log.Error("Job [{0}] of type [{1}] cannot be written down: {2}", _row.Id, _row.Type, rejected.Message);
        _job.Started.TrySetException(new OperationError(503, rejected.Message));
        Context.Stop(Self);
    }

    private void OnRun()
    {
        if (_state != "waiting") return;
        _state = "starting";
        _row = _row with { Status = JobStatus.InProgress, StartTime = _clock.NowMs };
        Store();
    }

    private void OnCancel(JobProtocol.Cancel message)
    {
        _cancellers.Add(message.Ended);
        if (_state == "ending" || _row.CancelledBy is not null) return;
        _row = _row with { CancelledBy = message.By };
        _progress.IsCancelled = true;
        if (_state == "waiting") Drop();
        else if (_state == "running")
        {
            // The row says so at once, so that the job is not resumed if the node ends before the work does.
            _ = _table.WriteAsync(_row);
            _ = _cancellation.CancelAsync();
        }
    }

    private void Drop()
    {
        _state = "running";
        var dropped = _job.Dropped;
        Work(async (_, _) =>
        {
            if (dropped is not null) await dropped().ConfigureAwait(false);
            throw new OperationCanceledException();
        }).PipeTo(Self);
    }

    private void OnEnded(Ended message)
    {
        Timers.CancelAll();
        _state = "ending";
        Context.Parent.Tell(new JobProtocol.Done());
        // Work that was done before it saw the cancellation is complete.
        _row = message.Success ? _row with { Status = JobStatus.Complete, CancelledBy = null } : _row with { Status = JobStatus.Error };
        _row = _row with { EndTime = _clock.NowMs, Message = _row.CancelledBy is null ? message.Message : Cancelled(message), Result = _progress.Result };
        Store();
    }

    private string Cancelled(Ended end) =>
        !end.IsCut ? $"{_row.Cancellation}. {end.Message}" : _progress.Message is { } last ? $"{_row.Cancellation}. Its last report: {last}" : _row.Cancellation;

    private void OnProgressDue()
    {
        if (_writingProgress || _state != "running" || _progress.Message is not { } text || text == _row.Message) return;
        _row = _row with { Message = text };
        _writingProgress = true;
        _table.WriteAsync(_row).PipeTo(Self, success: _ => ProgressStored.Instance);
    }

    private Task<Ended> Work(Func<IJobProgress, CancellationToken, Task<string>> work)
    {
        var (progress, cancelled, row) = (_progress, _cancellation.Token, _row);
        return Task.Run(async () =>
        {
            try
            {
                return new Ended(true, await work(progress, cancelled).ConfigureAwait(false));
            }
            catch (OperationError refused)
            {
                return new Ended(false, refused.Message);
            }
            catch (Exception failure)
            {
                return new Ended(false, $"There was an error running {row.Type} job with id {row.Id} - {failure.Message}", failure is OperationCanceledException);
            }
        }, CancellationToken.None);
    }

    private sealed record Stored(CommitResult Result);

    private sealed record Ended(bool Success, string Message, bool IsCut = false) : IDeadLetterSuppression;

    private sealed record ProgressDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly ProgressDue Instance = new();
    }

    private sealed record ProgressStored : IDeadLetterSuppression
    {
        public static readonly ProgressStored Instance = new();
    }

    private sealed record Retry : IDeadLetterSuppression
    {
        public static readonly Retry Instance = new();
    }
}
