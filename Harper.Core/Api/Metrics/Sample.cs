namespace Harper.Core.Metrics;

/// <summary>One series of a metric at one moment.</summary>
/// <param name="Value">Of a histogram: the sum of all that was observed.</param>
/// <param name="Buckets">Of a histogram: how many values lie in each bucket alone. The last one is for those above all <see cref="Bounds"/>.</param>
public sealed record Sample(Labels Labels, double Value, long[]? Buckets = null)
{
    /// <summary>The upper bounds of the buckets of every histogram, in seconds.</summary>
    public static ReadOnlySpan<double> Bounds => [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60];

    public long Count => Buckets?.Sum() ?? 0;

    public Sample With(Sample other, MetricFold fold = MetricFold.Sum) => new(
        Labels,
        fold switch { MetricFold.Max => Math.Max(Value, other.Value), MetricFold.Min => Math.Min(Value, other.Value), _ => Value + other.Value },
        Buckets?.Zip(other.Buckets!, (left, right) => left + right).ToArray());

    /// <summary>What was counted after an earlier sample. A counter that fell has begun anew.</summary>
    public Sample Since(Sample? earlier) => earlier is null || earlier.Value > Value || earlier.Count > Count
        ? this
        : new Sample(Labels, Value - earlier.Value, Buckets?.Zip(earlier.Buckets!, (now, before) => now - before).ToArray());

    /// <summary>The bound of the bucket up to which this share of a histogram's values lies; infinity: above all bounds.</summary>
    public double BoundOf(double share)
    {
        var left = share * Count;
        for (var i = 0; i < Bounds.Length; i++)
            if ((left -= Buckets![i]) <= 0) return Bounds[i];
        return double.PositiveInfinity;
    }
}
