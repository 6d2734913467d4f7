using Harper.Core;

namespace Harper.Tests.Postgres;

/// <summary>Makes every transaction of more than a few rows a large one, in the whole process.</summary>
internal sealed class SmallBuffer : IThresholdTrial, IDisposable
{
    public SmallBuffer() => Thresholds.Trial = this;

    /// <summary>Called whenever a batch is full, in a session or on the leader.</summary>
    public Action? OnBatch { get; set; }

    public int? ValueOf(Threshold threshold) => threshold switch
    {
        Threshold.BufferedWrites => 4,
        Threshold.IntentBatch => 7,
        Threshold.SpilledBlock => 100,
        _ => null,
    };

    public void Crossed(Threshold threshold)
    {
        if (threshold == Threshold.IntentBatch) OnBatch?.Invoke();
    }

    public void Dispose() => Thresholds.Trial = null;
}
