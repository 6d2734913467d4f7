using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Rule 21 with snapshots: nodes join and write among the faults of the simulation, and all converge without a comparison.</summary>
[Sampled]
[Slow]
public sealed class SnapshotModelSpecs
{
    [Theory]
    [InlineData("writes")]
    [InlineData("filters")]
    [InlineData("DDL")]
    public void Nodes_that_join_by_snapshot_should_converge_after_any_history(string among)
    {
        HashSet<Branch> missing = [Branch.SnapshotInstalled, Branch.SnapshotResumed, Branch.SnapshotMergedWithLog];
        for (var seed = 0; seed < SampledAttribute.Share(LongRun.Scale(18, 3000)) || missing.Count > 0; seed++)
        {
            Assert.True(missing.Count == 0 || seed < 200, $"no history reached {string.Join(", ", missing)}");
            var world = new ReplicationWorld(seed, sync: true, flows: among == "filters");
            world.UseSnapshots();
            if (among == "DDL") world.Declare(restores: false);
            var failure = Record.Exception(() => world.RunWithLateJoin(stepsBefore: 200, stepsAfter: 400));
            Assert.True(failure is null, $"seed {seed}: {failure}\n{world.LastNotes}");
            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
            missing.ExceptWith(world.Reached.Keys);
        }
    }
}
