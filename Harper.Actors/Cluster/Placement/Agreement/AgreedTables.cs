using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Cluster;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations.Data;
using Harper.Actors.Writing;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>
/// Takes the writes of this node's clients to agreed tables to the leader, and answers when this node has what was decided. Every road comes here through
/// the <see cref="WritePipeline"/>. Any thread may use it.
/// </summary>
internal sealed class AgreedTables(IConsensus consensus, IDatabaseDirectory databases, MembershipView view, OtherNodes others, AgreedDatabases actors)
    : WritePolicy
{
    private static readonly TimeSpan ArrivalDeadline = TimeSpan.FromSeconds(5);

    /// <summary>A change of schema has arrived only when its indexes are built.</summary>
    private static readonly TimeSpan SchemaDeadline = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<DatabaseName, double> _droppedTo = new();

    private UnmarkedDrops Unmarked => LazyInitializer.EnsureInitialized(ref field, () => new UnmarkedDrops(actors.Parts));

    public ClusterLocks Locks { get; } = new(actors.Consensus, actors.Databases, actors.View, actors);

    public LocalLocks LocalLocks { get; } = new(actors);

    public ReplicaBarrier Barrier => field ??= new(view, databases, others);

    public LocalSequences Sequences => field ?? LazyInitializer.EnsureInitialized(ref field, () => new LocalSequences(this, view));

    public AgreementParts Parts => actors.Parts;

    public ReadLeases Leases => actors.Leases!;

    public ReadLeaseOptIn LeaseOptIn => field ??= new(this);

    public ReplicationFilters Filters => field ??= new(view, others);

    /// <inheritdoc cref="TablesMachine.LockWaiters"/>
    public int LockWaiters => (actors.Machine?.LockWaiters ?? 0) + LocalLocks.Waiters;

    /// <inheritdoc cref="TablesMachine.ListLocks"/>
    public List<LockStatus> ListLocks() => [.. actors.Machine?.ListLocks() ?? [], .. LocalLocks.List()];

    /// <summary>The members of ours that are known to run a version without declarations.</summary>
    public Func<List<NodeName>> OlderMembers { get; set; } = () => [];

    /// <summary>Whether a peer is known to run a release that ignores <c>session_replication_role</c>.</summary>
    public Func<NodeName, bool> LacksReplicaRole { get; set; } = _ => false;

    /// <summary>Any of these could be the leader by the time of a commit.</summary>
    public List<NodeName> VotersWithoutReplicaRole => [.. consensus.KnownVoters.Where(LacksReplicaRole)];

    /// <summary>Starts the consensus with the first agreed table, so that the first write need not wait for its founding.</summary>
    public void Watch()
    {
        databases.Changed += (_, database) => Watch(database);
        foreach (var database in databases.All) Watch(database);
    }

    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        (database.Engine.Catalog is { HasAgreedTables: true } catalog && writes.Names(catalog, static table => table.IsAgreed))
        || (writes.Count > 0 && HiddenTables.Has(writes[0].Table));

    public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) =>
        write.Database.Engine.Catalog is var catalog && WriteSplit.Of(catalog, request) is { } split
            ? CommitAsync(write.Database, catalog, split, write.Cancellation)
            : null;

    /// <summary>Commits the node's own write to a hidden table.</summary>
    public Task<CommitResult> ProposeAsync(IDatabaseHandle database, CommitRequest.Local request, CancellationToken cancellation) =>
        CommitAsync(database, database.Engine.Catalog, WriteSplit.Of(database.Engine.Catalog, request)!, cancellation);

    /// <summary>Peers confirm positions, and a decided write lies anywhere before the head of the log.</summary>
    public override Task? ConfirmAsync(PendingWrite write, CommitResult.Written written, IWriteConfirmation confirmation) =>
        AgreedOrigin.Is(written.Stamp.Origin)
            ? confirmation.WaitAsync(write.Database.Name, write.Database.Engine.Positions.Head, write.Wish, write.Cancellation)
            : null;

    /// <summary>Returns when this node has all that was decided for a table, and at once if the table is not agreed.</summary>
    public Task CatchUpAsync(DatabaseName name, TableName table, CancellationToken cancellation) =>
        databases.Find(name) is { } database && database.Engine.Catalog.Find(table) is { IsAgreed: true }
            ? CatchUpAsync(database, cancellation)
            : Task.CompletedTask;

    /// <summary>Returns when this node has everything that was decided before the call, in all databases.</summary>
    public Task CatchUpAsync(CancellationToken cancellation) =>
        Task.WhenAll(databases.All.Where(database => database.Engine.Catalog.HasAgreedTables && !Leases.CoverAll(database.Name))
            .Select(database => CatchUpAsync(database, cancellation)));

    public async Task CatchUpAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        if (AgreedFlows.IsShutOut(view.Current, database) && consensus.OtherVoters is null) return;
        var proposal = Proposal.WithoutWrites(database.Name, ProposalPurpose.Judge, []);
        WriteResult.Of(await AskAsync(database, proposal, cancellation).ConfigureAwait(false)).OrThrow();

        foreach (var table in LoneDrops.InDoubt(actors.Parts, database))
        {
            if (!await LoneDrops.WaitAsync(database, table, cancellation).ConfigureAwait(false))
                throw Unavailable($"This node {LoneDrops.Describe(database, table)}");
        }

        await database.RequireReplicaAsync(ReplicaUse.ReadCurrent, ArrivalDeadline, cancellation).ConfigureAwait(false);
    }

    /// <summary>Has the cluster decide that a table ends, if it is agreed, so that nodes which are away drop it too. An older leader decides nothing.</summary>
    /// <param name="only">Null: all tables of the database.</param>
    /// <returns>False: no majority is in reach, so only the nodes that get the operation drop the table.</returns>
    public async Task<bool> DecideDropAsync(DatabaseName name, TableName? only, CancellationToken cancellation)
    {
        if (others.All.Count == 0 || databases.Find(name) is not { } database) return true;
        var purpose = only is null ? ProposalPurpose.DropAll : ProposalPurpose.Drop;
        var tables = Proposal.DroppedBy(database.Engine.Catalog, purpose)
            .Where(table => (only ?? table.Name) == table.Name && AgreedFlows.IsForAll(view.Settings, name, table));
        var proposal = Proposal.WithoutWrites(name, purpose, tables.Select(table => table.Name));
        try
        {
            if (!proposal.Tables.IsEmpty) WriteResult.Of(await AskAsync(database, proposal, cancellation).ConfigureAwait(false)).OrThrow();
            return true;
        }
        catch (OperationError error) when (error.LacksAgreement && consensus.IsCutOff)
        {
            return false;
        }
    }

    /// <summary>Whether other nodes may judge writes too.</summary>
    public bool IsShared => others.Deciding.Any();

    /// <summary>Whether directions may keep a table and its declaration from this node. Only a voter surely has all agreed tables to send.</summary>
    public bool MayLackTables(IDatabaseHandle database) => consensus.OtherVoters is null && !Taken(database, _ => true).IsNone
        && Taken(database, consensus.KnownVoters.Contains) != TableFilter.All;

    /// <summary>A session with write intents checks constraints, and so needs all rows of all tables.</summary>
    public bool ExchangesAllTables(IDatabaseHandle database) => !MayLackTables(database)
        && !database.Engine.Positions.IsEdge
        && (consensus.OtherVoters is not null
            || view.Current.Plan.Peers.Values.Any(peer => peer.Links.GetValueOrDefault(database.Name)?.Sends == TableFilter.All));

    /// <summary>The tables of which some edge has only a part.</summary>
    public IEnumerable<TableName> FilteredTables(IDatabaseHandle database) =>
        view.Current.Plan.Peers.Keys.SelectMany(peer => Core.Edges.EdgeLinks.FilteredTables(view.Current.Records.Find(peer), database.Name))
            .Concat(database.Engine.Positions.RowFilters.Values.SelectMany(filter => filter.Tables));

    public IEnumerable<string> Alarms(double now) => UndecidedWrites(now).Concat(
        from database in databases.All
        from table in LoneDrops.InDoubt(actors.Parts, database)
        select $"This node {LoneDrops.Describe(database, table)}");

    private TableFilter Taken(IDatabaseHandle database, Func<NodeName, bool> counts) => view.Current.Plan.Peers.Values.Where(peer => counts(peer.Peer))
        .Aggregate(TableFilter.None, (all, peer) => all.Or(peer.Links.GetValueOrDefault(database.Name)?.SessionReceives ?? TableFilter.None));

    private IEnumerable<string> UndecidedWrites(double now) =>
        from database in databases.All
        from write in database.Engine.Counts.Undecided.OrderBy(write => write.Value.At)
        where now - write.Value.At < write.Value.AlarmMs && database.Engine.Catalog.FindStored(write.Key.Table) is { IsAgreed: true }
        select write.Value.Describe(database.Name, write.Key.Table, write.Key.Origin);

    private void Watch(IDatabaseHandle? database)
    {
        if (database is null) return;
        database.SchemaChanged += StartIfNeeded;
        StartIfNeeded(database);
    }

    private void StartIfNeeded(IDatabaseHandle database)
    {
        if (!database.Engine.Catalog.HasAgreedTables) return;
        consensus.Start();
        Leases.OnSchemaChanged(database);
        actors.Wake(database.Name);
    }

    private Task<CommitResult> CommitAsync(IDatabaseHandle database, DatabaseCatalog catalog, WriteSplit split, CancellationToken cancellation)
    {
        var proposal = Proposal.Of(catalog, split.ByCluster);
        proposal.RefuseBeside(OlderMembers);

        // A voter that has just become an edge still reaches the leader without a hub.
        if (proposal.ChangesSchema && Filters.OwnIn(database.Name) is { } own) ReplicationFilters.RefuseFromEdge(proposal, own, catalog);
        proposal.RefuseReadLeases(Parts);
        if (proposal.ChangesSchema) proposal = proposal with { Request = proposal.Request with { After = database.Engine.Readable.Head } };
        RefuseUnshared(catalog, proposal);
        if (database.RefusesWrites is { } full)
            return Task.FromResult<CommitResult>(new CommitResult.Rejected(CommitRejection.NoRoom, $"Database '{database.Name}' takes no writes: {full}"));
        return split.Here is null && !proposal.ChangesSchema
            ? AskAsync(database, proposal, cancellation)
            : CommitWithLocalStepsAsync(database, catalog, split, proposal, cancellation);
    }

    private async Task<CommitResult> CommitWithLocalStepsAsync(
        IDatabaseHandle database, DatabaseCatalog catalog, WriteSplit split, Proposal proposal, CancellationToken cancellation)
    {
        if (split is { WritesHere: false, Here: { } checks } && await database.CommitAsync(checks).ConfigureAwait(false) is CommitResult.Rejected unmet)
            return unmet;

        // The catalog of a repeat may already show its first attempt.
        var before = proposal.Request.Name is { IsInDoubt: true } ? null : catalog;
        var optsIn = proposal.ChangesSchema && proposal.OptsInToReadLeases(before);
        if (optsIn && before is not null) await LeaseOptIn.RequireAllNodesAsync(cancellation).ConfigureAwait(false);
        var result = await AskAsync(database, proposal, cancellation).ConfigureAwait(false);
        if (result is not CommitResult.Written) return result;
        if (split.WritesHere) result = await LocalLocks.CommitAsync(database, split.Here!).ConfigureAwait(false);
        if (!optsIn) return result;
        var added = ReadLeaseOption.TablesOf(database.Engine.Catalog).Except(before is null ? [] : ReadLeaseOption.TablesOf(before));
        await LeaseOptIn.ConfirmAsync(database.Name, added, cancellation).ConfigureAwait(false);
        return result;
    }

    private async Task<CommitResult> AskAsync(IDatabaseHandle database, Proposal proposal, CancellationToken cancellation)
    {
        if (AgreedFlows.SentUnevenly(view.Current, database) is { } uneven)
            throw OperationError.Bad($"Only some hubs send the agreed table '{database.Name}.{uneven.Name}' to this edge: give all the same 'excludeTables'");
        if (proposal.Request.Bytes > Proposal.MaxBytes) return new CommitResult.Rejected(CommitRejection.TooLarge, Proposal.TooLarge);
        var onlyReads = !proposal.IsDrop && proposal.Request.Writes.All(write => write.Mode == WriteMode.Check);
        Verdict verdict;
        try
        {
            Locks.CountRequest();
            var hubs = AgreedFlows.HubsFor(view, database, proposal);
            verdict = await consensus.AskLeaderAsync(new ProposalCall(proposal), cancellation, hubs).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Status == 503)
        {
            throw error.Case != WriteCase.Unknown ? Unavailable(error.Message)
                : onlyReads ? Unavailable("The leader was lost before it could say what is current: try again")
                : Unavailable(error.Message).As(WriteCase.Unknown);
        }

        if (await database.EndTablesAsync(verdict.Drops).ConfigureAwait(false) is { } refusal)
            throw Unavailable($"The cluster has dropped a table of '{database.Name}', and this node cannot yet: {refusal}");
        if (proposal.Purpose == ProposalPurpose.Judge && verdict.Drops.Length > 0)
            await EndEarlierTablesAsync(database, verdict.Drops, cancellation).ConfigureAwait(false);
        if (proposal.IsDrop || (onlyReads && !database.Engine.Catalog.HasAgreedTables)) return verdict.Result;

        // A refusal waits too, so that a caller who reads again finds what made it fail. A session of SQL asks again instead, to keep its locks.
        var patience = proposal is { ChangesSchema: true, Request.Locks: null } && verdict.Result is CommitResult.Written ? SchemaDeadline : ArrivalDeadline;
        var hasArrived = await database.WaitForVersionAsync(verdict.Last, patience, cancellation).ConfigureAwait(false);
        if (hasArrived && proposal.Tables.IsEmpty && verdict.Last.Version > 0)
            hasArrived = await database.WaitUntilAsync(() => Covers(database, verdict.Last.Origin), ArrivalDeadline, cancellation).ConfigureAwait(false);
        if (verdict.Result is CommitResult.Rejected { Reason: CommitRejection.Overloaded } busy) throw Unavailable(busy.Message, busy);
        if (hasArrived) await RefuseUnmarkedDropsAsync(database, proposal, verdict.Last).ConfigureAwait(false);
        if (hasArrived || verdict.Result is CommitResult.Rejected) return verdict.Result;
        var behind = $"This node has not received all that the cluster has decided for database '{database.Name}'";
        throw onlyReads
            ? Unavailable($"{behind}: try again, or ask another node")
            : Unavailable($"{behind}, so the write {UndecidedException.Words}: read on another node before you repeat it").As(WriteCase.Unknown);
    }

    /// <summary>Refuses a current read of this node, or of one that it feeds, which may have copied its lack or shared its drop.</summary>
    public async ValueTask RefuseUnmarkedDropsAsync(IDatabaseHandle database, Proposal proposal, Stamp last)
    {
        if (proposal is not { Purpose: ProposalPurpose.Judge, Tables.IsEmpty: true } || last.Version <= 0) return;
        if (await Unmarked.InAsync(database, last).ConfigureAwait(false) is { } doubt) throw Unavailable($"The node {others.Self} {doubt.Reason}");
    }

    /// <summary>An answer names only the latest drops, the newest first. A node that knew none of them may have missed earlier ones.</summary>
    private async Task EndEarlierTablesAsync(IDatabaseHandle database, ImmutableArray<TableDrop> latest, CancellationToken cancellation)
    {
        if (latest[^1].Version > _droppedTo.GetValueOrDefault(database.Name))
            await AskAsync(database, Proposal.WithoutWrites(database.Name, ProposalPurpose.ListDrops, []), cancellation).ConfigureAwait(false);
        _droppedTo[database.Name] = latest[0].Version;
    }

    /// <summary>False: a peer with narrower directions has brought a version without the changes of a table that this node gets from another.</summary>
    private bool Covers(IDatabaseHandle database, NodeName origin) => !database.Engine.Positions.Covers.TryGetValue(origin, out var covered)
        || database.Engine.Catalog.Tables.Values.All(table => !table.IsAgreed || covered.Allows(table.Name) || table.AgreedSince > database.VersionOf(origin)
            || !others.Deciding.Any(peer => others.Receives(peer, database.Name, table.Name)));

    /// <summary>One group of voters decides for all databases, and its leader needs every record.</summary>
    private void RefuseUnshared(DatabaseCatalog catalog, Proposal proposal)
    {
        var known = view.Current;
        AgreedFlows.RefuseBeside(consensus.OlderVoters, known, proposal, catalog);
        foreach (var (name, _) in proposal.Tables)
        {
            var table = catalog.Find(name);
            if ((name != HiddenTables.Schema && table is not { IsAgreed: true }) || AgreedFlows.IsForAll(known.Settings, catalog.Database, table)) continue;
            foreach (var peer in others.Deciding.Select(known.Plan.Find).OfType<PeerPlan>().Where(peer => !peer.IsFar))
            {
                var link = AgreedFlows.LinkOf(known, peer, catalog.Database, catalog);
                if (link.IsApart || link.Rows is not null || (link.Sends.Allows(name) && link.Receives.Allows(name))) continue;
                throw OperationError.Bad(Exclusions.WordsOf(TableFeature.UnsharedDatabase, $"{catalog.Database}.{name}", peer.Peer.Value));
            }
        }
    }

    private static OperationError Unavailable(string reason, CommitResult.Rejected? cause = null) => new(503, reason)
    {
        RetryAfterSeconds = 1,
        LacksAgreement = true,
        Case = WriteCase.Unavailable,
        Sql = cause?.State is { } state ? (state, null) : null,
        BlockedBy = cause?.BlockedBy,
    };
}
