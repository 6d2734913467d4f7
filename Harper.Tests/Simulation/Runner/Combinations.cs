using Harper.Core.Schema;
using static Harper.Tests.Simulation.Feature;

namespace Harper.Tests.Simulation;

/// <summary>Says which features a seed may combine. Each exclusion is a gap in the coverage, so it states its reason.</summary>
internal static class Combinations
{
    public const Feature Raft = Ddl | ListAppend | EventualDdl | Feature.EventualUpdates | Feature.Sql | UniqueAttribute;
    public const Feature HarperNodes = Harper4 | Harper5;
    public const Feature Attached = Leaves | Feature.Edges | Receivers | Chains;
    public const Feature Sharding = Sharded | FullySharded;
    public const Feature Copies = Trim | Resync | Join;
    public const Feature OlderFiles = Restore | DiskRollback | Corruption;
    public const Feature DataLoss = OlderFiles | NodeLoss | AsyncDurability;
    public const Feature Tables = Eventual | Expiry | RecreatedTables | Feature.Messages | Raft | Sharding | HarperNodes;

    /// <summary>These take no part in the first draw, so that older seeds keep their other features.</summary>
    private const Feature Later = Feature.Sql | ActiveActive | Feature.Sites | Feature.Publications | CounterRuns | RaftLogs | Swarm | UniqueAttribute
        | WithheldWrites | LocalQuorum | Orders | Feature.Migrations;
    private const Feature Rules = SingleReplica | ShardByValue | GeoPinned | HotCounter;
    private const Feature Network = Partitions | Stalls | Crashes;

    private static readonly (Feature Any, Feature NeedsOneOf)[] Requirements =
    [
        (LargeTransactions, Ddl), (ShardedDdl, EventualDdl), (SingleReplica, Sharding), (TableFilters, Eventual),
        (ShardByValue | GeoPinned | HotCounter | GuardedShards, FullySharded), (GuardedShards | FilterChanges, Feature.Edges),
        (OldRelease, Feature.Messages | FullySharded), (CopiesAtRest, HarperNodes), (RowLocks, ListAppend), (ReadLeases, ListAppend | Feature.Sql),
        (ActiveActive | Feature.Publications | Orders | Feature.Migrations, Feature.Sql), (Feature.Sites, ActiveActive),
        (RaftLogs | LocalQuorum, Raft), (WithheldWrites, Feature.Edges),
    ];

    private static readonly Func<Setup, bool>[] Exclusions =
    [
        // The product refuses these.
        Apart(LargeTransactions, Feature.Edges),
        Apart(Raft, TableFilters | Line),
        Apart(CounterRuns, OldRelease),

        // The product documents a loss for these.
        Apart(SingleReplica, NodeLoss | OlderFiles),
        Apart(OldRelease, DiskRollback),
        Apart(Feature.Messages, Copies | DataLoss | ColdStart | TableFilters | FilterChanges),
        Apart(EventualDdl, DataLoss | Drain),
        Apart(RecreatedTables | Expiry, ClockJumps),

        // The scripted Harper nodes implement only a part of Harper.
        Apart(HarperNodes, ~(HarperNodes | Network | Copies | Purge | CopiesAtRest | Feature.Messages | FullySharded | SingleReplica)),
        setup => setup.Has(HarperNodes) && Apart(FullySharded, Harper5 | Purge | Resync | CopiesAtRest | Feature.Messages)(setup),

        // The model lacks forwarded requests, tunnels, and a membership for each table.
        Apart(GeoPinned, Attached | NodeLoss),
        Apart(Sharded, FullySharded | Attached | Drain | AsyncDurability),
        Apart(ShardedDdl, Sharding | Attached),
        Apart(Line | TableFilters, Sharding | Attached | Purge | Drain | OlderFiles | RecreatedTables),
        Apart(Receivers | Chains, DataLoss | Drain | Raft),
        setup => setup.Has(OldRelease) && Apart(Feature.Messages, ~(Feature.Messages | OldRelease | Eventual | Network | Purge))(setup),

        // The oracle cannot tell the allowed outcomes of these from wrong ones.
        Apart(Sharding, ColdStart | ClockJumps),
        Apart(Sharded, OlderFiles),
        Apart(RecreatedTables, DataLoss | Attached | Join | Drain | ColdStart),
        setup => setup.Has(Sharded) && Apart(Purge, Copies | Verify)(setup),
        setup => setup.Has(FullySharded) && Apart(AsyncDurability, NodeLoss | Drain | OlderFiles)(setup),
    ];

    public static bool Allows(Setup setup) =>
        Array.TrueForAll(Requirements, rule => !setup.Has(rule.Any) || setup.Has(rule.NeedsOneOf))
        && !Array.Exists(Exclusions, excludes => excludes(setup));

    /// <summary>Chooses many features at once.</summary>
    public static Feature Draw(Random random)
    {
        var wanted = Array.FindAll(Enum.GetValues<Feature>(), feature => (feature & Later) == 0 && random.Next(100) < PercentOf(feature));
        random.Shuffle(wanted);

        // Tables come first, or the many faults would crowd them out. The last pass adds what depends on a later feature.
        var chosen = wanted.Where(feature => Tables.HasFlag(feature)).Aggregate(None, Add);
        chosen = wanted.Concat(wanted).Aggregate(chosen == None ? Eventual : chosen, Add);

        // SQL comes last, so that a seed has the same other features with and without it.
        if (random.Next(100) < PercentOf(Feature.Sql)) chosen = Add(chosen, Feature.Sql);
        if (random.Next(2) == 0) chosen = Add(chosen, ActiveActive);
        if (random.Next(2) == 0) chosen = Add(chosen, Feature.Publications);
        if (random.Next(3) == 0) chosen = Add(chosen, CounterRuns);
        return Add(Add(chosen, Feature.Sites), WithheldWrites);
    }

    /// <summary>Adds a feature unless that is excluded.</summary>
    public static Feature Add(Feature chosen, Feature next) => Allows(new Setup(0, chosen | next)) ? chosen | next : chosen;

    public static int PercentOf(Feature feature) => feature switch
    {
        None => 0,
        Sharded or RecreatedTables or Feature.Messages or Receivers or Chains or Harper4 or Harper5 or Line => 5,
        FullySharded or Expiry or EventualDdl or Feature.EventualUpdates or ClockJumps or AsyncDurability or NodeLoss or Drain => 12,
        Eventual or Partitions or Crashes or Trim or Purge or LargeTransactions or SmallThresholds => 60,
        Ddl or Join or Feature.Snapshots or CopiesAtRest or FilterChanges or RowLocks or WithheldWrites => 40,
        _ => Rules.HasFlag(feature) ? 30 : 22,
    };

    private static Func<Setup, bool> Apart(Feature some, Feature others) => setup => setup.Has(some) && setup.Has(others);
}
