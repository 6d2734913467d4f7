using Akka.Actor;
using Harper.Actors.Apply;
using Harper.Actors.Databases;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>
/// The timers for the ticks and the status of one connection. They stop while it has nothing to do, because a node has two connections for each peer and
/// database. The coordinator then looks for all of them whether their database has changed. Only the actor that owns this object uses it.
/// </summary>
/// <param name="carried">Changes whenever the connection has carried a transaction. Any thread may call it.</param>
internal sealed class ConnectionTimers(ConnectionServices services, NodeName peer, IPeerSocket socket, ITimerScheduler timers, Func<long> carried)
{
    /// <summary>So many looks in a row may find work before the timers start, so that a write now and then does not start them.</summary>
    private const int MostStirs = 3;

    private Seen? _seen;
    private int _stirs;
    private volatile RestNews _heard;

    public sealed record TickDue : INotInfluenceReceiveTimeout;

    public sealed record StatusDue : INotInfluenceReceiveTimeout;

    public bool AreStopped { get; private set; }

    public void Start()
    {
        (AreStopped, _stirs) = (false, 0);
        timers.StartPeriodicTimer("tick", new TickDue(), services.Settings.TickInterval);
        timers.StartPeriodicTimer("status", new StatusDue(), services.Settings.StatusInterval);
    }

    /// <summary>Any message asks for a look at the rest, but not that of a timer: the last one may come after its timer has stopped.</summary>
    public void Hear(object message)
    {
        if (AreStopped && _heard != RestNews.Work && message is not INotInfluenceReceiveTimeout) _heard = IsOfOthers(message) ? RestNews.Minor : RestNews.Work;
    }

    /// <summary>The session has begun to wait for something.</summary>
    public void Stir() => _heard = RestNews.Work;

    /// <summary>Runs a tick, and then stops or starts the timers.</summary>
    /// <param name="tick">Returns whether the session waits for no time to pass.</param>
    /// <param name="tell">Reports the status, which then stands for as long as the rest lasts.</param>
    public void Tick(IDatabaseHandle? database, Func<bool> tick, Action tell)
    {
        var (positions, latency, seen) = (database?.Engine.Positions, socket.Latency, See(database));
        (_stirs, _heard) = _seen?.IsSame(seen) == false ? (_stirs + 1, RestNews.Work) : (0, RestNews.None);
        _seen = seen;

        var rests = tick() && _stirs <= (AreStopped ? MostStirs : 0);
        if (AreStopped || rests) tell();
        if (!rests)
        {
            if (AreStopped) Start();
            return;
        }

        timers.Cancel("tick");
        timers.Cancel("status");
        AreStopped = true;
        services.Coordinator.Tell(new SessionProtocol.Rests(News, services.Settings.StatusInterval));

        RestNews News()
        {
            var hasMoved = !ReferenceEquals(positions, database?.Engine.Positions) || !ReferenceEquals(seen.Catalog, database?.Engine.Catalog);
            if (_heard == RestNews.Work || ((hasMoved || _heard == RestNews.Minor) && !seen.IsSame(See(database)))) return RestNews.Work;

            // Each pong brings another latency, so the status shows that the link lives.
            return hasMoved || socket.Latency != latency ? RestNews.Minor : _heard;
        }
    }

    /// <summary>What every connection hears when any other node writes or joins.</summary>
    private static bool IsOfOthers(object message) => message is ReceivingEvent.DirectChanged or ConnectionProtocol.PlanMoved or ApplyProtocol.Applied
        or ReaderProtocol.FrameArrived { Frame: ControlFrame.SubscriptionUpdate or ControlFrame.SequenceIdUpdate or ControlFrame.CommittedUpdate };

    private Seen See(IDatabaseHandle? database) => database?.Engine is { Positions: var positions } engine
        ? new Seen(engine.Catalog, positions.Covers, positions.Copy, positions.Rest, positions.Incarnation, PeerMarks.HasLostOf(positions, peer), carried())
        : default;

    /// <summary>What can give a tick something to do.</summary>
    private readonly record struct Seen(object? Catalog, object? Covers, object? Copy, object? Rest, Guid Incarnation, bool HasLostWrites, long Carried)
    {
        public bool IsSame(in Seen other) =>
            ReferenceEquals(Catalog, other.Catalog) && ReferenceEquals(Covers, other.Covers) && ReferenceEquals(Copy, other.Copy)
            && ReferenceEquals(Rest, other.Rest) && (Incarnation, HasLostWrites, Carried) == (other.Incarnation, other.HasLostWrites, other.Carried);
    }
}
