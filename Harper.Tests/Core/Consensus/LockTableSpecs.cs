using Harper.Core.Consensus;
using Xunit;

namespace Harper.Tests.Core.Consensus;

public sealed class LockTableSpecs
{
    private static readonly LockCommand Ann = new(LockVerb.Acquire, "report", Guid.NewGuid(), "ann", 100), Bob = Ann with { Token = Guid.NewGuid() };

    private readonly LockTable _table = new();

    [Fact]
    public void A_lock_should_end_by_the_word_of_the_leader_and_not_by_the_clock_of_who_applies()
    {
        _table.Apply(Ann, 1, nowMs: 0);
        Assert.False(_table.Apply(Bob, 2, nowMs: 5000).Done);
        Assert.Equal(3, _table.Apply(Bob with { RunOut = [("report", 1)] }, 3, nowMs: 0).Lock!.Fence);
        Assert.False(_table.Apply(Ann with { Verb = LockVerb.Release }, 4, nowMs: 0).Done);
    }

    [Fact]
    public void A_renewal_that_comes_first_should_save_the_lock_and_keep_its_fence()
    {
        _table.Apply(Ann, 1, nowMs: 0);
        _table.Apply(Ann with { Verb = LockVerb.Renew, TtlMs = 0 }, 2, nowMs: 90);
        var (isGranted, held) = _table.Apply(Bob with { RunOut = [("report", 1)] }, 3, nowMs: 100);
        Assert.Equal((false, 1, 90), (isGranted, held!.Fence, held.LeftMs(100)));
    }

    [Fact]
    public void A_restored_lock_should_have_its_whole_time_again()
    {
        var held = _table.Apply(Ann, 1, nowMs: 0).Lock!;
        var other = new LockTable();
        other.Restore(_table.Save(), nowMs: 7000);
        Assert.Equal(held with { SeenAtMs = 7000 }, Assert.Single(other.All));
    }
}
