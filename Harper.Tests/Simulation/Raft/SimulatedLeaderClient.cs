using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Tests.Simulation;

/// <summary>Sends the requests of a workload without SQL sessions from a node to the leader. Its waits outlast a restart of that node.</summary>
internal sealed class SimulatedLeaderClient(SimulatedCluster cluster, SimulatedNode node) : ILockService
{
    private const double ApplyDeadlineMs = 5000;

    private readonly int _restarts = node.Restarts;

    public TimeProvider Time => field ??= new VirtualTime(cluster);

    public bool IsLeaderDistant => Raft.Current!.IsQuorumDistant;

    /// <summary>The node has restarted, so a session is gone, and its locks have to expire.</summary>
    private bool HasEnded => node.Restarts != _restarts;

    private SimulatedRaft Raft => cluster.Get<SimulatedRaft>();

    /// <summary>Commits through the leader, and waits for a while until the node has the commit. Null: the outcome is unknown.</summary>
    public async Task<CommitResult?> CommitAsync(CommitRequest.Local request)
    {
        var verdict = await ProposeAsync(Proposal.Of(node.Engine.Catalog, request with { After = node.Engine.Positions.Head }));
        if (verdict is null) cluster.Reach(Branch.UnknownOutcome);
        else await HasAppliedAsync(verdict.Last);
        return verdict?.Result;
    }

    /// <param name="holder">The session whose locks the writes need, if any.</param>
    /// <param name="step">Says whether the session's transaction ends.</param>
    public async Task<CommitResult?> CommitAsync(IEnumerable<LocalWrite> writes, LockHolder? holder = null, LockStep step = LockStep.Commit)
    {
        var request = new CommitRequest.Local([.. writes], "client");
        if (holder is null) return await CommitAsync(request);
        await holder.BeginTurnAsync(default);
        try
        {
            while (!holder.HasLost)
            {
                var locks = holder.Next(new LockRequest(step));
                var result = await CommitAsync(request with { Locks = locks });
                if (result is CommitResult.Written) holder.OnWritten(locks, wasRetried: false);
                if (result is not CommitResult.Rejected { Message: nameof(LockRefusal.NewLeader) }) return result;
                await holder.ReclaimAsync(default);
            }

            return Unwritten(nameof(LockRefusal.Lost)).Result;
        }
        catch (OperationError error)
        {
            return Unwritten(error.Message).Result;
        }
        finally
        {
            holder.EndTurn();
        }
    }

    /// <summary>True when the node may serve a linearizable read.</summary>
    public async Task<bool> CatchUpAsync() =>
        await ProposeAsync(Proposal.WithoutWrites(node.Name, ProposalPurpose.Judge, [])) is { Result: not CommitResult.Rejected } index
        && await HasAppliedAsync(index.Last);

    public async ValueTask<LockGrant> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        var call = new EncodedCall(AgreedTopic.Tables, new LockCall(database, request).Write());
        var grant = HasEnded ? null : await AskAsync(async term => LockGrant.Read((await term.AnswerAsync(node.Self, call)).Span));
        if (request.Step == LockStep.Reclaim && grant is { IsServed: true }) cluster.Reach(Branch.LocksReclaimed);
        return grant ?? throw new OperationError(503, "no answer");
    }

    public async Task WaitForAsync(DatabaseName name, ReadIndex index, CancellationToken cancellation)
    {
        if (!await HasAppliedAsync(index.Last) || HasEnded) throw new OperationError(503, "this node is behind");
    }

    private static Verdict Unwritten(string reason) =>
        new(new Stamp(0, new NodeName("none")), new CommitResult.Rejected(CommitRejection.Stopping, reason));

    /// <summary>An error that claims that nothing was written becomes a refusal, so the oracles check that claim.</summary>
    private Task<Verdict?> ProposeAsync(Proposal proposal)
    {
        var call = new EncodedCall(AgreedTopic.Tables, proposal.Write());
        return AskAsync(async term =>
        {
            try
            {
                return Verdict.Read((await term.AnswerAsync(node.Self, call)).Span);
            }
            catch (OperationError error) when (LockRefusals.Of(error) is { } refusal)
            {
                return Unwritten($"{refusal}");
            }
            catch (Exception failure) when (failure is NotLeadingException or OperationError { Case: WriteCase.Unavailable })
            {
                return Unwritten(failure.Message);
            }
        });
    }

    /// <summary>Null: there was no answer in time.</summary>
    private async Task<T?> AskAsync<T>(Func<SimulatedTerm, Task<T>> answer) where T : class
    {
        var call = Raft.ForwardAsync(node, answer);
        cluster.Calls.Watch(call);
        await cluster.Calls.WaitAsync(() => call.IsCompleted, SimulatedRaft.RequestDeadlineMs);
        return call.IsCompletedSuccessfully ? await call : null;
    }

    private Task<bool> HasAppliedAsync(Stamp commit) => cluster.Calls.WaitAsync(
        () => (commit.Version == 0 || node.VersionOf(commit.Origin) >= commit.Version) && node.Replica.Allows(ReplicaUse.ReadCurrent),
        ApplyDeadlineMs);
}
