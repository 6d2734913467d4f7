using Harper.Core.Time;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

[Slow]
public sealed class RefusalWarningSpecs
{
    [Fact]
    public async Task Refusals_should_be_a_warning_only_when_they_outlast_a_join()
    {
        const string Warning = "refuses this node";
        var (prefix, clock) = (Loopback.TakePrefix(), new StoppedClock());
        await using var member = new LocalNode($"{prefix}.1");
        await using var stranger = new LocalNode($"{prefix}.2", ("REPLICATION_ROUTES", $"[\"{member.Address}\"]")) { Clock = clock };
        await member.StartAndWaitAsync();
        await stranger.StartAndWaitAsync();
        await Wait.UntilAsync(() => Refusals() >= 3, "the stranger is refused again and again");
        Assert.DoesNotContain(Warning, stranger.Output, StringComparison.Ordinal);

        clock.Advance(TimeSpan.FromSeconds(31));
        await stranger.UntilLoggedAsync(Warning);

        int Refusals() => stranger.Running.Life.Parts.Board.Find(new(member.Address))?.Databases.GetValueOrDefault("system")?.Failures ?? 0;
    }

    private sealed class StoppedClock : IClock
    {
        private long _nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        public double NowMs => Interlocked.Read(ref _nowMs);

        public void Advance(TimeSpan time) => Interlocked.Add(ref _nowMs, (long)time.TotalMilliseconds);
    }
}
