using Akka.Actor;
using Harper.Actors.Databases;
using Harper.Actors.Subscriptions;
using Harper.Actors.Transport;

namespace Harper.Actors.Peers;

/// <summary>
/// The timers for the ticks and the status of one connection. They stop while it has nothing to do, because a node has two connections for each peer and
/// database. The coordinator then looks for all of them whether their database has changed. Only the actor that owns this object uses it.
/// </summary>
internal sealed class ConnectionTimers(ConnectionServices services, IPeerSocket socket, ITimerScheduler timers)
{
    /// <summary>So many ticks must have found nothing new, so that a connection with a write now and then does not start its timers for each.</summary>
    private const int CalmTicks = 3;

    private Seen _seen;
    private int _calm, _stirs;
    private volatile bool _isLookDue;

    public sealed record TickDue : INotInfluenceReceiveTimeout;

    public sealed record StatusDue : INotInfluenceReceiveTimeout;

    public bool AreStopped { get; private set; }

    public void Start()
    {
        (AreStopped, _calm, _stirs) = (false, 0, 0);
        timers.StartPeriodicTimer("tick", new TickDue(), services.Settings.TickInterval);
        timers.StartPeriodicTimer("status", new StatusDue(), services.Settings.StatusInterval);
    }

    /// <summary>Any message asks for a look at the rest, but not that of a timer: the last one may come after its timer has stopped.</summary>
    public void Hear(object message)
    {
        if (AreStopped && message is not INotInfluenceReceiveTimeout) _isLookDue = true;
    }

    /// <summary>Runs a tick, and then stops or starts the timers.</summary>
    /// <param name="tick">Returns whether the session waits for no time to pass.</param>
    /// <param name="tell">Reports the status, which then stands for as long as the rest lasts.</param>
    public void Tick(IDatabaseHandle? database, Func<bool> tick, Action tell)
    {
        var (before, seen) = (_seen, _seen = Seen.Of(database, socket));
        var latency = socket.Latency;
        _isLookDue = !seen.IsSame(before);
        _stirs = _isLookDue ? _stirs + 1 : 0;

        // Each node that joins brings a little news to all connections. One at rest only looks once more, unless the news goes on.
        _calm = tick() && (_stirs == 0 || (AreStopped && _stirs <= CalmTicks)) ? Math.Min(CalmTicks, _calm + 1) : 0;
        if (AreStopped || _calm == CalmTicks) tell();
        if (_calm < CalmTicks)
        {
            if (AreStopped) Start();
            return;
        }

        timers.Cancel("tick");
        timers.Cancel("status");
        AreStopped = true;

        // Each pong brings another latency, so the status shows that the link lives.
        services.Coordinator.Tell(
            new SessionProtocol.Rests(() => !_isLookDue && seen.HasSameDatabase(database) && socket.Latency == latency, services.Settings.StatusInterval));
    }

    private readonly record struct Seen(object? Positions, object? Catalog, long Bytes)
    {
        public static Seen Of(IDatabaseHandle? database, IPeerSocket socket) =>
            new(database?.Engine.Positions, database?.Engine.Catalog, socket.Traffic is var traffic ? traffic.BytesReceived + traffic.BytesSent : 0);

        public bool IsSame(Seen other) => ReferenceEquals(Positions, other.Positions) && ReferenceEquals(Catalog, other.Catalog) && Bytes == other.Bytes;

        public bool HasSameDatabase(IDatabaseHandle? database) =>
            ReferenceEquals(Positions, database?.Engine.Positions) && ReferenceEquals(Catalog, database?.Engine.Catalog);
    }
}
