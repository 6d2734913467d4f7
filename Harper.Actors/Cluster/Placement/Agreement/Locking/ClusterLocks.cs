using System.Diagnostics;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>
/// Takes the requests of this node's sessions for locks to the leader. They travel as current reads, for which an older leader takes them.
/// Any thread may use it.
/// </summary>
internal sealed class ClusterLocks(IConsensus consensus, IDatabaseDirectory databases, MembershipView view)
{
    private static readonly TimeSpan ArrivalDeadline = TimeSpan.FromSeconds(5);

    /// <summary>False: the cluster has decided nothing that could concern this node.</summary>
    public bool AreInUse => databases.All.Any(database => database.Engine.Catalog.HasAgreedTables) || consensus.OtherVoters is not null;

    /// <inheritdoc cref="IConsensus.IsCutOff"/>
    public bool IsCutOff => consensus.IsCutOff;

    /// <exception cref="OperationError">One of <see cref="LockRefusals"/>, or 503.</exception>
    public async Task<Verdict> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        var proposal = new Proposal(database, [], new CommitRequest.Local([], null) { Locks = request });
        var hubs = AgreedFlows.HubsFor(view, databases.Find(database), proposal);
        return Verdict.Read((await consensus.AskLeaderAsync(AgreedTopic.Tables, proposal.Write(), cancellation, hubs).ConfigureAwait(false)).Span);
    }

    /// <summary>Returns when this node has all that the leader had decided when it answered.</summary>
    public async Task AwaitDecisionsAsync(DatabaseName name, Verdict answer, CancellationToken cancellation)
    {
        if (answer.Last.Version <= 0) return;
        IDatabaseHandle? database;
        for (var began = Stopwatch.GetTimestamp(); (database = databases.Find(name)) is null; await Task.Delay(10, cancellation).ConfigureAwait(false))
            if (Stopwatch.GetElapsedTime(began) > ArrivalDeadline) throw Behind();
        if (await database.EndTablesAsync(answer.Drops).ConfigureAwait(false) is not null
            || !await database.WaitForVersionAsync(answer.Last, ArrivalDeadline, cancellation).ConfigureAwait(false))
            throw Behind();

        OperationError Behind() =>
            new OperationError(503, $"This node has not received all that the cluster has decided for database '{name}': try again, or ask another node")
                .Unwritten();
    }
}
