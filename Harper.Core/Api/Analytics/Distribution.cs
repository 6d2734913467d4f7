namespace Harper.Core.Analytics;

/// <summary>
/// Takes any number of values in little memory, and tells their percentiles to about 3 %. Values that agree in sign, exponent and the first five bits of their
/// fraction share a bucket, which stands for their mean. Not safe for several threads.
/// </summary>
public sealed class Distribution
{
    private const int DroppedBits = 18;

    private readonly Dictionary<int, Bucket> _buckets = [];

    public long Count { get; private set; }

    public double Sum { get; private set; }

    public void Add(double value, long times = 1)
    {
        if (times == 0) return;
        var key = BitConverter.SingleToInt32Bits((float)value) >> DroppedBits;
        if (!_buckets.TryGetValue(key, out var bucket)) _buckets[key] = bucket = new Bucket();
        bucket.Count += times;
        bucket.Sum += value * times;
        Count += times;
        Sum += value * times;
    }

    public void Add(Distribution other)
    {
        foreach (var bucket in other._buckets.Values) Add(bucket.Mean, bucket.Count);
    }

    /// <summary>The least value that this share of all values does not exceed; 0 if there are none.</summary>
    public double Percentile(double share)
    {
        var ascending = new List<Bucket>(_buckets.Values);
        ascending.Sort((left, right) => left.Mean.CompareTo(right.Mean));
        var wanted = share * Count;
        return ascending.Find(bucket => (wanted -= bucket.Count) <= 0)?.Mean ?? 0;
    }

    private sealed class Bucket
    {
        public long Count { get; set; }

        public double Sum { get; set; }

        public double Mean => Sum / Count;
    }
}
