using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Actors.Membership;

/// <summary>The log of one database up to a position, which the peers shall have before this node goes.</summary>
internal sealed class OwedLog(LifeParts parts, IDatabaseHandle database, double upTo)
{
    /// <summary>The status of a connection may be so old.</summary>
    private const long StatusMs = 1000;

    private readonly long _since = Environment.TickCount64;

    public DatabaseName Name => database.Name;

    public long AgeMs => Environment.TickCount64 - _since;

    /// <inheritdoc cref="LogHandOver.Awaited"/>
    public string? Awaited => LogHandOver.Awaited(Name, Tables, Receivers);

    /// <inheritdoc cref="LogHandOver.OnlyHere"/>
    public string? OnlyHere => LogHandOver.OnlyHere(Name, Tables, Receivers);

    public bool IsOnItsWay => Receivers.Exists(peer => peer is { IsConnected: true, HasAll: false });

    private IEnumerable<TableName> Tables =>
        database.Engine.Catalog.Tables.Keys.Where(table => LocalTables.MayPass(database.Engine.Catalog, table, TableFilter.All));

    private List<LogReceiver> Receivers => parts.Databases.Find(Name) is null ? [] :
    [
        .. from peer in parts.View.Current.Plan.Peers.Values
           let link = peer.Links.GetValueOrDefault(Name)
           where link is { SessionSends.IsNone: false }
           select ReceiverOf(peer, link),
    ];

    /// <summary>What this node has written itself so far.</summary>
    public static List<OwedLog> OwnWrites(LifeParts parts) =>
    [
        .. from database in parts.Databases.All
           let last = Math.Min(database.LogEnd, database.Engine.Positions.Through.GetValueOrDefault(parts.Self))
           where last > 0 && !database.Name.IsSystem
           select new OwedLog(parts, database, last),
    ];

    /// <summary>The whole log, since a hub or a relay may be the only node that has the writes of another. No local write may be waiting.</summary>
    public static async Task<OwedLog> WholeAsync(LifeParts parts, IDatabaseHandle database)
    {
        // The first request may share its group with the last writes, and a group is answered before it shows in the log.
        await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false);
        await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false);
        return new OwedLog(parts, database, database.LogEnd);
    }

    private LogReceiver ReceiverOf(PeerPlan peer, DatabaseLink link)
    {
        var status = parts.Board.Find(peer.Peer);
        var sending = status?.Databases.GetValueOrDefault(Name.Value)?.Sending;
        var confirmed = Math.Max(parts.Confirmations.Of(Name, peer.Peer), database.Engine.Positions.Confirmed.GetValueOrDefault(peer.Peer));

        // An original does not confirm what it has passed over, and may leave its last transactions unconfirmed.
        var isOriginalDone = parts.Others.IsOriginal(peer.Peer) && AgeMs > StatusMs
            && (sending is { LastCommitConfirmed: not null, PendingTransactions: 0, LagMs: 0 } || parts.Others.IsSilentOriginal(sending));
        return new LogReceiver(peer.Peer, link.Sends, sending is { Connected: true }, sending is { Copying: false } && (confirmed >= upTo || isOriginalDone))
        {
            SomeRows = link.SessionSends,
            Returns = link.SessionReceives,
            IsLeaving = peer.Record is { IsLeaving: true },
            IsPaused = status is { Presence.IsPaused: true },
        };
    }
}
