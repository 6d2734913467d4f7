using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>Reads from this node's directions with whom it exchanges its agreed tables.</summary>
internal static class AgreedFlows
{
    /// <summary>False: the table stays on this node or in its shard. Such a table has no say in who votes.</summary>
    public static bool IsForAll(MembershipSettings settings, DatabaseName database, TableDefinition? table) =>
        (settings.Databases.Includes(database) || table?.Replicate == true) && !settings.Databases.Sharded.Contains(database);

    /// <summary>The plan learns of a new database a moment later, and has no link where nothing flows.</summary>
    public static DatabaseLink LinkOf(MembershipSnapshot known, PeerPlan peer, DatabaseName database, DatabaseCatalog? catalog) =>
        peer.Links.GetValueOrDefault(database) ?? known.LinkWith(peer.Peer, catalog is null ? new LocalDatabase(database, []) : LocalDatabase.Of(catalog));

    /// <summary>Whether a proposal may go over a link. A write needs both directions, because its node answers once it has the outcome.</summary>
    /// <param name="down">The tables that flow to the asking node.</param>
    public static bool Allows(Proposal proposal, TableFilter down, TableFilter up) =>
        !down.IsNone && proposal.Tables.All(table => down.Allows(table.Name) && (!proposal.IsDrop || up.Allows(table.Name)))
        && proposal.Request.Writes.All(write => write.Mode == WriteMode.Check || up.Allows(write.Table))
        && (!proposal.ChangesSchema || (up == TableFilter.All && down == TableFilter.All));

    /// <summary>A voter gets every decision and may lead. An older one cannot do without its vote, so the tables that it lacks wait for its upgrade.</summary>
    /// <exception cref="OperationError">400.</exception>
    public static void RefuseBeside(IEnumerable<NodeName> olderVoters, MembershipSnapshot known, Proposal proposal, DatabaseCatalog? catalog)
    {
        foreach (var voter in olderVoters)
        {
            if (proposal.IsDrop || known.Plan.Find(voter) is not { } peer) continue;
            var link = LinkOf(known, peer, proposal.Database, catalog);
            foreach (var (name, _) in proposal.Tables)
            {
                if (catalog?.Find(name) is { IsAgreed: true } && !(link.Sends.Allows(name) && link.Receives.Allows(name)))
                    throw OperationError.Bad(Exclusions.WordsOf(TableFeature.OlderVoter, $"{proposal.Database}.{name}", voter.Value));
            }
        }
    }

    /// <summary>The hubs through which this node may send a proposal. A current read needs one that keeps all agreed records here up to date.</summary>
    public static Func<NodeName, bool> HubsFor(MembershipView view, IDatabaseHandle? database, Proposal proposal) => hub =>
        view.Current is var known && known.Plan.Find(hub) is { } peer && LinkOf(known, peer, proposal.Database, database?.Engine.Catalog) is var link
        && Allows(proposal, link.SessionReceives, link.SessionSends)
        && (database is null || proposal is not { Tables.IsEmpty: true, Purpose: ProposalPurpose.Judge } || Filled(database).All(link.SessionReceives.Allows));

    /// <summary>Whether a hub may forward this node's reads and lock requests for a database.</summary>
    public static bool MayForwardReads(MembershipView view, IDatabaseDirectory databases, DatabaseName database, NodeName hub) =>
        HubsFor(view, databases.Find(database), Proposal.WithoutWrites(database, ProposalPurpose.Judge, []))(hub);

    /// <summary>A filtered agreed table that only some hubs send. The others raise the vector without its rows, so that proves nothing. Null: none.</summary>
    public static TableDefinition? SentUnevenly(MembershipSnapshot known, IDatabaseHandle database)
    {
        if (database.Engine.Positions.RowFilters.Count < 2) return null;
        var links = known.Plan.Peers.Values.Select(peer => peer.Links.GetValueOrDefault(database.Name)?.Rows).OfType<Core.Edges.FilteredLink>()
            .Where(link => link.Filter.Edge == known.Settings.Self && !link.Receives.IsNone).ToList();
        return database.Engine.Catalog.Tables.Values.FirstOrDefault(table => table.IsAgreed
            && links.Exists(link => link.Filter.Down.ContainsKey(table.Name) && link.Receives.Allows(table.Name))
            && links.Exists(link => !link.Receives.Allows(table.Name)));
    }

    /// <summary>The database has no agreed records here, and no member may send it any.</summary>
    public static bool IsShutOut(MembershipSnapshot known, IDatabaseHandle database) => !known.Plan.Peers.IsEmpty && !Filled(database).Any()
        && known.Plan.Peers.Values.All(peer => LinkOf(known, peer, database.Name, database.Engine.Catalog).SessionReceives.IsNone);

    /// <param name="peers">Each with what it has last said.</param>
    public static Reach Survey(MembershipSnapshot known, IDatabaseDirectory databases, IEnumerable<(PeerPlan Plan, Standing? Heard)> peers)
    {
        // This runs for each round of greetings, so the tables are enumerated only as far as needed.
        var own = databases.All.Select(database => database.Name).Where(name => TablesOf(name).Any()).ToList();
        var (apart, unfed) = (new List<NodeName>(), new List<NodeName>());
        foreach (var (peer, heard) in peers)
        {
            var links = own.Union(heard?.Reach?.Databases ?? []).Select(name => LinkOf(known, peer, name, databases.Find(name)?.Engine.Catalog)).ToList();
            var isFed = links.TrueForAll(link => Passes(link.Sends, link.Database));
            if (!isFed) unfed.Add(peer.Peer);
            if (!isFed || !links.TrueForAll(link => Passes(link.Receives, link.Database))) apart.Add(peer.Peer);
        }

        return new Reach
        {
            HasAgreedData = own.Count > 0,
            MayKnowGroup = databases.All.Select(each => each.Engine.Positions).Any(has => has.IsFirstCopyRunning || has.Through.Keys.Any(AgreedOrigin.Is)),
            Apart = [.. apart],
            Unfed = [.. unfed],
            Databases = [.. own],
        };

        bool Passes(TableFilter filter, DatabaseName database) => filter == TableFilter.All || (!filter.IsNone && TablesOf(database).All(filter.Allows));

        IEnumerable<TableName> TablesOf(DatabaseName database) => databases.Find(database)?.Engine.Catalog is not { } catalog ? [] :
            from table in catalog.Tables.Values.Concat(catalog.Hidden.Values.Where(each => each.Declaration is null))
            where table.IsAgreed && IsForAll(known.Settings, database, table)
            select table.Name;
    }

    private static IEnumerable<TableName> Filled(IDatabaseHandle database) => database.Engine.Catalog.Tables.Values
        .Where(table => table.IsAgreed && database.Engine.Counts.Rows.GetValueOrDefault(table.Name) > 0).Select(table => table.Name);
}
