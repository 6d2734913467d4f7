using Harper.Core.Sessions;
using Xunit;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves that a stream pauses only while small transactions come faster than their peer confirms them.</summary>
public sealed class SendingPaceSpecs
{
    private static readonly SendingPace Slowest = new(SendingPace.LongestPauseMs, 0);

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(0, 0, true)]
    [InlineData(5, SendingPace.EnoughRecords, true)]
    [InlineData(5, 5, false)]
    public void A_lone_write_a_full_message_and_a_backlog_should_end_the_pauses(int transactions, int records, bool drained) =>
        Assert.Equal(0, Slowest.After(transactions, records, drained, settled: true).PauseMs);

    [Theory]
    [InlineData(1, 1, true, false), InlineData(1, 20, true, true), InlineData(1, 20, false, false), InlineData(4, 2000, true, false)]
    public void Only_small_shares_of_batches_should_gather_for_longer(int transactions, int records, bool drained, bool isLonger) =>
        Assert.Equal(isLonger, default(SendingPace).AfterShares(transactions, records, drained, settled: true).PauseMs > SendingPace.LongestPauseMs);

    [Fact]
    public void Only_late_confirmations_in_a_row_should_begin_the_pauses()
    {
        static int PauseAfter(params bool[] settled) => settled.Aggregate(default(SendingPace), (pace, each) => pace.After(1, 1, drained: true, each)).PauseMs;
        Assert.Equal(0, PauseAfter(false, false, true, false, false));
        Assert.NotEqual(0, PauseAfter(false, false, false));
    }

    [Theory]
    [InlineData(400, 0)]
    [InlineData(1000, SendingPace.LongestPauseMs)]
    [InlineData(15_000, SendingPace.LongestPauseMs)]
    public void The_pause_should_follow_the_rate_of_writes(int perSecond, int pauseMs)
    {
        var pace = new SendingPace(6, 0);
        for (var stretch = 0; stretch < 10; stretch++)
        {
            var gathered = Math.Max(1, pace.PauseMs * perSecond / 1000);
            pace = pace.After(gathered, gathered, drained: true, settled: true);
        }

        Assert.Equal(pauseMs, pace.PauseMs);
    }
}
