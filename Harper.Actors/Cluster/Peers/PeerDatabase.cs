using Akka.Actor;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>What a PeerActor keeps for one database: the state of dialling, the connections in both directions, and their last status.</summary>
internal sealed class PeerDatabase(DatabaseName name)
{
    private readonly Dictionary<int, long> _counted = [];

    /// <summary>The receiving connection that was open when the peer dropped the database, and whether the peer has made the database again since.</summary>
    private (IActorRef? Connection, bool IsBack) _withdrawn;

    public DatabaseName Name { get; } = name;

    public double MetAtMs { get; init; }

    /// <summary>The first dial waits for a sign that the peer has the database.</summary>
    public bool IsDeferred { get; set; }

    /// <summary>How often that wait has run out.</summary>
    public int Patiences { get; set; }

    /// <summary>The current run of refusals has been logged as a warning.</summary>
    public bool HasWarned { get; set; }

    public DialState Dial { get; set; } = DialState.New;

    /// <summary>The last known kind of the peer. It is kept because a connection that is refused does not tell the kind.</summary>
    private PeerKind _kind;
    private bool _isPaused;
    private RowFilter? _rows;

    public IActorRef? Receiving { get; set; }

    /// <inheritdoc cref="DatabaseConnectionStatus.IsPrivate"/>
    public bool IsPrivate { get; set; }

    public ConnectionStatus? ReceivingStatus { get; set; }

    /// <summary>
    /// An operator asked for a copy, and it is not complete. The number says how many copies had come to their end on the connection before. Null when no copy
    /// is awaited.
    /// </summary>
    public int? Resyncing { get; set; }

    public V5Handover Handover { get; set; } = V5Handover.None;

    public IActorRef? Sending { get; set; }

    public ConnectionStatus? SendingStatus { get; set; }

    /// <summary>The other sockets that the peer dialled for this database.</summary>
    public SocketsBeside Beside { get; } = new();

    /// <summary>All sockets that the peer dialled for this database.</summary>
    public IEnumerable<IActorRef> Sockets => Sending is null ? Beside.All : Beside.All.Append(Sending);

    public TableFilter? ReceivingFilter { get; set; }

    /// <summary><see cref="ReceivingConnection.Withheld"/> of the last receiving connection.</summary>
    public TableFilter Withheld { get; set; } = TableFilter.None;

    /// <inheritdoc cref="DatabaseLink.DeclinedFrom"/>
    public TableFilter Declined { get; private set; } = TableFilter.None;

    public TableFilter? SendingFilter { get; set; }

    public PeerConnectionError? LastError { get; set; }

    /// <summary>Why the peer refused the last socket that this node dialled; null: it did not, or has answered since.</summary>
    public string? Refusal { get; set; }

    public CopiedTraffic Copied { get; private set; }

    public bool IsConnected => Receiving is not null && ReceivingStatus is { Connected: true };

    public DatabaseConnectionStatus Status => new(
        Name, ReceivingStatus, SendingStatus, IsConnected, IsConnected ? null : Dial.DisconnectedSinceMs, LastError, Dial.Failures, Copied)
    {
        AwaitsAnswer = Receiving is not null && !IsConnected, MetAtMs = MetAtMs, IsPrivate = IsPrivate, HasSendingSocket = Sending is not null,
    };

    /// <summary>
    /// Called when the peer announces the database. An original that drops a database tells this node never to dial again. If the peer had done so, the
    /// database was made again there: this returns true, and the peer may be dialled.
    /// </summary>
    public bool TakesBackGivenUp()
    {
        _withdrawn.IsBack = true;
        if (Dial.Phase != DialPhase.GivenUp) return false;
        Dial = Dial.Encouraged();
        return true;
    }

    public void Pause(PeerConnectionError reason)
    {
        if (!_isPaused) (_isPaused, LastError) = (true, reason);
        if (Receiving is null && Dial.Phase != DialPhase.Dialling) Dial = Dial.Paused(reason.TimeMs);
    }

    /// <summary>Closes the connections that were opened under another filter on rows. Returns whether it is another.</summary>
    public bool FilterRows(RowFilter? rows)
    {
        if (Equals(rows, _rows)) return false;
        _rows = rows;
        foreach (var connection in Sockets.Append(Receiving))
            connection?.Tell(new ConnectionProtocol.Close(PeerClose.GoingAway, "the filter on rows has changed"));
        return true;
    }

    /// <summary>Closes the sending connections whose greeting has named other declined tables, since the edge keeps rows by those.</summary>
    public void Decline(TableFilter tables)
    {
        if (tables == Declined) return;
        Declined = tables;
        foreach (var sending in Sockets) sending.Tell(new ConnectionProtocol.Close(PeerClose.GoingAway, "the hub accepts other tables now"));
    }

    public void Resume()
    {
        if (_isPaused) (_isPaused, LastError) = (false, null);
    }

    public void Withdraw() => _withdrawn = (Receiving, false);

    public DialEnd EndOf(IActorRef connection, ConnectionEndKind kind) => kind switch
    {
        // The announcement travels on another socket, and may overtake the DISCONNECT that it takes back.
        ConnectionEndKind.ForGood when _withdrawn.IsBack && connection.Equals(_withdrawn.Connection) => DialEnd.Resume,
        ConnectionEndKind.Resume => DialEnd.Resume,
        ConnectionEndKind.Refused => DialEnd.Refused,
        ConnectionEndKind.ForGood => DialEnd.ForGood,
        _ => DialEnd.Lost,
    };

    /// <summary>Adds what a connection has copied since it was last counted, even if the connection was replaced meanwhile.</summary>
    /// <param name="ended">This is the last status of the connection.</param>
    public void Count(ConnectionStatus status, bool ended = false)
    {
        var more = status.CopiedBytes - _counted.GetValueOrDefault(status.Number);
        Copied = status.Direction == ConnectionDirection.Receiving ? Copied with { Received = Copied.Received + more } : Copied with { Sent = Copied.Sent + more };
        if (ended) _counted.Remove(status.Number);
        else _counted[status.Number] = status.CopiedBytes;
    }

    /// <summary>Notes the kind of the peer, unless it is unknown.</summary>
    public PeerDatabase Saw(PeerKind kind)
    {
        if (kind != PeerKind.Unknown) _kind = kind;
        return this;
    }

    /// <summary>How soon the peer is dialled again for this database.</summary>
    public ReconnectPolicy Reconnect(ReconnectPolicy policy) => _kind.Dialect.Reconnect(policy);

    /// <summary>
    /// Called for <c>system</c> when the plan has changed. Databases and tables are made on a node because a peer announces them on this connection. So the
    /// connections must announce the databases of which more may flow now, and take up what was announced too early.
    /// </summary>
    public void AnnounceOpened(IReadOnlyList<DatabaseName> opened)
    {
        Receiving?.Tell(ConnectionProtocol.PlanMoved.Instance);
        foreach (var database in opened)
            foreach (var sending in Sockets) sending.Tell(new ConnectionProtocol.DatabaseOpened(database));
    }

    /// <summary>Asks the peer for a copy. Returns null, or why that is not possible.</summary>
    public string? Resync(NodeName peer)
    {
        if (!IsConnected || Receiving is not { } receiving) return $"there is no connection to {peer} for database '{Name}'";
        Resyncing = ReceivingStatus?.CopiesCompleted ?? 0;
        receiving.Tell(ConnectionProtocol.Resync.Instance);
        return null;
    }

    /// <summary>Copies the database to the peer, which must be an original. Returns null, or why that is not possible.</summary>
    public string? CopyTo(NodeName peer)
    {
        if (Sending is not { } sending || SendingStatus is not { Connected: true } status) return $"{peer} has no connection to this node for database '{Name}'";
        if (status.PeerKind.Dialect.Sending.AsksForItsCopies) return $"{peer} can fetch it itself: run resync_database there, with 'from'";
        sending.Tell(ConnectionProtocol.CopyTo.Instance);
        return null;
    }

    /// <summary>
    /// Called for a new connection. True when a copy was asked for and the connection before was lost before its end: then the new connection must ask again.
    /// </summary>
    public bool TakesUpResync()
    {
        if (Resyncing is null) return false;
        Resyncing = 0;
        return true;
    }

    /// <summary>Takes over a socket that the peer dialled. Returns the connection that must be closed for it, or null.</summary>
    /// <param name="replaces">True for a peer that runs this system: its new socket replaces the old one. An original has not said yet what the new socket is
    /// for, so both stay.</param>
    public IActorRef? Accept(IActorRef connection, bool replaces)
    {
        if (Sending is not null && !replaces) return Beside.Add(connection);
        var before = Sending;
        (Sending, SendingStatus) = (connection, null);
        return before;
    }

    /// <summary>
    /// Called when a connection has said what it is for. Returns the connection that must be closed for it, or null. An earlier connection for this node's own
    /// changes stays open.
    /// </summary>
    /// <param name="relayOf">The other node whose changes the peer wants, when it wants none of this node's; otherwise null.</param>
    public IActorRef? Asked(IActorRef connection, NodeName? relayOf)
    {
        var serves = connection.Equals(Sending);
        if (relayOf is { } origin)
        {
            if (serves) (Sending, SendingStatus) = (Beside.TakeServing(), null);
            return Beside.Relays(connection, origin);
        }

        if (serves || !Beside.Remove(connection)) return null;
        var before = Sending;
        (Sending, SendingStatus) = (connection, null);
        return before is null ? null : Beside.Add(before, serves: true);
    }

    /// <summary>
    /// Called when the connection for this node's own changes has ended. Another connection that asks for them takes its place, if there is one.
    /// </summary>
    public void EndSending()
    {
        Sending = Beside.TakeServing();
        if (Sending is not null) SendingStatus = null;
    }

    /// <summary>Stores the status of a connection. False when the connection has been replaced.</summary>
    public bool Take(IActorRef connection, ConnectionStatus status)
    {
        Saw(status.PeerKind);
        if (connection.Equals(Receiving))
        {
            ReceivingStatus = status;
            if (status.CopiesCompleted > Resyncing) Resyncing = null;
            if (status.Connected) Dial = Dial.Answering();
            if (status.PeerKind != PeerKind.Unknown) Refusal = null;
            if (status.Connected && !_isPaused && LinkPause.Is(LastError)) LastError = null;
            return true;
        }
        if (!connection.Equals(Sending)) return false;
        SendingStatus = status;
        return true;
    }
}
