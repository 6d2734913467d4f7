using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Agreement;

public sealed class UndecidedCommitSpecs
{
    private static readonly WantedLock Taken = ValueLock(1), Free = ValueLock(2);

    [Fact]
    public async Task A_commit_should_keep_its_locks_after_its_session_has_given_up()
    {
        var locks = new LeaderLocks(new LockSessions(1, 0, 0), TimeProvider.System, CancellationToken.None);
        var take = Take(Taken);
        await locks.AskAsync(take);
        var proposal = Proposal.WithoutWrites(DatabaseName.Data, ProposalPurpose.Judge, []);
        var commit = new LockRequest(LockStep.Commit) { Session = take.Session, Number = 2, Term = 1, Depth = 1 };
        var outcome = new TaskCompletionSource<Verdict>();
        var deciding = locks.DecideAsync(proposal with { Request = proposal.Request with { Locks = commit } }, _ => outcome.Task);

        await locks.AskAsync(new LockRequest(LockStep.Keep) { Session = take.Session, Number = 3, Term = 1 });
        var waiting = locks.AskAsync(Take(Taken)).AsTask();
        Assert.True((await locks.AskAsync(Take(Free))).IsServed);
        Assert.False(waiting.IsCompleted);

        outcome.SetResult(Verdict.Current(default, []));
        await deciding;
        Assert.True((await waiting).IsServed);
    }

    private static WantedLock ValueLock(byte value) => WantedLock.OfValue(DatabaseName.Data, new TableName("line"), "line_pkey", [value]);

    private static LockRequest Take(WantedLock wanted) => new(LockStep.Take) { Session = Guid.NewGuid(), Number = 1, Wanted = [wanted] };
}
