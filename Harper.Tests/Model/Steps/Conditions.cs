using Harper.Actors.Describe;
using Harper.Core;
using Harper.Tests.Model.Real;

namespace Harper.Tests.Model.Steps;

/// <summary>Gives thresholds tiny values until the history ends, so that a few records take the paths of many.</summary>
internal sealed record Lower(IReadOnlyDictionary<Threshold, int> Values) : Step
{
    /// <summary>Histories differ in how many thresholds they lower, since one path can keep the code from another.</summary>
    public static Lower Draw(Dice dice, params Threshold[] sure)
    {
        var odds = dice.Pick(1, 2, 2, 4);
        return new(Enum.GetValues<Threshold>()
            .Where(threshold => sure.Contains(threshold) || dice.OneIn(odds))
            // A holder that is out of reach would end such a delete half way, and the model cannot tell where.
            .Where(threshold => threshold != Threshold.DeletedAtOnce || !dice.Tables.Exists(table => table.IsSpread))
            .ToDictionary(threshold => threshold, threshold => dice.Pick(TinyThresholds.ValuesOf(threshold))));
    }

    /// <summary>A node that joins, an undo and a device do not try a write again, so their histories keep the usual queue of writes.</summary>
    public static List<Step> Fitted(List<Step> steps) =>
        !steps.Exists(step => step is LeafJoins or EdgeJoins or Join or DeviceSubscribes or BucketStep) ? steps
        : steps.ConvertAll(step => step is Lower lower ? new Lower(lower.Values.Where(each => each.Key != Threshold.WaitingWrites).ToDictionary()) : step);

    public override bool Applies(World world) => world.Real.HasProcessToItself;

    public override Task RunAsync(World world)
    {
        Thresholds.Trial = new TinyThresholds(Values);
        return Task.CompletedTask;
    }

    public override IEnumerable<Step> Simpler()
    {
        for (var size = Values.Count / 2; size > 0; size /= 2)
            foreach (var some in Values.Chunk(size)) yield return new Lower(Values.Except(some).ToDictionary());
    }

    public override string ToString() => $"thresholds: {string.Join(", ", Values.Select(value => $"{value.Key} {value.Value}"))}";
}

/// <summary>Lets one actor message in so many wait for some milliseconds, until the history ends.</summary>
internal sealed record SlowActors(int Odds, int Seed) : Step
{
    private const int LongestMs = 8;

    public static SlowActors Draw(Dice dice) => new(dice.Pick(2, 5, 20), dice.Below(int.MaxValue));

    public override bool Applies(World world) => world.Real.HasProcessToItself;

    public override Task RunAsync(World world)
    {
        DescribedActor.BeforeMessage = Support.ActorDelays.Of(Odds, LongestMs, Seed);
        return Task.CompletedTask;
    }

    public override string ToString() => $"one actor message in {Odds} is late";
}
