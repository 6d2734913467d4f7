using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Agreement;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>Finds the replication filters that a schema change must respect. Any thread may use it.</summary>
internal sealed class ReplicationFilters(MembershipView view, OtherNodes others)
{
    public const string Operation = "replication_filters";

    private static readonly TimeSpan PeerDeadline = TimeSpan.FromSeconds(3);

    /// <summary>Refuses what an edge would compute from its own rows for all nodes.</summary>
    /// <exception cref="OperationError">400.</exception>
    public static void RefuseFromEdge(Proposal proposal, RowFilter filter, DatabaseCatalog? catalog)
    {
        if (proposal.ChangesSchema)
        {
            throw OperationError.Bad(
                $"Nothing was changed, because {filter.Edge} has only some rows of '{proposal.Database}': change the schema on a hub");
        }

        foreach (var (table, _) in proposal.Tables)
        {
            if (catalog?.Find(table) is not { Declaration.IsMaterializedView: true }) continue;
            var isWritten = proposal.Request.Writes.Any(write => write.Table == table && write.Mode != WriteMode.Check);
            if (isWritten && PartialRefresh.Refuse(catalog.Schema, table.Value, filter) is { } refusal) throw OperationError.Bad(refusal);
        }
    }

    /// <summary>The row filter by which this node is an edge, or null.</summary>
    public RowFilter? OwnIn(DatabaseName database) => view.Current.Plan.Peers.Values
        .Select(peer => peer.Links.GetValueOrDefault(database)?.Rows?.Filter).FirstOrDefault(filter => filter?.Edge == others.Self);

    /// <inheritdoc cref="NamedFilter.AllIn"/>
    public List<NamedFilter> StoredIn(DatabaseName database)
    {
        var known = view.Current;
        return NamedFilter.AllIn(database, known.Settings, known.Records, known.Routes);
    }

    /// <summary>Adds the filters of the peers whose records this node does not receive.</summary>
    public async Task<(List<NamedFilter> Filters, List<NodeName> Unreachable)> CollectAsync(
        DatabaseName database, CancellationToken cancellation)
    {
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var peers = view.Current.Plan.Peers.Values.Where(MayHaveUnknownFilters).Select(peer => peer.Peer).ToList();
        var answers = await Task.WhenAll(peers.Select(AskAsync)).ConfigureAwait(false);
        return ([.. StoredIn(database), .. answers.SelectMany(answer => answer ?? [])], [.. peers.Where((_, i) => answers[i] is null)]);

        // An edge has the same filter with all its hubs.
        bool MayHaveUnknownFilters(PeerPlan peer) => !peer.ExchangesNodeRecords
            && peer.Links.GetValueOrDefault(database) is { Rows: null, IsApart: false }
            && view.Versions.Cluster.Runs(peer.Peer, ClusterVersion.V050);

        async Task<List<NamedFilter>?> AskAsync(NodeName peer)
        {
            var request = new { Operation, Database = database.Value };
            var (answer, failure) = await others.TryCallAsync(peer, request, PeerDeadline, cancellation).ConfigureAwait(false);
            return failure is null ? answer.GetProperty("filters").Deserialize<List<NamedFilter>>(OtherNodes.Json) : null;
        }
    }

    public JsonElement Answer(DatabaseName database) =>
        JsonSerializer.SerializeToElement(new { Filters = StoredIn(database) }, OtherNodes.Json);
}
