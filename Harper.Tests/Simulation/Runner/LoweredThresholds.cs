using Harper.Core;

namespace Harper.Tests.Simulation;

/// <summary>Lowers thresholds for the thread of one history, so that other specs can run beside it.</summary>
internal sealed class LoweredThresholds : IThresholdTrial
{
    private static readonly Threshold[] Lowered =
    [
        Threshold.IntentBatch, Threshold.RowsOfHolder, Threshold.KeysOfHolder, Threshold.FollowedChanges, Threshold.LongValue,
        Threshold.IndexBytesOfGroup, Threshold.IndexBytesOfBuild, Threshold.BufferedWrites,
    ];

    [ThreadStatic]
    private static Dictionary<Threshold, int?>? _values;

    /// <param name="setup">Null restores the usual values.</param>
    public static void Use(Setup? setup)
    {
        Thresholds.Trial ??= new LoweredThresholds();
        _values = setup?.Has(Feature.SmallThresholds) == true
            ? Lowered.ToDictionary(threshold => threshold, threshold => Draw(setup, threshold))
            : null;
    }

    public int? ValueOf(Threshold threshold) => _values?.GetValueOrDefault(threshold);

    public void Crossed(Threshold threshold)
    {
    }

    private static int? Draw(Setup setup, Threshold threshold) => setup.Vary<int?>("lowest thresholds", setup.Pick<int?>($"{threshold}", 2, 5, null), 2);
}
