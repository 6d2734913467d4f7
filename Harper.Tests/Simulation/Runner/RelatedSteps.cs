using static Harper.Tests.Simulation.StepKind;

namespace Harper.Tests.Simulation;

/// <summary>Says which steps are most likely to do harm soon after another.</summary>
internal static class RelatedSteps
{
    private static readonly StepKind[] Removals = [DeleteAll, AlterTable, DropEventual, Evict];
    private static readonly StepKind[] Forgetting = [Purge, Trim, CompactRaftLog];
    private static readonly StepKind[] Splits = [Partition, PartitionOneWay, Isolate, IsolateOneWay, Stall];
    private static readonly StepKind[] OlderFiles = [Restore, RollBackDisk, Corrupt];
    private static readonly StepKind[] Copies = [.. OlderFiles, Join, Resync];

    private static readonly (StepKind[] First, StepKind[] Then)[] Relations =
    [
        // Nothing shows any more that the rows have existed.
        (Removals, Forgetting),

        // A node needs what the others have forgotten.
        (Forgetting, [.. Copies, Verify]),

        // The nodes act while they know different things.
        (Splits, [BackUp, Elect, Purge, .. OlderFiles]),

        // The backup becomes outdated, or is used while some nodes are still behind it.
        ([BackUp], [.. Removals, .. Splits, Restore, RollBackDisk]),

        // A copy is overtaken or interrupted.
        (Copies, [.. Removals, ChangeRowFilter, ChangeTableFilter, ChangeSharding, Crash, Disconnect, Recover]),
    ];

    public static IEnumerable<StepKind> After(StepKind kind) =>
        Relations.Where(relation => relation.First.Contains(kind)).SelectMany(relation => relation.Then);
}
