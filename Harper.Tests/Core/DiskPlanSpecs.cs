using Harper.Core.Identity;
using Harper.Core.Storage;
using Harper.Core.TransactionLog;
using Xunit;

namespace Harper.Tests.Core;

/// <summary>What the logs may take of a disk, and which of their entries go for it.</summary>
public sealed class DiskPlanSpecs
{
    private const long MiB = 1 << 20, Volume = 10_240 * MiB;

    private static readonly LogState Log =
        new(1000, Oldest: 0, Head: 1000, LogBytes: 1000, RetentionMs: 1e9, MaxBytes: 1 << 30, AwayGraceMs: 500, CapGraceMs: 50);

    [Fact]
    public void Logs_within_their_share_should_stay_also_on_a_large_disk_that_others_have_nearly_filled()
    {
        Assert.Null(DiskPlan.ForLogs(new(2000 * MiB, Volume), [2000 * MiB, 48 * MiB]));
        Assert.Null(DiskPlan.ForLogs(new(2000 * MiB, 100 * Volume), [Volume]));
        Assert.Null(DiskPlan.ForLogs(new(0, 0), [Volume]));
    }

    [Fact]
    public void The_largest_logs_should_give_way_to_the_small_ones() =>
        Assert.Equal(new(890 * MiB, long.MaxValue), DiskPlan.ForLogs(new(5000 * MiB, Volume), [1500 * MiB, 12 * MiB, 1000 * MiB]));

    [Theory]
    [InlineData(824, 700)]
    [InlineData(0, 56)]
    public void A_disk_that_fills_up_should_shrink_the_logs_and_cut_no_member_off(long free, long cap) =>
        Assert.Equal(new(cap * MiB, long.MaxValue), DiskPlan.ForLogs(new(free * MiB, Volume), [1000 * MiB]));

    [Fact]
    public void Logs_above_two_fifths_should_get_a_limit() =>
        Assert.Equal(new(1792 * MiB, 3584 * MiB), DiskPlan.ForLogs(new(5000 * MiB, Volume), [4100 * MiB]));

    [Theory]
    [InlineData(long.MaxValue, null, 200)]
    [InlineData(long.MaxValue, 900d, 200)]
    [InlineData(long.MaxValue, 400d, 750)]
    [InlineData(500, null, 500)]
    public void What_a_member_lacks_should_go_only_above_the_limit_or_after_its_grace(long limit, double? awaySince, double upTo)
    {
        LogReader[] member = [new(new NodeName("peer"), 200, awaySince)];
        var trim = RetentionPolicy.MakeRoom(Log, new(250, limit), member, [])!;
        Assert.Equal((upTo, upTo > 200), (trim.UpTo, trim.CutOff.Length == 1));
        Assert.Equal(100, RetentionPolicy.MakeRoom(Log, new(250, limit), member, held: [100])!.UpTo);
    }
}
