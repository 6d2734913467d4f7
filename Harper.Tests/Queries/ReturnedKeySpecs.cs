using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Search;
using Xunit;

namespace Harper.Tests.Queries;

public sealed class ReturnedKeySpecs
{
    [Theory]
    [InlineData(64, true)]
    [InlineData(3, false)]
    public void A_search_should_remember_its_keys_only_within_the_memory_budget(int megabytes, bool areComplete)
    {
        var budget = new MemoryBudget(megabytes << 20);
        using (var keys = new ReturnedKeys(budget))
        {
            for (var number = 0; number < 100_000; number++)
            {
                Assert.True(keys.TryAdd(KeyOf(number)));
                if (number is 10 or 20) keys.ChangePlan();
            }

            Assert.Equal(areComplete, keys.AreComplete);
            Assert.InRange(budget.Used, 2 << 20, budget.Limit);
            Assert.False(keys.TryAdd(KeyOf(5)));
            Assert.False(keys.TryAdd(KeyOf(15)));
        }

        Assert.Equal(0, budget.Used);
    }

    private static RecordKey KeyOf(int number) => new(BitConverter.GetBytes(number));
}
