using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Rule 22: a node that goes back in time does not resurrect rows whose tombstones were purged.</summary>
[Sampled]
public sealed class RestoreModelSpecs
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void Emptied_tables_should_stay_empty(bool isRestore, bool isStronglyConsistent)
    {
        for (var seed = 0; seed < SampledAttribute.Share(LongRun.Scale(20, 1000)); seed++)
        {
            var world = new ReplicationWorld(seed, sync: true);
            if (isStronglyConsistent)
            {
                world.Declare(restores: false);
                world.Run(250);
            }

            var resurrected = world.GoBackAfterPurge(isRestore);
            world.Run(seed % 2 * 300);

            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
            Assert.True(resurrected() == 0, $"seed {seed}: {resurrected()} rows are back\n{world.LastNotes}");
        }
    }
}
