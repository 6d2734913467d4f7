using Harper.Core;
using Harper.Tests.Support;

namespace Harper.Tests.Postgres;

/// <summary>Makes every transaction of more than a few rows a large one, in the whole process.</summary>
internal sealed class SmallBuffer : IThresholdTrial, IDisposable
{
    public SmallBuffer() => Thresholds.Trial = this;

    /// <summary>Called whenever a batch is full, in a session or on the leader.</summary>
    public Action? OnBatch { get; set; }

    /// <summary>Makes all batches after the next one fail, and completes at the first failure.</summary>
    public Task InterruptAfterOneBatchAsync()
    {
        var batches = 0;
        OnBatch = () =>
        {
            if (Interlocked.Increment(ref batches) > 1) throw new IOException("interrupted");
        };
        return Wait.UntilAsync(() => batches > 1, "one batch is done");
    }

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
