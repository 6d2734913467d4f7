using Akka.Actor;
using Akka.Streams;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;

namespace Harper.Actors.Subscriptions;

/// <summary>What a <see cref="SubscriptionActor"/> works with.</summary>
internal sealed record SubscriptionParts(
    SubscriptionSource Source, IPeerSocket Socket, CreditGate Credit, OriginalListening Listening, SubscriptionProgress Progress)
{
    public OutgoingLink? Link { get; init; }
}

/// <summary>
/// ⑤ Answers one subscription request: runs the stream from the log, or from a copy first, to the socket. While a copy is sent it keeps the log from being
/// trimmed. Parent: SendingConnectionActor, which makes a new one for each request. When the stream breaks, this actor reports it and stops.
/// </summary>
internal sealed class SubscriptionActor : DescribedActor, IWithTimers
{
    private readonly SubscriptionParts _parts;
    private readonly SubscriptionWork _work;
    private readonly CancellationTokenSource _cancelled = new();
    private readonly IMaterializer _materializer = Context.Materializer();
    private IDisposable? _hold;
    private UniqueKillSwitch? _switch;
    private StreamStop? _stop;
    private bool _copying;
    private bool _stopping;

    public static Props Props(SubscriptionParts parts, SubscriptionWork work) =>
        ActorProps.Of(() => new SubscriptionActor(parts, work)).WithDeploy(Deploy.Local);

    private sealed record Ended(string? Failure, LogGapException? Gap = null);

    public SubscriptionActor(SubscriptionParts parts, SubscriptionWork work)
    {
        _parts = parts;
        _work = work;
        _copying = work.Copy is not null;
        Receive<SubscriptionProtocol.Stop>(_ => OnStop());
        Receive<SubscriptionProtocol.CopySent>(_ => OnCopySent());
        Receive<Ended>(OnEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override string DescribeState() => _stopping ? "stopping" : _copying ? "copying" : "streaming";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        var figures = _parts.Progress.Read();
        return [Figure("position", figures.LastPosition), Figure("transactions", figures.Transactions), Figure("unconfirmed", figures.UnconfirmedTransactions)];
    }

    protected override void PreStart()
    {
        var self = Self;
        if (_work.Copy is { } copy)
        {
            _hold = _parts.Source.Database.HoldLog(copy.KeepAfter);
            long total = 0;
            foreach (var (_, rows) in _parts.Source.Database.Engine.Statistics.Rows) total += rows;
            _parts.Progress.CopyBegins(total);
        }

        var pump = new SubscriptionPump(_parts.Source, _work);
        _stop = pump.Stop;
        Func<ValueTask>? listens = !_work.MayNotListen ? null
            : () => _parts.Listening.ReachAsync(_parts.Socket, _work.Copy is null && _work.Plan.Starts.ContainsKey(_parts.Source.Self) ? _work.Plan.After : 0, _parts.Source.Settings.ProgressDeadlineOfOriginals, _cancelled.Token);
        var sending = new SubscriptionSending(_parts.Socket, _parts.Credit, listens, _parts.Progress, () => self.Tell(SubscriptionProtocol.CopySent.Instance));
        var stream = SubscriptionStream.Create(pump, sending with { Link = _parts.Link }, _cancelled.Token);
        (_switch, var done) = stream.Run(_materializer);
        done.PipeTo(self, success: () => new Ended(null), failure: error => new Ended(error.GetBaseException().Message, error.GetBaseException() as LogGapException));
    }

    protected override void PostStop()
    {
        _cancelled.Cancel();
        _hold?.Dispose();
    }

    private void OnStop()
    {
        if (_stopping) return;
        _stopping = true;
        if (_stop?.Ask() == false)
        {
            Timers.StartSingleTimer(nameof(Ended), new Ended("the peer takes them too slowly"), _parts.Source.Settings.ProgressDeadlineOfOriginals);
            return;
        }

        _cancelled.Cancel();
        _switch?.Shutdown();
    }

    private void OnCopySent()
    {
        _copying = false;
        _hold?.Dispose();
        _hold = null;
        Context.Parent.Tell(SubscriptionProtocol.CopySent.Instance);
    }

    private void OnEnded(Ended ended)
    {
        if (!_stopping) Context.Parent.Tell(new SubscriptionProtocol.Broken(ended.Failure ?? "the stream ended", ended.Gap?.OwnSeen, ended.Gap is not null));
        else if (ended.Failure is { } failure && !_cancelled.IsCancellationRequested) Context.Parent.Tell(new SubscriptionProtocol.BlobsCut(failure));
        Context.Stop(Self);
    }
}
