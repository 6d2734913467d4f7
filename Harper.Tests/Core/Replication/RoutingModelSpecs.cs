using System.Globalization;
using Harper.Tests.Support;
using Xunit;
using Xunit.Sdk;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// In any history every answer about a routed table is whole, and in the end every record is on exactly its holders.
/// <c>HARPER_SEED=first,count</c> sets the seeds.
/// </summary>
[Sampled]
[Slow]
public sealed class RoutingModelSpecs
{
    private static readonly string[] ByKey = ["""{"copies":2}""", """{"copies":3}""", """{"copies":2,"nodes":["127.0.0.3"]}"""];

    private static readonly string[] ByValue = ["""{"copies":2,"by":"x"}""", """{"copies":2,"by":"y","places":[{"value":1,"shard":1,"copies":2}]}"""];

    private static readonly string[] Single = ["""{"copies":1}""", """{"copies":1,"by":"x"}""", """{"copies":2}"""];

    /// <summary>Every node is inside, since the requests that an outside node passes on are not simulated.</summary>
    private static readonly string[] Strict = [.. ByValue[..1].Concat(Single).Select(rule =>
        $$"""{"strict":true,"nodes":["127.0.0.1","127.0.0.2","127.0.0.3","127.0.0.4","127.0.0.5"],{{rule[1..]}}""")];

    [Fact]
    public Task Records_placed_by_key_should_survive_cuts_kills_and_new_nodes() => CheckAsync(new(ByKey));

    [Fact]
    public Task Records_that_patches_move_should_stay_whole() => CheckAsync(new(ByValue));

    [Fact]
    public Task A_single_copy_should_survive_any_change_of_the_rule() => CheckAsync(new(Single));

    [Fact]
    public Task Two_copies_should_survive_a_node_that_is_gone_for_good() => CheckAsync(new([.. ByKey, .. ByValue], Loses: true));

    [Fact]
    public Task A_node_that_drains_should_take_no_record_along_even_with_a_single_copy() => CheckAsync(new(Single) { Drains = true });

    [Fact]
    public Task A_cluster_should_keep_its_records_until_no_first_node_is_left() => CheckAsync(new([.. ByKey, .. Single]) { ReplacesAll = true }, 0);

    [Fact]
    public Task Settlement_should_revive_no_record_and_count_each_addition_once() => CheckAsync(new([.. ByKey, .. ByValue], Settles: true));

    [Fact]
    public Task Former_holders_of_a_strict_table_should_drop_a_record_without_hearing_of_its_move() => CheckAsync(new(Strict));

    [Fact]
    public Task Early_sums_of_a_hot_counter_should_count_each_addition_once() => CheckAsync(new([.. ByKey, .. Single], Settles: true, Counts: true));

    [Fact]
    public Task A_node_that_missed_the_end_of_routing_should_revive_no_record_and_raise_no_alarm() =>
        CheckAsync(new([.. ByKey[..1], .. ByValue[..1]], Settles: true) { EndsRouting = true }, 0, 7);

    [Fact]
    public Task A_synced_write_should_survive_holders_that_do_not_sync_and_lose_power() => CheckAsync(new([.. ByKey, .. Single], Syncs: false));

    [Theory]
    [InlineData(SetBackCourse.MeetsWriter, 0)]
    [SlowData(SetBackCourse.LogIsTrimmedFirst, 1)]
    [SlowData(SetBackCourse.WriterRestarts, 0)]
    [SlowData(SetBackCourse.CopiesFirst, 1)]
    [SlowData(SetBackCourse.IsRelayedFirst, 0)]
    public Task A_replica_that_has_lost_what_it_confirmed_should_get_its_share_again(SetBackCourse course, int seed) =>
        CheckAsync(new(ByKey[..2]) { SetsBack = course }, seed);

    [Fact]
    public Task A_replica_that_has_lost_only_what_was_handed_over_should_get_its_share_again() =>
        CheckAsync(new(ByKey[..1]) { SetsBack = SetBackCourse.WereHandedOver }, 0);

    [Fact]
    public Task A_replica_that_has_lost_writes_should_get_its_share_again_although_their_writer_is_gone() =>
        CheckAsync(new(ByKey[1..2]) { SetsBack = SetBackCourse.WriterIsGone }, 1);

    [Fact]
    public Task Records_should_move_between_nodes_of_which_some_know_no_runs() => CheckAsync(new(Single) { HasEarlierNodes = true }, 0);

    [Fact]
    public Task Replicas_that_have_all_lost_what_they_confirmed_should_report_the_loss() =>
        CheckAsync(new(ByKey[..1]) { SetsBack = SetBackCourse.AllHaveLost }, 0);

    [Fact]
    public Task A_leaf_should_be_the_witness_when_all_central_nodes_have_lost_its_writes() =>
        CheckAsync(new(ByKey[..1]) { SetsBack = SetBackCourse.AllHaveLost, Attaches = [Attaching.Leaf] }, 0);

    [Fact]
    public Task Attached_leaves_and_chains_should_read_and_write_every_record_and_keep_none() =>
        CheckAsync(new([.. ByKey, .. Single], Settles: true) { Attaches = [Attaching.Leaf, Attaching.Chain, Attaching.ChainEnd] }, 0, 28);

    [Fact]
    public Task Attached_edges_and_receivers_should_end_with_exactly_their_records() =>
        CheckAsync(new([.. ByKey, .. Single]) { Attaches = [Attaching.Edge, Attaching.Receiver] }, 0, 19, 24, 139);

    [Fact]
    public Task Attached_edges_and_receivers_should_count_each_addition_once() =>
        CheckAsync(new(ByKey, Settles: true, Counts: true) { Attaches = [Attaching.Edge, Attaching.Receiver] }, 0, 1, 13, 24, 29);

    [Fact]
    public Task Attached_edges_and_receivers_should_not_bring_a_forgotten_record_back() =>
        CheckAsync(new(ByKey, Settles: true) { Attaches = [Attaching.Edge, Attaching.Receiver] });

    [Fact]
    public Task An_edge_should_get_a_write_that_was_out_of_reach_when_its_record_entered_the_filter() =>
        CheckAsync(new(ByKey[..1]) { Attaches = [Attaching.Edge], HidesWrite = true }, 1, 0);

    [Fact]
    public Task Attached_edges_should_neither_hear_of_other_records_nor_take_them() =>
        CheckAsync(new([.. ByKey, .. Single]) { Attaches = [Attaching.Edge, Attaching.Receiver], Guards = true }, 0, 1);

    [Fact]
    public Task Attached_originals_should_write_any_record_and_end_with_all() =>
        CheckAsync(new([.. ByKey, .. Single]) { Attaches = [Attaching.Original] }, 0, 3, 42, 80);

    /// <summary>Runs without a synchronization context, so that all code goes on in the very step that answers it.</summary>
    /// <param name="usual">The seeds of the usual run, unless they are the first few.</param>
    private static Task CheckAsync(RoutedTraits traits, params int[] usual) => Task.Run(() =>
    {
        var asked = Environment.GetEnvironmentVariable("HARPER_SEED")?.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        var (failures, reads, handed) = (new List<string>(), 0, 0L);
        var seeds = Enumerable.Range(
            asked?[0] ?? 0, asked?.ElementAtOrDefault(1) is { } count ? Math.Max(count, 1) : SampledAttribute.Share(LongRun.Scale(2, 500)));
        foreach (var seed in asked is null && !LongRun.IsOn && usual.Length > 0 ? usual.Take(SampledAttribute.Share(usual.Length)) : seeds)
        {
            var world = new RoutedWorld(seed, traits);
            try
            {
                world.Run(traits.HidesWrite ? 20 * (seed % 5) : new Random(seed).Next(50, 300));
            }
            catch (XunitException failure)
            {
                failures.Add($"seed {seed}: {failure.Message}");
            }

            (reads, handed) = (reads + world.Done.Reads, handed + world.Done.Handed);
        }

        Assert.True(failures.Count == 0, $"{string.Join('\n', failures.Select(failure => failure.Split('\n')[0]))}\n\n{failures.FirstOrDefault()}");
        Assert.True(reads > 0 && handed > 0, $"only {reads} reads were answered, and {handed} rows handed over");
    }, TestContext.Current.CancellationToken);
}
