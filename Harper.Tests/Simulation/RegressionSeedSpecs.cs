using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>The seeds of fixed bugs.</summary>
[Slow]
public sealed class RegressionSeedSpecs
{
    [Theory]
    // A copy of a fully sharded table to an edge never ends beside SQL tables.
    [InlineData("40:Eventual,Ddl,ListAppend,FullySharded,ShardByValue,HotCounter,Leaves,Edges,"
        + "SmallThresholds,Trim,Purge,Resync,Verify,Join,Drain,FilterChanges,FullDisk")]
    // A repair stores rows without their shapes.
    [InlineData("107:Eventual,Leaves,Snapshots,SmallThresholds,Purge,Resync,Join,ReadErrors,Corruption")]
    [InlineData("212:Eventual,Expiry,Snapshots,SmallThresholds,Trim,Purge,Join,Partitions,Crashes,Corruption")]
    [InlineData("382:Eventual,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Join,Corruption")]
    // A rolled-back node brings deleted values back under a later patch.
    [InlineData("304:Eventual,Purge,Resync,Join,Restore,DiskRollback")]
    // The same, with its own patch.
    [InlineData("404:Eventual,Expiry,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Join,Partitions,Crashes,FullDisk,DiskRollback,NodeLoss")]
    // A rolled-back or repaired hub keeps increments that the sum from its edge contains.
    [InlineData("325:Eventual,Edges,Snapshots,SmallThresholds,Trim,Purge,Restore,FilterChanges,Partitions,Crashes,DiskRollback")]
    [InlineData("456:Eventual,Leaves,Edges,Purge,Join,FilterChanges,Stalls,Crashes,ReadErrors,Corruption")]
    // A connection ignores a relayed origin after the clocks are corrected.
    [InlineData("1203:Eventual,Leaves,Trim,Purge,ClockJumps")]
    // A hub serves half a transaction that it has from an edge.
    [InlineData("329:Eventual,Ddl,ListAppend,Edges,Snapshots,Trim,Restore,Partitions,Crashes,Corruption")]
    // An edge counts increments again that one hub has summed.
    [InlineData("7:Edges,Trim,Purge,FilterChanges,Partitions,Crashes")]
    // TRUNCATE destroys a later insert that has left the log.
    [InlineData("0:EventualDdl,ShardedDdl,Trim,Partitions,Crashes")]
    // A snapshot is ignored after a copy that was cut before its first row.
    [InlineData("688102371:Eventual,ListAppend,Snapshots,Join")]
    // A copy from or to a rolled-back, restored or repaired node loses increments, or counts them twice.
    [InlineData("688106507:Eventual,Snapshots,SmallThresholds,Purge,DiskRollback")]
    [InlineData("688104504:Eventual,SmallThresholds,Purge,Restore,Partitions,FullDisk,Corruption")]
    [InlineData("1098:Eventual,Edges,SmallThresholds,Trim,Purge,Resync,Restore,DiskRollback")]
    [InlineData("1054:Eventual,Edges,SmallThresholds,Trim,Purge,Resync,Restore,DiskRollback")]
    [InlineData("1005:Eventual,Edges,Trim,Purge,Crashes,Corruption")]
    // A rolled-back node keeps deleted rows when it copies from a node that has not purged them itself.
    [InlineData("688102117:Eventual,Trim,Purge,Drain,Partitions,DiskRollback")]
    [InlineData("1000084:Eventual,Leaves,SmallThresholds,Trim,Purge,Join,Restore,Stalls,Crashes,ClockJumps,Corruption,DiskRollback")]
    // A copy skips a drop, and destroys rows that the drop has not seen.
    [InlineData("688106431:Eventual,Expiry,Ddl,EventualDdl,Leaves,Edges,Trim,Join,Partitions,Crashes,FullDisk")]
    // A new table takes the rows of a renamed one.
    [InlineData("688104205:Eventual,Ddl,ListAppend,EventualDdl,Leaves,SmallThresholds,Resync,Join,ClockJumps,RowLocks,ReadLeases")]
    // An insert under a column's former name loses its value after a truncation.
    [InlineData("688104000:Eventual,EventualDdl,ColdStart,DeferredSync,Trim,Purge,Resync,Join,Partitions,ClockJumps,ReadErrors")]
    // An edge's sweep removes a row before the edge has the commit that deleted it.
    [InlineData("688106042:Eventual,Ddl,Edges,ColdStart,Snapshots,DeferredSync,SmallThresholds,Trim,Restore,FilterChanges,Crashes,FullDisk,ReadErrors")]
    // An edge has wrong rows after a rollback, a repair, a clock jump or a copy from a lagging hub.
    [InlineData("688105794:Ddl,Edges,Snapshots,AsyncDurability,Purge,Crashes,DiskRollback")]
    [InlineData("688104643:Ddl,Edges,SmallThresholds,Trim,Restore,Partitions,Crashes")]
    [InlineData("688103002:Eventual,Ddl,Edges,DeferredSync,SmallThresholds,Trim,Purge,Restore,FilterChanges")]
    [InlineData("688102608:Eventual,Ddl,Edges,Trim,Crashes,DiskRollback")]
    [InlineData("688104884:Eventual,Edges,ColdStart,SmallThresholds,Trim,Purge,Join,Partitions,Stalls,Crashes,Corruption,DiskRollback")]
    [InlineData("688102602:Eventual,Edges,Trim,Join,Drain,FilterChanges,Crashes,Corruption")]
    [InlineData("688105492:Eventual,Edges,SmallThresholds,Trim,Purge,Join,FilterChanges,ClockJumps,FullDisk,DiskRollback")]
    [InlineData("688105339:Eventual,Ddl,ListAppend,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Partitions,Crashes,ClockJumps,DiskRollback,RowLocks,ReadLeases")]
    [InlineData("50100194:Eventual,Ddl,LargeTransactions,ColdStart,Drain,Partitions,Crashes,Corruption")]
    [InlineData("688103771:ListAppend,Edges,Partitions,Stalls,ClockJumps,RowLocks")]
    [InlineData("688102904:Eventual,ListAppend,EventualDdl,Edges,SmallThresholds,Trim,Join,Crashes,ClockJumps,FullDisk,ReadErrors,ReadLeases")]
    [InlineData("688103893:Eventual,Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Verify,FilterChanges,Stalls,Crashes,Corruption")]
    [InlineData("688101961:ListAppend,Edges,Snapshots,Trim,Verify,Join,Drain,Stalls,Crashes,ClockJumps,FullDisk")]
    [InlineData("1013:Eventual,Edges,Trim,Purge,Crashes,Corruption")]
    [InlineData("3272:Edges,SmallThresholds,Trim,Join,Corruption,DiskRollback")]
    [InlineData("3090:Edges,SmallThresholds,Trim,Purge,Resync,Join,FilterChanges,Crashes")]
    [InlineData("3195:Ddl,Edges,Trim,Purge,Resync,Join,Partitions,Crashes,Corruption")]
    [InlineData("3395:Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Restore,FilterChanges,Crashes")]
    [InlineData("3263:Edges,Trim,Purge,Join,Partitions,ClockJumps")]
    [InlineData("3107:Edges,Trim,Purge,Resync,Verify,ClockJumps")]
    [InlineData("3218:Edges,Trim,Partitions,Crashes,ClockJumps")]
    [InlineData("4090:Edges,SmallThresholds,Trim,Purge,Join,FilterChanges,DiskRollback")]
    [InlineData("4089:Edges,Trim,Restore,Partitions,Crashes,ClockJumps,DiskRollback")]
    [InlineData("4149:Ddl,Edges,SmallThresholds,Trim,Purge,Join,Partitions,Crashes,Corruption")]
    [InlineData("5137:Ddl,Edges,SmallThresholds,Trim,Partitions")]
    [InlineData("5362:Ddl,Edges,SmallThresholds,Trim,Verify,Join")]
    // A hub takes committed rows from an edge under the names of other tables.
    [InlineData("3062:Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes")]
    [InlineData("4293:Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Crashes,DiskRollback")]
    [InlineData("5005:Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Partitions,Crashes,DiskRollback")]
    [InlineData("5237:Ddl,Edges,SmallThresholds,Trim,Purge,Verify,Restore,Partitions,Corruption")]
    [InlineData("5020:Ddl,Edges,Trim,Purge,Resync,Restore,Partitions")]
    // A restored hub keeps deleted rows when its source has only a part of an origin's changes.
    [InlineData("4378:Edges,SmallThresholds,Trim,Purge,Verify,Join,Restore,DiskRollback")]
    [InlineData("5391:Edges,SmallThresholds,Trim,Purge,Resync,Verify,Restore,Crashes,Corruption")]
    // After a large write, a duplicate is not reported until COMMIT.
    [InlineData("122:SmallThresholds,Partitions,Crashes,Sql")]
    // SERIALIZABLE allows write skew after the writer has reloaded its state.
    [InlineData("8200090:SmallThresholds,Crashes,ReadErrors,Sql")]

    // A read sees part of a Raft commit after an interrupted copy.
    [InlineData("50220142:Eventual,Expiry,Ddl,ColdStart,SmallThresholds,Trim,Purge,Join,Drain,Crashes,FullDisk,ReadErrors,EventualUpdates")]
    [InlineData("50050177:Ddl,Edges,ColdStart,Trim,Purge,FilterChanges,Partitions,ReadErrors,DiskRollback")]

    // A new leaf stays incomplete.
    [InlineData("198025077:Eventual,ListAppend,Leaves,AsyncDurability,DeferredSync,SmallThresholds,Trim,Purge,Partitions,Crashes,DiskRollback,RowLocks")]

    // A node purges before an older write of an edge, or of a paused sender, has arrived.
    [InlineData("50170042:Eventual,Edges,ColdStart,Snapshots,Trim,Purge,Join,Partitions,Crashes,ClockJumps")]
    [InlineData("50090146:Eventual,Ddl,Edges,ColdStart,SmallThresholds,Purge,Resync,Join,FilterChanges,Partitions,ReadErrors,Sql")]

    // A rolled-back node brings back a purged row.
    [InlineData("198027105:Eventual,SmallThresholds,Trim,Purge,Resync,Restore,Stalls,Crashes,DiskRollback")]
    [InlineData("198027715:Eventual,Edges,SmallThresholds,Trim,Purge,Partitions,Corruption,DiskRollback,Sql,ActiveActive,Publications")]
    [InlineData("3400200:Eventual,Snapshots,Trim,Purge,Resync,Partitions,Corruption,DiskRollback")]

    // A copied SQL row lacks columns on a node with a slow clock.
    [InlineData("198028704:Eventual,ListAppend,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Stalls,Crashes,ClockJumps,DiskRollback,RowLocks,"
        + "EventualUpdates")]

    // A joining node forgets that it is incomplete.
    [InlineData("1000124:Eventual,Ddl,LargeTransactions,AsyncDurability,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Stalls,Crashes,ClockJumps,"
        + "ReadErrors,DiskRollback,NodeLoss")]

    // An idle session keeps the locks of a failed cleanup.
    [InlineData("198025969:Eventual,Expiry,Snapshots,SmallThresholds,Trim,Verify,Drain,Restore,Crashes,Corruption,Sql,ActiveActive,Publications")]

    // A foreign key is validated against unresolved intents.
    [InlineData("1000196:Eventual,Edges,SmallThresholds,Purge,Resync,FilterChanges,Stalls,Sql,ActiveActive,Publications")]

    // A log that is trimmed during a rebalancing step loses a sharded write.
    [InlineData("2000548:Eventual,FullySharded,GuardedShards,Leaves,Edges,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Resync,"
        + "Partitions,Crashes,Sql")]

    // An edge lacks a row, or an increment, of a fully sharded table.
    [InlineData("2000055:FullySharded,GuardedShards,Leaves,Edges,Snapshots,DeferredSync,Trim,Purge,Verify,FilterChanges,Partitions,FullDisk,ReadErrors")]
    [InlineData("3100270:Ddl,FullySharded,SingleReplica,Leaves,Edges,OldRelease,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,"
        + "Resync,Verify,FilterChanges,Stalls")]

    // A repeated rejection removes an edge's new row.
    [InlineData("2000964:Eventual,Edges,SmallThresholds,Purge,Drain,FilterChanges,Partitions,DiskRollback,Sql")]

    // A row enters a filter with the columns of a later commit.
    [InlineData("2000981:Eventual,Ddl,Leaves,Edges,ColdStart,AsyncDurability,Trim,Purge,Join,Drain,FilterChanges,Partitions,Crashes,ReadErrors,NodeLoss")]

    // A purged row returns after an earlier repair has found no complete replica.
    [InlineData("952003065:Ddl,SmallThresholds,Trim,Purge,Verify,Join,Restore,Partitions,Corruption")]

    // A row from a fast clock survives TRUNCATE.
    [InlineData("952004398:Eventual,ListAppend,EventualDdl,ShardedDdl,Snapshots,SmallThresholds,Purge,Verify,Join,Crashes,ClockJumps")]

    // A cascade that has missed a new child fails with 23503.
    [InlineData("952002972:Eventual,ListAppend,SmallThresholds,Trim,Purge,Join,Partitions,RowLocks,Sql")]

    // A restored node does not get back the writes that only one peer has.
    [InlineData("3100935:Eventual,DeferredSync,SmallThresholds,Trim,Purge,Resync,Verify,Restore,Stalls,Crashes,ClockJumps,FullDisk,Corruption,NodeLoss")]

    // A voter that has rewritten a table asks a newcomer for snapshots forever.
    [InlineData("831030809:Ddl,LargeTransactions,ColdStart,Snapshots,SmallThresholds,Crashes")]

    // A copy from a rolled-back node hides one of its deletes from the receiver.
    [InlineData("831031032:Eventual,ColdStart,Purge,Partitions,Crashes,DiskRollback")]

    // A joining node loses its source, and takes the copy of another empty node for complete.
    [InlineData("4302135:Ddl,ColdStart,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Crashes")]

    // The stream after a copy excludes peers that were lost during the copy.
    [InlineData("4209386:Eventual,Line,Snapshots,Trim,Verify,Join,Partitions,ReadErrors,CounterRuns")]

    // An old snapshot loses the rows of a table that the receiver has since created and renamed, if its name is in use again.
    [InlineData("118973549:Ddl,EventualDdl,ShardedDdl,ColdStart,Snapshots,SmallThresholds,Verify,Partitions")]

    // A staging table stays on a node that has lost its declaration in a file repair.
    [InlineData("118973688:Eventual,Snapshots,SmallThresholds,Trim,Verify,Join,Crashes,Corruption,CounterRuns,Sql,EventualUpdates,Publications")]

    // A copied counter brings an increment that is ahead of the clock, which revives a deleted SQL row.
    [InlineData("674776570:AsyncDurability,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Crashes,ClockJumps,DiskRollback,EventualUpdates")]

    // A snapshot discards the sequence ranges of its receiver.
    [InlineData("674777175:Snapshots,Corruption,Sql,ActiveActive,Sites")]

    // A joining node with a slow clock serves reads while it defers the copied rows.
    [InlineData("674777336:Eventual,EventualDdl,Snapshots,SmallThresholds,Trim,Verify,Join,Partitions,Crashes,ClockJumps,CounterRuns")]

    // A rolled-back hub copies only from its edge, and then takes changes from a log that a purged delete had removed.
    [InlineData("674778019:Eventual,Expiry,Ddl,Edges,SmallThresholds,Purge,Resync,FilterChanges,Partitions,Crashes,DiskRollback,CounterRuns")]

    // After a partition, a hub reads an origin's log, but looks up the changed rows for its edges without that origin.
    [InlineData("1032429719:FullySharded,Leaves,Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Join,Drain,Partitions,Stalls,ReadErrors,CounterRuns,Swarm")]

    // Nodes that need copies from each other close their sessions while the ends of those copies are in flight.
    [InlineData("5:Edges,SmallThresholds,Trim,Purge,Join,Partitions,Stalls,Crashes,Corruption,Swarm")]

    // A relay forwards a superseded delete without its value, to a node that defers the newer write.
    [InlineData("577686855:Eventual,Edges,ColdStart,Snapshots,SmallThresholds,FilterChanges,Partitions,Crashes,ClockJumps,ReadErrors,Corruption,Swarm")]
    [InlineData("577687310:Eventual,Receivers,SmallThresholds,Trim,Purge,Resync,Join,Partitions,Crashes,ClockJumps,Swarm")]

    // An edge never gets back a row whose move a rolled-back hub has lost.
    [InlineData("577686989:Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Join,Partitions,FullDisk,Corruption,DiskRollback,Swarm")]

    // A repaired edge brings a deleted row back, and a repaired hub lifts the rejection of a settled change.
    [InlineData("577687028:Edges,Snapshots,Purge,Corruption,Swarm")]
    [InlineData("577687378:Edges,Snapshots,SmallThresholds,Trim,Purge,FilterChanges,Crashes,ReadErrors,Corruption,CounterRuns,Swarm")]

    // Faults of the simulator's workloads.
    [InlineData("577686952:Eventual,Snapshots,SmallThresholds,Partitions,DiskRollback,CounterRuns,Sql,ActiveActive,Sites,Publications")]
    [InlineData("577686561:SmallThresholds,Trim,Purge,Resync,Partitions,Crashes,CounterRuns,Sql,RaftLogs,Swarm")]
    [InlineData("674777944:Eventual,SmallThresholds,Trim,Join,Partitions,CounterRuns,Sql,EventualUpdates,ActiveActive,Sites")]
    [InlineData("950238:Eventual,Ddl,ListAppend,Snapshots,SmallThresholds,Trim,Purge,Crashes,ClockJumps,ReadErrors,RowLocks,Sql,ActiveActive,Sites")]
    [InlineData("2000236:Eventual,Leaves,Edges,ColdStart,AsyncDurability,SmallThresholds,Trim,Purge,Join,Stalls,Crashes,ClockJumps,"
        + "ReadErrors,DiskRollback,Sql")]
    [InlineData("50220135:Eventual,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Join,Restore,Stalls,ClockJumps,Sql")]
    [InlineData("3000319:Eventual,Messages,FullySharded,Edges,Chains,Snapshots,Purge,Partitions,Stalls,Crashes")]
    [InlineData("50240024:Eventual,Leaves,AsyncDurability,SmallThresholds,Purge,Crashes,EventualUpdates")]
    [InlineData("50070002:ListAppend,ColdStart,Snapshots,AsyncDurability,Join,ReadErrors,NodeLoss,RowLocks,EventualUpdates")]
    [InlineData("50070195:Eventual,Messages,Ddl,EventualDdl,Edges,Snapshots,DeferredSync,Partitions,Crashes,ClockJumps,ReadErrors")]
    [InlineData("831031545:Eventual,Expiry,Snapshots,SmallThresholds,Trim,Restore,Partitions,Crashes,DiskRollback,NodeLoss,Sql,Publications")]
    [InlineData("7001299:Ddl,Snapshots,Resync,Join,Partitions,NodeLoss,Sql,ActiveActive")]
    [InlineData("831030344:Eventual,FullySharded,SingleReplica,ShardByValue,Snapshots,SmallThresholds,Purge,Verify,Join,FullDisk,Sql,ActiveActive")]
    [InlineData("961172:Eventual,ListAppend,EventualDdl,SmallThresholds,Trim,Purge,Resync,Join,ReadErrors,RowLocks,Sql,ActiveActive,Sites")]
    [InlineData("7001374:Eventual,Leaves,SmallThresholds,Trim,Purge,Drain,Sql,ActiveActive")]
    [InlineData("7001613:Eventual,Leaves,Snapshots,DeferredSync,SmallThresholds,Trim,Sql,ActiveActive")]
    [InlineData("7001919:Eventual,Snapshots,Trim,Purge,Verify,Stalls,ClockJumps,ReadErrors,NodeLoss,Sql,ActiveActive")]
    public void The_seed_should_pass(string seed)
    {
        var campaign = new Campaign();
        campaign.Add(History.Of(Setup.Parse(seed)));
        campaign.AssertPassed();
    }
}
