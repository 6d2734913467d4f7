using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers.Links;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Peers;

/// <summary>A socket that a peer dialled, after the peer was identified and admitted.</summary>
/// <param name="Peer">The name of the peer: the one that its admission confirmed, or the one that a super_user claims.</param>
/// <param name="First">The peer's NODE_NAME, which names the database. The acceptor has answered operations that came before it.</param>
/// <param name="Sends">The tables of that database that may be sent. If there are none, requests are refused.</param>
public sealed record SendingConnection(NodeName Peer, ControlFrame.PeerName First, TableFilter Sends, int Number, IPeerSocket Socket)
{
    internal PeerLink? Link { get; init; }

    internal Core.Edges.RowFilter? Rows { get; init; }

    internal TableFilter Declined { get; init; } = TableFilter.None;
}

/// <summary>
/// A socket that a peer dialled, from its NODE_NAME to its close: runs what <see cref="SendingState"/> decides. Parent: PeerActor, which is told
/// <see cref="ConnectionProtocol.StatusChanged"/> and at the end <see cref="ConnectionProtocol.Ended"/>. Child: one SubscriptionActor per request. This actor
/// owns the socket. When it or its child fails, it closes the socket and stops; the peer dials again.
/// </summary>
public sealed class SendingConnectionActor : DescribedActor, IWithTimers
{
    private readonly ConnectionServices _services;
    private readonly SendingConnection _connection;
    private IDatabaseHandle? _database;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ConnectionShell _shell;
    private readonly SubscriptionProgress _progress = new();
    private readonly BackPressureMeter _pressure = new();
    private readonly OutgoingChanges _changes;
    private readonly CreditGate _credit;
    private readonly OutgoingLink _link;
    private readonly OriginalListening _listening = new();

    /// <summary>Effects that wait until the stream that was stopped before them can no longer write to the socket.</summary>
    private readonly Queue<SendingEffect> _held = new();
    private readonly HashSet<DatabaseName> _announced = [];

    /// <summary>
    /// A request for a copy of added tables, with the frames behind it, while the stream is being stopped. A copy that is planned before the stream's last
    /// change would not make these tables whole at the peer, which would then ask for them again.
    /// </summary>
    private readonly Queue<ControlFrame> _early = new();
    private readonly bool _knowsBorders, _keepsRules;

    /// <summary>The tables that the directions let pass.</summary>
    private TableFilter _directed;
    private SendingState _state;
    private Routing.SuppliedTables? _supplied;
    private IActorRef? _subscription;
    private RecordServing? _records;
    private ResumedBlobs? _resumed;
    private AppliedQueries? _applied;
    private Core.Routing.DirectStream? _direct;
    private ImmutableHashSet<string> _toldRenamed = [];
    private bool _stopping;
    private int _subscriptions;
    private double _inStepAt;
    private string? _lastError;

    public static Props Props(ConnectionServices services, SendingConnection connection) =>
        ActorProps.Of(() => new SendingConnectionActor(services, connection)).WithDeploy(Deploy.Local);

    private sealed record WriterPassed
    {
        public static readonly WriterPassed Instance = new();
    }

    private sealed record SubscriptionStopped(IActorRef Subscription);

    public SendingConnectionActor(ConnectionServices services, SendingConnection connection)
    {
        _services = services;
        _connection = connection;
        var name = connection.First.Database;
        _database = services.Databases.Find(name);
        _shell = new ConnectionShell(services, connection.Peer, connection.Socket);
        services.Spread?.Peers.Met(connection.Peer, connection.First);
        services.Met?.Invoke(connection.Peer, connection.First);
        var capabilities = connection.First.Announcement?.Capabilities ?? [];
        _changes = new OutgoingChanges(
            services.Self, capabilities.Contains(WireCapabilities.Batches), capabilities.Contains(WireCapabilities.Parts), held: capabilities.Contains(WireCapabilities.Held))
        {
            CarriesTraces = capabilities.Contains(WireCapabilities.Traces), CarriesPatience = capabilities.Contains(WireCapabilities.Patience),
            CarriesEmptyTables = capabilities.Contains(WireCapabilities.Release5),
            SkipsMessages = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.Messages),
            LacksSchemas = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.Schemas),
            LacksTableRenames = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.TableRenames),
            LacksExtendedSchemas = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.ExtendedSchemas),
            LacksRelease5 = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.Release5),
            LacksOnlineSchemas = capabilities.Contains(WireCapabilities.Batches) && !capabilities.Contains(WireCapabilities.OnlineSchemas),
        };
        _credit = new CreditGate(capabilities.Contains(WireCapabilities.Credit));
        _link = new OutgoingLink(connection.Link ?? new PeerLink(), name, services.Settings.Compression, capabilities);
        var isReplicated = services.Replicated().Includes(name) || !connection.Sends.IsNone;
        (_knowsBorders, _keepsRules) = (capabilities.Contains(WireCapabilities.Routed), capabilities.Contains(WireCapabilities.Rows));
        _directed = connection.Sends;
        var duty = new HubDuty(services, name, connection.Peer);
        _state = SendingState.Start(new SendingContext(
            services.Self, services.NodeId, connection.Peer, name, _database is not null, isReplicated, Within(_directed, _database))
        { Rows = connection.Rows, Declined = connection.Declined, IsFirstHubOf = duty.IsFirstHubOf, TakeLeftOut = duty.TakeLeftOut });
        Receive<WriterPassed>(_ => Begin());
        Receive<ReaderProtocol.FrameArrived>(frame =>
        {
            if (frame.Frame is ControlFrame.CommittedUpdate committed)
            {
                _listening.Heard();
                _progress.Heard(committed.Position, services.Clock.NowMs);
                _direct?.Run = committed.Run;
            }

            if (frame.Frame is ControlFrame.LinkWished wished) _link.Hear(wished.Wish);
            if (frame.Frame is ControlFrame.Resume resume) OnResume(resume);
            if (frame.Frame is ControlFrame.AppliedReport report && !_stopping) _applied?.OnReport(report.Stamp);
            if (_stopping && (_early.Count > 0 || AsksForAddedTables(frame.Frame))) _early.Enqueue(frame.Frame);
            else On(new SendingEvent.FrameReceived(frame.Frame));
        });
        Receive<ReaderProtocol.NotDecoded>(error => End(ConnectionEndKind.Resume, PeerClose.Transient, error.Message));
        Receive<ReaderProtocol.SocketEnded>(ended => End(ConnectionEndKind.Lost, ended.Close.Code, ended.Close.Reason));
        Receive<SendingEvent>(On);
        Receive<SubscriptionProtocol.CopySent>(_ => OnStream(SendingEvent.CopySent.Instance));
        Receive<SubscriptionProtocol.Broken>(broken => OnStream(new SendingEvent.StreamBroken(broken.Reason, broken.OwnSeen) { IsGap = broken.IsGap }));
        Receive<SubscriptionProtocol.BlobsCut>(cut => End(ConnectionEndKind.Resume, PeerClose.Transient, $"blobs were left unfinished: {cut.Reason}"));
        Receive<SubscriptionStopped>(OnSubscriptionStopped);
        Receive<ConnectionProtocol.Close>(OnClose);
        Receive<ConnectionProtocol.FilterChanged>(changed => On(new SendingEvent.FilterChanged(Within(_directed = changed.Filter, _database))));
        Receive<ConnectionProtocol.DatabaseOpened>(opened => On(new SendingEvent.DatabaseOpened(opened.Database)));
        Receive<ConnectionProtocol.CopyTo>(_ => On(SendingEvent.CopyAsked.Instance));
        Receive<ConnectionShell.OperationAnswered>(answered => Send(answered.Response));
        Receive<ConnectionTimers.TickDue>(_ => OnTick());
        Receive<SessionProtocol.Stirred>(_ => OnTick());
        Receive<ConnectionTimers.StatusDue>(_ => Tell());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The name below its PeerActor.</summary>
    public static string NameOf(DatabaseName database, int number) => $"sending-{Node.NodePaths.Escape(database.Value)}-{number}";

    protected override string DescribeState() => SendingStatus.Words(_state);

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => ConnectionFigures.Of(Status());

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void PreStart()
    {
        _shell.Start(_connection.First.Database, receives: false, Timers, () => _progress.Carried);

        // Towards our own nodes the members matter only until the first copy.
        if (_connection.First.Announcement is not null && _database is { Engine.Positions.HasHistory: true })
            _services.Coordinator.Tell(new SessionProtocol.IgnoresMembers());
        if (_database is null) Begin();
        else PassWriterAsync(_database).PipeTo(
            Self, success: () => WriterPassed.Instance,
            failure: error => new ConnectionProtocol.Close(PeerClose.Transient, error.GetBaseException().Message));
    }

    /// <summary>A link that is closed says nothing about its filter on rows.</summary>
    private Task PassWriterAsync(IDatabaseHandle database) =>
        _connection.Sends.IsNone ? WriterBarrier.PassAsync(database) : WriterBarrier.PassAsync(database, _connection.Peer, _connection.Rows);

    private void Begin()
    {
        if (_shell.IsClosing) return;
        On(new SendingEvent.FrameReceived(_connection.First));
        _ = new ConnectionReader(_connection.Socket, null, null).TellAllAsync(Self, _shell.Ended);
    }

    protected override void PostStop()
    {
        _ = _shell.FinishAsync();
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        // Nothing was sent during the rest, so no lag counts from before its end.
        if (_shell.Timers is { AreStopped: true }) _inStepAt = _services.Clock.NowMs;
        _shell.Timers?.Hear(message);
        return base.AroundReceive(receive, message);
    }

    private void OnTick() => _shell.Timers!.Tick(_database, () =>
    {
        On(SendingEvent.Tick.Instance);
        TellRenamed();
        var figures = _progress.Read();
        return _state.Rests && figures is { Sending: null, OldestUnconfirmed: null }
            && (_state.Phase == SendingPhase.Idle || SendingStatus.IsInStep(figures, _database?.LogEnd));
    }, Tell);

    private void On(SendingEvent happened)
    {
        var before = _state.Phase;
        if (_database is null && happened is SendingEvent.SchemaChanged) _database = _services.Databases.Find(_connection.First.Database);
        if (((_keepsRules ? null : UnkeptRule(happened)) ?? UnknownSchema(happened)) is { } unkept)
        {
            End(ConnectionEndKind.Resume, PeerClose.Policy, unkept);
            return;
        }

        if (!_knowsBorders && happened is not SendingEvent.FilterChanged && Within(_directed, _database) is var within && within != _state.Context.Filter)
            On(new SendingEvent.FilterChanged(within));
        if (_state.Dialect.WatchesRemovals || happened is SendingEvent.FrameReceived { Frame: ControlFrame.SubscriptionRequest })
            _state = _state.WithRemoved(_services.Removed());
        var (next, effects) = _state.On(happened, Moment(), _services.Clock.NowMs);
        if (next.Confirmed != _state.Confirmed && next.Confirmed is { } confirmed)
        {
            _progress.Confirmed(confirmed);
            _direct?.To = confirmed;
            _services.Confirmations?.Report(_connection.First.Database, _connection.Peer, confirmed);
        }

        if (!ReferenceEquals(next.Request, _state.Request) && next.Request is not null)
            Context.Parent.Tell(new ConnectionProtocol.Asked(_connection.First.Database, next.IsRelay ? next.Origins[0] : null));
        _state = next;
        foreach (var effect in effects) _held.Enqueue(effect);
        RunHeld();
        if (before != next.Phase) Tell();
    }

    private string? UnknownSchema(SendingEvent happened) => _database is not null && _changes.WouldMisread(_database.Engine.Catalog) && AsksForRows(happened)
        ? Exclusions.WordsOf(TableFeature.OlderMember, _database.Name.Value, _connection.Peer.Value) : null;

    private bool AsksForRows(SendingEvent happened) =>
        _state.Request is not null || happened is SendingEvent.FrameReceived { Frame: ControlFrame.SubscriptionRequest or ControlFrame.GetRecord };

    /// <summary>A route can let a node in that knows no rules by row. It may run operations here, but it is not given the rows.</summary>
    private string? UnkeptRule(SendingEvent happened) =>
        _database?.Engine.Catalog is { } catalog && TableRule.IsAnyIn(catalog) && AsksForRows(happened)
            ? TableRule.ReplicatedIn(catalog).Where(_directed.Allows).Select(table => TableRule.Unkept(_connection.Peer.Value, table)).FirstOrDefault()
            : null;

    /// <summary>An original or an older node would pass the records of a strict table on to anybody, so it gets nothing of it, not even its name.</summary>
    private TableFilter Within(TableFilter filter, IDatabaseHandle? database)
    {
        if (_knowsBorders || database?.Engine.Catalog is not { } catalog) return filter;
        if (catalog.Dropped.Count == 0 && catalog.Policy.Allows(TableFeature.LeavingPlaces)) return filter;
        var strict = catalog.Tables.Values.Concat(catalog.Dropped.Values)
            .Where(table => !table.Allows(TableFeature.LeavingPlaces)).Select(table => table.Name).ToList();
        return strict.Count == 0 ? filter : filter.And(TableFilter.AllBut(strict));
    }

    /// <summary>Handles an event of the running stream. Events of a stream that is being stopped are ignored.</summary>
    private void OnStream(SendingEvent happened)
    {
        if (!_stopping && Sender.Equals(_subscription)) On(happened);
    }

    private void RunHeld()
    {
        while (!_stopping && _held.TryDequeue(out var effect)) Run(effect);
    }

    private void Run(SendingEffect effect)
    {
        switch (effect)
        {
            case SendingEffect.Send send: Send(send.Frame); break;
            case SendingEffect.AnnounceDatabases announce: Announce(announce.Only); break;
            case SendingEffect.SendOriginMap map: SendOrigins(map); break;
            case SendingEffect.Stream stream: Start(Work(stream.Plan, null)); break;
            case SendingEffect.Copy copy: Start(Work(copy.Plan.Then, copy.Plan)); break;
            case SendingEffect.StopStream: StopStream(); break;
            case SendingEffect.AskConfirmation ask: _shell.Writer.Send(OutgoingChanges.PositionOnly(ask.Position)); break;
            case SendingEffect.Credit credit: _credit.Grant(credit.UpTo); break;
            case SendingEffect.Commit commit: _ = _database?.CommitAsync(commit.Request); break;
            case SendingEffect.Claim claim: Judge(claim); break;
            case SendingEffect.RunOperation run: _shell.Operate(run.Request, Self); break;
            case SendingEffect.ServeRecord serve:
                _records ??= new RecordServing(_connection.Socket, _shell.Writer, _services.Spread);
                if (_records.Start(_database, serve, streams: _subscriptions > 0, _shell.Ended) is { } refusal) Send(refusal);
                break;
            case SendingEffect.Note note:
                if (note.IsAlarm) _log.Warning("{Database} to {Peer}: {Text}", _connection.First.Database, _connection.Peer, note.Text);
                else _log.Info("{Database} to {Peer}: {Text}", _connection.First.Database, _connection.Peer, note.Text);
                break;
            case SendingEffect.Close close: End(close.Reason.Kind, close.Reason.Code, close.Reason.Reason); break;
        }
    }

    private SubscriptionWork Work(SendPlan plan, CopyPlan? copy) =>
        new(plan, copy, _state.Kind, _state.Named) { MayNotListen = _state.Dialect.MayNotListen(_connection.First) };

    /// <summary>Lets the writer judge what the peer says about changes of this node. If the database stops meanwhile, the peer asks again.</summary>
    private void Judge(SendingEffect.Claim claim) => _database!.CommitAsync(claim.Request).PipeTo(
        Self, success: result => SendingEvent.ClaimJudged.Of(claim.Reason, result),
        failure: _ => new SendingEvent.ClaimJudged(claim.Reason, null, Changed: false));

    private void OnResume(ControlFrame.Resume resume)
    {
        _resumed = new ResumedBlobs(resume.Blobs);
        if (resume.WantsParts) _link.Parts.OnRequested(resume.CachedParts);
    }

    private void Start(SubscriptionWork work)
    {
        _changes.BeginStream();
        _link.Parts.BeginStream();
        _direct = _database!.Streams?.Begin(_connection.Peer, work.Plan, _services.Self, work.Copy);
        var canReport = work.Plan.Rows is null && _connection.First.Announcement?.Capabilities.Contains(WireCapabilities.Release5) == true;
        _applied = canReport ? new AppliedQueries(static () => Environment.TickCount64) : null;
        var source = new SubscriptionSource(_services.Self, _database!, _changes, _services.Settings, static () => Environment.TickCount64)
        {
            IsSettled = () => _progress.IsSettled,
            LastHeard = _progress.LastHeard,
            Resumed = _resumed,
            Applied = _applied,
            Confirmations = _services.Confirmations,
            PeerVotes = () => _services.Votes(_connection.Peer),
            Peer = _connection.Peer,
            Spread = _services.Spread is { } spread ? (spread, _connection.Peer) : null,
            Supplied = _supplied ??= _services.Spread?.SuppliedTo(_connection.Peer, _database),
            Serving = () => Volatile.Read(ref _state).Serving,
            AwayUntil = () => Volatile.Read(ref _state).Supply.AwayUntil,
        };
        var parts = new SubscriptionParts(source, _connection.Socket, _credit, _listening, _progress) { Link = _link };
        _subscription = Context.ActorOf(SubscriptionActor.Props(parts, work), $"subscription-{++_subscriptions}");
        Context.WatchWith(_subscription, new SubscriptionStopped(_subscription));
    }

    private void StopStream()
    {
        if (_subscription is null) return;
        _stopping = true;
        _subscription.Tell(SubscriptionProtocol.Stop.Instance);
    }

    private void OnSubscriptionStopped(SubscriptionStopped stopped)
    {
        if (!stopped.Subscription.Equals(_subscription)) return;
        _subscription = null;
        _stopping = false;
        RunHeld();
        while (!_stopping && _early.TryDequeue(out var frame)) On(new SendingEvent.FrameReceived(frame));
    }

    private static bool AsksForAddedTables(ControlFrame frame) =>
        frame is ControlFrame.SubscriptionRequest { Entries: [{ CopyResume.Only: not null }, ..] };

    private void SendOrigins(SendingEffect.SendOriginMap map)
    {
        var positions = _database!.Engine.Positions;
        var known = positions.Through.Keys.Concat(positions.Floor.Keys).Concat(positions.Cursors.Keys).Distinct();
        _changes.Offer(map.Agreed, positions, _database.Engine.Catalog);
        if (!_shell.Writer.Send(_changes.OriginMap(known, map.Subscribed))) End(ConnectionEndKind.Resume, PeerClose.Transient, "the peer does not read");
    }

    /// <summary>Announces on <c>system</c> the tables that may flow to the peer, of all databases or of one. The peer makes those that it lacks.</summary>
    private void Announce(DatabaseName? only)
    {
        var names = only is { } one ? [one] : _services.Databases.All.Select(database => database.Name);
        foreach (var name in names.Where(name => !name.IsSystem).OrderBy(name => name.Value, StringComparer.Ordinal))
        {
            var schema = AnnouncementOf(name);

            // An empty announcement takes back an earlier one, which the peer may have kept for later.
            if (!schema.Tables.IsEmpty) _announced.Add(name);
            else if (!_announced.Remove(name) || schema.DropsDoneUpTo is null) continue;
            Send(schema);
        }
    }

    private ControlFrame.DbSchema AnnouncementOf(DatabaseName name)
    {
        var isRelease5 = _connection.First.Announcement?.Capabilities.Contains(WireCapabilities.Release5) == true;

        // The time is read before the catalog, so that the tables of a dropped database never go out with the time of their drop.
        var empty = new ControlFrame.DbSchema([], name) { DropsDoneUpTo = isRelease5 ? _services.Databases.ReplicatedDrops?.DoneUpTo(name) : null };
        if (_services.Databases.Find(name) is not { } database) return empty;
        var catalog = database.Engine.Catalog;
        var filter = Within(_services.Sends(_connection.Peer, LocalDatabase.Of(catalog)), database);
        var tables = SchemaAnnouncement.OfDatabase(catalog, filter, _state.Dialect.KnowsOptions, withSchema: !_changes.LacksSchemas);
        return empty with { Tables = tables, HasRows = isRelease5 && database.IsSourceOfRows(filter) };
    }

    private void Send(ControlFrame frame)
    {
        if (frame is ControlFrame.DbSchema schema && _services.Databases.Find(schema.Database) is { } database)
            frame = _services.Spread?.SuppliedTo(_connection.Peer, database).Announced(schema, database.Engine.Catalog) ?? frame;
        if (!_shell.Writer.Send(_services.WithTraits(frame))) End(ConnectionEndKind.Resume, PeerClose.Transient, "the peer does not read");
    }

    private void OnClose(ConnectionProtocol.Close close)
    {
        if (close.ForGood) _shell.Writer.Send(ControlFrame.Disconnect.Instance);
        End(ConnectionEndKind.Asked, close.Code, close.Reason);
    }

    private void End(ConnectionEndKind kind, int code, string reason)
    {
        if (_shell.IsClosing) return;
        _lastError = reason;
        var madeProgress = _state.Confirmed is not null;
        _state = _state.Cut();
        _shell.Close(code, reason);
        Context.Parent.Tell(new ConnectionProtocol.Ended(Status() with { Connected = false }, new ConnectionEnd(kind, code, reason, madeProgress)));
        Context.Stop(Self);
    }

    private SessionMoment? Moment() =>
        _database is null ? null : new SessionMoment(_services.Clock.NowMs, _database.Engine.Positions, _database.Engine.Catalog) { LogBytes = _database.Engine.Counts.LogBytes };

    private ConnectionStatus Status()
    {
        var figures = _progress.Read();
        var (head, now) = (_database?.LogEnd, _services.Clock.NowMs);
        if (SendingStatus.IsInStep(figures, head)) _inStepAt = now;
        var lag = SendingStatus.Lag(_state, figures, head, _inStepAt, now);
        return SendingStatus.Of(_state, _connection, figures, lag, _pressure.Percent(figures.BlockedTicks), _lastError) with
        {
            Renamed = _changes.Renamed,
            HasSkippedMessages = _changes.HasSkippedMessages,
            Link = new LinkFigures(_link.SavedBytes, Packs: _link.Packs, Rate: _link.Wish.Rate),
        };
    }

    private void TellRenamed()
    {
        var renamed = _changes.Renamed;
        foreach (var name in renamed.Except(_toldRenamed))
            _log.Warning("{Peer}, an original, cannot take the name of the attribute {Attribute} in {Database}: there it begins with '~'", _connection.Peer, name, _connection.First.Database);
        _toldRenamed = renamed;
    }

    private void Tell() => Context.Parent.Tell(new ConnectionProtocol.StatusChanged(Status()));
}
