using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 29 to 31 on the real engine, sessions and keepers: after any history, every record is whole on exactly its holders. What fails is a seed.</summary>
[Sampled]
[Slow]
public sealed class ResidencyModelSpecs
{
    [Fact]
    public Task A_single_copy_should_survive_moves_partitions_and_kills() => CheckAsync(fewestCopies: 1);

    [Fact]
    public Task Two_copies_should_survive_a_node_that_is_gone_for_good() => CheckAsync(fewestCopies: 2, loses: true);

    [Fact]
    public Task Counters_that_move_while_they_are_added_up_should_count_each_addition_once() => CheckAsync(fewestCopies: 1, settles: true);

    /// <summary>Runs without a synchronization context, so that keepers go on in the very step that answers them.</summary>
    private static Task CheckAsync(int fewestCopies, bool loses = false, bool settles = false) => Task.Run(() =>
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEED"), out var only) ? [only]
            : Enumerable.Range(0, SampledAttribute.Share(LongRun.Scale(4, 200))).ToList();
        var fetched = 0L;
        foreach (var seed in seeds)
        {
            var world = new ReplicationWorld(seed, sync: true, loses: loses);

            // A copy would bring additions again that one of the nodes has added up, so the first copies come before.
            if (settles) Assert.True(world.Converges(out _));
            var residency = world.Spread(fewestCopies, settles);
            world.Run(new Random(seed).Next(100, 600));
            fetched += residency.Fetched;
            if (loses) world.LoseOne();
            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
        }

        Assert.True(fetched >= seeds.Count - 1, $"only {fetched} records moved before the healing");
    }, TestContext.Current.CancellationToken);
}
