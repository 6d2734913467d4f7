namespace Harper.Tests.Simulation;

internal enum StepKind
{
    Wait,
    Deliver,
    Sleep,
    Recover,
    Disconnect,
    Partition,
    PartitionOneWay,
    Isolate,
    Heal,
    Stall,
    Crash,
    JumpClock,
    FillDisk,
    FailRead,
    Corrupt,
    RollBackDisk,
    LoseNode,
    BackUp,
    Restore,
    Trim,
    Purge,
    Resync,
    Verify,
    Join,
    Drain,
    ChangeTableFilter,
    ChangeRowFilter,
    Elect,
    CompactRaftLog,
    Write,
    DeleteAll,
    WriteFiltered,
    WriteOnEdge,
    WriteExpiring,
    Evict,
    ChangeExpiry,
    WriteRecreated,
    DropOrCreate,
    Publish,
    WriteMixed,
    FailOver,
    WriteSharded,
    ReadSharded,
    ChangeSharding,
    SuspectNode,
    WriteStrong,
    ReadStrong,
    AlterTable,
    LargeTransaction,
    Undo,
    AppendToLists,
    WriteDeclared,
    AlterEventual,
    DropEventual,
    ReuseName,
    CreateSharded,
    UpdateDeclared,
    RunSql,
    ChangeSqlSchema,
    RunLocalSql,
    MigrateLocalSql,
    ReadSlot,
    IsolateOneWay,
    WriteUnique,
    WriteWithheld,
    TransferLeadership,
    RunOrderSql,
    ChangeOrderSchema,
    WriteBesideMigration,
    Migrate,
}

/// <summary>A step draws its node and its values from its own seed, so it stays the same when the shrinker removes other steps.</summary>
internal readonly record struct Step(StepKind Kind, int Seed)
{
    /// <summary>The next step follows before any message travels.</summary>
    public bool IsInBurst { get; init; }
}

/// <param name="Weight">Its relative frequency.</param>
/// <param name="Run">Returns what it did, or null if it was not possible.</param>
/// <param name="Needs">A feature without which the step is left out.</param>
internal sealed record StepSource(StepKind Kind, int Weight, Func<string?> Run, Feature Needs = Feature.None);
