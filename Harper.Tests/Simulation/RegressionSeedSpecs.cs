using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>The seeds of fixed bugs.</summary>
[Slow]
public sealed class RegressionSeedSpecs
{
    [Theory]
    // A rolled-back hub forgot an edge's claim when another edge's copy made it copy from its peer again.
    [InlineData("655021303:Edges,ColdStart,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Crashes,ClockJumps,DiskRollback,CounterRuns,Sql,RaftLogs,"
        + "Swarm,Publications")]
    // A repaired leaf never learned that its hub had recovered between the handshake and the stream.
    [InlineData("823732053:Eventual,Leaves,DeferredSync,SmallThresholds,Trim,Resync,Join,Restore,Partitions,Stalls,Crashes,Corruption,CounterRuns,Swarm")]
    // A large UPDATE waited for a lock while its row was deleted and purged, and then wrote the row back.
    [InlineData("823733229:Eventual,SmallThresholds,Purge,Drain,Sql,Swarm")]
    // A refused put stayed on its edge, which had moved the row out before the hub made the row its own.
    [InlineData("319255816:Messages,Edges,SmallThresholds,Purge,Partitions,Stalls,Crashes,WithheldWrites,Sql")]
    // A resumed copy started again with fewer tables, and its receiver took it for a new copy with the later vector.
    [InlineData("319257790:Eventual,ColdStart,Trim,Join,TableFilters,Partitions,ClockJumps,FullDisk,Swarm")]
    // A node waited for the rest of an empty database's copy, whose source was gone.
    [InlineData("319255807:Eventual,Edges,ColdStart,Trim,Resync,Restore,FilterChanges,Partitions,Crashes,ReadErrors,NodeLoss,Swarm")]
    // A repaired hub did not inherit the purges of a resumed copy, and a restored edge brought a deleted row back.
    [InlineData("319254255:Eventual,Edges,SmallThresholds,Trim,Purge,Verify,Restore,Corruption,DiskRollback,Swarm")]
    // An edge applied a slower hub's deferred patch to a row that had left it.
    [InlineData("319253529:Edges,Snapshots,SmallThresholds,Trim,Purge,Join,FilterChanges,Crashes,ClockJumps,ReadErrors,DiskRollback,EventualUpdates,"
        + "RaftLogs,Swarm")]
    // A late handover brought back the former row of a record while its table rebalanced.
    [InlineData("876081917:FullySharded,SingleReplica,ShardByValue,Snapshots,Trim,Purge,Verify,Join,Partitions,Crashes,FullDisk,Sql,Swarm")]
    // A repaired node ignored its own lost write, which the source of its second copy still deferred.
    [InlineData("876081687:Eventual,Snapshots,Purge,Join,ClockJumps,ReadErrors,Corruption,Swarm")]
    // A restored node removed an expired row, and then patched it on the nodes that still had it.
    [InlineData("876080533:Expiry,Snapshots,SmallThresholds,Trim,Purge,Join,Drain,Restore,Partitions,Crashes,ReadErrors,Swarm")]
    // A hub got a withheld increment from the copy of another hub, and kept it from its other peers.
    [InlineData("402460767:Edges,Chains,DeferredSync,SmallThresholds,Resync,CounterRuns,WithheldWrites,Swarm")]
    // A replica waited forever for a write that the source of its copy had lost in a rollback.
    [InlineData("658439525:Expiry,SmallThresholds,Trim,Purge,Resync,Join,Drain,Partitions,Stalls,Crashes,ReadErrors,Corruption,DiskRollback,CounterRuns,"
        + "Swarm")]
    // A restored edge wrote to a purged row, and its copy brought back its older write too.
    [InlineData("658437459:Eventual,Edges,ColdStart,Snapshots,AsyncDurability,Trim,Purge,Verify,Drain,Restore,Partitions,Stalls,ReadErrors,Corruption,Swarm")]
    // The source of a copy received a lost write of the restored node after it had read some of its rows.
    [InlineData("658436518:Eventual,ColdStart,Snapshots,SmallThresholds,Join,Restore,Swarm")]
    // A hub withheld the changes of a row whose key its edge had missed in a dropped table of the same name.
    [InlineData("658434909:Ddl,Edges,Snapshots,FilterChanges,Swarm")]
    // A restored node crashed while it resumed a copy, and forgot that the source had its lost writes in the earlier rows.
    [InlineData("398335129:Eventual,SmallThresholds,Trim,Purge,Verify,Join,Drain,Restore,Partitions,Stalls,Crashes,ReadErrors,NodeLoss,Swarm")]
    // A node copied the database between a DROP TABLE and a CREATE TABLE, and missed a row that counted for the new table.
    [InlineData("398344156:EventualDdl,SmallThresholds,Join,Stalls,ClockJumps,Swarm")]
    // A rolled-back hub wrote before its first copy, and then asked only one of its edges for its lost writes.
    [InlineData("193953021:Edges,Snapshots,Trim,Purge,Partitions,Crashes,DiskRollback,Sql,Swarm,Publications")]
    // A hub sent its log again, and an old patch brought a strongly consistent row back to its edge.
    [InlineData("193953524:Ddl,Edges,DeferredSync,Crashes,WithheldWrites,RaftLogs,Swarm")]
    // A lagging hub got another hub's put from an edge, without a value that the edge had overwritten.
    [InlineData("193949961:Edges,SmallThresholds,Trim,Resync,FilterChanges,ClockJumps,WithheldWrites,Swarm")]
    // An edge's copy left out a logged write, whose row a hub had replaced.
    [InlineData("193944838:Eventual,Edges,Trim,Purge,Crashes,CounterRuns,WithheldWrites,Swarm")]
    // A rolled-back hub received two writes in the other order, and left the row on its edge.
    [InlineData("602147973:Edges,SmallThresholds,Trim,Purge,Verify,Join,FilterChanges,Partitions,Stalls,Crashes,DiskRollback,CounterRuns,Swarm")]
    // A new node took an established one for a newcomer, and left out a write that an edge had withheld.
    [InlineData("602139037:Edges,Trim,Purge,Resync,Verify,Join,FilterChanges,Partitions,Stalls,Crashes,FullDisk,ReadErrors,WithheldWrites,"
        + "EventualUpdates,Swarm")]
    // A hub that was empty at its repair reported a loss, and quarantined a later write of its edge.
    [InlineData("602144630:Edges,SmallThresholds,Trim,Restore,Corruption,Swarm")]
    // A second repair right after the first did not mark the replica as incomplete.
    [InlineData("602145523:Eventual,Snapshots,SmallThresholds,Trim,Purge,Partitions,Corruption,Swarm")]
    // A restored hub did not get its write back from an edge whose filter had changed.
    [InlineData("34626538:Eventual,Edges,SmallThresholds,Trim,Purge,Resync,Join,Restore,FilterChanges,Partitions,Stalls,Crashes,ClockJumps,FullDisk,"
        + "DiskRollback,NodeLoss,Swarm")]
    // A large transaction stored rows under old column names after their table had become strongly consistent.
    [InlineData("34633341:Ddl,Edges,SmallThresholds,CounterRuns,Sql,RaftLogs,ActiveActive,Swarm")]
    // A repaired node deleted rows that the source of its copy still deferred.
    [InlineData("34628577:Eventual,Snapshots,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,Sql,RaftLogs,"
        + "Swarm")]
    // Two nodes sharded a table by different rules at once, and a third released the column of the rule that won.
    [InlineData("94182504:Eventual,Sharded,Snapshots,DeferredSync,Purge,Partitions")]
    // A rolled-back node resumed another peer's copy at the only peer that had its lost delete, and never got that delete.
    [InlineData("94179886:Eventual,Snapshots,DeferredSync,Trim,Purge,Join,Partitions,Stalls,Crashes,ClockJumps,ReadErrors,DiskRollback,Swarm")]
    // A restored hub took its recovery for complete after a copy from a hub that had its lost writes only through an edge's filter.
    [InlineData("967939777:Ddl,Edges,SmallThresholds,Join,Restore,Crashes,ClockJumps,DiskRollback,CounterRuns,Swarm")]
    // At REPEATABLE READ, an upsert after the transaction's own DDL missed a row committed since its snapshot.
    [InlineData("967947003:Leaves,Snapshots,SmallThresholds,Sql,RaftLogs,Swarm,Publications")]
    // A snapshot that contained a DROP TABLE replaced a row that the dropping node had not received.
    [InlineData("967945995:EventualDdl,Leaves,Snapshots,SmallThresholds,Trim,Resync,Verify,Partitions,Crashes,ClockJumps,ReadErrors,Sql,Swarm")]
    // A relay brings a rolled-back node's next write first, which hides the lost ones from the handshake.
    [InlineData("295921287:Eventual,Ddl,DeferredSync,SmallThresholds,Trim,Purge,Resync,Partitions,Crashes,ClockJumps,DiskRollback,CounterRuns,Swarm")]
    // A node under repair reports that the sequence of a table does not exist.
    [InlineData("891279307:Eventual,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes,ReadErrors,Corruption,DiskRollback,Sql,RaftLogs,"
        + "ActiveActive,Sites,Swarm")]
    // A commit in doubt keeps its locks while it waits for those of a constraint.
    [InlineData("891272646:SmallThresholds,Purge,Partitions,DiskRollback,CounterRuns,Sql,Swarm")]
    // An edge trims the write that moved a row out of its filter, before any hub has it.
    [InlineData("891274217:EventualDdl,Edges,SmallThresholds,Trim,Purge,FilterChanges,Partitions,Crashes,WithheldWrites,Swarm")]
    // During a one-way partition, a node hands on an old version of a moved row, and then forgets it.
    [InlineData("891270655:FullySharded,SingleReplica,ShardByValue,DeferredSync,SmallThresholds,Partitions,Crashes,ReadErrors,CounterRuns,Sql,ActiveActive,"
        + "Sites,Swarm")]
    // A hub sends a new node an edge's late write whose row was deleted and purged.
    [InlineData("891277717:Edges,Trim,Purge,Resync,Join,Restore,FilterChanges,Partitions,Crashes,Corruption,EventualUpdates,RaftLogs,Swarm")]
    // The only voter is restored, renames a table and trims its log, and then no copy ever starts.
    [InlineData("891272754:Ddl,LargeTransactions,Snapshots,SmallThresholds,Trim,Purge,Restore,Partitions,Stalls,Crashes,ClockJumps,ReadErrors,Corruption,"
        + "RaftLogs,Swarm")]
    // Anti-entropy repair counts an increment of a long numeric twice in a sharded table.
    [InlineData("891279979:EventualDdl,ShardedDdl,Trim,Purge,Verify,Join,Partitions,Crashes,ClockJumps,CounterRuns,EventualUpdates,Swarm")]
    // Only an edge has a write after its origin and the hub were restored.
    [InlineData("711368044:Edges,Trim,Purge,Join,Restore,FilterChanges,Partitions,Crashes,Corruption,Sql,Swarm")]
    // An edge keeps a row whose newest change its repaired hub had ahead of its vector.
    [InlineData("711361149:Leaves,Edges,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Crashes,FullDisk,Corruption,"
        + "DiskRollback,Swarm")]
    // A drain, a trim and a lock whose documented outcomes the simulator did not allow.
    [InlineData("711365774:Edges,Snapshots,AsyncDurability,DeferredSync,SmallThresholds,Trim,Purge,Join,Drain,Restore,Partitions,Stalls,Crashes,FullDisk,"
        + "ReadErrors,Corruption,DiskRollback,CounterRuns,Swarm")]
    [InlineData("711368233:EventualDdl,ShardedDdl,DeferredSync,SmallThresholds,Trim,Purge,Resync,Verify,Join,Partitions,Crashes,ClockJumps,CounterRuns,"
        + "Swarm")]
    [InlineData("711369214:Leaves,Edges,SmallThresholds,Trim,Purge,Resync,Verify,Join,Partitions,Stalls,Crashes,ClockJumps,FullDisk,ReadErrors,"
        + "WithheldWrites,Sql,ActiveActive,Swarm")]
    // An edge removes a row with withheld writes after a copy of some tables has left it out.
    [InlineData("711364627:Edges,Snapshots,SmallThresholds,FilterChanges,WithheldWrites,Swarm")]
    // An edge keeps a deleted row after a copy from a hub that was being repaired.
    [InlineData("711363603:Edges,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Verify,Join,Restore,Crashes,ClockJumps,ReadErrors,Corruption,"
        + "DiskRollback,Swarm")]
    // A copy from an edge resumes at a hub, and passes over the edge's row.
    [InlineData("711364279:Edges,Snapshots,Trim,Purge,Join,Partitions,Stalls,Crashes,ClockJumps,Swarm")]
    // An insert whose first answer was lost passes the lock on its parent.
    [InlineData("277304083:Ddl,SmallThresholds,Trim,Verify,Partitions,NodeLoss,CounterRuns,Sql,RaftLogs,Swarm")]
    // A copy resumes at a source that still defers some of its rows.
    [InlineData("277312858:Eventual,Ddl,LargeTransactions,ColdStart,Trim,Join,Partitions,ClockJumps,DiskRollback,NodeLoss,RaftLogs,Swarm")]
    // A slot misses a copied row that was deferred.
    [InlineData("277312952:Snapshots,DeferredSync,SmallThresholds,Crashes,ClockJumps,DiskRollback,CounterRuns,Sql,EventualUpdates,Publications")]
    // A node that was down keeps the old copy of a row that has moved to other replicas.
    [InlineData("277304325:Eventual,FullySharded,ShardByValue,HotCounter,OldRelease,Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Swarm")]
    // The simulator leaves the filter of a link closed that no step has used.
    [InlineData("277303769:Eventual,ColdStart,SmallThresholds,Trim,Resync,Verify,Join,TableFilters,Partitions,Crashes,NodeLoss,Swarm")]
    // A receive-only node takes a write that an edge has sent late for a deleted one.
    [InlineData("277306733:Eventual,Edges,Receivers,DeferredSync,Purge,Resync,FilterChanges,Partitions,Stalls,WithheldWrites,Swarm")]
    // An edge serves reads after a new filter has interrupted a copy that removed rows.
    [InlineData("277305819:Ddl,Edges,DeferredSync,Verify,Join,FilterChanges,Partitions,WithheldWrites,Swarm")]
    // A drain waits for the confirmation of a write that is trimmed from the log.
    [InlineData("277304127:Eventual,Trim,Purge,Join,Drain,Partitions,Crashes,ClockJumps,ReadErrors,DiskRollback,CounterRuns,Swarm")]
    // A hub removes a row from an edge before the copy of that edge has read it.
    [InlineData("277313409:Ddl,Edges,ColdStart,SmallThresholds,Join,FilterChanges,ClockJumps,CounterRuns,WithheldWrites,RaftLogs,Swarm")]
    // The simulator crashes a node that has just left.
    [InlineData("277314725:Eventual,Leaves,DeferredSync,SmallThresholds,Trim,Drain,Restore,Partitions,Crashes,ClockJumps,ReadErrors,Swarm")]
    // A snapshot replaces the rows that its receiver has kept from a dropped table.
    [InlineData("277307732:Ddl,LargeTransactions,EventualDdl,Snapshots,DeferredSync,Trim,Purge,Partitions,FullDisk,RaftLogs,Swarm")]
    // A new node that is cut off while two replicas drain reports a possible loss.
    [InlineData("105013773:FullySharded,SingleReplica,GeoPinned,OldRelease,DeferredSync,SmallThresholds,Trim,Purge,Verify,Join,Drain,Partitions,Stalls,"
        + "Crashes,FullDisk,Swarm")]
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
    [InlineData("796606845:Edges,Purge,Join,FilterChanges,Partitions,Crashes,ClockJumps,DiskRollback,Sql,RaftLogs,Swarm")]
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

    // A transaction with DDL loses against a row from a clock that is ahead.
    [InlineData("750033458:AsyncDurability,DeferredSync,SmallThresholds,Trim,Purge,Stalls,Crashes,ClockJumps,DiskRollback,Sql,ActiveActive,Swarm")]
    [InlineData("750033539:Snapshots,SmallThresholds,ClockJumps,Sql,RaftLogs,ActiveActive,Swarm,Publications")]

    // After a file repair, an empty leaf stays incomplete, an edge records its table as whole, and a patch revives a deleted row.
    [InlineData("750033307:Leaves,Edges,SmallThresholds,Trim,Purge,Join,Partitions,Corruption,NodeLoss,Swarm")]
    [InlineData("750032991:Eventual,Edges,Snapshots,Trim,Resync,Restore,Stalls,Crashes,ClockJumps,ReadErrors,Corruption,Swarm")]
    [InlineData("9018:Edges,Corruption,Purge,Swarm")]

    // A hub accepts only part of a row that it had rejected.
    [InlineData("750033594:Eventual,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,FilterChanges,ClockJumps,Swarm")]

    // An edge whose sending filter is narrower loses a write.
    [InlineData("1208:Edges,Purge,Resync,Verify,FilterChanges,Crashes,WithheldWrites")]
    [InlineData("1172:Edges,Verify,Partitions,Stalls,Crashes,ClockJumps,CounterRuns,WithheldWrites")]
    [InlineData("148:Edges,SmallThresholds,Purge,Resync,Join,Stalls,ClockJumps,CounterRuns,WithheldWrites")]

    // An edge's write is not sent, because a hub has removed or replaced its row.
    [InlineData("574624197:ListAppend,Edges,Snapshots,Purge,Verify,FilterChanges,ReadErrors,RowLocks,WithheldWrites,Swarm")]
    [InlineData("574622214:Leaves,Edges,Snapshots,SmallThresholds,Trim,DiskRollback,Swarm")]
    [InlineData("940885754:Ddl,Leaves,Edges,Snapshots,SmallThresholds,Crashes,ClockJumps,WithheldWrites,RaftLogs,Swarm")]

    // The stream after a resumed copy brings a purged row back.
    [InlineData("5110:Edges,SmallThresholds,Purge,Resync,FilterChanges,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,CounterRuns,Swarm")]

    // A consistency check takes an increment that a backup has brought back for one that was folded.
    [InlineData("333100097:Edges,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Resync,Join,Drain,Restore,FilterChanges,Partitions,Crashes,FullDisk,"
        + "ReadErrors,Corruption,DiskRollback,Swarm")]

    // A node that has refused an edge's changes for their timestamps misses one that the hub accepts late.
    [InlineData("333101179:Edges,ColdStart,SmallThresholds,Stalls,ClockJumps,EventualUpdates,Swarm")]

    // A copy from a repaired hub leaves a row on an edge that a Raft commit has moved out of its filter.
    [InlineData("333100238:Ddl,Edges,Snapshots,AsyncDurability,SmallThresholds,Purge,Join,FilterChanges,Partitions,ClockJumps,Corruption,NodeLoss,"
        + "RaftLogs,Swarm")]

    // A row with a folded counter returns to the edge that had moved it out, and arrives without its put.
    [InlineData("796612341:Expiry,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Join,Stalls,Crashes,ReadErrors,Corruption,Swarm")]

    // A peer that has not confirmed anything yet misses the rows that an edge has sent out of order.
    [InlineData("796613317:Eventual,Edges,ColdStart,DeferredSync,SmallThresholds,Trim,Purge,Resync,Join,Partitions,Stalls,Crashes,FullDisk,Corruption,"
        + "CounterRuns,Swarm")]

    // A hub takes rows of a filtered table from an edge that has later Raft commits.
    [InlineData("796608010:Ddl,Edges,FilterChanges,EventualUpdates,RaftLogs,Swarm")]

    // A restored hub relays a leaf's increments to a node that has folded them.
    [InlineData("796605947:Ddl,Leaves,Edges,ColdStart,Snapshots,DeferredSync,Purge,Resync,Restore,Partitions,ClockJumps,Corruption,DiskRollback,"
        + "CounterRuns,EventualUpdates,RaftLogs,Swarm")]

    // A copy of added tables brings the rewrite of another table, which is then read as empty.
    [InlineData("796607539:Ddl,Edges,SmallThresholds,Trim,Purge,FilterChanges,Crashes,ClockJumps,FullDisk,CounterRuns,WithheldWrites,Sql,RaftLogs,"
        + "ActiveActive,Sites,Swarm,Publications")]

    // A restored node deletes the last row that it has copied when its writer recovers from a read error.
    [InlineData("1010688415:Eventual,Edges,Snapshots,DeferredSync,Purge,Restore,FilterChanges,Partitions,Crashes,ReadErrors,Corruption,Swarm")]

    // A restored edge loses a new row whose version is below those of its lost writes.
    [InlineData("1010686801:Ddl,Edges,Join,Restore,ClockJumps,DiskRollback,Swarm")]

    // Conditional DDL reports a table as missing that a repaired node has lost.
    [InlineData("1010686515:Edges,DeferredSync,SmallThresholds,Trim,Purge,Resync,Verify,Join,Restore,FilterChanges,Partitions,Stalls,Crashes,"
        + "ClockJumps,FullDisk,Corruption,CounterRuns,Sql,RaftLogs,ActiveActive,Swarm")]

    // A copied put removes an attribute whose patch is deferred.
    [InlineData("925715026:Eventual,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Crashes,ClockJumps,ReadErrors,Corruption,DiskRollback,Swarm")]

    // Copied rows wait for the clock while their table is dropped, and enter its successor.
    [InlineData("704045863:Eventual,EventualDdl,DeferredSync,SmallThresholds,Trim,Resync,Partitions,ClockJumps,RaftLogs,Swarm")]

    // A consistency check takes an increment above its origin's watermark for a folded one.
    [InlineData("704050061:AsyncDurability,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Stalls,Crashes,ClockJumps,FullDisk,Corruption,"
        + "EventualUpdates,RaftLogs,Swarm")]

    // A rolled-back edge does not get back a row that its hub defers during the copy.
    [InlineData("704050427:Edges,Snapshots,AsyncDurability,SmallThresholds,Purge,Join,Stalls,Crashes,ClockJumps,DiskRollback,Swarm")]

    // A copied patch counts again, because one of its counters was assigned since and has no watermark.
    [InlineData("416537743:Edges,SmallThresholds,Trim,Purge,Resync,Join,Restore,Partitions,ClockJumps,DiskRollback,EventualUpdates,Swarm")]

    // After its clock was set back, a node refuses the rest of an edge's transaction that it has accepted.
    [InlineData("416537567:EventualDdl,Edges,SmallThresholds,ClockJumps,CounterRuns,RaftLogs,Swarm")]

    // A second repair restores a lost increment, which a peer without watermarks for the row takes for a folded one.
    [InlineData("416539058:Eventual,ColdStart,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Stalls,Crashes,Corruption,Swarm")]

    // A repair discards the running totals by which a delayed assignment splits a run.
    [InlineData("889389945:ColdStart,DeferredSync,Trim,Join,Partitions,Crashes,ClockJumps,Corruption,Sql,EventualUpdates,Swarm")]

    // A joining node claims lost writes that it knows only from an interrupted copy, and the peer that has them is never asked.
    [InlineData("847253258:Eventual,Expiry,Snapshots,Purge,Join,Partitions,ReadErrors,DiskRollback,CounterRuns,Swarm")]

    // A disk is rolled back to a snapshot that was taken after an earlier rollback, before the node had noticed that one.
    [InlineData("847253737:Eventual,DeferredSync,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Stalls,Crashes,ReadErrors,DiskRollback,Swarm")]

    // A deferred patch recreates a row that has left the edge, and a write to that row keeps it there.
    [InlineData("847254211:Edges,DeferredSync,SmallThresholds,Trim,Purge,Resync,Crashes,ClockJumps,WithheldWrites,Sql,Swarm")]

    // A restored hub recovers its lost writes from one edge, and ignores the equal claim of another.
    [InlineData("847254676:Edges,SmallThresholds,Trim,Join,Restore,Partitions,Crashes,FullDisk,DiskRollback,CounterRuns,EventualUpdates,Swarm")]

    // A commit with local locks waits while its table becomes strongly consistent, and is then retried forever.
    [InlineData("847253166:Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Join,Partitions,FullDisk,WithheldWrites,Sql,ActiveActive,Swarm")]

    // A node loses unsynced writes while its clock is behind its log, and gives their versions to new ones.
    [InlineData("97813877:Edges,ColdStart,AsyncDurability,DeferredSync,Trim,Restore,FilterChanges,Partitions,Crashes,ClockJumps,"
        + "CounterRuns,EventualUpdates,RaftLogs,Swarm")]

    // A copy brings a hub an increment that it had refused, and its peers have passed over that increment.
    [InlineData("97814618:Expiry,Edges,DeferredSync,Crashes,ReadErrors,WithheldWrites,Swarm")]

    // A new member copies a deleted row from a node that has not noticed its rollback, and passes the row on.
    [InlineData("97814750:Eventual,DeferredSync,SmallThresholds,Trim,Purge,Join,Crashes,ClockJumps,DiskRollback,CounterRuns,Swarm")]

    // A hub trims relayed changes during an interrupted copy, which is then resumed and broken off forever.
    [InlineData("884500484:Eventual,Edges,SmallThresholds,Trim,Purge,Resync,Join,FilterChanges,Partitions,ReadErrors,Corruption,CounterRuns,Swarm")]

    // A hub that lacks the declaration of a table takes its rows from the copy of an edge.
    [InlineData("884508901:Ddl,Edges,Snapshots,SmallThresholds,Join,Swarm")]

    // A repair restores a removed row with a write that had come back from a hub, and the edge takes that write for an unsent one.
    [InlineData("884501093:Edges,SmallThresholds,Trim,Purge,Resync,Restore,FilterChanges,Partitions,Stalls,Crashes,Corruption,DiskRollback,Swarm")]

    // The filter of an edge changes while its disk is rolled back, and its copy brings back a deleted row.
    [InlineData("884499432:Eventual,Edges,ColdStart,SmallThresholds,Trim,Purge,Verify,FilterChanges,DiskRollback")]

    // Two hubs receive different parts of a withheld put, because another withheld write has replaced one of its values.
    [InlineData("884505106:Eventual,Edges,Snapshots,SmallThresholds,Trim,Purge,WithheldWrites,Swarm,UniqueAttribute")]
    [InlineData("130302912:Eventual,Ddl,Edges,DeferredSync,SmallThresholds,Trim,Purge,Partitions,Crashes,WithheldWrites")]
    [InlineData("526418048:Eventual,Edges,Purge,Verify,Partitions,Corruption,Sql")]

    // An edge that was once repaired sends its old writes in every copy, also those whose rows were deleted and purged.
    [InlineData("786286127:Edges,Snapshots,DeferredSync,SmallThresholds,Purge,Restore,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,Swarm")]

    // An edge keeps a row that has left its filter, and takes an increment that it has missed for a folded one when the row returns.
    [InlineData("786279660:Leaves,Edges,Snapshots,Purge,ClockJumps,WithheldWrites,Swarm")]
    [InlineData("526405043:Leaves,Edges,ColdStart,DeferredSync,Trim,Purge,Verify,Partitions,Crashes,ClockJumps,WithheldWrites,Swarm")]
    [InlineData("669894817:ListAppend,Edges,SmallThresholds,Trim,Purge,Partitions,RowLocks,WithheldWrites,Swarm")]

    // A rolled-back edge updates a row that was deleted and purged, and its copy brings back the row's old values.
    [InlineData("786286316:Ddl,Edges,DeferredSync,Purge,Resync,Verify,FilterChanges,Crashes,ClockJumps,ReadErrors,Corruption,DiskRollback,Swarm")]

    // After a copy of the filtered tables, a lagging hub's copy brings an edge a row from before the commits that it has.
    [InlineData("786277693:Eventual,Ddl,Edges,SmallThresholds,Trim,FilterChanges,Crashes,ClockJumps,RaftLogs,Swarm")]

    // A statement locks a unique value just after a large transaction has stored it as an intent, and a later statement gets the error.
    [InlineData("130300466:Snapshots,SmallThresholds,Trim,Purge,Join,Stalls,Crashes,Sql,Swarm")]

    // A repair restores a row from the log with the generated values of its last writer, instead of those of the merged row.
    [InlineData("130302237:Edges,ColdStart,Purge,Resync,Corruption,Sql,ActiveActive,Sites,Swarm")]

    // A hub rejects a row of its edge, is rolled back, and accepts the row, which the edge has removed.
    [InlineData("526408364:Edges,Snapshots,DeferredSync,Trim,Purge,Resync,FilterChanges,DiskRollback,CounterRuns,Swarm")]

    // A copy brings a withheld write to the middle of a chain, and the vector of the next node has passed it.
    [InlineData("526406184:Eventual,Edges,Chains,SmallThresholds,Purge,Resync,FilterChanges,Partitions,Crashes,ReadErrors,WithheldWrites")]
    [InlineData("669868629:Edges,Chains,SmallThresholds,Trim,Purge,Partitions,Crashes,CounterRuns,WithheldWrites,Swarm")]

    // An edge withholds a run of increments, a delayed put cuts the run on the hub, and the row leaves the edge.
    [InlineData("526410356:Eventual,Edges,ColdStart,SmallThresholds,Trim,Purge,FilterChanges,Partitions,Crashes,CounterRuns,WithheldWrites,Swarm")]

    // A hub rejects a write of its edge, and is rolled back after its peers have passed over that write.
    [InlineData("650534113:ListAppend,Edges,ColdStart,AsyncDurability,SmallThresholds,Trim,Purge,Join,Restore,FilterChanges,Partitions,Crashes,"
        + "Corruption,DiskRollback,ReadLeases,Swarm")]

    // The copy of an edge brings a row of a table that was created again, before the hub has that declaration.
    [InlineData("669902734:EventualDdl,Edges,Trim,Purge,Join,Partitions,WithheldWrites,Swarm")]

    // A node slot begins at an empty log, so it has no last entry by which it would notice a rollback.
    [InlineData("1006822253:AsyncDurability,DeferredSync,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes,ClockJumps,FullDisk,ReadErrors,"
        + "DiskRollback,Sql,Swarm,UniqueAttribute,Publications")]

    // A node changes its relay for an edge, and misses the withheld writes that are logged ahead of the edge's next transaction.
    [InlineData("472099844:Eventual,ListAppend,Edges,DeferredSync,SmallThresholds,Crashes,ClockJumps,FullDisk,WithheldWrites,RaftLogs,Swarm")]

    // A copy or a snapshot brings the rows of a stage, and a slot misses them when the stage replaces its published table.
    [InlineData("472100846:Snapshots,Trim,FullDisk,ReadErrors,Corruption,Sql,Swarm,Publications")]

    // A complete node copies a part of a Raft commit from a joining one, and serves it.
    [InlineData("472100390:Ddl,LargeTransactions,Trim,Purge,Resync,Restore,Partitions,Crashes,Corruption,Swarm")]

    // A repaired node heals from a peer that lacks its last writes, and ignores the later claim of the peer that has them.
    [InlineData("472101927:Eventual,Trim,Resync,Partitions,Crashes,ReadErrors,Corruption,Swarm")]

    // The peer that has claimed lost writes below newer ones is rolled back before it returns them.
    [InlineData("472099394:DeferredSync,Trim,Purge,Resync,Join,Crashes,ClockJumps,DiskRollback,EventualUpdates,Swarm")]

    // The validation after a rewrite meets write intents on a parent row, and fails instead of waiting.
    [InlineData("472101862:Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Crashes,Sql,Swarm")]

    // A transaction alters a table that was rewritten after its snapshot, and reads it as empty.
    [InlineData("392217151:Snapshots,SmallThresholds,Resync,Join,ReadErrors,Sql,Swarm")]

    // A node that is not a hub counts an edge's increment again after it has folded a copy of it.
    [InlineData("392217220:Expiry,Edges,ColdStart,AsyncDurability,SmallThresholds,Trim,Purge,Join,Restore,FilterChanges,Partitions,Crashes,DiskRollback,Swarm")]

    // A restored node's new write reaches a peer before that peer has claimed the lost ones.
    [InlineData("392218929:Eventual,SmallThresholds,Trim,Purge,Verify,Join,Drain,Restore,Partitions,Stalls,Crashes,ReadErrors,DiskRollback,"
        + "CounterRuns,Sql,RaftLogs,Swarm")]

    // A write moves a row whose insert is still on its way to the writing node.
    [InlineData("893954744:Eventual,RecreatedTables,ListAppend,FullySharded,SingleReplica,ShardByValue,GeoPinned,HotCounter,SmallThresholds,Trim,"
        + "Partitions,Crashes,Sql,EventualUpdates")]

    // A repaired leader takes committed intents for resolved ones, because their rows follow its copy.
    [InlineData("893955210:Ddl,SmallThresholds,Trim,Join,Crashes,Corruption,DiskRollback,Sql,Swarm,Publications")]

    // A restored node writes below its lost versions, and only a copy brings that write to the hub of an edge.
    [InlineData("893957372:Eventual,Edges,Snapshots,SmallThresholds,Verify,Restore,ClockJumps,ReadErrors,DiskRollback,NodeLoss,Swarm")]

    // A source that is receiving a copy passes on parts of Raft commits.
    [InlineData("893954438:Eventual,Ddl,LargeTransactions,Snapshots,DeferredSync,SmallThresholds,Join,DiskRollback,CounterRuns,Swarm")]

    // The log declares a stage again whose table a copy has brought.
    [InlineData("893954676:Ddl,LargeTransactions,DeferredSync,Trim,Purge,Resync,Verify,Join,Stalls,Crashes,FullDisk,Corruption,DiskRollback,Swarm")]

    // An update after DDL waits for a concurrent change of its table.
    [InlineData("12416588:SmallThresholds,Sql,ActiveActive,Swarm")]

    // A restored leader commits a rename, which none of the sources of its copy has.
    [InlineData("998183090:Ddl,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Crashes,FullDisk,DiskRollback,RaftLogs,Swarm")]

    // Snapshots that predate a rewrite are installed again and again.
    [InlineData("998183004:ListAppend,ColdStart,Snapshots,Join,Restore,Crashes,RowLocks,CounterRuns,Sql,RaftLogs,Swarm,Publications")]

    // A relay brings a lost write between the request to its origin and the answer.
    [InlineData("203034385:Eventual,DeferredSync,SmallThresholds,Trim,Resync,FullDisk,DiskRollback,Swarm")]

    // A node that has inherited its purges merges the copy of a rolled-back peer.
    [InlineData("203029406:Eventual,Snapshots,SmallThresholds,Trim,Purge,Join,Drain,Partitions,Crashes,ClockJumps,FullDisk,DiskRollback,Swarm")]

    // A resync replays a restored edge's writes to a purged row.
    [InlineData("203031319:Eventual,Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Restore,FilterChanges,Partitions,Crashes,Corruption,Swarm")]

    // A consistency check overtakes an edge's withheld write on a relay.
    [InlineData("203033590:Expiry,Edges,Chains,Snapshots,SmallThresholds,Purge,Verify,Join,Crashes,Swarm")]

    // A restored node resumes a copy that began before its lost writes.
    [InlineData("203029731:Eventual,SmallThresholds,Join,Restore,Crashes,FullDisk,NodeLoss,Swarm")]

    // A newer base replaced a folded increment, whose stamp then kept it from being applied again.
    [InlineData("105013824:Harper5,CopiesAtRest,Trim,Purge,Resync,Join,Stalls,Crashes")]

    // An edge with a slow clock did not return a deferred write of a filtered table to the hub that had lost it.
    [InlineData("105013304:Eventual,Ddl,Edges,Snapshots,Trim,Purge,Resync,Join,Partitions,Crashes,ClockJumps,ReadErrors,DiskRollback")]

    // A copy that was interrupted in a filtered table did not remove the deleted rows at the end of the table before it.
    [InlineData("1072882291:Eventual,Edges,DeferredSync,SmallThresholds,Trim,Purge,Join,FilterChanges,Partitions,ClockJumps,DiskRollback,Swarm")]

    // A relayed patch that also set a value repeated its folded increment.
    [InlineData("1072909194:Eventual,Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Join,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,"
        + "RaftLogs,Swarm,UniqueAttribute")]

    // An origin did not pin its run when one copy brought both a delayed assignment and the increment after it.
    [InlineData("112680725:Resync,Partitions,ClockJumps,Corruption,NodeLoss,Sql,EventualUpdates,RaftLogs,Swarm")]

    // Faults of the simulator's workloads.
    [InlineData("105011529:Eventual,Leaves,Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Stalls,Crashes,ClockJumps,DiskRollback,"
        + "CounterRuns,Swarm")]
    [InlineData("348578989:ListAppend,Leaves,Trim,Purge,Verify,Join,Restore,Partitions,Stalls,Crashes,FullDisk,EventualUpdates,Swarm")]
    [InlineData("203031931:ListAppend,Snapshots,SmallThresholds,Trim,Verify,Restore,Partitions,Crashes,FullDisk,RowLocks,ReadLeases,Sql,RaftLogs,"
        + "Swarm,Publications")]
    [InlineData("203032242:Edges,SmallThresholds,CounterRuns,Sql,ActiveActive,Swarm")]
    [InlineData("998181981:Verify,Sql,ActiveActive,Swarm")]
    [InlineData("893955181:Eventual,Ddl,LargeTransactions,Snapshots,Trim,Purge,Partitions,Crashes,ClockJumps,FullDisk,CounterRuns,RaftLogs,Swarm")]
    [InlineData("893955904:Ddl,EventualDdl,ShardedDdl,Snapshots,DeferredSync,Partitions,FullDisk,Sql,EventualUpdates,ActiveActive,Sites,Publications")]
    [InlineData("893957302:ReadErrors,Sql,RaftLogs,Swarm")]
    [InlineData("392218168:Harper4,Trim,Purge,Join,Partitions")]
    [InlineData("472098918:Eventual,FullySharded,OldRelease,AsyncDurability,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Stalls,Crashes,FullDisk,Swarm")]
    [InlineData("1006827116:Edges,Restore,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,CounterRuns,Swarm")]
    [InlineData("97814371:FullySharded,HotCounter,Edges,OldRelease,Snapshots,Trim,Purge,Resync,Join,Partitions,Stalls,Crashes,NodeLoss,Swarm")]
    [InlineData("884501934:Eventual,Edges,Snapshots,SmallThresholds,Trim,Crashes,ReadErrors,Corruption,DiskRollback,Swarm")]
    [InlineData("796609638:FullySharded,Leaves,Edges,Snapshots,SmallThresholds,Trim,Verify,Partitions,NodeLoss,CounterRuns,Swarm")]
    [InlineData("796616639:Edges,SmallThresholds,Trim,Purge,Join,Drain,FilterChanges,ClockJumps,ReadErrors,Swarm")]
    [InlineData("333102725:Ddl,SmallThresholds,Crashes,CounterRuns,Sql,RaftLogs,ActiveActive,Swarm")]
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
    // An empty replica copied the remaining rows of a repaired peer, and took itself for complete.
    [InlineData("590793002:Ddl,LargeTransactions,DeferredSync,SmallThresholds,Partitions,Crashes,Corruption,Swarm")]
    // The model kept resolving intents on a leader whose disk had been rolled back.
    [InlineData("590791900:Ddl,LargeTransactions,SmallThresholds,Trim,Purge,Partitions,Crashes,ClockJumps,FullDisk,Corruption,DiskRollback,RaftLogs,Swarm")]
    // A joining node kept a purged row that it had copied from a repaired peer.
    [InlineData("810017194:Ddl,LargeTransactions,Purge,Resync,Verify,Join,Restore,Partitions,Crashes,ClockJumps,Corruption,Swarm")]
    // A joining node waited for a position in the log of an idle, repaired peer.
    [InlineData("1024610660:Eventual,AsyncDurability,Purge,Join,Drain,Partitions,Crashes,Corruption,DiskRollback,CounterRuns,Swarm")]
    // A transaction from before a snapshot install got 42P01 instead of 40001 after a table rewrite.
    [InlineData("1024620943:Ddl,Leaves,Snapshots,SmallThresholds,Trim,Purge,Verify,Partitions,Crashes,Corruption,CounterRuns,Sql,Swarm")]
    // A rolled-back hub refused the delete of an edge, whose copy had first sent an earlier write that moved the row away.
    [InlineData("881927961:Eventual,Edges,DeferredSync,Purge,Resync,Join,Restore,FilterChanges,Partitions,Stalls,Crashes,ClockJumps,Corruption,"
        + "DiskRollback,Swarm")]
    // The copy of an edge lacked a value of a sent write, which a withheld write had overwritten.
    [InlineData("881952294:Eventual,Edges,Trim,Purge,Resync,FilterChanges,WithheldWrites,Swarm")]
    // A repaired edge stopped waiting for rows while its hub was still being repaired.
    [InlineData("881958035:Eventual,Edges,AsyncDurability,SmallThresholds,Trim,Purge,Resync,Join,Drain,Restore,Partitions,Crashes,FullDisk,ReadErrors,"
        + "Corruption,DiskRollback,Swarm")]
    // A deferred row of a consistency check overtook the relay of an edge's late write, which then reached no further node.
    [InlineData("789903562:Ddl,Edges,SmallThresholds,Verify,ClockJumps,WithheldWrites,RaftLogs,Swarm")]
    // The stream to a 4.7 node ended again and again, because its overlap lay in the trimmed log of an idle node.
    [InlineData("789904944:Harper4,CopiesAtRest,Trim,Partitions,Stalls,Crashes")]
    // A resync took deleted rows from a rolled-back peer, because the node had only inherited its purges.
    [InlineData("59258613:SmallThresholds,Trim,Purge,Resync,Join,Partitions,Stalls,Crashes,ClockJumps,ReadErrors,Corruption,DiskRollback,NodeLoss,"
        + "CounterRuns,Sql,Swarm")]
    // A slower hub brought an edge a committed row that had left its filter before the copy from the other hub.
    [InlineData("394297973:Eventual,Ddl,Edges,Snapshots,SmallThresholds,Trim,Join,Restore,FilterChanges,Partitions,Crashes,NodeLoss,Swarm")]
    // A rewrite finds the duplicate of a write that was checked only against the snapshot.
    [InlineData("772577484:Ddl,Snapshots,Trim,Restore,Partitions,Stalls,Crashes,FullDisk,DiskRollback,NodeLoss,Sql,Swarm")]
    // A hub with a full disk could not record that it owes its edge a copy, and the stream failed.
    [InlineData("772582209:FullySharded,ShardByValue,HotCounter,GuardedShards,Edges,Trim,Purge,Join,Partitions,Crashes,FullDisk,Swarm")]
    // An edge applied a rename during its copy, and a repairing hub stored the rows in the wrong table.
    [InlineData("772583249:Ddl,Edges,AsyncDurability,Trim,Purge,Verify,Partitions,Crashes,ClockJumps,FullDisk,Corruption,CounterRuns,Swarm")]
    // A hub relayed the rows of an interrupted copy to a full replica, which showed them without their Raft commit.
    [InlineData("804209599:Ddl,Edges,Snapshots,Trim,Purge,Join,Partitions,Crashes,FullDisk,Corruption,RaftLogs,Swarm")]
    // A rolled-back edge kept the staging table of a filtered table.
    [InlineData("804264544:Ddl,Edges,Purge,Resync,Join,Restore,Crashes,Corruption,DiskRollback,CounterRuns")]
    // A restored hub did not notice the rollback of its edge, which kept a rejected row.
    [InlineData("995060287:Ddl,Edges,Snapshots,Trim,Purge,Join,Restore,Partitions,Stalls,Crashes,ClockJumps,DiskRollback,CounterRuns,Swarm")]
    // A hub accepted the pin of an increment that it had rejected, and a deleted row came back.
    [InlineData("995082621:Ddl,Edges,SmallThresholds,CounterRuns,WithheldWrites,RaftLogs,Swarm")]
    // A repaired hub copied from its edges and its peers in turn, forever.
    [InlineData("966080498:Ddl,Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Join,Restore,Crashes,ClockJumps,FullDisk,ReadErrors,Corruption,"
        + "DiskRollback,CounterRuns,Swarm")]
    // A restored node purged the tombstone of an expired row too early, and its patch brought old values back on its peers.
    [InlineData("966108557:Expiry,Edges,Snapshots,Purge,Verify,Join,Restore,FilterChanges,Partitions,DiskRollback,CounterRuns,Swarm")]
    // A hub withheld the writes of a removed replica from its edge, because the model kept that replica's report.
    [InlineData("966132819:Eventual,FullySharded,HotCounter,Edges,DeferredSync,Trim,Purge,Resync,Verify,Join,FilterChanges,Partitions,Crashes,FullDisk,"
        + "ReadErrors,NodeLoss,CounterRuns,Swarm")]
    // A late put split the run of an edge that no longer had the row, and a hub that had copied the run lost increments.
    [InlineData("966138966:Expiry,Leaves,Edges,SmallThresholds,Trim,Purge,Partitions,Stalls,FullDisk,CounterRuns,WithheldWrites,Swarm")]
    // A hub and its edge were rolled back to before a filter change, and a deleted row came back.
    [InlineData("354213358:Edges,Purge,Resync,Verify,FilterChanges,Partitions,DiskRollback,NodeLoss,Swarm")]
    // A hub applied the logged writes of a copy that it had not asked for, and a deleted row came back.
    [InlineData("354120574:Edges,Trim,Purge,Join,Restore,Partitions,Corruption,NodeLoss,Swarm")]
    // Both nodes that had a write were rolled back, and the model took the origin's next write as proof that others had it.
    [InlineData("807602572:SmallThresholds,Trim,Purge,Join,Partitions,Stalls,Crashes,FullDisk,ReadErrors,DiskRollback,CounterRuns,EventualUpdates,"
        + "RaftLogs,Swarm")]
    // An edge kept a position that its hub had lost in a rollback, and missed a removal after its own rollback.
    [InlineData("553138665:Edges,Snapshots,Partitions,ClockJumps,DiskRollback,Swarm")]
    // A node reused a lost version after its clock had jumped back, and the model counted that write as replicated.
    [InlineData("553146161:Edges,DeferredSync,SmallThresholds,Trim,Partitions,ClockJumps,DiskRollback,NodeLoss,Swarm")]
    // A rolled-back node received the same future version again, and its next write repeated a lost version.
    [InlineData("553219508:Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Drain,Restore,FilterChanges,Partitions,Crashes,ClockJumps,DiskRollback,"
        + "NodeLoss,Sql,RaftLogs,Swarm")]
    // Two nodes were rolled back, and one that had copied from the other returned a deleted row to a healthy node.
    [InlineData("553209874:Edges,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,ClockJumps,DiskRollback,Sql,RaftLogs,Swarm")]
    // A new member purged past a delete that its rolled-back source had lost.
    [InlineData("483190438:Eventual,AsyncDurability,Purge,Join,Restore,Partitions,Stalls,ReadErrors,DiskRollback,Swarm")]
    // A hub that was empty at its repair waited for every member, and its edge kept a row.
    [InlineData("553183359:Edges,Snapshots,Trim,Verify,FilterChanges,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,NodeLoss,Swarm")]
    // A hub rejected the deferred change of a row that its edge sent twice.
    [InlineData("164591011:Edges,Snapshots,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Stalls,Crashes,ClockJumps,Swarm")]
    // The model's clock repeated a lost version.
    [InlineData("164588454:Eventual,Snapshots,Purge,Crashes,DiskRollback,Swarm")]
    // A handshake named only an earlier write, which hid the rollback of a later one.
    [InlineData("164590713:Eventual,Snapshots,SmallThresholds,Trim,Drain,Partitions,Crashes,ReadErrors,DiskRollback,Swarm")]
    // A restored edge restarted, and then removed a row that it had written below its lost versions.
    [InlineData("727351231:Eventual,Edges,ColdStart,Trim,Purge,Resync,Join,Restore,Partitions,Crashes,ClockJumps,FullDisk,Corruption,CounterRuns,Swarm")]
    // A copy that began again from another source with the same head left the vector behind the stream.
    [InlineData("727351733:Eventual,EventualDdl,SmallThresholds,Trim,Purge,Resync,Join,Crashes,ClockJumps,ReadErrors,Swarm")]
    // The model lost two replicas of a row, and removed neither.
    [InlineData("727349579:FullySharded,HotCounter,Snapshots,SmallThresholds,Join,Partitions,FullDisk,ReadErrors,NodeLoss,RaftLogs,Swarm,UniqueAttribute")]
    // An edge did not claim a deferred write that its restored hub had lost.
    [InlineData("871056844:Edges,Snapshots,Trim,Purge,Join,Restore,Partitions,Stalls,Crashes,ClockJumps,FullDisk,NodeLoss,CounterRuns,EventualUpdates,"
        + "RaftLogs,Swarm")]
    // The model expected a session read of a write below lost versions, after a second rollback.
    [InlineData("871203628:Eventual,Edges,Snapshots,SmallThresholds,Purge,Resync,Join,Restore,FilterChanges,Partitions,Crashes,ClockJumps,ReadErrors,"
        + "DiskRollback,Swarm")]
    // A repaired edge took its old writes for new ones.
    [InlineData("871217563:Ddl,Edges,DeferredSync,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes,ClockJumps,FullDisk,Corruption,"
        + "CounterRuns,RaftLogs,Swarm")]
    // A hub that was rolled back twice ended its recovery with a rolled-back peer.
    [InlineData("721861566:Edges,DeferredSync,Trim,Purge,Drain,Partitions,Crashes,ReadErrors,DiskRollback,CounterRuns,RaftLogs,Swarm,UniqueAttribute")]
    // An edge's copy left out a put whose later patch a hub had overwritten.
    [InlineData("721867327:Eventual,Edges,Snapshots,AsyncDurability,SmallThresholds,Trim,Purge,Resync,Verify,FilterChanges,Partitions,Stalls,Crashes,"
        + "ClockJumps,Corruption,DiskRollback,Swarm")]
    // A hub forgot a leaf's claim after it had copied from an edge.
    [InlineData("721953234:Eventual,Leaves,Edges,ColdStart,Snapshots,AsyncDurability,SmallThresholds,Purge,FilterChanges,Partitions,Crashes,"
        + "DiskRollback,Swarm")]
    // A restored hub did not ask for a write that its restored edge had made below its lost ones.
    [InlineData("721999598:Eventual,Edges,SmallThresholds,Trim,Purge,Verify,Drain,Restore,Partitions,Crashes,ClockJumps,FullDisk,DiskRollback,Swarm")]
    // A consistency check took a purged row from a rolled-back peer that had a quarantine.
    [InlineData("722079602:Eventual,Edges,AsyncDurability,Purge,Verify,Drain,FilterChanges,Partitions,Stalls,Crashes,ClockJumps,Corruption,DiskRollback,"
        + "Swarm")]
    // A restored hub streamed a purged row from the log of a rolled-back hub.
    [InlineData("721907175:Edges,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,Swarm")]
    // A rolled-back edge did not learn of the lost writes that a relay brought to its hub.
    [InlineData("259115203:Edges,SmallThresholds,Purge,Restore,Partitions,Crashes,FullDisk,Corruption,DiskRollback,Swarm,UniqueAttribute")]
    // An edge missed a hub's rollback that a filtered stream from its other hub showed.
    [InlineData("212035462:Edges,Trim,Purge,Resync,Restore,Partitions,Crashes,FullDisk,ReadErrors,Corruption,DiskRollback,Sql,RaftLogs,Swarm")]
    // A leaf lost its write to a re-created table, because its log was trimmed before the drop arrived.
    [InlineData("257500193:EventualDdl,Leaves,Snapshots,SmallThresholds,Trim,Purge,Partitions,Crashes,FullDisk,CounterRuns,Sql,RaftLogs,ActiveActive,"
        + "Swarm,Publications")]
    // A rolled-back node kept a row whose tombstone the source purged during the copy.
    [InlineData("257503642:Snapshots,Trim,Purge,Resync,Drain,Restore,Partitions,Crashes,FullDisk,ReadErrors,DiskRollback,EventualUpdates,Swarm")]
    // A repaired node copied the rows of two swapped tables to a peer that lacked the swap.
    [InlineData("967703115:Eventual,Ddl,Purge,Resync,Partitions,FullDisk,Corruption,DiskRollback,RaftLogs,Swarm")]
    // A restored node sent its own deferred increment again, and a peer that had folded it added it twice.
    [InlineData("967704035:Eventual,AsyncDurability,SmallThresholds,Trim,Purge,Restore,Stalls,Crashes,ClockJumps,ReadErrors,Corruption,Swarm")]
    // A rolled-back node took its own lost delete of an expiring row for an eviction.
    [InlineData("334398628:Expiry,SmallThresholds,DiskRollback,Swarm")]
    // A drop destroyed a row that its node had copied, but still deferred.
    [InlineData("334403028:Ddl,EventualDdl,ColdStart,SmallThresholds,Trim,Join,Partitions,Crashes,ClockJumps,RaftLogs,Swarm")]
    // A repaired edge forgot its purges, and took a deleted row back from a repaired hub.
    [InlineData("548795396:Eventual,Edges,AsyncDurability,SmallThresholds,Trim,Purge,Verify,Join,Restore,FilterChanges,Partitions,Stalls,Crashes,"
        + "ClockJumps,Corruption,DiskRollback,NodeLoss,Swarm")]
    // A repair after a power loss removed a new write whose version was below a lost one.
    [InlineData("548797090:Eventual,Snapshots,AsyncDurability,Purge,Partitions,Crashes,ClockJumps,FullDisk,Corruption,DiskRollback,Sql,ActiveActive,Swarm")]
    // A repaired edge took its own increment for a folded one, because of its hub's purge.
    [InlineData("827818415:Ddl,Edges,SmallThresholds,Purge,FilterChanges,Partitions,Crashes,ReadErrors,Corruption,Swarm")]
    // A restored hub did not inherit the purge of its own rows from a resumed copy, and an edge brought one back.
    [InlineData("209200509:Edges,Snapshots,SmallThresholds,Trim,Purge,Join,Restore,Crashes,ClockJumps,FullDisk,Swarm")]
    // A large transaction did not wait for a unique value that another had just stored as an intent.
    [InlineData("1061301913:ColdStart,Snapshots,SmallThresholds,Trim,FullDisk,Sql,RaftLogs,Swarm")]
    // A hub and its leaf were rolled back together, and kept a row that the leaf had deleted.
    [InlineData("1061302529:Eventual,Leaves,Snapshots,SmallThresholds,Purge,ReadErrors,DiskRollback,CounterRuns,Swarm")]
    // The oracle did not expect an edge to keep increments that it made before its first copy.
    [InlineData("976449426:FullySharded,SingleReplica,GuardedShards,Edges,Trim,Join,Crashes,CounterRuns,WithheldWrites,Sql,ActiveActive,Swarm")]
    // A rolled-back hub accepted the session token of a delete that only the vector of an edge had brought.
    [InlineData("933922398:Eventual,Edges,SmallThresholds,Trim,Purge,Resync,Verify,Drain,Partitions,Stalls,Crashes,ClockJumps,FullDisk,Corruption,"
        + "DiskRollback,NodeLoss,Swarm")]
    // A hub forgot its purges after a power loss, and took a deleted row from a rolled-back peer.
    [InlineData("933937314:Eventual,Edges,Snapshots,AsyncDurability,Trim,Purge,FilterChanges,Partitions,Stalls,Crashes,ReadErrors,DiskRollback,Swarm")]
    // A rolled-back peer returned a row that the hub had logged from an edge's copy, and had purged since.
    [InlineData("933900183:Edges,SmallThresholds,Trim,Purge,Resync,Join,Crashes,DiskRollback,Swarm,UniqueAttribute")]
    // A rolled-back node added a relayed increment of an edge to a copied counter that had folded it.
    [InlineData("821118886:Edges,SmallThresholds,Purge,Drain,Restore,FilterChanges,DiskRollback,NodeLoss,EventualUpdates,Swarm")]
    // A rolled-back hub sent only the delete of a row, and the edge kept a newer patch from before the rollback.
    [InlineData("115981876:Eventual,Leaves,Edges,SmallThresholds,Crashes,ClockJumps,DiskRollback,Swarm")]
    // A restored edge trimmed its log, and then removed a row that it had written below its lost versions.
    [InlineData("893361137:Ddl,Edges,SmallThresholds,Trim,Purge,Resync,Verify,Join,Restore,Partitions,Crashes,ClockJumps,ReadErrors,DiskRollback,"
        + "RaftLogs,Swarm")]
    // Restored, repaired and rolled-back nodes brought back deleted values of a fully sharded table.
    [InlineData("814545553:FullySharded,Trim,Purge,Partitions,Crashes,DiskRollback,Swarm")]
    [InlineData("613960831:FullySharded,Leaves,Edges,Snapshots,SmallThresholds,Trim,Purge,Join,Restore,Partitions,Stalls,Crashes,Swarm")]
    [InlineData("372343276:Eventual,FullySharded,ShardByValue,SmallThresholds,Trim,Purge,Restore,Partitions,Crashes,FullDisk,Corruption,CounterRuns,Swarm")]
    [InlineData("372347021:Eventual,FullySharded,ShardByValue,GeoPinned,SmallThresholds,Trim,Purge,Join,Drain,Partitions,Crashes,ReadErrors,Corruption,"
        + "DiskRollback,Swarm")]
    [InlineData("353240124:Eventual,FullySharded,ShardByValue,HotCounter,DeferredSync,SmallThresholds,Trim,Purge,Partitions,Stalls,Crashes,ReadErrors,"
        + "Corruption,DiskRollback,CounterRuns,Swarm")]
    // A geo-pinned record without its deciding attribute left with its last node, and came back from a rolled-back one.
    [InlineData("544202286:FullySharded,ShardByValue,GeoPinned,HotCounter,Snapshots,Trim,Purge,Join,Drain,Restore,Partitions,Crashes,Swarm")]
    [InlineData("658382215:FullySharded,ShardByValue,GeoPinned,Snapshots,SmallThresholds,Purge,Join,Partitions,Stalls,DiskRollback,Swarm,UniqueAttribute")]
    // Such a record got no new copies, and was lost with its last one.
    [InlineData("1019566398:FullySharded,ShardByValue,GeoPinned,HotCounter,OldRelease,SmallThresholds,Purge,Partitions,FullDisk,Corruption,Swarm")]
    [InlineData("1019474620:Ddl,FullySharded,ShardByValue,GeoPinned,Trim,Purge,Partitions,Stalls,Crashes,ReadErrors,DiskRollback,Swarm")]
    // A leaf moved a row to replicas that ignored its settled part, and had the earlier replicas drop it.
    [InlineData("1032188842:Ddl,LargeTransactions,FullySharded,ShardByValue,Leaves,Purge,LocalQuorum,RaftLogs,Swarm")]
    // A commit with an unknown outcome lost its lock on a unique value.
    [InlineData("110347704:Eventual,Ddl,FullySharded,ShardByValue,Edges,SmallThresholds,Trim,Purge,Resync,Partitions,DiskRollback,NodeLoss,CounterRuns,"
        + "Orders,Sql,Publications")]
    // An edge lacks a record that a restored node has kept with an alarm.
    [InlineData("110309786:FullySharded,ShardByValue,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Crashes,FullDisk,DiskRollback,NodeLoss,Swarm")]
    // An edge kept changes to a sharded row that the replicas had lost, or had deleted and purged.
    [InlineData("771325480:Eventual,Ddl,FullySharded,ShardByValue,Leaves,Edges,DeferredSync,Purge,Join,Partitions,Crashes,DiskRollback")]
    [InlineData("771661561:Expiry,FullySharded,Edges,DeferredSync,Trim,Purge,Join,Restore,Stalls,Crashes,DiskRollback,Swarm")]
    [InlineData("771189060:FullySharded,ShardByValue,HotCounter,GuardedShards,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Join,Partitions,"
        + "Crashes,FullDisk,ReadErrors,DiskRollback,CounterRuns,Swarm")]
    // A leaf handed a row to one replica and was restored, so the other replica never got it.
    [InlineData("187788938:FullySharded,ShardByValue,Leaves,Snapshots,Trim,Purge,Verify,Restore,Partitions,Crashes,Swarm")]
    // A repaired replica and a node whose write had moved a row waited for each other.
    [InlineData("247588793:FullySharded,ShardByValue,HotCounter,Edges,Snapshots,Trim,Purge,Drain,Restore,FilterChanges,Crashes,Corruption,Swarm")]
    // An edge kept the last writes of a restored node, which no other node had received.
    [InlineData("503030191:FullySharded,ShardByValue,HotCounter,Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Restore,Partitions,ReadErrors,Corruption,"
        + "DiskRollback,Swarm")]
    // A copy passed over an edge's writes on one replica, and the other replica was rolled back.
    [InlineData("643424365:FullySharded,HotCounter,Edges,SmallThresholds,Purge,Resync,Partitions,Crashes,Corruption,DiskRollback,NodeLoss,CounterRuns,Swarm")]
    // After a partition, a hub copied its own rows to an edge, although it knew of a write that only other replicas had.
    [InlineData("643717214:FullySharded,HotCounter,Edges,Snapshots,Trim,Purge,Resync,Partitions,Crashes,FullDisk,Corruption,DiskRollback,NodeLoss,Orders,Sql,"
        + "RaftLogs,Swarm")]
    // An edge kept a delete that a restored replica had lost.
    [InlineData("12405317:FullySharded,Edges,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Restore,Partitions,Crashes,DiskRollback,Swarm")]
    // A repaired edge repeated a put from its log after the row's tombstone was purged.
    [InlineData("12543901:Eventual,FullySharded,ShardByValue,Edges,Purge,Restore,Partitions,Crashes,Corruption,Swarm")]
    // A hub accepted a put from a repaired edge that it had rejected before, below a sum.
    [InlineData("978667743:FullySharded,GuardedShards,Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Join,Partitions,Crashes,Corruption,DiskRollback,Swarm")]
    // An edge took the outdated result of a lookup for the refusal of its write, and dropped a row that matches its filter.
    [InlineData("644707924:FullySharded,ShardByValue,Edges,SmallThresholds,Purge,Restore,Partitions,FullDisk,NodeLoss,Swarm")]
    // The return of a lost replica made the hubs copy from their edges, and the full copies that followed skipped messages.
    [InlineData("599702464:Eventual,Messages,Ddl,FullySharded,SingleReplica,GuardedShards,Edges,Purge,Partitions,Crashes,ReadErrors,WithheldWrites")]
    // A drain left one copy of a tombstone, and the restore of that node undid the delete.
    [InlineData("522173818:FullySharded,ShardByValue,GuardedShards,Edges,Resync,Join,Drain,Restore,CounterRuns,Swarm")]
    // Fails if a write does not wait for a short read lease.
    [InlineData("499618480:RecreatedTables,Ddl,FullySharded,SingleReplica,ShardByValue,SmallThresholds,Trim,Purge,Crashes,LocalQuorum,Orders,Sql")]
    // A read ignored the rows of a restored replica that had already been checked.
    [InlineData("552557010:FullySharded,ShardByValue,SmallThresholds,Purge,Resync,Restore,Partitions,Crashes,FullDisk,Swarm")]
    // A repaired leaf restored sharded rows from its log, and kept them for good.
    [InlineData("552529581:FullySharded,HotCounter,Leaves,OldRelease,Trim,Purge,Drain,Restore,Crashes,Corruption,Swarm")]
    // A statement timeout during a large transaction's wait for a leader left the simulator's thread.
    [InlineData("382478431:FullySharded,GeoPinned,OldRelease,Snapshots,SmallThresholds,Trim,Purge,Restore,Partitions,Crashes,FullDisk,Sql,Swarm")]
    // A restored leaf handed over a write from its backup again, after the row's tombstone had been purged.
    [InlineData("421112615:Expiry,FullySharded,Leaves,DeferredSync,Trim,Purge,Resync,Drain,Restore,Partitions,ReadErrors,DiskRollback,NodeLoss,Swarm")]
    // After a resumed copy from a rolled-back peer, an origin repeated a patch of a deleted sharded row.
    [InlineData("421102706:FullySharded,Edges,SmallThresholds,Purge,Resync,Join,Stalls,DiskRollback,LocalQuorum,Orders,Sql,RaftLogs,Swarm")]
    // A replica that had been rolled back accepted a deleted row from the copy of a rolled-back leaf.
    [InlineData("299560177:Eventual,FullySharded,Leaves,Trim,Purge,Resync,Verify,Restore,Partitions,Crashes,FullDisk,DiskRollback,NodeLoss,CounterRuns,"
        + "Swarm")]
    // An intact node merged the deleted increments of a rolled-back replica, which had not checked its rows yet.
    [InlineData("664286647:FullySharded,ShardByValue,Leaves,Snapshots,DeferredSync,SmallThresholds,Trim,Purge,Partitions,Crashes,DiskRollback,Swarm")]
    // A hub accepted a deleted sharded row from a repaired edge, because only the row's replicas had purged its tombstone.
    [InlineData("457832127:FullySharded,ShardByValue,Edges,SmallThresholds,Purge,Join,Drain,Partitions,Stalls,Corruption,CounterRuns,Swarm")]
    // A node applied a column rename of a dropped table to a row that its peers stored in the re-created table.
    [InlineData("457863928:Eventual,EventualDdl,FullySharded,SingleReplica,HotCounter,GuardedShards,Edges,DeferredSync,SmallThresholds,Purge,Verify,Join,"
        + "Partitions,Crashes,FullDisk,CounterRuns,WithheldWrites")]
    // Both nodes that had purged a tombstone were rolled back, one after the other, and no node knew of the purge.
    [InlineData("194964107:FullySharded,ShardByValue,HotCounter,Edges,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,FullDisk,DiskRollback,Swarm")]
    // Two partitioned hubs changed a row, one of them into an edge's filter. Neither sent the other's change to the edge.
    [InlineData("1014791592:Eventual,FullySharded,HotCounter,Edges,Purge,Join,Drain,Restore,Partitions,Crashes,CounterRuns")]
    // A simulated replica summed a hot counter without waiting for the writes of an edge.
    [InlineData("599823174:FullySharded,SingleReplica,ShardByValue,HotCounter,GuardedShards,Edges,Snapshots,Trim,Purge,Join,Drain,FilterChanges,Partitions,"
        + "Stalls,Crashes,ReadErrors,Swarm")]
    // A repaired edge rebuilt a rejected write from its log, and a rollback had emptied the quarantine of its hub.
    [InlineData("652951703:FullySharded,GuardedShards,Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Partitions,Crashes,Corruption,DiskRollback,"
        + "NodeLoss,Swarm")]
    // A rolled-back edge repeated an old put from its log, to a restored hub that had forgotten the table's purges.
    [InlineData("786949638:FullySharded,ShardByValue,Edges,Snapshots,SmallThresholds,Trim,Purge,Verify,Join,Restore,Partitions,Crashes,Corruption,"
        + "DiskRollback,NodeLoss,CounterRuns,Swarm")]
    // A repaired edge rebuilt its own deleted put below a later patch, and no copy removed it.
    [InlineData("22718719:Eventual,FullySharded,Edges,SmallThresholds,Trim,Purge,Verify,Drain,Restore,Stalls,Corruption,DiskRollback,NodeLoss,Swarm")]
    // The oracle expected a leaf to keep the writes that it had handed to the only replica, whose files were then damaged.
    [InlineData("280529373:FullySharded,Leaves,Trim,Purge,Partitions,Stalls,Crashes,Corruption,DiskRollback,NodeLoss,Swarm")]
    // A rolled-back replica merged its deleted increment into a row, while the only nodes that had purged the tombstone were away.
    [InlineData("509503069:FullySharded,ShardByValue,Edges,DeferredSync,SmallThresholds,Trim,Purge,Resync,Restore,Partitions,Crashes,FullDisk,ReadErrors,"
        + "Corruption,DiskRollback,Swarm")]
    // A restored edge overwrote the filter's attribute in a deleted row, and its hub mistook the older values for withheld ones.
    [InlineData("71813756:Ddl,FullySharded,ShardByValue,HotCounter,Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Drain,Restore,FilterChanges,"
        + "Partitions,Crashes,FullDisk,DiskRollback,LocalQuorum,RaftLogs,Swarm")]
    // A restored hub took a row that its edge had just released, and then removed its withheld put, which the next copy's vector passed over.
    [InlineData("998339823:Ddl,Edges,DeferredSync,SmallThresholds,Trim,Restore,FilterChanges,ClockJumps,WithheldWrites,Swarm")]
    // A repair ended with a source that lacked the first Raft commit, and that source then served the part of it which had survived.
    [InlineData("636107546:Ddl,Edges,Snapshots,SmallThresholds,Trim,Purge,Resync,Verify,Join,FilterChanges,Partitions,Crashes,FullDisk,ReadErrors,"
        + "Corruption,DiskRollback,NodeLoss,WithheldWrites,RaftLogs,Swarm")]
    // A repaired node removed the last copy of a write, because the rolled-back origin had passed over it in its vector.
    [InlineData("441561192:Eventual,Expiry,ListAppend,AsyncDurability,Partitions,Corruption,DiskRollback,RowLocks,LocalQuorum,Orders,Sql,ActiveActive,"
        + "Sites,Publications")]
    // A lagging node skipped a TRUNCATE that a joining source had ahead of its vector, and showed the empty table as of the commit before.
    [InlineData("968955917:Ddl,Trim,Purge,Join,Restore,Partitions,Crashes,DiskRollback,RaftLogs,Swarm")]
    // A restored node's copy took a peer's vector past a lost write. A third node then returned that write, and the peer never got it.
    [InlineData("962566102:Eventual,Snapshots,Trim,Purge,Verify,Join,Restore,Partitions,Stalls,Crashes,ClockJumps,ReadErrors,CounterRuns,Swarm")]
    // A commit held a row lock while it waited for a rewrite, and no lock table saw the deadlock through that wait.
    [InlineData("835502739:Ddl,LargeTransactions,Snapshots,SmallThresholds,Sql,RaftLogs,ActiveActive,Swarm,Publications")]
    // A restored edge had copied an empty database from an incomplete hub, and did not ask again when that hub was complete.
    [InlineData("290458945:Edges,SmallThresholds,Trim,Purge,Resync,Verify,Join,Restore,FilterChanges,Partitions,Stalls,Crashes,Swarm")]
    // The oracle demanded an unreachable tombstone below a later patch, although the read had the right value.
    [InlineData("974621816:Expiry,FullySharded,ShardByValue,GeoPinned,OldRelease,Trim,Verify,Join,Restore,Partitions")]
    // A hub's rejection of a lost write removed a withheld write that the rolled-back edge had made below its version.
    [InlineData("154178102:Edges,Snapshots,SmallThresholds,Trim,Purge,Partitions,Crashes,ClockJumps,Corruption,DiskRollback,NodeLoss,WithheldWrites,Sql,"
        + "Swarm,Publications")]
    // A restored hub took a released row in its peer's copy for one that it had purged, and its own copy then removed the row from that peer.
    [InlineData("858566853:Eventual,Edges,Trim,Purge,Restore,Partitions,Crashes,ClockJumps,ReadErrors,DiskRollback,NodeLoss,WithheldWrites,Swarm")]
    // The oracle demanded a write that an edge had quarantined, although a restore of that edge had discarded the quarantine.
    [InlineData("1028891202:Edges,SmallThresholds,Trim,Purge,Restore,FilterChanges,Partitions,Stalls,Crashes,Corruption,WithheldWrites,LocalQuorum,"
        + "EventualUpdates,RaftLogs,Swarm")]
    // A repaired edge took an earlier start for a possible rollback, and so kept a deleted row that it had restored from its log.
    [InlineData("359820586:Edges,Snapshots,Purge,Partitions,ReadErrors,Corruption,Swarm")]
    // The oracle demanded a write that a hub had rejected and quarantined, although a restore of that hub had discarded the quarantine.
    [InlineData("736935807:Eventual,Edges,Purge,Join,Restore,Partitions,Crashes,ReadErrors,WithheldWrites,Swarm")]
    // A repaired edge's copy took the vector of a rolled-back hub past a purged delete, and so hid that rollback.
    [InlineData("102970939:Eventual,Edges,Trim,Purge,Resync,Verify,FilterChanges,Corruption,DiskRollback,WithheldWrites,Swarm")]
    // The oracle demanded a withheld put that only a restored hub had received before the edge gave its row away.
    [InlineData("410294159:Leaves,Edges,SmallThresholds,Purge,Restore,Partitions,Crashes,Swarm")]
    // A restored hub had lost its rejection of a put, so the edge kept that put when the row entered its filter.
    [InlineData("675112083:Edges,Snapshots,SmallThresholds,Trim,Purge,Join,Restore,Crashes,FullDisk,Swarm")]
    // Two commits shared a read index request, and the second one left the simulator's thread.
    [InlineData("675162068:Edges,SmallThresholds,Purge,Resync,Restore,Partitions,Stalls,Crashes,ClockJumps,DiskRollback,WithheldWrites,Orders,Sql,"
        + "ActiveActive,Swarm")]
    // A restored hub got an edge's put from its log, although the replicas had deleted and purged that row.
    [InlineData("294866180:FullySharded,GuardedShards,Edges,OldRelease,Snapshots,DeferredSync,SmallThresholds,Purge,Restore,ReadErrors,Corruption,"
        + "WithheldWrites,Swarm")]
    // A repaired hub had lost a row, and accepted the put that it had rejected for it. That put replaced a sum with a newer increment.
    [InlineData("147290467:Eventual,Edges,Trim,Purge,Join,FilterChanges,Partitions,Crashes,Corruption,DiskRollback,NodeLoss,CounterRuns,WithheldWrites,Swarm")]
    // An edge was restored from an empty backup and took a write, so it mistook its empty hub for a newcomer and stayed incomplete.
    [InlineData("778720908:Edges,SmallThresholds,Trim,Purge,Join,Drain,Restore,Partitions,Stalls,Crashes,Swarm")]
    // An edge whose clock was behind got the rows of a rewrite before its staging table, and so ended with an empty table.
    [InlineData("778772316:Ddl,Edges,Snapshots,DeferredSync,Trim,Purge,Join,Restore,Partitions,Crashes,ClockJumps,ReadErrors,DiskRollback,WithheldWrites,"
        + "LocalQuorum,Swarm")]
    // The peers of a repaired hub left out the released writes in its copy, and their copies then removed those writes from the hub.
    [InlineData("147291845:ListAppend,Edges,AsyncDurability,SmallThresholds,Trim,Purge,Join,FilterChanges,Crashes,ClockJumps,Corruption,NodeLoss,RowLocks,"
        + "CounterRuns,WithheldWrites,RaftLogs,Swarm")]
    // Repaired nodes had kept only the later writes of a released row, and a hub's receipt then removed the edge's row.
    [InlineData("778783234:Edges,Snapshots,Trim,Purge,Verify,Drain,Restore,FilterChanges,Partitions,Stalls,Crashes,ClockJumps,FullDisk,ReadErrors,"
        + "Corruption,DiskRollback,WithheldWrites,Swarm")]
    public void The_seed_should_pass(string seed)
    {
        var campaign = new Campaign();
        campaign.Add(History.Of(Setup.Parse(seed)));
        campaign.AssertPassed();
    }
}
