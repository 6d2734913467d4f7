using Harper.Core.Identity;
using Harper.Host.Composition;
using Harper.Tests.Support;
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

    [Fact]
    public async Task Large_write_buffers_should_be_written_out_and_small_ones_should_stay()
    {
        await using var node = await new LocalNode("127.0.40.177").StartAndWaitAsync();
        foreach (var (database, count) in ((string, int)[])[("small", 5), ("large", 500)])
        {
            await node.CallAsync(new { operation = "create_table", database, table = "dog", primary_key = "id" });
            var records = Enumerable.Range(0, count).Select(id => new { id, text = new string('x', 6000) });
            await node.CallAsync(new { operation = "insert", database, table = "dog", records });
        }

        var small = Buffered("small");
        Assert.InRange(Buffered("large"), 5 * Megabyte, 8 * Megabyte);
        QuietTrim.WriteOutBuffers(node.Databases.All);
        await Wait.UntilAsync(() => Buffered("large") < Megabyte, "the buffers are written out");
        Assert.InRange(Buffered("small"), small, Megabyte);

        long Buffered(string database) => node.Databases.Find(new DatabaseName(database))!.Engine.ReadStoreFigures()!.WriteBufferBytes;
    }

    private static bool Look(ref QuietTrimPlan plan, long allocated)
    {
        (plan, var trim) = plan.Next(allocated);
        return trim;
    }
}
