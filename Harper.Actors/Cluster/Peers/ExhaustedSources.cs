using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>Returns an incomplete replica to service once no peer can give it more rows (ADR 60). Used by one actor.</summary>
internal sealed class ExhaustedSources(PeersServices services)
{
    /// <summary>The plan follows a database that has just opened with some delay, and shows no source until then.</summary>
    private const long PlanDelayMs = 3000;

    /// <summary>A replica whose peers write without pause always lags a little.</summary>
    private const double MaxLagMs = 1000;

    private readonly Dictionary<DatabaseName, long> _exhaustedAt = [];

    public void Check(IDatabaseHandle database)
    {
        var positions = database.Engine.Positions;
        if (database.Replica().AwaitsBacklog)
        {
            // A node that was seeded from a bucket has not joined yet.
            if (positions.SeededAt is not null && IsAlone()) return;
            if (HasCaughtUp(database.Name)) _ = database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.BacklogApplied()]));
        }

        if (positions.Missing is not { } missing || !services.View.Ready.IsCompleted
            || !ReplicaTransitions.HasExhaustedSources(positions, SourcesOf(database, missing), services.View.Settings.IsLeaf))
        {
            _exhaustedAt.Remove(database.Name);
            return;
        }

        var now = Environment.TickCount64;
        _exhaustedAt.TryAdd(database.Name, now);
        var isAlone = IsAlone() && missing.Cause != MissingCause.Join;

        // The next check repeats a commit that has failed.
        if (isAlone || now - _exhaustedAt[database.Name] >= PlanDelayMs)
            _ = database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.AcceptRows(missing)]));
    }

    /// <summary>A peer that is down is not waited for, because the others relay its writes.</summary>
    private bool HasCaughtUp(DatabaseName database)
    {
        var links = services.View.Current.Plan.Peers.Values.Where(peer => peer.Dialled.Any(link => link.Database == database))
            .Select(peer => StatusOf(peer, database)).ToList();
        return links.Exists(link => link is { Connected: true }) && links.TrueForAll(link =>
            link is { Connected: true, Receiving: { IsLevel: true, HasBacklog: false, LagMs: <= MaxLagMs } }
                or { Connected: false, LastError: not null, AwaitsAnswer: false });
    }

    private DatabaseConnectionStatus? StatusOf(PeerPlan peer, DatabaseName database) =>
        services.Board.Find(peer.Peer)?.Databases.GetValueOrDefault(database.Value);

    /// <summary>A backup that is opened under another node name lists the members of a cluster to which this node does not belong.</summary>
    private bool IsAlone()
    {
        var known = services.View.Current;
        return known.Plan.Peers.IsEmpty || (known.Records.Find(services.Self) is null && known.Plan.Peers.Values.All(peer => peer.Route is null));
    }

    private List<NodeName> SourcesOf(IDatabaseHandle database, MissingRows missing)
    {
        var positions = database.Engine.Positions;
        return missing.Cause == MissingCause.Restore && IsAlone() ? [] : [.. services.View.Current.Plan.Peers.Values.Where(IsSource).Select(peer => peer.Peer)];

        // A restored node follows the log of a Harper node from its cursor, and takes no copy from it.
        bool IsSource(PeerPlan peer) => peer.Links.TryGetValue(database.Name, out var link) && !link.SessionReceives.And(missing.Tables).IsNone
            && positions.FilterOfEdge(peer.Peer) is null && !IsNoReplica(peer)
            && !(missing.Cause == MissingCause.Restore && positions.Cursors.ContainsKey(peer.Peer));

        // A replica also denies the database while it repairs its files, and only a restored node knows all earlier replicas.
        bool IsNoReplica(PeerPlan peer) => !positions.PeerIncarnations.ContainsKey(peer.Peer) && StatusOf(peer, database.Name) switch
        {
            { Connected: true, Receiving.AwaitsDatabase: true } => missing.Cause == MissingCause.Restore,
            { Connected: false, LastError: { } error } => error.Reason == SendingFrames.NotReplicated(database.Name),
            _ => false,
        };
    }
}
