using Harper.Core.Commit;
using Xunit;

namespace Harper.Tests.Core.Engine;

public sealed class RunSortSpecs
{
    [Fact]
    public void Any_items_should_be_sorted()
    {
        var random = new Random(1);
        for (var length = 0; length < 200; length++)
        {
            var items = Enumerable.Range(0, length).Select(_ => random.Next(length)).Chunk(random.Next(1, 50)).SelectMany(run => run.Order()).ToArray();
            var expected = items.Order().ToArray();
            RunSort.Sort<int>(items, (one, other) => one - other);
            Assert.Equal(expected, items);
        }
    }

    [Fact]
    public void Batches_that_have_overtaken_each_other_should_take_few_comparisons()
    {
        var batches = Enumerable.Range(0, 2000).Chunk(100).ToArray();
        new Random(1).Shuffle(batches);
        var (items, comparisons) = (batches.SelectMany(batch => batch).ToArray(), 0);
        RunSort.Sort<int>(items, (one, other) =>
        {
            comparisons++;
            return one - other;
        });
        Assert.Equal(Enumerable.Range(0, 2000), items);
        Assert.InRange(comparisons, 1, 4200);
    }
}
