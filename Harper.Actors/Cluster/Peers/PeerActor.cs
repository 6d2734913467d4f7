using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>
/// One peer, for as long as the plan names it. It dials the peer once for each database, with back-off, takes over the sockets that the peer dials, and
/// replaces and closes connections. Parent: PeersActor. A connection that fails is stopped and counts as lost. When this actor fails, it is restarted and
/// begins from the plan.
/// </summary>
public sealed class PeerActor : DescribedActor, IWithTimers
{
    /// <summary>A node that reaches so many peers is no newcomer itself.</summary>
    private const int Crowd = 3;

    /// <summary>How often the patience begins anew for a newcomer that is there, and has not heard of this node yet.</summary>
    private const int MostPatiences = 5;

    private static readonly TimeSpan NewcomerPatience = TimeSpan.FromSeconds(10);

    /// <summary>For so long after two nodes have first met, a refusal is not worth a warning.</summary>
    private static readonly TimeSpan JoinPatience = TimeSpan.FromSeconds(30);

    private readonly PeersServices _services;
    private readonly PeerConnections _connections;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SortedDictionary<string, PeerDatabase> _databases = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly PeerLink _link = new();
    private ImmutableSortedDictionary<string, DatabaseConnectionStatus> _shown =
        ImmutableSortedDictionary.Create<string, DatabaseConnectionStatus>(StringComparer.Ordinal);
    private PeerPlan _plan;
    private int _number;
    private string? _leaving;

    /// <summary>The peer has joined a crowd, so each database is dialled only when the peer has asked for it.</summary>
    private bool _letsPeerBegin;

    /// <summary>This node has dialled <c>system</c> before the peer did.</summary>
    private bool _hasBegun;

    /// <param name="plan">The plan to use if the membership view has none for this peer. After a restart the view's plan is the newer one.</param>
    public static Props Props(PeersServices services, PeerConnections connections, PeerPlan plan) =>
        ActorProps.Of(() => new PeerActor(services, connections, plan)).WithDeploy(Deploy.Local);

    public PeerActor(PeersServices services, PeerConnections connections, PeerPlan plan)
    {
        _services = services;
        _connections = connections;
        _plan = services.View.Current.Plan.Find(plan.Peer) ?? plan;
        Receive<PeerProtocol.PlanChanged>(changed => OnPlan(changed.Plan));
        Receive<PeerProtocol.GuestPlan>(guest => _plan = guest.Plan with { Links = _plan.Links.SetItems(guest.Plan.Links) });
        Receive<PeerProtocol.ServeSocket>(OnAccepted);
        Receive<PeerProtocol.Leave>(leave => OnLeave(leave.Reason));
        Receive<PeerProtocol.Resync>(OnResync);
        Receive<Dialled>(OnDialled);
        Receive<DialFailed>(OnDialFailed);
        Receive<PeerProtocol.DialNow>(_ => DialNow());
        Receive<RetryDue>(due => OnRetryDue(Of(due.Database)));
        Receive<ConnectionProtocol.StatusChanged>(changed => OnStatus(changed.Status));
        Receive<ConnectionProtocol.Asked>(OnAsked);
        Receive<ConnectionProtocol.Announced>(announced =>
        {
            if (_databases.GetValueOrDefault(announced.Database.Value) is not { } database) return;
            if (database.TakesBackGivenUp() || (database.IsDeferred && !_letsPeerBegin)) Dial(database);
        });
        Receive<ConnectionProtocol.Withdrawn>(withdrawn => _databases.GetValueOrDefault(withdrawn.Database.Value)?.Withdraw());
        Receive<ConnectionProtocol.Ended>(ended =>
        {
            Of(ended.Status.Database).Count(ended.Status, ended: true);
            OnEnded(Sender, ended.Status.Database, ended.Status, ended.End);
        });
        Receive<Terminated>(gone => OnTerminated(gone.ActorRef));
        Receive<CutNow>(_ => Context.Stop(Self));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The peer was let in by credentials, and neither a node record nor a route names it. Its actor lives as long as its last connection.</summary>
    private bool IsGuest => _plan.Record is null && _plan.Route is null;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        _log.Error(error, "A connection with {Peer} failed; its socket is closed", _plan.Peer);
        return Directive.Stop;
    });

    protected override string DescribeState()
    {
        if (_leaving is not null) return "leaving";
        if (_plan.NotDialled is { } reason) return $"not dialled: {reason}";
        var dialled = _plan.Dialled.ToList();
        var connected = dialled.Count(link => _databases.TryGetValue(link.Database.Value, out var database) && database.IsConnected);
        return connected == dialled.Count ? "connected" : connected == 0 ? "away" : $"connected for {connected} of {dialled.Count} databases";
    }

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        yield return Figure("url", _plan.Url);
        foreach (var database in _databases.Values)
        {
            yield return Figure($"{database.Name}.dial", database.Dial.Phase.ToString());
            yield return Figure($"{database.Name}.failures", database.Dial.Failures);
            yield return Figure($"{database.Name}.served", database.Sending is not null);
            if (database.LastError is { } error) yield return Figure($"{database.Name}.lastError", $"{error.Code} {error.Reason}");
        }
    }

    protected override void PreStart()
    {
        DeferForNewcomer();
        OnPlan(_plan);
    }

    /// <summary>
    /// A newcomer first refuses each socket, then lacks its database, and only serves the third. So only <c>system</c> is dialled, and a database that the
    /// newcomer gets from the cluster waits until it dials or announces that one. A crowd waits with <c>system</c> too, since the newcomer dials
    /// each member as soon as it would let that one in.
    /// </summary>
    private void DeferForNewcomer()
    {
        if (_plan.Route is not null || !_plan.Dialled.Any(link => link.Database.IsSystem) || Of(DatabaseName.System).MetAtMs == 0) return;
        foreach (var link in _plan.Dialled.Where(link => !link.Database.IsSystem && !link.Sends.IsNone))
            Of(link.Database).IsDeferred = Of(link.Database).MetAtMs > 0 && _services.Databases.Find(link.Database)?.Engine.Positions.HasHistory == true;

        // Two nodes that an operator has introduced know each other already.
        _letsPeerBegin = !_plan.IsLeaf && !_services.View.Settings.IsLeaf && !_plan.SendsFor(DatabaseName.System).IsNone
            && !_services.View.WasIntroducedTo(_plan.Peer) && _services.Board.All.Count(peer => peer.IsReachable) >= Crowd;

        // The peer may be in a crowd too, so of two names the greater tries once.
        _hasBegun = _services.Self.CompareTo(_plan.Peer) > 0;
        Of(DatabaseName.System).IsDeferred = _letsPeerBegin && !_hasBegun;
    }

    private void OnAsked(ConnectionProtocol.Asked asked)
    {
        var database = Of(asked.Database);
        Replace(database.Asked(Sender, asked.RelayOf));
        if (database.IsDeferred) Dial(database);
    }

    private void DialDeferred()
    {
        foreach (var database in _databases.Values)
            if (database.IsDeferred) Dial(database);
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        _services.Board.Remove(_plan.Peer);
        _services.View.Forget(_plan.Peer);
    }

    private void OnPlan(PeerPlan plan)
    {
        if (_leaving is not null) return;
        var recordChanged = plan.Url != _plan.Url || !HasSameRecord(plan) || !plan.SameLinks(_plan);
        var opened = plan.OpenedSince(_plan).ToList();
        var optionsChanged = plan.Options != _link.Options;
        (_plan, _link.Options) = (plan, plan.Options);
        if (optionsChanged) foreach (var database in _databases.Values) database.Receiving?.Tell(ConnectionProtocol.LinkChanged.Instance);
        foreach (var link in plan.Dialled) Of(link.Database);
        foreach (var database in _databases.Values.ToList()) Follow(database, recordChanged);
        _databases.GetValueOrDefault(DatabaseName.System.Value)?.AnnounceOpened(opened);
        Show();
    }

    /// <summary>Brings the connections of a database in line with the plan.</summary>
    private void Follow(PeerDatabase database, bool recordChanged)
    {
        if (_plan.Pauses(database.Name))
        {
            Pause(database);
            return;
        }

        database.Resume();

        // A session keeps its filter on rows for life, because both ends have agreed on it.
        var rows = _services.RowsWith(_plan.Peer, database.Name);

        // Without a connection nothing else would tell the writer, which notes by the filter what an edge gives.
        if (database.FilterRows(rows) && rows is not null && database.Receiving is null && _services.Databases.Find(database.Name) is { } handle)
            _ = handle.CommitAsync(new Core.Commit.CommitRequest.Positions([new Core.Commit.PositionUpdate.FiltersRows(_plan.Peer, rows)]));
        database.Decline(DeclinedIn(database, rows));
        var link = _plan.Dialled.FirstOrDefault(candidate => candidate.Database == database.Name);
        if (link is null)
        {
            database.Receiving?.Tell(new ConnectionProtocol.Close(PeerClose.Policy, "No longer subscribed"));
            if (database.Receiving is null && database.Dial.Phase != DialPhase.Dialling) database.Dial = database.Dial.Stopped();
            Timers.Cancel(database.Name);
        }
        else
        {
            if (database.Receiving is { } receiving && database.ReceivingFilter != link.SessionReceives)
                receiving.Tell(new ConnectionProtocol.FilterChanged(database.ReceivingFilter = link.SessionReceives));

            // An edge's session decides by the withheld tables which rows its hub may remove.
            if (database.Withheld != link.WithheldFrom(_plan.Peer))
                database.Receiving?.Tell(new ConnectionProtocol.Close(PeerClose.GoingAway, "the edge sends other tables now"));
            if (recordChanged) database.Dial = database.Dial.Encouraged();
            if (database is { IsDeferred: false, Dial.Phase: DialPhase.Idle }) Dial(database);
            else if (database.IsDeferred && !Timers.IsTimerActive(database.Name))
                Timers.StartSingleTimer(database.Name, new RetryDue(database.Name), NewcomerPatience);
        }
        var sends = _services.SendsTo(_plan, database.Name);
        if (database.SendingFilter == sends) return;
        database.SendingFilter = sends;
        foreach (var sending in database.Sockets) sending.Tell(new ConnectionProtocol.FilterChanged(sends));
    }

    private TableFilter DeclinedIn(PeerDatabase database, Core.Edges.RowFilter? rows) =>
        rows is null ? TableFilter.None : _services.DeclinedFrom(_plan.Peer, database.Name);

    private void Pause(PeerDatabase database)
    {
        var close = LinkPause.Close(_services.Self);
        foreach (var connection in database.Sockets.Append(database.Receiving)) connection?.Tell(new ConnectionProtocol.Close(close.Code, close.Reason));
        database.Pause(LinkPause.Error(_services.Self, _services.Clock.NowMs));
        Timers.Cancel(database.Name);
    }

    /// <summary>A peer that has not heard of this node yet refuses all its sockets, so the one for <c>system</c> tries for all.</summary>
    private void OnRetryDue(PeerDatabase database)
    {
        var system = _databases.GetValueOrDefault(DatabaseName.System.Value);
        _hasBegun |= database == system && database.IsDeferred;
        if (database != system && database.IsDeferred && _letsPeerBegin && database.Patiences++ < MostPatiences && system?.IsConnected == false)
            Timers.StartSingleTimer(database.Name, new RetryDue(database.Name), NewcomerPatience);
        else if (database != system && database.Refusal is not null && database.Refusal == system?.Refusal && system.Dial.Phase != DialPhase.Idle)
            Timers.StartSingleTimer(database.Name, new RetryDue(database.Name), _services.Reconnect.First);
        else Dial(database);
    }

    private void Dial(PeerDatabase database, bool now = false)
    {
        database.IsDeferred = false;
        if (now) database.Dial = database.Dial.Encouraged();
        if (_leaving is not null || database.Receiving is not null || !database.Dial.MayDial || _plan.Pauses(database.Name)) return;
        if (!_plan.Dialled.Any(link => link.Database == database.Name) || _services.Databases.Find(database.Name) is null) return;
        Timers.Cancel(database.Name);
        database.Dial = database.Dial.Dialling(_services.Clock.NowMs);
        var dial = new PeerDial(
            new Uri(_plan.Url!), PeerDial.LocalAddressOf(_services.Self.Value), _services.HeadersFor(_plan.Peer), _services.DialDeadline, _services.Sockets)
        {
            Peer = _plan.Peer, BringsData = !database.Name.IsSystem, Replicates = true,
        };
        var name = database.Name;
        PeerDialling.OpenAsync(_services.Transport, dial, _stopping.Token)
            .PipeTo(Self, success: socket => new Dialled(name, socket), failure: error => new DialFailed(name, PeerDialling.Cause(error)));
    }

    private void OnDialled(Dialled dialled)
    {
        var database = Of(dialled.Database);
        var link = _plan.Dialled.FirstOrDefault(candidate => candidate.Database == dialled.Database);
        if (_leaving is not null || link is null || _services.Databases.Find(dialled.Database) is not { } handle)
        {
            database.Dial = database.Dial.Stopped();
            _ = dialled.Socket.CloseAsync(new PeerClose(PeerClose.Normal, "No longer subscribed"));
            return;
        }
        if (_plan.Pauses(database.Name))
        {
            database.Dial = database.Dial.Paused(_services.Clock.NowMs);
            _ = dialled.Socket.CloseAsync(LinkPause.Close(_services.Self));
            return;
        }
        database.Dial = database.Dial.Opened(_services.Clock.NowMs);
        database.IsPrivate = _services.Private?.IsPrivate(dialled.Socket) == true;
        var number = ++_number;
        var connection = ReceivingConnection.Of(_plan, link, handle, number, dialled.Socket) with { Before = database.Handover, Link = _link };
        (database.ReceivingFilter, database.Withheld) = (link.SessionReceives, connection.Withheld);
        database.FilterRows(connection.Rows);
        database.Receiving = Context.Watch(Context.ActorOf(_connections.Receiving(connection), ReceivingConnectionActor.NameOf(database.Name, number)));
        if (database.TakesUpResync()) database.Receiving.Tell(ConnectionProtocol.Resync.Instance);
        Show();
    }

    private void OnDialFailed(DialFailed failed)
    {
        var database = Of(failed.Database);
        var code = failed.Error is PeerTransportException transport ? transport.Failure.ToString() : failed.Error.GetType().Name;
        Lost(database, DialEnd.Lost, false, new PeerConnectionError(code, failed.Error.Message, _services.Clock.NowMs));
        if (database.LastError is not { IsRefusal: true }) DialDeferred();
    }

    private void OnAccepted(PeerProtocol.ServeSocket accepted)
    {
        if (_leaving is { } reason)
        {
            _ = accepted.Socket.CloseAsync(new PeerClose(PeerClose.Policy, reason));
            return;
        }
        if (_plan.Pauses(accepted.First.Database))
        {
            _ = accepted.Socket.CloseAsync(LinkPause.Close(_services.Self));
            return;
        }
        var database = Of(accepted.First.Database);
        var number = ++_number;
        var rows = _services.RowsWith(_plan.Peer, database.Name);
        database.Decline(DeclinedIn(database, rows));
        var connection = new SendingConnection(_plan.Peer, accepted.First, accepted.Sends, number, accepted.Socket)
        {
            Link = _link, Rows = rows, Declined = database.Declined,
        };
        database.SendingFilter = accepted.Sends;
        database.FilterRows(rows);
        var serving = Context.Watch(Context.ActorOf(_connections.Sending(connection), SendingConnectionActor.NameOf(database.Name, number)));
        Replace(database.Accept(serving, replaces: accepted.First.Announcement is not null));
        // The peer is up. So databases that wait for their back-off are dialled at once, and this one even if the peer had said never to dial it again.
        DialNow(_letsPeerBegin && database is { IsDeferred: true, Name.IsSystem: false } ? null : database);
        Show();
    }

    private void DialNow(PeerDatabase? also = null)
    {
        foreach (var waiting in _databases.Values.Where(candidate => candidate.Dial.Phase == DialPhase.Waiting || candidate == also).ToList()) Dial(waiting, now: true);
    }

    private static void Replace(IActorRef? over) => over?.Tell(new ConnectionProtocol.Close(PeerClose.GoingAway, "replaced by a newer connection"));

    private void OnStatus(ConnectionStatus status)
    {
        if (!_databases.TryGetValue(status.Database.Value, out var database)) return;
        database.Count(status);
        var before = database.IsConnected;
        if (!database.Take(Sender, status)) return;
        if (status.PeerKind.Dialect.KnowsOurOperations == false) DialDeferred();
        if (!before && database.IsConnected) _log.Info("Connected to {Peer} for {Database}", _plan.Peer, database.Name);

        // A peer that lets this node in before it has dialled is waiting too, as when two clusters meet.
        if (_letsPeerBegin && _hasBegun && !before && database is { Name.IsSystem: true, IsConnected: true, LastError: null }) DialDeferred();
        Show(changed: database);
    }

    private void OnEnded(IActorRef connection, DatabaseName name, ConnectionStatus? status, ConnectionEnd end)
    {
        var database = Of(name);
        if (database.Beside.Remove(connection)) return;
        if (status is not null) database.Take(connection, status with { Connected = false });
        if (connection.Equals(database.Sending))
        {
            database.EndSending();
            Show();
        }
        if (!connection.Equals(database.Receiving)) return;
        (database.Receiving, database.Handover) = (null, end.Handover ?? database.Handover);
        Lost(database, database.EndOf(connection, end.Kind), end.MadeProgress, new PeerConnectionError($"{end.Code}", end.Reason, _services.Clock.NowMs));
    }

    private void Lost(PeerDatabase database, DialEnd end, bool madeProgress, PeerConnectionError error)
    {
        if (_leaving is not null || !_plan.Dialled.Any(link => link.Database == database.Name))
        {
            database.Dial = database.Dial.Stopped();
            Show();
            return;
        }
        if (_plan.Pauses(database.Name))
        {
            database.Dial = database.Dial.Paused(_services.Clock.NowMs);
            Show();
            return;
        }
        var (next, delay) = database.Dial.Ended(end, madeProgress, _services.Clock.NowMs, database.Reconnect(_services.Reconnect), _services.Chance());
        var again = database.LastError is { } last && last.Code == error.Code && last.Reason == error.Reason && database.Dial.Failures > 0;
        (database.Dial, database.LastError, database.Refusal) = (next, error, end == DialEnd.Refused ? error.Reason : null);
        // One refusal is no news, nor are those during a join: this node's record may not have reached the peer yet.
        var mayBeJoining = database.MetAtMs > 0 && _services.Clock.NowMs - database.MetAtMs < JoinPatience.TotalMilliseconds;
        var isLasting = end == DialEnd.Refused && next.Failures >= 2 && !mayBeJoining;
        var isNews = isLasting && !database.HasWarned;
        database.HasWarned = isLasting || (database.HasWarned && next.Failures >= 2);
        if (end == DialEnd.ForGood || isNews)
            _log.Warning("{Peer} {Says} for {Database}: {Reason}", _plan.Peer, end == DialEnd.ForGood ? "said never again" : "refuses this node", database.Name, error.Reason);
        else if (!again) _log.Info("No connection to {Peer} for {Database}: {Code} {Reason}", _plan.Peer, database.Name, error.Code, error.Reason);
        // The newcomer dials as soon as it has heard of this node.
        if (_letsPeerBegin && end == DialEnd.Refused && database.SendingStatus is null && delay < NewcomerPatience) delay = NewcomerPatience;
        if (delay is { } wait) Timers.StartSingleTimer(database.Name, new RetryDue(database.Name), wait);
        Show();
    }

    private void OnTerminated(IActorRef connection)
    {
        foreach (var database in _databases.Values.ToList())
        {
            database.Beside.Remove(connection);
            if (connection.Equals(database.Receiving) || connection.Equals(database.Sending))
                OnEnded(connection, database.Name, connection.Equals(database.Receiving) ? database.ReceivingStatus : database.SendingStatus,
                    new ConnectionEnd(ConnectionEndKind.Lost, PeerClose.Abnormal, "the connection failed", false));
        }
        var last = !Context.GetChildren().Any(child => !child.Equals(connection));
        if (last && (_leaving is not null || IsGuest)) Context.Stop(Self);
    }

    private void OnLeave(string reason)
    {
        _leaving = reason;
        _stopping.Cancel();
        Timers.CancelAll();
        if (!Context.GetChildren().Any())
        {
            Context.Stop(Self);
            return;
        }
        foreach (var connection in Context.GetChildren()) connection.Tell(new ConnectionProtocol.Close(PeerClose.Policy, Admission.Cut(reason)));
        Timers.StartSingleTimer(CutNow.Instance, CutNow.Instance, _services.CloseDeadline);
    }

    private void OnResync(PeerProtocol.Resync resync)
    {
        var known = _databases.GetValueOrDefault(resync.Database.Value) ?? new PeerDatabase(resync.Database);
        var refused = resync.ToPeer ? known.CopyTo(_plan.Peer) : known.Resync(_plan.Peer);
        Sender.Tell(refused is null ? PeerProtocol.ResyncStarted.Instance : new PeerProtocol.ResyncRefused(refused));
    }

    private PeerDatabase Of(DatabaseName name)
    {
        if (_databases.TryGetValue(name.Value, out var database)) return database;
        var isKnown = _services.Databases.Find(name)?.Engine.Positions is { } known
            && (known.PeerIncarnations.ContainsKey(_plan.Peer) || known.Confirmed.ContainsKey(_plan.Peer) || known.Cursors.ContainsKey(_plan.Peer));
        return _databases[name.Value] = new PeerDatabase(name) { MetAtMs = isKnown ? 0 : _services.Clock.NowMs };
    }

    /// <param name="changed">The only database with news; null: any may have some.</param>
    private void Show(PeerDatabase? changed = null)
    {
        foreach (var database in _databases.Values)
            if (database == (changed ?? database)) _shown = _shown.SetItem(database.Name.Value, database.Status);
        var status = new PeerStatus(_plan.Peer, _plan, _shown)
        {
            Throttled = _link.Out.Waited + _link.In.Waited,
        };
        _services.Board.Show(status);
        _services.View.Report(status.Presence);
    }

    private bool HasSameRecord(PeerPlan plan) => plan.Record is null ? _plan.Record is null : _plan.Record?.SameAs(plan.Record) == true;

    private sealed record Dialled(DatabaseName Database, IPeerSocket Socket) : PeerProtocol.ICarriesSocket, INoSerializationVerificationNeeded;
    private sealed record DialFailed(DatabaseName Database, Exception Error);
    private sealed record RetryDue(DatabaseName Database) : INotInfluenceReceiveTimeout;
    private sealed record CutNow { public static readonly CutNow Instance = new(); }
}
