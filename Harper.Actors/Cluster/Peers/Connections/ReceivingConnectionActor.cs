using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using Harper.Actors.Node;
using Harper.Actors.Apply;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Peers.Links;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>An open socket that this node dialled.</summary>
/// <param name="Peer">The name under which the peer was dialled. Its NODE_NAME must say the same.</param>
/// <param name="Receives">Which tables may be taken (DatabaseLink.Receives).</param>
/// <param name="StartTime">The first copy takes only data after it (epoch milliseconds); null: everything. Never for <c>system</c> (R-SYN-07).</param>
public sealed record ReceivingConnection(
    NodeName Peer, IDatabaseHandle Database, TableFilter Receives, double? StartTime, int Number, IPeerSocket Socket)
{
    /// <summary>The start time when the database is still empty here. It holds for the first copy, whichever peer that comes from.</summary>
    public double? FirstStartTime { get; init; }

    internal V5Handover Before { get; init; } = V5Handover.None;

    internal PeerLink? Link { get; init; }

    internal Core.Edges.RowFilter? Rows { get; init; }

    internal TableFilter Withheld { get; init; } = TableFilter.None;

    internal bool IsFromLeaf { get; init; }

    /// <summary>Makes the connection that the plan wants. There is never a start time for <c>system</c> (R-SYN-07).</summary>
    public static ReceivingConnection Of(PeerPlan plan, DatabaseLink link, IDatabaseHandle database, int number, IPeerSocket socket)
    {
        var isData = !link.Database.IsSystem;
        return new ReceivingConnection(plan.Peer, database, link.SessionReceives, isData ? plan.StartTime : null, number, socket)
        {
            Rows = link.Rows?.Filter,
            Withheld = link.WithheldFrom(plan.Peer),
            IsFromLeaf = plan.IsLeaf,
            FirstStartTime = isData ? plan.FirstStartTime : null,
        };
    }
}

/// <summary>
/// A socket that this node dialled, from open to closed: runs what <see cref="ReceivingState"/> decides. Parent: PeerActor, which is told
/// <see cref="ConnectionProtocol.StatusChanged"/> and at the end <see cref="ConnectionProtocol.Ended"/>. This actor owns the socket and its
/// <see cref="InboundStream"/>. When it or the stream fails, it closes the socket and stops; the next session goes on from what is durable.
/// </summary>
public sealed class ReceivingConnectionActor : DescribedActor, IWithTimers
{
    private readonly ConnectionServices _services;
    private readonly ReceivingConnection _connection;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ConnectionShell _shell;
    private readonly AnnouncedDatabases _announced;
    private readonly IMaterializer _materializer = Context.Materializer();
    private readonly ByteCreditMeter _credit;
    private readonly List<ReceivingEffect.Apply> _toApply = [];
    private readonly IncomingLink _link;
    private readonly LinkWindow _window;
    private FirstBacklog? _backlog;
    private LinkWish _wished;
    private bool _hasRequested;
    private ReceivingState _state;
    private Action<ImmutableArray<ReceivingEffect.Apply>>? _apply;
    private string? _lastError;

    public static Props Props(ConnectionServices services, ReceivingConnection connection) =>
        ActorProps.Of(() => new ReceivingConnectionActor(services, connection)).WithDeploy(Deploy.Local);

    public ReceivingConnectionActor(ConnectionServices services, ReceivingConnection connection)
    {
        _services = services;
        _connection = connection;
        var settings = services.Settings;
        _shell = new ConnectionShell(services, connection.Peer, connection.Socket);
        _announced = new AnnouncedDatabases(services, connection.Peer, Self, Context.Parent, _log)
        {
            RetryAfter = (database, delay) => Timers.StartSingleTimer(database, ConnectionProtocol.PlanMoved.Instance, delay),
        };
        _backlog = FirstBacklog.Of(connection, services.Self);
        _credit = new ByteCreditMeter(settings.InboundBytes);
        _link = new IncomingLink(connection.Link ?? new PeerLink(), connection.Database.Name, settings.Compression, services.Budget);
        _window = new LinkWindow(settings.FarWindowBytes);
        _state = ReceivingState.Start(new ReceivingContext(
            services.Self, services.NodeId, connection.Peer, connection.Database.Name, connection.Receives, connection.StartTime,
            new SessionDeadlines(
                settings.NameDeadline.TotalMilliseconds, settings.ProgressDeadline.TotalMilliseconds,
                settings.ProgressDeadlineOfOriginals.TotalMilliseconds, settings.SilentCopy.TotalMilliseconds, Copy: settings.CopyTimeout.TotalMilliseconds, Blobs: settings.BlobTimeout.TotalMilliseconds))
        {
            FirstStartTime = connection.FirstStartTime, Before = connection.Before, Rows = connection.Rows, IsFromLeaf = connection.IsFromLeaf,
            Withheld = connection.Withheld,
        });
        Receive<ReaderProtocol.DataArrived>(data =>
        {
            _window.Arrived(data.Bytes, PeerLink.NowMs);
            if (_window.IsFar || _wished.IsFar) Wish();
            On(new ReceivingEvent.DataReceived(data.Transactions, data.Bytes));
        });
        Receive<ConnectionProtocol.LinkChanged>(_ => Wish());
        Receive<ReaderProtocol.FrameArrived>(frame =>
        {
            if (frame.Frame is ControlFrame.PeerName name) services.Spread?.Peers.Met(connection.Peer, name);
            if (frame.Frame is ControlFrame.PeerName met) services.Met?.Invoke(connection.Peer, met);
            if (frame.Frame is ControlFrame.PeerName { Announcement: { } theirs } && theirs.Capabilities.Contains(WireCapabilities.Messages))
                services.Coordinator.Tell(new SessionProtocol.IgnoresMembers());
            if (frame.Frame is ControlFrame.AppliedQuery query) DeliverWhenApplied(query);
            else On(new ReceivingEvent.FrameReceived(frame.Frame));
        });
        Receive<ReaderProtocol.NotDecoded>(OnNotDecoded);
        Receive<ReaderProtocol.SocketEnded>(ended => OnSocketEnded(ended.Close));
        Receive<ApplyProtocol.Applied>(OnApplied);
        Receive<ApplyProtocol.Ready>(ready =>
        {
            _apply = ready.Apply;
            FlushApply();
        });
        Receive<ApplyProtocol.Failed>(failed => Fail(failed.Cause));
        Receive<ReceivingEvent>(On);
        Receive<ConnectionProtocol.Close>(OnClose);
        Receive<ConnectionProtocol.Resync>(_ => On(ReceivingEvent.ResyncAsked.Instance));
        Receive<ConnectionProtocol.PlanMoved>(_ => _announced.EnsureWithheld());
        Receive<ConnectionProtocol.FilterChanged>(changed => On(new ReceivingEvent.FilterChanged(changed.Filter)));
        Receive<ConnectionShell.OperationAnswered>(answered => Send(answered.Response));
        Receive<AnnouncedDatabases.Made>(_announced.OnMade);
        Receive<ConnectionTimers.TickDue>(_ => OnTick());
        Receive<SessionProtocol.Stirred>(_ => OnTick());
        Receive<ConnectionTimers.StatusDue>(_ => Tell());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The name below its PeerActor.</summary>
    public static string NameOf(DatabaseName database, int number) => $"receiving-{Node.NodePaths.Escape(database.Value)}-{number}";

    protected override string DescribeState() => ReceivingStatus.Words(_state);

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => ConnectionFigures.Of(Status());

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void PreStart()
    {
        _shell.Start(_connection.Database.Name, receives: true, Timers, () => Volatile.Read(ref _state).Transactions);
        WriterBarrier.PassAsync(_connection.Database, _connection.Peer, _connection.Rows).PipeTo(
            Self, success: () => ReceivingEvent.Opened.Instance,
            failure: error => new ConnectionProtocol.Close(PeerClose.Transient, error.GetBaseException().Message));
        InboundStream.Run(Context, _materializer, _connection, _services, _link, _shell.Ended)
            .PipeTo(Self, failure: error => new ApplyProtocol.Failed(error.GetBaseException()));
    }

    protected override void PostStop() => _ = _shell.FinishAsync();

    protected override bool AroundReceive(Receive receive, object message)
    {
        _shell.Timers?.Hear(message);
        return base.AroundReceive(receive, message);
    }

    private void On(ReceivingEvent happened)
    {
        var before = _state;
        var (next, effects) = _state.On(happened, Moment());
        _state = next;
        foreach (var effect in effects) Run(effect);
        if (_backlog?.Follow(next, _toApply) == false) _backlog = null;
        FlushApply();
        if (before.Phase != next.Phase || next.Owed is not null) _shell.Timers?.Stir();
        if (before.Phase != next.Phase || before.IsFlowing != next.IsFlowing) Tell();
    }

    /// <summary>The deadline for the peer's name runs from this node's own, which waits for the writer first.</summary>
    private void OnTick() => _shell.Timers!.Tick(_connection.Database, () =>
    {
        if (_state.ProgressAt > 0) On(ReceivingEvent.Tick.Instance);
        var now = _services.Clock.NowMs;
        if (_connection.Database.Replica().AwaitsBacklog) return false;
        return _state.Rests(now) && ReceivingStatus.Lag(_state, now) == 0 && ReceivingStatus.IsLevel(_state, now);
    }, Tell);

    private void Run(ReceivingEffect effect)
    {
        switch (effect)
        {
            case ReceivingEffect.Apply apply: _toApply.Add(apply); break;
            case ReceivingEffect.Send send:
                if (send.Frame is ControlFrame.SubscriptionRequest) Grant();
                if (send.Frame is ControlFrame.SubscriptionRequest { Entries.IsEmpty: false }) AskToResume();
                Send(send.Frame);
                break;
            case ReceivingEffect.AskTurn ask: _services.Coordinator.Tell(new SessionProtocol.AskTurn(ask.Copy)); break;
            case ReceivingEffect.PassTurn: _services.Coordinator.Tell(SessionProtocol.PassTurn.Instance); break;
            case ReceivingEffect.CopyEnded: _services.Coordinator.Tell(SessionProtocol.CopyEnded.Instance); break;
            case ReceivingEffect.EnsureElsewhere elsewhere:
                _announced.ReportsRows = _state.Theirs?.Capabilities.Contains(WireCapabilities.Release5) == true;
                _announced.Ensure(elsewhere);
                break;
            case ReceivingEffect.RunOperation run: _shell.Operate(run.Request, Self); break;
            case ReceivingEffect.ContinueTrace told: _connection.Database.Meter?.Traces?.Announced(_connection.Database.Name, told.Trace); break;
            case ReceivingEffect.Alarm alarm:
                _lastError = alarm.Text;

                // A database that takes no writes has an alarm of its own, and each of its short sessions would repeat this one.
                if (_connection.Database.RefusesWrites is null)
                    _log.Warning("{Database} from {Peer}: {Text}", _connection.Database.Name, _connection.Peer, alarm.Text);
                else _log.Debug("{Database} from {Peer}: {Text}", _connection.Database.Name, _connection.Peer, alarm.Text);
                break;
            case ReceivingEffect.Close close: End(close.Reason.Kind, close.Reason.Code, close.Reason.Reason); break;
        }
    }

    private void DeliverWhenApplied(ControlFrame.AppliedQuery query) =>
        _connection.Database.WaitForVersionAsync(query.Stamp, AppliedReports.Timeout, CancellationToken.None).AsTask()
            .PipeTo(Self, success: _ => new ReceivingEvent.FrameReceived(query));

    private void FlushApply()
    {
        if (_toApply.Count == 0 || _apply is null) return;
        _apply([.. _toApply]);
        _toApply.Clear();
    }

    private static void Fail(Exception cause) => throw new InvalidOperationException($"the stream of the connection failed: {cause.Message}", cause);

    private void OnApplied(ApplyProtocol.Applied applied)
    {
        On(new ReceivingEvent.Applied(applied.Batch));
        _window.BecameDurable(applied.Batch.Bytes, PeerLink.NowMs);
        if (_credit.Consumed(applied.Batch.Bytes)) Grant();
    }

    /// <summary>Nothing of a message that cannot be decoded is kept, and it is asked for again. So its bytes go back to the sender's credit.</summary>
    private void OnNotDecoded(ReaderProtocol.NotDecoded error)
    {
        _window.Arrived(error.Bytes, PeerLink.NowMs);
        On(new ReceivingEvent.Undecodable(error.Code, error.Message));
        if (_credit.Consumed(error.Bytes)) Grant();
    }

    /// <summary>Gives a peer that counts its credit as much credit as is free here.</summary>
    private void Grant()
    {
        if (_state.Theirs?.Capabilities.Contains(WireCapabilities.Credit) != true) return;
        Wish();
        _credit.Resize(_window.Size(_state.Copying.HasTurn ? _services.Settings.CopyWindowBytes : _services.Settings.InboundBytes));
        var before = _credit.Granted;
        if (_credit.Grant() > before) _window.Granted(before, PeerLink.NowMs);
        Send(new ControlFrame.ByteCredit(_credit.Granted));
    }

    private void AskToResume()
    {
        if (_state.Theirs?.Capabilities.Contains(WireCapabilities.Release5) != true) return;
        var blobs = _connection.Database.Engine.ReceivedBlobs(_connection.Peer);
        if (_link.Resume.Request(blobs, isFirstOfConnection: !_hasRequested) is { } resume) Send(resume);
        _hasRequested = true;
    }

    /// <summary>Tells the peer when it should send in another way. A near peer without options is never told anything.</summary>
    private void Wish()
    {
        if (_connection.Socket.ShortestLatency is { } latency) _window.Saw(latency.TotalMilliseconds);
        if (_state.Theirs?.Capabilities.Contains(WireCapabilities.Links) != true) return;
        _link.PeerKeepsRate = true;
        var wish = _link.Wish with { IsFar = _window.IsFar };
        if (wish != _wished) Send(new ControlFrame.LinkWished(_wished = wish));
    }

    private void Send(ControlFrame frame)
    {
        if (!_shell.Writer.Send(_services.WithTraits(frame))) End(ConnectionEndKind.Resume, PeerClose.Transient, "the peer does not read");
    }

    private void OnSocketEnded(PeerClose close)
    {
        if (_state.Phase == ReceivingPhase.Ended) return;
        if (close is { Code: PeerClose.Transient, ByPeer: false }) _log.Warning("[{0}], database [{1}]: {2}", _connection.Peer, _connection.Database.Name, close.Reason);
        var kind = close is { ByPeer: true, Code: PeerClose.Policy } ? ConnectionEndKind.Refused : ConnectionEndKind.Lost;
        End(kind, close.Code, close.Reason);
    }

    private void OnClose(ConnectionProtocol.Close close)
    {
        if (_state.Owed is { } durable && Moment() is { IsUnsynced: false } moment) _shell.Writer.Send(ReceivingConfirmations.FrameOf(_state, moment, durable));
        if (close.ForGood) _shell.Writer.Send(ControlFrame.Disconnect.Instance);
        End(ConnectionEndKind.Asked, close.Code, close.Reason);
    }

    private void End(ConnectionEndKind kind, int code, string reason)
    {
        if (_shell.IsClosing) return;
        FlushApply();
        _lastError = reason;
        var isStalled = reason == ReceivingDeadlines.NoProgress;
        if (isStalled || code == PeerClose.Abnormal) _link.Resume.Interruptions = _link.Resume.Interruptions.After(PeerLink.NowMs, reason, isStalled);

        // The writer still commits what it has received. If a link breaks faster than a busy writer responds, the reconnect delay must not grow.
        var madeProgress = _state.MadeProgress || (kind == ConnectionEndKind.Lost && _state.PendingBytes > 0);
        _state = _state.Cut();
        _shell.Close(code, reason);
        Context.Parent.Tell(new ConnectionProtocol.Ended(
            Status() with { Connected = false, State = "closed" }, new ConnectionEnd(kind, code, reason, madeProgress) { Handover = V5Handover.Of(_state) }));
        Context.Stop(Self);
    }

    private SessionMoment Moment()
    {
        var engine = _connection.Database.Engine;
        var (positions, counts) = (engine.Positions, engine.Counts);
        return new SessionMoment(_services.Clock.NowMs, positions, engine.Catalog)
        {
            IsUnsynced = counts.IsUnsynced, SyncedRun = counts.SyncedRun, LogBytes = counts.LogBytes,
            Snapshot = _services.Settings.UsesSnapshots ? _connection.Database.Snapshots?.Progress : null,
        };
    }

    private ConnectionStatus Status() => ReceivingStatus.Of(_state, _connection, _services.Clock.NowMs, _lastError) with
    {
        Link = new LinkFigures(_link.SavedBytes, _window.IsFar && _credit.Granted > 0 ? _credit.Window : 0, Interruptions: _link.Resume.Interruptions),
    };

    private void Tell() => Context.Parent.Tell(new ConnectionProtocol.StatusChanged(Status()));
}
