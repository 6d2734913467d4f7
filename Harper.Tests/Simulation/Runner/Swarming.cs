using static Harper.Tests.Simulation.Feature;

namespace Harper.Tests.Simulation;

/// <summary>
/// Draws histories that do few things often. In an even mix, a later write repairs a wrong row before it is read, and three rare steps hardly ever
/// follow each other.
/// </summary>
internal static class Swarming
{
    /// <summary>Steps with at least this weight are the clients' requests.</summary>
    private const int ClientWeight = 20;
    private const int FavouriteWeight = 15;

    private const Feature Faults = Combinations.DataLoss | Combinations.Copies | Partitions | Stalls | Crashes | ClockJumps | FullDisk | ReadErrors
        | Purge | Verify | Drain;

    private static readonly (Feature Tables, int Weight)[] Subjects =
    [
        (Eventual, 6), (Feature.Sql, 5), (Ddl, 3), (Feature.Edges, 3), (ListAppend, 1), (UniqueAttribute, 1), (EventualDdl, 1),
        (Feature.EventualUpdates, 1), (FullySharded, 1), (Expiry, 1),
    ];

    /// <summary>Chooses one or two workloads, and few, some or many faults.</summary>
    public static Feature DrawFeatures(Random random)
    {
        var subjects = Subjects.SelectMany(subject => Enumerable.Repeat(subject.Tables, subject.Weight)).ToArray();
        var faultPercent = random.GetItems<int>([30, 100, 150], 1)[0];
        var candidates = Array.FindAll(Enum.GetValues<Feature>(), feature => feature is not (LocalQuorum or Orders or Feature.Migrations));
        var others = Array.FindAll(candidates, feature => 100 * random.NextDouble() < PercentOf(feature, faultPercent));
        random.Shuffle(others);

        // The last pass adds what depends on a later feature.
        Feature[] wanted = [.. random.GetItems(subjects, random.Next(1, 3)), .. others, .. others];
        return wanted.Aggregate(Swarm, Combinations.Add);
    }

    /// <summary>Yields short episodes without end. Each leaves out some kinds of step, and the seed's favourite kinds are frequent in all others.</summary>
    public static IEnumerable<Step> DrawSteps(Setup setup, IEnumerable<StepSource> sources, Random random)
    {
        var weights = sources.Select(source => (source.Kind, Weight: WeightOf(setup, source))).ToList();
        var related = weights.ToDictionary(source => source.Kind, source => RelatedSteps.After(source.Kind).Where(IsPossible).ToArray());
        var (recoveryPercent, relatedPercent) = (setup.Pick("recoveries", 0, 20, 60), setup.Pick("related steps", 0, 50, 80));
        while (true)
        {
            var kinds = weights.Where(_ => random.Next(3) > 0).SelectMany(source => Enumerable.Repeat(source.Kind, source.Weight)).ToArray();
            var isBurst = random.Next(5) == 0;
            StepKind[] due = [];
            for (var left = random.Next(4, 24); left > 0 && kinds.Length > 0; left--)
            {
                // Other steps may come between two related ones.
                var isRelated = due.Length > 0 && random.Next(2) == 0;
                var kind = isRelated ? due[random.Next(due.Length)] : kinds[random.Next(kinds.Length)];
                if (isRelated || due.Length == 0) due = random.Next(100) < relatedPercent ? related[kind] : [];
                yield return new Step(kind, random.Next()) { IsInBurst = isBurst && random.Next(4) > 0 };
            }

            if (random.Next(100) < recoveryPercent) yield return new Step(StepKind.Recover, random.Next());
        }

        bool IsPossible(StepKind kind) => weights.Exists(source => source.Kind == kind && source.Weight > 0);
    }

    private static int WeightOf(Setup setup, StepSource source)
    {
        if (source is { Weight: 0 or >= ClientWeight } or { Kind: StepKind.Sleep or StepKind.Recover }) return source.Weight;
        return setup.Pick($"swarm {source.Kind}", 0, source.Weight, source.Weight, source.Weight, FavouriteWeight, FavouriteWeight);
    }

    private static int PercentOf(Feature feature, int faultPercent) => feature switch
    {
        _ when (feature & Combinations.Tables) != 0 => 0,
        Leaves or Feature.Edges or ColdStart => 10,
        RaftLogs => 50,
        Restore or DiskRollback or Corruption or ClockJumps => 30 * faultPercent / 100,
        _ when (feature & Faults) != 0 => Combinations.PercentOf(feature) * faultPercent / 100,
        _ => Combinations.PercentOf(feature),
    };
}
