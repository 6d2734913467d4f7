using Harper.Actors.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Tests.Simulation;

/// <summary>What one process of a node sees of Raft. It stands for <c>LeaderRequests</c>.</summary>
internal sealed class SimulatedConsensus(SimulatedCluster cluster, SimulatedNode node) : IConsensus
{
    private const double PauseMs = 100;

    public IReadOnlyList<NodeName>? OtherVoters => KnownVoters.Contains(node.Self) ? [.. KnownVoters.Where(voter => voter != node.Self)] : null;

    public IReadOnlySet<NodeName> KnownVoters { get; } = cluster.Nodes.Take(cluster.Setup.Voters).Select(voter => voter.Self).ToHashSet();

    public bool IsCutOff => Raft.IsCutOff(node);

    public bool IsLeaderDistant => Raft.Current!.IsQuorumDistant;

    public IEnumerable<NodeName> OlderVoters => [];

    private SimulatedRaft Raft => field ??= cluster.Get<SimulatedRaft>();

    public void Register(AgreedTopic topic, Func<IAgreedMachine> machine, RelayGuard? guard = null) => throw new NotSupportedException();

    public ILeadership? EnterLead() => Raft.VoterOn(node)?.Term is { } term && term.TryEnter() ? term : null;

    public void Start()
    {
    }

    public Task<ReadOnlyMemory<byte>> AskLeaderAsync(
        AgreedTopic topic, ReadOnlyMemory<byte> request, CancellationToken cancellation, Func<NodeName, bool>? through = null) =>
        AskLeaderAsync(new EncodedCall(topic, request), cancellation, through).AsTask();

    public async ValueTask<T> AskLeaderAsync<T>(ILeaderCall<T> call, CancellationToken cancellation, Func<NodeName, bool>? through = null)
    {
        for (var deadline = cluster.Time + SimulatedRaft.RequestDeadlineMs; cluster.Time < deadline;)
        {
            if (await AttemptAsync(call, cancellation) is { } answered) return await answered;
            await cluster.Calls.WaitAsync(() => cancellation.IsCancellationRequested, PauseMs, node);
        }

        throw new OperationError(503, "no leader is in reach") { Case = WriteCase.Unavailable };
    }

    /// <summary>Returns null if the request has certainly changed nothing, and never will.</summary>
    private async Task<Task<T>?> AttemptAsync<T>(ILeaderCall<T> request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var encoded = new EncodedCall(request.Topic, request.Write().ToArray());
        var (hasArrived, isAwaited, isWithdrawn) = (false, true, false);
        var call = Raft.ForwardAsync(node, async term =>
        {
            hasArrived = true;
            if (isWithdrawn) throw new NotLeadingException();

            // A leader on this node gets the request without its encoding, unless its sender has moved on.
            var isShared = term.Leader.Node == node && isAwaited;
            return isShared ? await term.AnswerAsync(node.Self, request) : request.Read(await term.AnswerAsync(node.Self, encoded));
        });
        cluster.Calls.Watch(call);
        await cluster.Calls.WaitAsync(() => call.IsCompleted || cancellation.IsCancellationRequested, SimulatedRaft.RequestDeadlineMs, node);
        isAwaited = false;
        if (call.IsCompletedSuccessfully) return call;
        cancellation.ThrowIfCancellationRequested();

        var failure = call.Exception?.InnerException;
        isWithdrawn = failure is NotLeadingException || (failure is not null && !hasArrived);
        if (isWithdrawn) return null;
        throw failure is OperationError { Status: not 502 } error ? error : new OperationError(503, "the leader gave no answer");
    }
}
