using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>Sends the lock requests and read index requests of this node to the leader. Any thread may use it.</summary>
internal sealed class ClusterLocks(IConsensus consensus, IDatabaseDirectory databases, MembershipView view)
{
    private static readonly TimeSpan ArrivalDeadline = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<DatabaseName, SharedRequest<LockGrant>> _reads = new();

    /// <inheritdoc cref="IConsensus.IsLeaderDistant"/>
    public bool IsLeaderDistant => consensus.IsLeaderDistant;

    /// <summary>False: the cluster has decided nothing that could concern this node.</summary>
    public bool AreInUse => databases.All.Any(database => database.Engine.Catalog.HasAgreedTables) || consensus.OtherVoters is not null;

    /// <inheritdoc cref="IConsensus.IsCutOff"/>
    public bool IsCutOff => consensus.IsCutOff;

    /// <exception cref="OperationError">One of <see cref="LockRefusals"/>, or 503.</exception>
    public Task<LockGrant> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        if (request is not { Step: LockStep.Read, Wanted.IsEmpty: true, WantsCounters: false } || IsLeaderDistant || databases.Find(database) is null)
            return SendAsync(new LockCall(database, request), cancellation);
        return _reads.GetOrAdd(database, static (name, locks) => locks.ReadsOf(name), this).SendAsync().WaitAsync(cancellation);
    }

    private SharedRequest<LockGrant> ReadsOf(DatabaseName database) =>
        new(() => SendAsync(new LockCall(database, new LockRequest(LockStep.Read)), default));

    private async Task<LockGrant> SendAsync(LockCall call, CancellationToken cancellation)
    {
        var answer = await consensus.AskLeaderAsync(AgreedTopic.Tables, call.Write(), cancellation, MayForward).ConfigureAwait(false);
        return LockGrant.Read(answer.Span);

        bool MayForward(NodeName hub) => AgreedFlows.MayForwardReads(view, databases, call.Database, hub);
    }

    /// <summary>Returns when this node has all that the leader had decided when it answered.</summary>
    public async Task AwaitDecisionsAsync(DatabaseName name, ReadIndex answer, CancellationToken cancellation)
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
