using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Simulation.Branch;
using static Harper.Tests.Simulation.Feature;

namespace Harper.Tests.Simulation;

/// <summary>The fixed seeds of the gate. Each spec names the rare branches that its histories must reach.</summary>
[Slow]
public sealed class SeedSpecs
{
    private const Feature Faults = Partitions | Crashes | Trim;
    private const Feature Cold = Eventual | ColdStart | Faults;
    private const Feature Mixed = Harper4 | Harper5 | Partitions | Stalls | Crashes;
    private const Feature Shards = FullySharded | Faults | Join;
    private const Feature Slots = Feature.Publications | Feature.Sql | Feature.EventualUpdates | SmallThresholds;

    [Theory]
    [InlineData(Cold)]
    [InlineData(Cold | TableFilters)]
    [InlineData(Cold | AsyncDurability)]
    [InlineData(Cold | NodeLoss | Line)]
    [InlineData(Cold | NodeLoss | Line | TableFilters)]
    [InlineData(RecreatedTables | Faults)]
    public void Replicas_should_converge_without_anti_entropy_repair(Feature features) =>
        Assert.InRange(Check(features, 10).Reached.GetValueOrDefault(NeededVerify), 0, 1);

    [Fact]
    public void Deferred_syncs_should_survive_power_failures() => Check(Cold | DeferredSync, 5, KilledBeforeSync);

    [Fact]
    public void A_drained_node_should_take_no_write_along() => Check(Eventual | Faults | Drain, 5, NodeDrained);

    [Fact]
    public void Expiring_rows_should_be_the_same_everywhere() => Check(Expiry | ColdStart | Faults, 8, Evicted);

    [Theory]
    [InlineData(Eventual)]
    [InlineData(Eventual | TableFilters)]
    [InlineData(Eventual | Ddl)]
    public void Nodes_should_join_by_snapshot(Feature tables) =>
        Check(tables | Faults | Join | Feature.Snapshots, 4, SnapshotInstalled, SnapshotMergedWithLog);

    [Fact]
    public void An_interrupted_snapshot_should_resume() => Check(Cold | Join | Feature.Snapshots, 1, SnapshotResumed);

    [Fact]
    public void Every_read_should_show_the_schema_and_rows_of_one_transaction() =>
        Check(Ddl | LargeTransactions | Faults | Restore | Resync, 8, TableRewritten, TableRenamed, IntentsCommitted, Undone, ReadRefused);

    [Fact]
    public void DDL_should_lose_no_eventually_consistent_row() => Check(EventualDdl | ShardedDdl | Faults, 8, DroppedRowsSaved);

    [Theory]
    [InlineData(Resync | Join | SmallThresholds)]
    [InlineData(Feature.Edges)]
    [InlineData(EventualDdl | ShardedDdl)]
    public void Updates_of_a_declared_table_should_merge_into_whole_rows_and_exact_sums(Feature more) =>
        Check(Feature.EventualUpdates | Faults | Purge | more, 3, UpdateLostToDelete);

    [Fact]
    public void Transactions_should_be_strictly_serializable() => Check(ListAppend | Faults, 8, ListAppended, UnknownOutcome, EntriesPipelined);

    [Fact]
    public void Batches_that_wait_for_a_local_quorum_should_be_strictly_serializable() =>
        Check(ListAppend | LocalQuorum | SmallThresholds | Faults, 3, ListAppended, UnknownOutcome, EntriesPipelined);

    [Fact]
    public void Locks_should_hold_through_elections() => Check(ListAppend | RowLocks | Faults, 6, CommittedUnderLocks, LocksReclaimed);

    [Fact]
    public void Unique_values_and_stored_entries_should_survive_elections() =>
        Check(UniqueAttribute | RaftLogs | Swarm | Faults, 2, DuplicateRefused, UncommittedEntryKept);

    [Fact]
    public void SQL_sessions_should_keep_their_isolation_levels_and_constraints() => Check(
        Feature.Sql | SmallThresholds | Faults | Resync | Restore, 6, SqlDeadlock, SqlOutcomeUnknown, SqlDdlInBlock, SqlIntentsCommitted);

    [Fact]
    public void Triggers_sequences_and_queues_should_act_once_through_elections_and_transfers() =>
        Check(Feature.Sql | Orders | SmallThresholds | Faults, 6, TriggerFired, JobTaken, LocksTransferred, CommittedBySuccessor);

    [Fact]
    public void A_new_constraint_should_hold_for_concurrent_writes() =>
        Check(Feature.Sql | Feature.Migrations | SmallThresholds | Faults, 4, NewConstraintChecked, SqlTimedOut);

    [Fact]
    public void Sales_with_local_constraints_should_add_up_through_partitions_and_migrations() => Check(
        Feature.Sql | ActiveActive | Faults | Purge | Resync, 6, LocalCommitWithoutQuorum, LocalRowsWithDdl, FencedRewrite);

    [Fact]
    public void Edges_and_leaves_should_sell_with_their_own_keys_and_list_all_violations() => Check(
        Feature.Sql | ActiveActive | Feature.Sites | Feature.Edges | Leaves | Faults | DiskRollback, 4, SaleOnEdge, KeyWithoutQuorum, ViolationListed);

    [Fact]
    public void A_slot_should_send_every_commit_once_on_any_node() => Check(
        Slots | Partitions | Crashes | Verify | Purge, 5, SlotCompared, SlotMoved, SlotReloadedTable, SqlIntentsCommitted);

    [Fact]
    public void A_slot_should_fail_at_a_gap() => Check(Slots | Faults | Resync | Restore | Join, 5, SlotCompared, SlotInvalidated);

    [Theory]
    [InlineData(None)]
    [InlineData(Feature.Sql)]
    public void Read_leases_should_serve_no_stale_read(Feature more) => Check(ListAppend | ReadLeases | ClockJumps | Faults | more, 4, LeasedRead);

    [Theory]
    [InlineData(None)]
    [InlineData(FilterChanges)]
    public void Edges_should_have_exactly_their_rows(Feature more) => Check(Feature.Edges | Faults | Purge | more, 10, EdgeHasRows, HubRefusedWrite);

    [Theory]
    [InlineData(None)]
    [InlineData(Feature.Restore | DiskRollback | Corruption)]
    public void Edges_should_lose_no_write_that_they_withhold(Feature more) =>
        Check(Feature.Edges | WithheldWrites | Faults | Purge | more, 6, WriteStayedOnEdge, WithheldWriteSent);

    [Fact]
    public void Harper_nodes_should_have_every_write() => Check(
        Mixed | Purge, 6, RelayedBy4, RelayedBy5, RelayedByOurs, RelayedToOriginal, V5Redialled, EarlyV5, TimeOfV5, Disbelieved, Settled, Evicted);

    [Fact]
    public void Copies_at_rest_should_change_nothing_beside_Harper_nodes() =>
        Check(Mixed | Purge | Combinations.Copies | CopiesAtRest, 4, CopyFromOurs, CopyFrom4, CopyFrom5, CopyTo4, CopyTo5, Reread);

    [Fact]
    public void Copies_at_any_time_should_raise_an_alarm_where_a_Harper_node_differs() =>
        Check(Mixed | Purge | Combinations.Copies, 6, UnaskedCopyFrom5, ResumedCopyTo5, Round, V5Waits, ExcludedByEdit);

    [Theory]
    [InlineData(Harper4 | Harper5)]
    [InlineData(OldRelease | Eventual | Purge)]
    public void Every_node_should_have_each_message_once_and_in_order(Feature beside) =>
        Check(Feature.Messages | Partitions | Crashes | beside, 5, RelayedByOurs);

    [Theory]
    [InlineData(SingleReplica | Trim)]
    [InlineData(SingleReplica | Purge)]
    [InlineData(NodeLoss | Trim)]
    public void Sharded_rows_should_end_whole_on_their_replicas(Feature more) => Check(Sharded | Partitions | Crashes | more, 3, RowsMoved);

    [Theory]
    [InlineData(ShardByValue | Purge)]
    [InlineData(ShardByValue | NodeLoss)]
    [InlineData(ShardByValue | SingleReplica | Drain)]
    [InlineData(ShardByValue | SingleReplica | GeoPinned)]
    [InlineData(Restore | Purge)]
    [InlineData(DiskRollback | Corruption | ShardByValue | Purge)]
    [InlineData(Restore | Corruption | Leaves | Feature.Edges | Purge)]
    [InlineData(SingleReplica | AsyncDurability)]
    [InlineData(SingleReplica | OldRelease)]
    [InlineData(SingleReplica | Harper4)]
    [InlineData(SingleReplica | Leaves | Chains | Purge)]
    [InlineData(Feature.Edges | Receivers | HotCounter | Purge)]
    [InlineData(Feature.Edges | Receivers | GuardedShards | ShardByValue)]
    public void Fully_sharded_rows_should_end_on_exactly_their_replicas(Feature more) => Check(Shards | more, 2, ShardedRead, RowsMoved);

    /// <summary>Goes on beyond the given number of seeds until all branches are reached, since any change of the product moves them.</summary>
    private static Campaign Check(Feature features, int seeds, params Branch[] branches)
    {
        Assert.True(Combinations.Allows(new Setup(0, features)));
        var campaign = new Campaign();
        for (var seed = 0; seed < seeds || (seed < 40 && !branches.All(campaign.Reached.ContainsKey)); seed++)
            campaign.Add(History.Of(new Setup(seed, features)));
        campaign.AssertPassed();
        Assert.Empty(branches.Except(campaign.Reached.Keys));
        return campaign;
    }
}
