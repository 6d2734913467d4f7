using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Agreement;

/// <summary>At a hub: passes the proposals of an attached node on, as far as the hub's own directions and filter allow them.</summary>
internal sealed class AttachedProposals(MembershipView view, IDatabaseDirectory databases, IConsensus consensus, AgreedTables tables)
{
    private static readonly TimeSpan SchemaDeadline = TimeSpan.FromSeconds(3), ArrivalPatience = TimeSpan.FromMilliseconds(200);

    private ShapeCache Shapes => field ??= new();

    /// <inheritdoc cref="RelayGuard"/>
    public async Task<ReadOnlyMemory<byte>> RelayAsync(NodeName asker, ReadOnlyMemory<byte> request, PassOn passOn, CancellationToken cancellation)
    {
        var (proposal, known, self) = (Proposal.Read(request.Span, Shapes), view.Current, view.Settings.Self);
        var database = databases.Find(proposal.Database);
        var link = known.Plan.Find(asker) is { } peer ? AgreedFlows.LinkOf(known, peer, proposal.Database, database?.Engine.Catalog) : null;
        if (link is null || !AgreedFlows.Allows(proposal, link.SessionSends, link.SessionReceives))
            throw OperationError.Bad($"{Exclusions.WordsOf(TableFeature.OneWayWrite, self.Value, asker.Value)}. {LeaderRequests.OpenDirections}");
        if (proposal.Request.Locks?.Claimed.Any(wanted => !MayLock(known, known.Plan.Find(asker)!, wanted)) == true)
            throw OperationError.Bad($"Nothing was locked, because {asker} may not write that table. {LeaderRequests.OpenDirections}");
        if (proposal.Request.Locks?.Draw is { } draw && !(link.SessionReceives.Allows(draw.Table) && link.SessionReceives.Allows(HiddenTables.Sequences)))
            throw OperationError.Bad($"Nothing was written, because {asker} may not write that table. {LeaderRequests.OpenDirections}");
        if (proposal.IsDrop && !proposal.Ending(database?.Engine.Catalog).All(table => link.Receives.Allows(table.Name)))
            throw OperationError.Bad($"Nothing was dropped, because {asker} may not write all records that would end: send the drop to a voter");

        if (link.Rows is { } rows) ReplicationFilters.RefuseFromEdge(proposal, rows.Filter, database?.Engine.Catalog);
        proposal.RefuseBeside(tables.OlderMembers);
        proposal.RefuseReadLeases(tables.Parts);
        if (proposal.ChangesSchema) database ??= (await databases.CreateAsync(proposal.Database).ConfigureAwait(false)).Database;

        // A leader that lacks a table resigns, and an attached node with a schema of its own must not cause that.
        if (!proposal.Tables.IsEmpty
            && await proposal.LackAsync(databases, SchemaDeadline, TimeProvider.System, cancellation).ConfigureAwait(false) is { } lack)
            throw LeaderCommits.Unwritten($"the hub {self} {proposal.Explain(lack, databases)}");
        AgreedFlows.RefuseBeside(consensus.OlderVoters, known, proposal, database?.Engine.Catalog);
        if (link.Rows?.Filter is { } filter && filter.Edge == asker && proposal.Tables.Any(table => filter.Up.ContainsKey(table.Name)))
            request = (proposal with { Request = proposal.Request with { Rows = filter } }).Write();
        var verdict = Verdict.Read((await passOn(request, AgreedFlows.HubsFor(view, database, proposal)).ConfigureAwait(false)).Span);

        // Streams let decided changes gather, and the asker waits for this one.
        if (database is not null && await database.WaitForVersionAsync(verdict.Last, ArrivalPatience, default).ConfigureAwait(false))
            database.HurryStreamsTo(asker);
        if (database is not null) await tables.RefuseUnmarkedDropsAsync(database, proposal, verdict.Last).ConfigureAwait(false);
        return (verdict with { Drops = verdict.Drops.RemoveAll(drop => !link.SessionSends.Allows(drop.Table)) }).Write();
    }

    /// <summary>A node that only reads a table may keep it from being dropped, as a dump does, but must not hold up its writers.</summary>
    private bool MayLock(MembershipSnapshot known, PeerPlan asker, WantedLock wanted) =>
        wanted is { Name.Kind: LockKind.Number or LockKind.Pair } or { Name.Kind: LockKind.Table, Mode: LockMode.AccessShare }
        || AgreedFlows.LinkOf(known, asker, wanted.Name.Database, databases.Find(wanted.Name.Database)?.Engine.Catalog).SessionReceives
            .Allows(new TableName(wanted.Name.Table));
}
