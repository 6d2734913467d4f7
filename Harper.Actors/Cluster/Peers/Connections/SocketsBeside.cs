using Akka.Actor;
using Harper.Core.Identity;

namespace Harper.Actors.Peers;

/// <summary>
/// Sockets that a peer dialled for a database, beside the one on which it gets this node's own changes. An original that cannot reach a third node dials one
/// more socket, to get that node's changes through this node. Only its request says what a socket is for. An original that was removed and added again may hold
/// two sockets for this node's own changes, and dials each again that is closed. So both are served, and the original drops what comes twice. Beyond
/// <see cref="Most"/> sockets the oldest is closed.
/// </summary>
internal sealed class SocketsBeside
{
    /// <summary>No original is expected to lose more nodes than this at once and still be reachable itself.</summary>
    public const int Most = 64;

    private readonly List<(IActorRef Connection, NodeName? RelayOf, bool Serves)> _sockets = [];

    public IEnumerable<IActorRef> All => _sockets.Select(socket => socket.Connection);

    /// <summary>Adds a connection. Returns the one that must be closed for it, or null.</summary>
    /// <param name="serves">The connection is known to ask for this node's own changes.</param>
    public IActorRef? Add(IActorRef connection, bool serves = false)
    {
        _sockets.Add((connection, null, serves));
        return _sockets.Count > Most ? Oldest() : null;
    }

    /// <summary>Removes the newest connection that asks for this node's own changes, and returns it; null when there is none.</summary>
    public IActorRef? TakeServing()
    {
        var serving = _sockets.LastOrDefault(socket => socket.Serves).Connection;
        if (serving is not null) Remove(serving);
        return serving;
    }

    public bool Remove(IActorRef connection) => _sockets.RemoveAll(socket => socket.Connection.Equals(connection)) > 0;

    /// <summary>
    /// Notes that a connection asks for the changes of another node. Returns the earlier connection for that node, which must be closed, or null.
    /// </summary>
    public IActorRef? Relays(IActorRef connection, NodeName origin)
    {
        var before = _sockets.FirstOrDefault(socket => socket.RelayOf == origin && !socket.Connection.Equals(connection)).Connection;
        if (before is not null) Remove(before);
        Remove(connection);
        _sockets.Add((connection, origin, false));
        return before;
    }

    private IActorRef Oldest()
    {
        var oldest = _sockets[0].Connection;
        _sockets.RemoveAt(0);
        return oldest;
    }
}
