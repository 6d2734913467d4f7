using Harper.Host.Composition;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>When a node gives memory back: once after it has worked, never while it does.</summary>
public sealed class QuietTrimSpecs
{
    private const long Megabyte = 1 << 20;

    [Fact]
    public void Memory_should_be_given_back_once_when_work_has_ended()
    {
        var plan = new QuietTrimPlan(0, 0);
        Assert.False(Look(ref plan, 20 * Megabyte));
        Assert.True(Look(ref plan, 21 * Megabyte));
        Assert.False(Look(ref plan, 21 * Megabyte));
        Assert.False(Look(ref plan, 90 * Megabyte));
        Assert.False(Look(ref plan, 150 * Megabyte));
        Assert.True(Look(ref plan, 151 * Megabyte));
        Assert.False(Look(ref plan, 152 * Megabyte));
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(5, 0)]
    public void The_c_library_should_be_asked_again_a_few_times_unless_work_begins(int megabytesPerLook, int times)
    {
        var plan = new QuietTrimPlan(0, 20 * Megabyte);
        Assert.True(Look(ref plan, 20 * Megabyte));
        Assert.Equal(times, Enumerable.Range(1, 9).Count(look => !Look(ref plan, (20 + (look * megabytesPerLook)) * Megabyte) && plan.LooksLeft > 0));
    }

    private static bool Look(ref QuietTrimPlan plan, long allocated)
    {
        (plan, var trim) = plan.Next(allocated);
        return trim;
    }
}
