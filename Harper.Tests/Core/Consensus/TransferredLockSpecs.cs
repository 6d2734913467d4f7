using Harper.Core.Agreement;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Core.Consensus;

public sealed class TransferredLockSpecs
{
    private static readonly WantedLock Wanted = WantedLock.OfCommits(DatabaseName.Data, new TableName("t"), LockMode.AccessExclusive);

    private readonly LockSessions _before = new(term: 1, earlierTerm: 0, opensAtMs: 0), _after = new(term: 2, earlierTerm: 1, opensAtMs: 0);
    private readonly LockRequest _holder = Take(), _waiter = Take();

    [Fact]
    public void A_waiter_that_repeats_its_request_should_wait_until_the_transferred_lock_is_released()
    {
        Assert.Null(_before.Ask(_holder, 0, out _));
        Assert.Equal(LockRefusal.Waiting, _before.Ask(_waiter, 0, out _));
        _after.Import(_before.Export().Span, 0);

        Assert.Equal(LockRefusal.Waiting, _after.Ask(_waiter, 0, out _));
        Assert.Null(_after.Ask(Keep(_holder, number: 2, depth: 1), 0, out _));
        Assert.Equal(LockRefusal.Waiting, _after.Ask(_waiter, 0, out _));
        Assert.Null(_after.Ask(Keep(_holder, number: 3, depth: 0), 0, out _));
        Assert.Null(_after.Ask(_waiter, 0, out _));
    }

    [Fact]
    public void A_grant_that_was_not_delivered_should_count_once_and_expire_with_its_lease()
    {
        Assert.Null(_before.Ask(_holder, 0, out _));
        _after.Import(_before.Export().Span, 0);

        Assert.Null(_after.Ask(_holder, 0, out var session));
        Assert.Single(session.Batches);
        _after.Sweep(LockSessions.LeaseMs + 1);
        Assert.Equal(0, _after.Queues.Count);
    }

    private static LockRequest Take() => new(LockStep.Take) { Session = Guid.NewGuid(), Number = 1, Wanted = [Wanted] };

    private static LockRequest Keep(LockRequest of, int number, int depth) =>
        new(LockStep.Keep) { Session = of.Session, Number = number, Term = 1, Depth = depth };
}
