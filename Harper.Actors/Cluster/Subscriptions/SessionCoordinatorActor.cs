using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Node;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Core.Identity;
using Harper.Core.Sessions;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Coordinates the connections of this node, for each database. It lets one copy run at a time and no other session take or serve data meanwhile (rule 21), and
/// it tells the sessions which origins are connected directly (rules 12, 18). It has the one timer of all connections that rest. Parent: PeersActor. It knows
/// only what the sessions tell it, so when it fails, PeersActor starts it anew together with the connections.
/// </summary>
public sealed class SessionCoordinatorActor : DescribedActor, IWithTimers
{
    /// <summary>Its name below PeersActor. No node can have this name.</summary>
    public const string ActorName = "~sessions";

    private const long LongestRestMs = 30_000;

    /// <summary>Minor news reach all connections at once. So they wait one more look for every so many connections, up to a bound.</summary>
    private const int ConnectionsOfLook = 12, MostLooks = 16;

    private readonly IDatabaseDirectory _databases;
    private readonly Dictionary<IActorRef, Func<RestNews>> _resting = [];
    private readonly HashSet<IActorRef> _followers = [];

    /// <summary>What the sessions of each database were told last, so that they hear only of changes.</summary>
    private readonly Dictionary<DatabaseName, (ImmutableHashSet<NodeName> Members, SendingEvent.ReachChanged Reach)> _told = [];
    private readonly Dictionary<IActorRef, (long Id, DatabaseName Database, NodeName Peer, bool Receives)> _sessions = [];
    private readonly Dictionary<long, IActorRef> _actors = [];
    private readonly Dictionary<DatabaseName, CopyCoordination> _coordinations = [];
    private readonly HashSet<IDatabaseHandle> _watched = [];
    private Action<DatabaseName, IDatabaseHandle?>? _onChanged;
    private Action<DatabaseName>? _onDropEnded;
    private Action<IDatabaseHandle>? _onSchema;
    private readonly Func<DatabaseName, IEnumerable<NodeName>> _members;
    private readonly bool _failOver;
    private ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> _behind = [];
    private long _lastId, _restRound, _looks;

    /// <param name="members">Peers that this node dials for a database.</param>
    /// <param name="failOver">True: while one of these peers cannot be reached, its changes are taken from others. False: they are taken from that peer only,
    /// or not at all.</param>
    public static Props Props(IDatabaseDirectory databases, Func<DatabaseName, IEnumerable<NodeName>> members, bool failOver) =>
        ActorProps.Of(() => new SessionCoordinatorActor(databases, members, failOver)).WithDeploy(Deploy.Local);

    public SessionCoordinatorActor(IDatabaseDirectory databases, Func<DatabaseName, IEnumerable<NodeName>> members, bool failOver)
    {
        (_members, _failOver) = (members, failOver);
        _databases = databases;
        Receive<SessionProtocol.Join>(OnJoin);
        Receive<SessionProtocol.IgnoresMembers>(_ => _followers.Remove(Sender));
        Receive<SessionProtocol.AskTurn>(OnAsk);
        Receive<SessionProtocol.PassTurn>(_ => Coordinate(Sender, (state, id) => state.Passed(id)));
        Receive<SessionProtocol.CopyEnded>(_ => Coordinate(Sender, (state, id) => state.CopyEnded(id)));
        Receive<SessionProtocol.MembersMoved>(OnMembers);
        Receive<SessionProtocol.SchemaChanged>(changed => OnSchema(changed.Database));
        Receive<SessionProtocol.Rests>(OnRests);
        Receive<LookDue>(_ => OnLook());
        Receive<Terminated>(gone => OnTerminated(gone.ActorRef));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override string DescribeState()
    {
        var copying = _coordinations.Where(pair => pair.Value.Copying is not null).Select(pair => pair.Key.Value).ToList();
        return copying.Count == 0 ? "streaming" : $"copying {string.Join(", ", copying)}";
    }

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        _coordinations.Select(pair => Figure(
            pair.Key.Value, string.Join(", ", pair.Value.Sessions.Values.OrderBy(session => session.Id).Select(session => $"{session.Peer} {session.State}"))))
            .Append(Figure("~resting", _resting.Count));

    protected override void PreStart()
    {
        var self = Self;
        _onSchema = handle => self.Tell(new SessionProtocol.SchemaChanged(handle.Name));
        _onChanged = (name, _) => self.Tell(new SessionProtocol.SchemaChanged(name));
        _onDropEnded = name => self.Tell(new SessionProtocol.SchemaChanged(name));
        _databases.Changed += _onChanged;
        _databases.ReplicatedDrops?.Ended += _onDropEnded;
        foreach (var database in _databases.All) Watch(database);
    }

    protected override void PostStop()
    {
        _databases.Changed -= _onChanged;
        _databases.ReplicatedDrops?.Ended -= _onDropEnded;
        foreach (var database in _watched) database.SchemaChanged -= _onSchema;
    }

    /// <summary>
    /// A table may have been made before this, and after a session announced the database. That session's Join may still be in the mailbox, so the news is put
    /// behind it. Returns false when the database was watched already.
    /// </summary>
    private bool Watch(IDatabaseHandle database)
    {
        if (!_watched.Add(database)) return false;
        database.SchemaChanged += _onSchema;
        Self.Tell(new SessionProtocol.SchemaChanged(database.Name));
        return true;
    }

    private void OnRests(SessionProtocol.Rests rests)
    {
        _resting[Sender] = rests.News;
        if (!Timers.IsTimerActive(nameof(LookDue))) Timers.StartPeriodicTimer(nameof(LookDue), new LookDue(), rests.Interval);
    }

    private void OnLook()
    {
        if (_resting.Count == 0) Timers.Cancel(nameof(LookDue));
        var before = _restRound;
        _restRound = Environment.TickCount64 / LongestRestMs;
        if (++_looks > Math.Min(_sessions.Count / ConnectionsOfLook, MostLooks - 1)) _looks = 0;
        var least = _looks == 0 ? RestNews.Minor : RestNews.Work;
        foreach (var (connection, news) in _resting)
        {
            if (_restRound == before && news() < least) continue;
            _resting.Remove(connection);
            connection.Tell(SessionProtocol.Stirred.Instance);
        }
    }

    private void OnJoin(SessionProtocol.Join join)
    {
        var (members, reach) = Follow(join.Database, membersMoved: false);
        var id = ++_lastId;
        _sessions[Sender] = (id, join.Database, join.Peer, join.Receives);
        _actors[id] = Sender;
        _followers.Add(Sender);
        Context.Watch(Sender);
        if (!join.Receives)
        {
            Sender.Tell(new SendingEvent.SourcesChanged(Of(join.Database).Sources));
            Sender.Tell(reach);
            // The session may have looked for its database just before there was one, and joined just after the others were told of it. So tell it here.
            if (_databases.Find(join.Database) is not null) Sender.Tell(new SendingEvent.SchemaChanged(join.Database));
            return;
        }

        Sender.Tell(new ReceivingEvent.MembersChanged(members));
        Coordinate(Sender, (state, session) => state.Joined(session, join.Peer));
    }

    private void OnAsk(SessionProtocol.AskTurn ask)
    {
        var isFirst = ask.Copy && _sessions.TryGetValue(Sender, out var session)
            && _databases.Find(session.Database)?.Engine.Positions is { HasHistory: false, Copy: null, Cursors.IsEmpty: true, Through.IsEmpty: true, Floor.IsEmpty: true };
        Coordinate(Sender, (state, id) => state.Asked(id, ask.Copy, isFirst));
    }

    private CopyCoordination Of(DatabaseName database) => _coordinations.GetValueOrDefault(database) ?? CopyCoordination.Empty with { Behind = _behind };

    private void OnMembers(SessionProtocol.MembersMoved moved)
    {
        _behind = moved.Behind;
        foreach (var database in _coordinations.Keys.ToList())
        {
            (_coordinations[database], var effects) = _coordinations[database].Rearranged(_behind);
            foreach (var effect in effects) Run(database, effect);
        }

        foreach (var database in _told.Keys.ToList()) Follow(database, membersMoved: true);
    }

    private void OnTerminated(IActorRef gone)
    {
        if (!_sessions.TryGetValue(gone, out var session)) return;
        if (session.Receives) Coordinate(gone, (state, id) => state.Left(id));
        _sessions.Remove(gone);
        _resting.Remove(gone);
        _followers.Remove(gone);
        if (!_sessions.Values.Any(other => other.Database == session.Database)) _told.Remove(session.Database);
        _actors.Remove(session.Id);
    }

    private void Coordinate(IActorRef from, Func<CopyCoordination, long, (CopyCoordination, ImmutableArray<CoordinationEffect>)> decide)
    {
        if (!_sessions.TryGetValue(from, out var session)) return;
        var (next, effects) = decide(Of(session.Database), session.Id);
        _coordinations[session.Database] = next;
        foreach (var effect in effects) Run(session.Database, effect);
        Follow(session.Database, membersMoved: false);
    }

    /// <summary>Tells the sessions of a database who its members are and which of them do not stream, as far as that is new.</summary>
    private (ImmutableHashSet<NodeName> Members, SendingEvent.ReachChanged Reach) Follow(DatabaseName database, bool membersMoved)
    {
        var isKnown = _told.TryGetValue(database, out var told);
        var members = isKnown && !membersMoved ? told.Members : [.. _members(database)];
        var away = members.Except(Of(database).Streaming);
        var reach = new SendingEvent.ReachChanged(!away.IsEmpty) { Away = away };
        if (isKnown && membersMoved && !members.SetEquals(told.Members))
            TellFollowers(database, receives: true, new ReceivingEvent.MembersChanged(members));
        if (isKnown && !away.SetEquals(told.Reach.Away)) TellFollowers(database, receives: false, reach);
        return _told[database] = (members, reach);
    }

    private void Run(DatabaseName database, CoordinationEffect effect)
    {
        if (effect.ForSenders is { } told)
        {
            Tell(session => !session.Receives && session.Database == database, told);
            return;
        }

        if (!_actors.TryGetValue(effect.Session, out var actor)) return;
        actor.Tell(effect switch
        {
            CoordinationEffect.GiveTurn turn => new ReceivingEvent.TurnGiven(turn.Copy),
            CoordinationEffect.Yield => ReceivingEvent.Yield.Instance,
            CoordinationEffect.AskAgain => ReceivingEvent.AskAgain.Instance,
            CoordinationEffect.Direct direct => (ReceivingEvent)new ReceivingEvent.DirectChanged(_failOver ? direct.Others : direct.Others.Union(_members(database))),
            _ => throw new ArgumentOutOfRangeException(nameof(effect)),
        });
    }

    /// <summary>
    /// Tells the sessions that serve the database, and those that serve <c>system</c>. They announce it to their peers, and that is how new databases spread.
    /// </summary>
    private void OnSchema(DatabaseName database)
    {
        if (_databases.Find(database) is { } handle && Watch(handle)) return;
        Tell(session => !session.Receives && (session.Database == database || session.Database.IsSystem), new SendingEvent.SchemaChanged(database));
    }

    private void Tell(Func<(long Id, DatabaseName Database, NodeName Peer, bool Receives), bool> whom, object message)
    {
        foreach (var (actor, session) in _sessions)
            if (whom(session)) actor.Tell(message);
    }

    private void TellFollowers(DatabaseName database, bool receives, object message)
    {
        foreach (var actor in _followers)
            if (_sessions[actor] is var session && session.Receives == receives && session.Database == database)
                actor.Tell(message);
    }

    private sealed record LookDue : IDeadLetterSuppression;
}
