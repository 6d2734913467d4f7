using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Values;
using Microsoft.Extensions.Logging.Abstractions;

namespace Harper.Tests.Simulation;

/// <summary>Stands for <c>LeaderTerm</c>, which passes requests to the lock table, the commit state machine and the intent resolver.</summary>
internal sealed partial class SimulatedTerm
{
    private IntentResolver Intents => field ??= new(Locks, ResolveAsync, NullLogger.Instance, _ended.Token, _ended.Token) { Start = work => work() };

    /// <summary>Answers the encoded request of a SQL session.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request)
    {
        if (LockCall.Read(request.Span) is { } call) return (await LockAsync(call.Request)).Write();
        var proposal = Proposal.Read(request.Span, new ShapeCache());
        if (proposal is { Tables.IsEmpty: true, Request.Locks: null }) return (await ReadIndexAsync()).Write();
        var verdict = await SubmitAsync(proposal);
        if (IntentResolver.Concerns(proposal, verdict))
            verdict = await Intents.FollowAsync(leader.Node, proposal, verdict, () => SubmitAsync(proposal), default);
        return verdict.Write();
    }

    public async Task<LockGrant> LockAsync(LockRequest request)
    {
        var grant = request.Step != LockStep.Read ? await Locks.AskAsync(request)
            : request.Wanted.IsEmpty || Locks.AreFree(request.Wanted.AsSpan()) ? new LockGrant(ReadIndex.None)
            : LockGrant.Refused(LockRefusal.Busy);
        if (cluster.Trace is not null) cluster.Note(Describe(request, grant));
        if (grant.Refusal is not null || request.Step is LockStep.Keep or LockStep.Reclaim) return grant;
        var index = new ReadIndex((await ReadIndexAsync()).Last, []);
        return grant with { Index = request.ReadsOnlyLockedRows ? index.OfRows(request.Wanted, leader.Engine) : index };
    }

    private static string Describe(LockRequest request, LockGrant grant)
    {
        var locks = string.Join(", ", request.Wanted.Select(one => $"{one.Mode} {one.Name.Kind} {one.Name.Table} {TracedState.Text(one.Key)}"));
        return $"session {TracedState.Text(request.Session)} at depth {request.Depth}: {request.Step} {locks} -> {grant.Refusal?.ToString() ?? "granted"}";
    }

    private static async Task<Verdict> OrRedirectAsync(Task<Verdict> deciding)
    {
        var verdict = await deciding;
        return verdict.Result is CommitResult.Rejected { Message: Redirected } ? throw new NotLeadingException() : verdict;
    }

    private Task<Verdict> ResolveAsync(Proposal proposal, CancellationToken deadline)
    {
        if (!proposal.ChangesSchema) cluster.Reach(Branch.SqlIntentsResolved);
        return OrRedirectAsync(DecideAsync(proposal)).WaitAsync(deadline);
    }

    private Task<Verdict> SubmitAsync(Proposal proposal)
    {
        if (proposal.Request is not { Locks: { } locks, Name: { IsInDoubt: true } name } || Decided.Recall(name, out _) is not { } earlier)
            return OrRedirectAsync(Locks.DecideAsync(proposal, InvalidateAndDecideAsync));
        Locks.Hear(locks);
        return Task.FromResult(earlier);
    }
}
