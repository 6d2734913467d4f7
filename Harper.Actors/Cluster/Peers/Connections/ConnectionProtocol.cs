using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>Messages between a connection actor and its PeerActor.</summary>
public static class ConnectionProtocol
{
    public interface ICommand;

    public interface IEvent;

    /// <summary>Connection → parent: its present status.</summary>
    public sealed record StatusChanged(ConnectionStatus Status) : IEvent;

    /// <summary>Sending connection → parent: what the peer asked for.</summary>
    /// <param name="RelayOf">The other node whose changes the peer wants, when it wants none of this node's; otherwise null.</param>
    public sealed record Asked(DatabaseName Database, NodeName? RelayOf) : IEvent;

    /// <summary>Receiving connection of <c>system</c> → parent: the peer has this database, with tables in it.</summary>
    public sealed record Announced(DatabaseName Database) : IEvent;

    /// <summary>Receiving connection of <c>system</c> → parent: the peer has no table of this database, which is how an original says that it dropped it.</summary>
    internal sealed record Withdrawn(DatabaseName Database) : IEvent;

    /// <summary>Connection → parent, once, before it stops: the socket is closed or is being closed.</summary>
    /// <param name="Status">The last status of the connection.</param>
    public sealed record Ended(ConnectionStatus Status, ConnectionEnd End) : IEvent;

    /// <summary>
    /// Parent → connection: close with this code and reason. <paramref name="ForGood"/>: DISCONNECT first, so that an original does not dial again.
    /// </summary>
    public sealed record Close(int Code, string Reason, bool ForGood = false) : ICommand;

    /// <summary>Parent → receiving connection: copy the database from this peer by merging, now (<c>resync_database</c>, rule 23).</summary>
    public sealed record Resync : ICommand
    {
        public static readonly Resync Instance = new();
    }

    /// <summary>Parent → sending connection: copy the database to this peer, an original, now.</summary>
    public sealed record CopyTo : ICommand
    {
        public static readonly CopyTo Instance = new();
    }

    /// <summary>
    /// Parent → sending connection of <c>system</c>: more of this database may go to the peer than before. The peer may not have the database yet.
    /// </summary>
    public sealed record DatabaseOpened(DatabaseName Database) : ICommand;

    /// <summary>
    /// Parent → receiving connection of <c>system</c>: more may be taken from the peer than before, perhaps also of databases that are not here yet.
    /// </summary>
    public sealed record PlanMoved : ICommand
    {
        public static readonly PlanMoved Instance = new();
    }

    /// <summary>
    /// Parent → connection: other tables may pass than before. A sending connection applies this at once. A receiving one asks the peer anew, and added tables
    /// are copied (rule 20).
    /// </summary>
    public sealed record FilterChanged(TableFilter Filter) : ICommand;

    /// <summary>Parent → receiving connection: the link has other options, which the peer must hear.</summary>
    internal sealed record LinkChanged : ICommand
    {
        public static readonly LinkChanged Instance = new();
    }
}

/// <param name="Code">WebSocket close code; 0 when the connection broke without one.</param>
/// <param name="MadeProgress">Whether something durable came of the connection; then the reconnect delay starts over.</param>
public sealed record ConnectionEnd(ConnectionEndKind Kind, int Code, string Reason, bool MadeProgress)
{
    /// <summary>For the next receiving connection; null when this one failed and could not say it.</summary>
    internal V5Handover? Handover { get; init; }
}
