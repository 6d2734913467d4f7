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
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>
/// Takes the writes of this node's clients to agreed tables to the leader, and answers when this node has what was decided. Every road comes here through
/// the <see cref="WritePipeline"/>. Any thread may use it.
/// </summary>
internal sealed class AgreedTables(IConsensus consensus, IDatabaseDirectory databases, MembershipView view, OtherNodes others) : WritePolicy
{
    /// <summary>How long the alarm of a write that nobody agreed on stays after the last one.</summary>
    private const double AlarmMs = 86_400_000;

    private static readonly TimeSpan ArrivalDeadline = TimeSpan.FromSeconds(5);

    /// <summary>Starts the consensus with the first agreed table, because its founding needs every member, and one may be away at the first write.</summary>
    public void Watch()
    {
        databases.Changed += (_, database) => Watch(database);
        foreach (var database in databases.All) Watch(database);
    }

    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        database.Engine.Catalog is { HasAgreedTables: true } catalog && writes.Names(catalog, static table => table.IsAgreed);

    public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) =>
        write.Database.Engine.Catalog is var catalog && WriteSplit.Of(catalog, request) is { } split
            ? CommitAsync(write.Database, catalog, split, write.Cancellation)
            : null;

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
        Task.WhenAll(databases.All.Where(database => database.Engine.Catalog.HasAgreedTables).Select(database => CatchUpAsync(database, cancellation)));

    public async Task CatchUpAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        var proposal = new Proposal(database.Name, [], new CommitRequest.Local([], null));
        Data.DatabaseLookup.OrThrow<CommitResult.Written>(await AskAsync(database, proposal, cancellation).ConfigureAwait(false));
    }

    /// <summary>Whether other nodes may judge writes too.</summary>
    public bool IsShared => others.Deciding.Any();

    public IEnumerable<string> Alarms(double now) =>
        from database in databases.All
        from write in database.Engine.Counts.Undecided.OrderBy(write => write.Value.At)
        where now - write.Value.At < AlarmMs && database.Engine.Catalog.Find(write.Key.Table) is { IsAgreed: true }
        select write.Value.Describe(database.Name, write.Key.Table, write.Key.Origin);

    private void Watch(IDatabaseHandle? database)
    {
        if (database is null) return;
        database.SchemaChanged += StartIfNeeded;
        StartIfNeeded(database);
    }

    private void StartIfNeeded(IDatabaseHandle database)
    {
        if (database.Engine.Catalog.HasAgreedTables) consensus.Start();
    }

    private async Task<CommitResult> CommitAsync(IDatabaseHandle database, DatabaseCatalog catalog, WriteSplit split, CancellationToken cancellation)
    {
        var proposal = Proposal.Of(catalog, split.ByCluster);
        RefuseNarrowDirections(catalog, proposal);
        if (database.RefusesWrites is { } full) return new CommitResult.Rejected(CommitRejection.NoRoom, $"Database '{database.Name}' takes no writes: {full}");
        if (split is { WritesHere: false, Here: { } checks } && await database.CommitAsync(checks).ConfigureAwait(false) is CommitResult.Rejected unmet)
            return unmet;
        var result = await AskAsync(database, proposal, cancellation).ConfigureAwait(false);
        return split.WritesHere && result is CommitResult.Written ? await database.CommitAsync(split.Here!).ConfigureAwait(false) : result;
    }

    private async Task<CommitResult> AskAsync(IDatabaseHandle database, Proposal proposal, CancellationToken cancellation)
    {
        var bytes = proposal.Request.Bytes > Proposal.MaxBytes ? default : proposal.Write();
        if (bytes.Length is 0 or > Proposal.MaxBytes) return new CommitResult.Rejected(CommitRejection.TooLarge, Proposal.TooLarge);
        var onlyReads = proposal.Request.Writes.All(write => write.Mode == WriteMode.Check);
        Verdict verdict;
        try
        {
            verdict = Verdict.Read((await consensus.AskLeaderAsync(AgreedTopic.Tables, bytes, cancellation).ConfigureAwait(false)).Span);
        }
        catch (OperationError error) when (error.Status == 503)
        {
            throw error.Case != WriteCase.Unknown ? Unavailable(error.Message)
                : onlyReads ? Unavailable("The leader was lost before it could say what is current: try again")
                : Unavailable(error.Message).As(WriteCase.Unknown);
        }

        // A refusal waits too, so that a caller who reads again finds what made it fail.
        var hasArrived = await database.WaitForVersionAsync(verdict.Last, ArrivalDeadline, cancellation).ConfigureAwait(false);
        if (verdict.Result is CommitResult.Rejected { Reason: CommitRejection.Overloaded } busy) throw Unavailable(busy.Message);
        if (hasArrived || verdict.Result is CommitResult.Rejected) return verdict.Result;
        var behind = $"This node has not received all that the cluster has decided for database '{database.Name}'";
        throw onlyReads
            ? Unavailable($"{behind}: try again, or ask another node")
            : Unavailable($"{behind}, so the write {UndecidedException.Words}: read on another node before you repeat it").As(WriteCase.Unknown);
    }

    /// <summary>Any node of ours may lead, and the leader needs every record.</summary>
    private void RefuseNarrowDirections(DatabaseCatalog catalog, Proposal proposal)
    {
        var known = view.Current;
        foreach (var peer in known.Plan.Peers.Values)
        {
            // Leaves decide nothing. On a leaf, the consensus refuses.
            if (peer.IsLeaf || peer.IsFar) continue;
            foreach (var (table, _) in proposal.Tables)
            {
                // The plan learns of a new database a moment later, so it is only the quick way to a yes.
                if (peer.Record is null || Passes(peer.Links.GetValueOrDefault(catalog.Database), table)) continue;
                if (catalog.Find(table) is not { IsAgreed: true }) continue;
                if (Passes(known.LinkWith(peer.Peer, LocalDatabase.Of(catalog)), table) || others.IsOriginal(peer.Peer)) continue;
                throw OperationError.Bad($"The cluster agrees on '{catalog.Database}.{table}', so it must replicate both ways between all nodes, "
                    + $"but it does not between this one and {peer.Peer}: open the direction, or list the database in 'replication.databases'");
            }
        }
    }

    private static bool Passes(DatabaseLink? link, TableName table) => link is not null && link.Sends.Allows(table) && link.Receives.Allows(table);

    private static OperationError Unavailable(string reason) => new(503, reason) { RetryAfterSeconds = 1, LacksAgreement = true, Case = WriteCase.Unavailable };
}
