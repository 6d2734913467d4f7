using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// Proves rules 9-13, 16, 17, 20, 21 and 28 on the real engine and the real state machines: whatever breaks in between, after healing all nodes hold the same
/// rows (R-P2P-04, R-SYN-03, 04, 09, 12, 13). What fails is a seed.
/// </summary>
[Sampled]
[Slow]
public sealed class ReplicationModelSpecs
{
    [Fact]
    public void Nodes_that_sync_every_commit_should_converge_after_any_history() => Check(LongRun.Scale(60, 3000), sync: true);

    [Fact]
    public void Nodes_that_lose_what_was_not_synced_should_converge_after_any_history() => Check(LongRun.Scale(40, 4000), sync: false);

    /// <summary>Invariant 2 and rule 12: what a node only shows is in no position, no confirmation and no stream, so a power cut needs no comparison.</summary>
    [Fact]
    public void Nodes_that_put_off_syncs_should_converge_after_any_power_cut()
    {
        var cuts = 0;
        for (var seed = 0; seed < SampledAttribute.Share(LongRun.Scale(10, 3000)) || cuts == 0; seed++)
        {
            Assert.True(cuts > 0 || seed < 20, "no power cut came before a sync");
            var world = new ReplicationWorld(seed, sync: true, flows: seed % 3 == 2);
            world.PutOffSyncs();
            world.Run(new Random(seed).Next(200, 600));
            Assert.True(world.Converges(out var why) && world.KeepsDrainedWriteThroughPowerCut(), $"seed {seed}: {why}");
            if (world.Reached.ContainsKey(Branch.KilledBeforeSync)) cuts++;
        }
    }

    /// <summary>Rule 20: which tables pass changes at both ends, each in its own time, while they are copied and while they are not.</summary>
    [Fact]
    public void Flows_that_change_at_any_time_should_leave_nothing_out_once_they_are_open() => Check(LongRun.Scale(60, 20000), sync: true, flows: true);

    /// <summary>
    /// Rules 13, 21: who was copying from it goes on from another, also where the others were copying from it too. What of a copy had come before it was cut, and nobody
    /// else has, no vector speaks of: about one history in five hundred needs the comparison.
    /// </summary>
    [Fact]
    public void The_others_should_converge_when_a_node_is_gone_for_good() => Check(LongRun.Scale(60, 4000), sync: true, loses: true, mayCompare: LongRun.Scale(1, 8));

    [Fact]
    public void The_writes_of_a_node_that_drains_should_reach_all_others()
    {
        for (var seed = 0; seed < LongRun.Scale(15, 1000); seed++)
        {
            var world = new ReplicationWorld(seed, sync: true, loses: true);
            world.Run(500);
            var allHaveItsWrites = world.DrainOne();
            Assert.True(world.Converges(out var why) && allHaveItsWrites(), $"seed {seed}: {why}");
        }
    }

    [Fact]
    public void The_writes_of_a_node_that_drains_should_outlast_a_power_cut_of_peers_that_do_not_sync()
    {
        for (var seed = 0; seed < LongRun.Scale(5, 1000); seed++)
        {
            var world = new ReplicationWorld(seed, sync: false);
            world.Run(50);
            Assert.True(world.Converges(out var why) && world.KeepsDrainedWriteThroughPowerCut(), $"seed {seed}: {why}");
        }
    }

    /// <summary>Rules 12, 20: each of the others may have a part of what a node wrote that is gone for good, and none of them all.</summary>
    [Fact]
    public void What_is_left_of_a_node_that_is_gone_should_be_with_all_others() => Check(LongRun.Scale(60, 20000), sync: true, flows: true, loses: true, mayCompare: LongRun.Scale(0, 8));

    /// <summary>R-NRP-05: what is written after the last drop and the next birth is everywhere, and nothing else is anywhere.</summary>
    [Fact]
    public void A_table_that_was_dropped_and_made_again_at_any_time_should_hold_the_same_rows_everywhere() => Check(LongRun.Scale(40, 5000), sync: true, drops: true);

    /// <summary>The copy's last rows were written when its session was gone and the next one streamed already: nobody went on with it.</summary>
    [Fact]
    public void A_copy_should_go_on_whose_source_was_gone_before_its_last_rows_were_written() =>
        CheckCase(loses: true, world => world.LoseSourceOfUnwrittenCopy(), world => world.Reached.ContainsKey(Branch.StreamedBesideOrphanedCopy));

    /// <summary>
    /// Local writes that went on above lost ones, and what still waited at the peer when it was asked: both hid the loss from everybody (rule 16).
    /// </summary>
    [Fact]
    public void Lost_own_writes_should_come_back_also_when_newer_ones_were_made_before_anybody_was_asked() =>
        CheckCase(loses: false, world => world.LoseWritesAndWriteAgain(), world => world.WroteAboveLostWrites);

    /// <summary>A node that lost a write and wrote past it, while its peers had the lost one from each other's rows only.</summary>
    [Fact]
    public void What_no_position_shows_any_more_should_be_healed_by_comparing() => Assert.Equal(1, Check(1, sync: false, first: 4354, mayCompare: 1));

    /// <summary>Each waits half a minute for a peer that was not restored. One call of Converges lets a minute pass.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void Nodes_that_were_all_restored_should_be_one_database_within_two_minutes(int stepsApart) => Assert.All(Enumerable.Range(0, LongRun.Scale(5, 150)), seed =>
    {
        var world = new ReplicationWorld(seed, sync: true);
        world.Run(300);
        Assert.True(world.Converges(out var why), why);
        world.RestoreAll(stepsApart);
        Assert.True(world.Converges(out _) || world.Converges(out why), why);
    });

    /// <summary>Rule 10. Without the field, each node changes its expiration at any time.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Records_that_expire_and_are_evicted_at_any_time_should_be_the_same_everywhere(bool hasField)
    {
        var evicted = 0L;
        foreach (var seed in Enumerable.Range(0, SampledAttribute.Share(LongRun.Scale(25, 3000))))
        {
            var world = new ReplicationWorld(seed, sync: true);
            var expiry = world.Expire(hasField);
            world.Run(new Random(seed).Next(100, 1500));
            evicted += expiry.Evicted;
            Assert.True(world.Converges(out var why) && !world.Compared, $"seed {seed}: {why}");
        }

        Assert.True(evicted > SampledAttribute.Share(100), $"only {evicted} rows were evicted");
    }

    /// <summary>A seed means another history once the simulation changes. So a cluster at rest is steered towards the case, which must then occur.</summary>
    /// <param name="loses">True: a node is gone for good, and what it alone had may take a comparison. False: nodes lose what was not synced.</param>
    private static void CheckCase(bool loses, Action<ReplicationWorld> steer, Func<ReplicationWorld, bool> occurred)
    {
        var (seeds, seen) = (LongRun.Scale(20, 1000), 0);
        for (var seed = 0; seed < seeds; seed++)
        {
            var world = new ReplicationWorld(seed, sync: loses, loses: loses);
            Assert.True(world.Converges(out var why), $"seed {seed}: {why}");
            world.WriteEverywhere();
            Assert.True(world.Converges(out why), $"seed {seed}: {why}");
            steer(world);
            Assert.True(world.Converges(out why) && (loses || !world.Compared), $"seed {seed}: {why}");
            if (occurred(world)) seen++;
        }

        Assert.True(seen >= seeds / 10, $"the case occurred in only {seen} of {seeds} histories");
    }

    /// <summary>How many of them needed a comparison.</summary>
    private static int Check(int seeds, bool sync, int first = 0, int? mayCompare = null, bool flows = false, bool loses = false, bool drops = false)
    {
        seeds = SampledAttribute.Share(seeds);
        var failures = new List<string>();
        var compared = new List<int>();
        if (int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEED"), out var only)) (first, seeds) = (only, 1);
        for (var seed = first; seed < first + seeds && failures.Count < 3; seed++)
        {
            var world = new ReplicationWorld(seed, sync, flows, loses, drops);
            world.Run(new Random(seed).Next(100, 1500));
            if (drops)
            {
                world.BeginLastLife();
                world.Run(new Random(seed).Next(100));
            }

            if (loses) world.LoseOne();
            if (!world.Converges(out var why)) failures.Add($"seed {seed}: {why}");
            if (world.Compared) compared.Add(seed);
        }

        Assert.True(failures.Count == 0, string.Join("\n\n", failures));

        // What a node lost and wrote past, while all who had it only had it from each other's rows, is in no position any more: rule 28 is for that, and rarely needed.
        Assert.True(compared.Count <= (mayCompare ?? seeds / 500), $"{compared.Count} of {seeds} histories needed a comparison: {string.Join(", ", compared)}");
        return compared.Count;
    }
}
