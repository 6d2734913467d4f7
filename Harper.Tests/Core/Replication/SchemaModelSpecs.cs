using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Rule 54: changes of schema among the faults of the simulation.</summary>
[Sampled]
[Slow]
public sealed class SchemaModelSpecs
{
    [Theory]
    [SlowData(false)]
    [InlineData(true)]
    public void Every_node_should_show_the_schema_and_the_rows_of_one_decision_and_end_with_the_last(bool restores)
    {
        var (swaps, renames) = (0, 0);

        // A resumed copy goes back to an earlier table (98), a copy skips two renames of a column (44), and a relay has a newer row from a copy (392).
        int[] rareSeeds = restores ? [98] : [44, 392];
        foreach (var seed in Enumerable.Range(0, SampledAttribute.Share(LongRun.Scale(12, 2000))).Union(rareSeeds))
        {
            var world = new ReplicationWorld(seed, sync: true);
            var schemas = world.Declare(restores);
            var failure = Record.Exception(() => world.Run(1200));
            Assert.True(failure is null, $"seed {seed}: {failure}\n{world.LastNotes}");
            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
            swaps += schemas.Swaps;
            renames += schemas.Renames;
        }

        Assert.NotEqual(0, swaps);
        Assert.NotEqual(0, renames);
    }

    [Fact]
    public void Rows_of_a_new_sharded_table_should_stay_in_it_if_they_overtake_its_declaration()
    {
        for (var seed = 0; seed < SampledAttribute.Share(LongRun.Scale(6, 500)); seed++)
        {
            var world = new ReplicationWorld(seed, sync: true);
            var schemas = world.Declare(restores: false);
            schemas.CreatesSharded = true;
            var failure = Record.Exception(() => world.Run(500));
            Assert.True(failure is null, $"seed {seed}: {failure}\n{world.LastNotes}");
            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
        }
    }
}
