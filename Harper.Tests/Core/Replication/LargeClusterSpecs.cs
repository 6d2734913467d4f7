using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 12 and 18 with many nodes, on the real plan, engine and sessions.</summary>
[Slow]
public sealed class LargeClusterSpecs
{
    [Fact]
    public void Nodes_that_join_a_mesh_one_by_one_should_restart_no_stream_and_hear_each_change_once()
    {
        var world = new LargeWorld(seed: 1);
        for (var joined = 0; joined < LongRun.Scale(10, 48); joined++)
        {
            world.Add(1, _ => []);
            Rest(world);
        }

        // A socket of a newcomer may begin anew for its copy. No socket does for a further newcomer.
        Assert.InRange(world.MostStreams, 1, 3);
        AssertEachHearsEachOnce(world);
        world.Shake(rounds: 10);
        Rest(world);
    }

    [Fact]
    public void Hubs_and_hundreds_of_leaves_should_form_one_cluster_that_hears_each_change_once()
    {
        var (hubs, nodes) = (LongRun.Scale(3, 10), LongRun.Scale(19, 500));
        var world = new LargeWorld(seed: 2);
        world.Add(hubs, _ => []);
        while (world.Nodes.Count < nodes)
        {
            world.Add((nodes - hubs) / 2, leaf => [leaf % hubs]);
            Rest(world);
        }

        AssertEachHearsEachOnce(world, everyNth: LongRun.Scale(1, 23));
        world.Shake(rounds: 4);
        Rest(world);
    }

    [Fact]
    public void Leaves_of_two_hubs_should_converge_when_one_hub_is_gone_for_good()
    {
        for (var seed = 0; seed < LongRun.Scale(4, 500); seed++)
        {
            var world = new LargeWorld(seed);
            world.Add(3, _ => []);
            world.Add(4, leaf => [leaf % 3, (leaf + 1) % 3]);
            Rest(world, seed);
            world.Shake(rounds: 15);
            world.Lose(world.Nodes[seed % 3]);
            world.Shake(rounds: 5);
            Rest(world, seed);
        }
    }

    private static void AssertEachHearsEachOnce(LargeWorld world, int everyNth = 1)
    {
        var (before, writers) = (world.Transactions, world.Nodes.Where(node => node.Index % everyNth == 0).ToList());
        foreach (var node in writers) world.Write(node);
        Rest(world);
        Assert.Equal(writers.Count * (world.Nodes.Count - 1), world.Transactions - before);
    }

    private static void Rest(LargeWorld world, int seed = 0)
    {
        if (!world.ComesToRest()) Assert.Fail($"seed {seed}: {world.Nodes.Count} nodes do not become equal\n{world.LastNotes}");
    }
}
