using System.Text;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Consensus;

/// <summary>Brings requests to the leader, wherever that is, and answers them there.</summary>
internal sealed class LeaderRequests(SeatKeeper keeper)
{
    /// <summary>A topic of the consensus itself. It stands in no log.</summary>
    public const byte Retire = 253;

    private const int MostRequests = 8192;
    private const long MostBytes = 128 << 20;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(8), Pause = TimeSpan.FromMilliseconds(20);

    private int _requests;
    private long _bytes;

    public async Task<ReadOnlyMemory<byte>> AskAsync(byte topic, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        keeper.Want();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Deadline);
        while (true)
        {
            var reason = keeper.Fault is { } fault ? throw Unavailable(fault) : keeper.Delay;
            try
            {
                if (reason is null && keeper.Raft is { LeaderName: { } leader } raft)
                {
                    if (leader == keeper.Self) return await AnswerAsync(raft, leader, topic, request, deadline.Token).ConfigureAwait(false);
                    return await SendAsync(raft, leader, topic, request, deadline.Token).ConfigureAwait(false);
                }
            }
            catch (Exception failure) when (failure is NotLeadingException or VoterLinkException { MayHaveArrived: false })
            {
                reason = $"the leader cannot be asked: {failure.Message}";
            }
            catch (Exception failure) when (failure is UndecidedException or VoterLinkException or OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                reason = failure is OperationCanceledException ? $"the leader gave no answer within {Deadline.TotalSeconds} s"
                    : failure is VoterLinkException ? $"the leader gave no answer ({failure.Message})" : failure.Message;
                if (topic != Retire)
                    throw new OperationError(503, $"The request {UndecidedException.Words}: {reason}. Read before you repeat it");
            }

            // Callers need not wait for an election that has been failing for long.
            if (deadline.IsCancellationRequested || (keeper.Leaderless > Deadline && !ConsensusReport.ReachesMajority(keeper)))
            {
                cancellation.ThrowIfCancellationRequested();
                throw Unavailable(reason ?? ConsensusReport.WhyNoLeader(keeper));
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            // A request that is sent at the last moment would end without a known outcome.
            if (deadline.IsCancellationRequested) throw Unavailable(reason ?? ConsensusReport.WhyNoLeader(keeper));
        }
    }

    /// <summary>Answers a call of another node.</summary>
    public async Task AnswerAsync(NodeName peer, VoterCall call, Unpacker from, Packer to)
    {
        var raft = keeper.Raft ?? throw new VoterLinkException($"{keeper.Self} has no log");
        if (call is VoterCall.PreVote or VoterCall.Vote or VoterCall.Append or VoterCall.Snapshot)
        {
            await raft.AnswerAsync(peer, call, from, to).ConfigureAwait(false);
            return;
        }

        if (call != VoterCall.Ask) throw new VoterLinkException($"{keeper.Self} does not know call {(byte)call}");
        if (from.Id() != raft.Log.Group.Id) throw new VoterLinkException($"{keeper.Self} belongs to another group");
        if ((keeper.Fault ?? keeper.Delay) is { } reason) throw new VoterLinkException($"at {keeper.Self}, {reason}");
        using var deadline = new CancellationTokenSource(Deadline);
        try
        {
            var answer = await AnswerAsync(raft, peer, from.Byte(), from.Rest(), deadline.Token).ConfigureAwait(false);
            Committed().Flag(true).Rest(answer.Span);
        }
        catch (OperationError error)
        {
            Committed().Flag(false).Int(error.Status).Text(error.Message).Int(error.RetryAfterSeconds ?? 0).Text(error.Kind ?? "").Flag(error.IsTransient)
                .Byte((byte)error.Case);
        }
        catch (NotLeadingException)
        {
            throw new VoterLinkException($"{keeper.Self} does not lead");
        }

        Packer Committed()
        {
            var (index, term) = raft.Log.LastCommitted;
            return to.Long(index).Long(term);
        }
    }

    private static OperationError Unavailable(string reason) =>
        new(503, $"The cluster cannot decide now, and nothing was changed: {reason}") { RetryAfterSeconds = 1, Case = WriteCase.Unavailable };

    private async Task<ReadOnlyMemory<byte>> SendAsync(RaftGroup raft, NodeName leader, byte topic, ReadOnlyMemory<byte> request, CancellationToken deadline)
    {
        var answer = await keeper.Fellows.LinkTo(leader).CallAsync(
            VoterCall.Ask, request.Length, to => to.Id(raft.Log.Group.Id).Byte(topic).Rest(request.Span), Timeout.InfiniteTimeSpan, deadline)
            .ConfigureAwait(false);
        var committed = answer.Long();
        raft.Log.Learn(committed, answer.Long());
        if (!answer.Flag())
        {
            var (status, words) = (answer.Int(), answer.Text());
            throw new OperationError(status, words)
            {
                RetryAfterSeconds = answer.Int() is > 0 and var seconds ? seconds : null,
                Kind = answer.Text() is { Length: > 0 } kind ? kind : null,
                IsTransient = answer.Flag(),
                Case = EarlierAnswers.CaseOf(status, words, answer.Rest().Span),
            };
        }

        return answer.Rest();
    }

    private async Task<ReadOnlyMemory<byte>> AnswerAsync(RaftGroup raft, NodeName asker, byte topic, ReadOnlyMemory<byte> request, CancellationToken deadline)
    {
        var lead = raft.Lead ?? throw new NotLeadingException();
        var (requests, bytes) = (Interlocked.Increment(ref _requests), Interlocked.Add(ref _bytes, request.Length));
        try
        {
            if (requests > MostRequests || (requests > 1 && bytes > MostBytes)) throw Unavailable($"too many requests wait at the leader, {keeper.Self}");
            if (topic == Retire) await keeper.RetireAsync(raft, lead, new NodeName(Encoding.UTF8.GetString(request.Span)), deadline).ConfigureAwait(false);
            else return await raft.Machines[(AgreedTopic)topic].AnswerAsync(lead, asker, request, deadline).WaitAsync(deadline).ConfigureAwait(false);
            return default;
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
            Interlocked.Add(ref _bytes, -request.Length);
        }
    }
}
